// Package auth authenticates TURN requests.
//
// Call [New]. It supports configured users, time-limited credentials derived from a shared secret,
// and the appliance's own tokens. Nonces are stateless and carry their age. It guarantees that:
//   - keys cannot be printed or marshalled;
//   - comparisons take constant time;
//   - no state is kept per request, so forged nonces and user names cost no memory.
//
// Package policy decides what an authenticated user may do.
package auth

import (
	"cmp"
	"crypto/hmac"
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/text/secure/precis"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/telemetry/redact"
)

// Errors that callers match: they are counted by reason.
var (
	ErrUnknown = errors.New("auth: no such user")
	ErrExpired = errors.New("auth: the credentials have expired")
)

// MaxUsername is the longest user name (RFC 8489 §14.3), in bytes.
const MaxUsername = 508

// Secret is text that must not be printed: a password or a shared secret.
type Secret struct {
	redact.Guard
	text *string
}

// NewSecret hides a text.
func NewSecret(text string) Secret { return Secret{text: &text} }

// IsZero says whether it is no secret, or an empty one.
func (s Secret) IsZero() bool { return s.text == nil || *s.text == "" }

// User is a static user. A password of "0x" and 32 hexadecimal digits is also accepted as the user's
// MD5 key (RFC 8489 §9.2.2), which is how coturn's turnadmin -k prints it.
type User struct {
	Name     string
	Password Secret
}

// Config is what an Authority is made of. One with no credentials at all refuses everybody.
type Config struct {
	// Realm is what users and passwords belong to.
	Realm string
	// Users have their password in the configuration.
	Users []User
	// Secrets are shared with the issuers of time-limited credentials, as with coturn's use-auth-secret:
	// the user name is "<expiry>:<user>" or "<user>:<expiry>", and the password is the base64 of its
	// HMAC-SHA1. The first secret signs issued credentials; all are accepted.
	Secrets []Secret
	// MediaSecret is a further secret for time-limited credentials. Those that it signs are
	// [Candidate.MediaOnly], whatever their user name. It may be zero.
	MediaSecret Secret
	// Tokens verifies the appliance's tokens, which are [Candidate.MediaOnly]; nil: none are accepted.
	// See Halves.
	Tokens *token.Signer
	// Audiences are those whose tokens open the relay.
	Audiences []token.Audience
	// NonceSecret keys the nonces of challenges and the fingerprints of static users. It must be random.
	// If it is zero, they end with the process.
	NonceSecret Secret
}

// Authority holds the credentials of a realm. It is safe for concurrent use.
type Authority struct {
	current *atomic.Pointer[credentialSet]
}

// credentialSet is immutable.
type credentialSet struct {
	cfg          Config
	users        map[string]Secret
	keys         map[string]Key // of hashed users
	hashes       map[[sha256.Size]byte]string
	fingerprints map[string]Fingerprint

	secrets []sharedSecret
}

// New checks the configuration.
func New(cfg Config) (*Authority, error) {
	cfg.Realm = prepared(cfg.Realm)
	if cfg.Realm == "" || len(cfg.Realm) > 127 || strings.ContainsAny(cfg.Realm, "\"\\") {
		return nil, errors.New("auth: the realm must be 1 to 127 bytes without quotes")
	}
	a := &credentialSet{cfg: cfg, users: make(map[string]Secret), keys: make(map[string]Key), hashes: make(map[[sha256.Size]byte]string)}
	a.fingerprints = make(map[string]Fingerprint)
	for _, u := range cfg.Users {
		u.Name = prepared(u.Name)
		if u.Name == "" || len(u.Name) > MaxUsername || strings.Contains(u.Name, ":") {
			return nil, fmt.Errorf("auth: user %q: the name must be 1 to %d bytes without a colon", u.Name, MaxUsername)
		}
		if u.Password.IsZero() {
			return nil, fmt.Errorf("auth: user %q has no password", u.Name)
		}
		if _, twice := a.users[u.Name]; twice {
			return nil, fmt.Errorf("auth: user %q is defined twice", u.Name)
		}
		a.users[u.Name] = NewSecret(prepared(*u.Password.text))
		key, hashed := parseHashedPassword(*u.Password.text)
		if hashed {
			a.keys[u.Name] = key
		} else {
			key = NewKey(u.Name, cfg.Realm, *a.users[u.Name].text, MD5)
		}
		a.fingerprints[u.Name] = fingerprintUser(cfg, key)
		a.hashes[UserHash(u.Name, cfg.Realm)] = u.Name
	}
	for _, s := range cfg.Secrets {
		if s.IsZero() {
			return nil, errors.New("auth: a shared secret must not be empty")
		}
	}
	a.secrets = listSharedSecrets(cfg)
	out := &Authority{current: new(atomic.Pointer[credentialSet])}
	out.current.Store(a)
	return out, nil
}

// Replace switches to the credentials of next, which must have the same realm and not be in use.
func (a *Authority) Replace(next *Authority) error {
	if next.Realm() != a.Realm() {
		return fmt.Errorf("auth: replace credentials: realm %q is not %q", next.Realm(), a.Realm())
	}
	set := next.current.Load()
	for i, s := range set.secrets {
		if kept := a.current.Load().findSecret(s.fingerprint); kept != nil {
			set.secrets[i].lastUsed = kept.lastUsed
		}
	}
	a.current.Store(set)
	return nil
}

func parseHashedPassword(password string) (Key, bool) {
	digits, prefixed := strings.CutPrefix(password, "0x")
	b, err := hex.DecodeString(digits)
	if !prefixed || err != nil || len(b) != md5.Size {
		return Key{}, false
	}
	return Key{secret: &secret{b}}, true
}

// prepared is a text as clients have it in keys and on the wire (RFC 8489 §9.2.2): however it was typed, it has one form. What the
// profile does not allow stays as it is.
func prepared(text string) string {
	out, err := precis.OpaqueString.String(text)
	if err != nil {
		return text
	}
	return out
}

// Realm returns the realm.
func (a *Authority) Realm() string { return a.current.Load().cfg.Realm }

// Anonymous says whether every user can be told by the hash of the name alone.
func (a *Authority) Anonymous() bool {
	set := a.current.Load()
	return len(set.users) > 0 && len(set.cfg.Secrets) == 0 && set.cfg.MediaSecret.IsZero() && set.cfg.Tokens == nil
}

// Candidate is one credential that a user name may stand for.
type Candidate struct {
	// User is who is behind the name: what quotas count. Names of time-limited credentials of one user differ.
	User string
	// Key is what the user signs with.
	Key Key
	// Fingerprint identifies the password or the shared secret from which the key derives.
	Fingerprint Fingerprint
	// MediaOnly reports whether the credential is a meeting's, which reaches only media ports.
	MediaOnly bool
	// Meeting is the same for all such credentials of one room.
	Meeting string
}

// Candidates appends to dst what the user name may stand for at the time now. Which of them it is, the integrity of the request
// says. Of somebody who holds an allocation already the expiry is not looked at: a meeting may outlast the credentials it began
// with, and clients never get new ones.
func (a *Authority) Candidates(dst []Candidate, username string, alg Algorithm, now time.Time, holds bool) ([]Candidate, error) {
	return a.current.Load().appendCandidates(dst, username, alg, now, holds)
}

func (a *credentialSet) appendCandidates(dst []Candidate, username string, alg Algorithm, now time.Time, holds bool) ([]Candidate, error) {
	if password, ok := a.users[username]; ok {
		if key, hashed := a.keys[username]; hashed && alg == MD5 {
			dst = append(dst, Candidate{User: username, Key: key, Fingerprint: a.fingerprints[username]})
		}
		return append(dst, Candidate{User: username, Key: NewKey(username, a.cfg.Realm, *password.text, alg), Fingerprint: a.fingerprints[username]}), nil
	}
	if len(username) == 0 || len(username) > MaxUsername {
		return dst, ErrUnknown
	}
	if strings.HasPrefix(username, tokenPrefix) && a.cfg.Tokens != nil {
		return a.token(dst, username, alg, now, holds)
	}
	text, user := splitTimeLimited(username)
	expires, err := strconv.ParseInt(text, 10, 64)
	if err != nil || expires <= 0 || len(a.secrets) == 0 {
		return dst, ErrUnknown
	}
	if expires <= now.Unix() && !holds {
		return dst, ErrExpired
	}
	if user == "" {
		user = username
	}
	for _, s := range a.secrets {
		c := Candidate{User: user, Key: NewKey(username, a.cfg.Realm, s.password(username), alg), Fingerprint: s.fingerprint}
		if s.mediaOnly {
			person, meeting, _ := strings.Cut(user, meetingSeparator)
			c.User, c.MediaOnly, c.Meeting = cmp.Or(person, user), true, cmp.Or(meeting, user)
		}
		dst = append(dst, c)
	}
	return dst, nil
}

// splitTimeLimited splits a time-limited user name in either order. A leading number is always the
// expiry: otherwise expired credentials of a user with a numeric name would become valid again.
func splitTimeLimited(username string) (expiry, user string) {
	expiry, user, _ = strings.Cut(username, ":")
	if last := strings.LastIndexByte(username, ':'); last >= 0 && strings.Trim(expiry, "+-0123456789") != "" {
		return username[last+1:], username[:last]
	}
	return expiry, user
}

// password is that of a time-limited user name.
func (s Secret) password(username string) string {
	mac := hmac.New(sha1.New, []byte(*s.text))
	mac.Write([]byte(username))
	return base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

// tokenPrefix is how the tokens of package token begin.
const tokenPrefix = "st1."

// token finds the credentials that a sign-in token is.
func (a *credentialSet) token(dst []Candidate, username string, alg Algorithm, now time.Time, holds bool) ([]Candidate, error) {
	whole, password := a.cfg.Tokens.Complete(username)
	err := ErrUnknown
	for _, audience := range a.cfg.Audiences {
		claims, refused := a.cfg.Tokens.Verifier().Verify(whole, audience, now)
		if refused == nil || holds && errors.Is(refused, token.ErrExpired) {
			user := claims.ID
			if user == "" { // the name is stored, and the token has the room's ID
				sum := sha256.Sum256([]byte(username))
				user = hex.EncodeToString(sum[:10])
			}
			return append(dst, Candidate{User: user, Key: NewKey(username, a.cfg.Realm, password, alg), Fingerprint: JoinToken, MediaOnly: true, Meeting: a.hashRoom(claims.Room)}), nil
		}
		if errors.Is(refused, token.ErrExpired) {
			err = ErrExpired
		}
	}
	return dst, err
}

// Halves makes a sign-in token the user name and the password of TURN: what it says, and the signature, which is never sent. The
// server, which can sign, completes the first half.
func Halves(signIn string) (username, password string, ok bool) {
	at := strings.LastIndexByte(signIn, '.')
	if at < len(tokenPrefix) || at > MaxUsername {
		return "", "", false
	}
	return signIn[:at], signIn[at+1:], true
}

// UserHash is the value of USERHASH (RFC 8489 §14.4).
func UserHash(username, realm string) [sha256.Size]byte {
	return sha256.Sum256([]byte(username + ":" + realm))
}

// ByHash returns the user of the configuration whose hash it is.
func (a *Authority) ByHash(hash [sha256.Size]byte) (string, bool) {
	name, ok := a.current.Load().hashes[hash]
	return name, ok
}

// Credentials is a time-limited user name with its password, for somebody to whom both are handed out.
type Credentials struct {
	Username string
	Password string
	Expires  time.Time
}

// Issue makes time-limited credentials for a user, good until expires. It fails without a shared secret.
func (a *Authority) Issue(user string, expires time.Time) (Credentials, error) {
	secrets := a.current.Load().cfg.Secrets
	if len(secrets) == 0 {
		return Credentials{}, errors.New("auth: issue credentials: no shared secret is configured")
	}
	return secrets[0].issueCredentials(user, expires)
}

const meetingSeparator = "~"

// FormatParticipant returns the user for IssueMediaOnly whose allocations count toward the share of a room.
func (a *Authority) FormatParticipant(person, room string) string {
	return person + meetingSeparator + a.current.Load().hashRoom(room)
}

// hashRoom hides a room's ID, which admits its holder, because user names are not encrypted. The hash is
// keyed, so that an observer who has the room's link cannot recognize it.
func (a *credentialSet) hashRoom(room string) string {
	var key []byte
	if secret := a.cfg.MediaSecret; !secret.IsZero() {
		key = []byte(*secret.text)
	}
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte("sotto turn meeting 1 " + room))
	return hex.EncodeToString(mac.Sum(nil)[:4])
}

// IssueMediaOnly is Issue for the participant of a meeting. It fails without Config.MediaSecret.
func (a *Authority) IssueMediaOnly(user string, expires time.Time) (Credentials, error) {
	secret := a.current.Load().cfg.MediaSecret
	if secret.IsZero() {
		return Credentials{}, errors.New("auth: issue credentials: no media secret is configured")
	}
	return secret.issueCredentials(user, expires)
}

func (s Secret) issueCredentials(user string, expires time.Time) (Credentials, error) {
	name := strconv.FormatInt(expires.Unix(), 10) + ":" + user
	if user == "" || len(name) > MaxUsername {
		return Credentials{}, fmt.Errorf("auth: issue credentials: the user name must be 1 to %d bytes", MaxUsername-20)
	}
	return Credentials{name, s.password(name), expires.Truncate(time.Second)}, nil
}
