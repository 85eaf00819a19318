package ua

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/icholy/digest"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

const nonceLifetime = 5 * time.Minute

// Algorithm is a digest algorithm (RFC 8760).
type Algorithm string

// The digest algorithms of challenges.
const (
	SHA256 Algorithm = "SHA-256"
	MD5    Algorithm = "MD5"
)

// Account holds the secret of a peer that authenticates to this agent.
type Account struct {
	Password  string
	Algorithm Algorithm // the default is SHA256
	// RequireTLS and Disabled refuse a peer after it has proved the password, and without a penalty.
	RequireTLS, Disabled bool
}

// AccountLookup returns the account of a user name.
type AccountLookup func(ctx context.Context, username string) (Account, bool)

// Credentials authenticate this agent to a server.
type Credentials struct{ Username, Password string }

// verifier challenges requests and checks their credentials (RFC 3261 §22.4). A nonce is signed and
// bound to the source address, so a challenge needs no state.
type verifier struct {
	agent *Agent
	key   []byte

	mu     sync.Mutex
	counts map[string]nonceUse // of nonces that have authenticated a request
}

type nonceUse struct {
	count   int
	expires time.Time
}

func (v *verifier) findCredentials(m *sipmsg.Message) *digest.Credentials {
	for _, value := range append(m.Values("Authorization"), m.Values("Proxy-Authorization")...) {
		if c, err := digest.ParseCredentials(normalizeDigest(value)); err == nil && c.Realm == v.agent.cfg.Realm {
			return c
		}
	}
	return nil
}

// authenticate returns the user name of a request. Otherwise it responds and reports false. An
// unknown user gets the same responses as a wrong password.
func (v *verifier) authenticate(ctx context.Context, tx *serverTx, lookup AccountLookup) (string, bool) {
	source := tx.flow.Addr.Addr()
	given := v.findCredentials(tx.req)
	username := tx.req.From.URI.User()
	if given != nil {
		username = given.Username
	}
	account, known := lookup(ctx, username)
	if !known || account.Password == "" {
		account, known = Account{Password: newToken()}, false
		if v.agent.cfg.DefaultAlgorithm != nil {
			account.Algorithm = v.agent.cfg.DefaultAlgorithm()
		}
	}
	required := cmp.Or(account.Algorithm, SHA256)
	if given == nil {
		v.sendChallenge(tx, required, false)
		return "", false
	}
	used := Algorithm(strings.ToUpper(cmp.Or(given.Algorithm, string(MD5))))
	if !v.isValidNonce(given.Nonce, source) {
		v.sendChallenge(tx, required, true)
		return "", false
	}
	if used != SHA256 && used != required {
		v.logFailure(tx, username, known, "the peer does not use SHA-256; MD5 needs allowMd5")
		v.sendChallenge(tx, required, true)
		return "", false
	}
	correct := isValidResponse(given, tx.req.Method, account.Password) && known
	refuse := func(cause, text string, fields ...sipmsg.Field) {
		v.logFailure(tx, username, known, cause)
		tx.refuse(403, cmp.Or(text, cause), fields...)
	}
	switch blockedFor := v.agent.guard.recordAttempt(tx.flow.findSender(), username, correct); {
	case blockedFor > 0:
		refuse("blocked after too many failures", "", newField("Retry-After", formatSeconds(blockedFor)))
	case !correct:
		v.agent.stats.authFailures.Add(1)
		refuse("wrong password", "wrong user name or password")
	case !v.recordUse(given):
		v.sendChallenge(tx, required, true)
	case account.Disabled:
		refuse("the account or its user is disabled", "")
	case account.RequireTLS && tx.flow.Transport != TLS:
		refuse("the account requires TLS: select it in the phone, or set requireTls=false", "")
	default:
		return username, true
	}
	return "", false
}

// logFailure has a separate message for unknown names, so that a scanner does not use up the log's
// rate for accounts.
func (v *verifier) logFailure(tx *serverTx, username string, known bool, cause string) {
	message := "SIP authentication failed"
	if !known {
		message, cause = "SIP authentication failed for an unknown user", "no such account"
	}
	v.agent.log.write(logLevel, message, "account", limitUser(username), "source", tx.flow.Addr, "transport", tx.flow.Transport, "reason", cause)
}

// isValidResponse does not compare the digest's URI with the Request-URI, which proxies rewrite.
// The nonce count prevents reuse for another target.
func isValidResponse(given *digest.Credentials, method, password string) bool {
	challenge := &digest.Challenge{Realm: given.Realm, Nonce: given.Nonce, Algorithm: given.Algorithm}
	if given.QOP != "" {
		challenge.QOP = []string{"auth"}
	}
	want, err := digest.Digest(challenge, digest.Options{
		Method: method, URI: given.URI, Count: given.Nc, Cnonce: given.Cnonce, Username: given.Username, Password: password,
	})
	return err == nil && subtle.ConstantTimeCompare([]byte(want.Response), []byte(strings.ToLower(given.Response))) == 1
}

func (v *verifier) sendChallenge(tx *serverTx, algorithm Algorithm, stale bool) {
	nonce := v.signNonce(strconv.FormatInt(time.Now().Unix(), 36), newToken()[:16], tx.flow.Addr.Addr())
	challenge := digest.Challenge{Realm: v.agent.cfg.Realm, Nonce: nonce, Algorithm: string(algorithm), QOP: []string{"auth"}, Stale: stale}
	tx.respond(401, newField("WWW-Authenticate", challenge.String()))
}

func (v *verifier) signNonce(issued, random string, source netip.Addr) string {
	mac := hmac.New(sha256.New, v.key)
	mac.Write([]byte(issued + "." + random + "." + source.String()))
	return issued + "." + random + "." + hex.EncodeToString(mac.Sum(nil)[:16])
}

func (v *verifier) isValidNonce(nonce string, source netip.Addr) bool {
	parts := strings.Split(nonce, ".")
	if len(parts) != 3 || !hmac.Equal([]byte(nonce), []byte(v.signNonce(parts[0], parts[1], source))) {
		return false
	}
	issued, err := strconv.ParseInt(parts[0], 36, 64)
	return err == nil && time.Since(time.Unix(issued, 0)) < nonceLifetime
}

// isReflection reports whether a response repeats a challenge of this installation, to which the answer
// would authenticate its sender as a trunk. The nonce may be another gateway's, so only its form counts.
func (v *verifier) isReflection(res *sipmsg.Message, c Credentials, peer Peer) bool {
	cfg := &v.agent.cfg
	if cfg.TrunkAccounts == nil {
		return false
	}
	if account, ok := cfg.TrunkAccounts(c.Username, peer); !ok || account.Password != c.Password {
		return false
	}
	return slices.ContainsFunc(slices.Concat(res.Values("WWW-Authenticate"), res.Values("Proxy-Authenticate")), func(value string) bool {
		answer, ok := parseChallenge(value)
		return ok && answer.challenge.Realm == cfg.Realm && strings.Count(answer.challenge.Nonce, ".") >= 2
	})
}

// recordUse reports false for a replay. Without qop the count is not signed, so the nonce is valid
// only once.
func (v *verifier) recordUse(given *digest.Credentials) bool {
	count := 1
	if given.QOP != "" {
		count = given.Nc
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if count <= v.counts[given.Nonce].count {
		return false
	}
	v.counts[given.Nonce] = nonceUse{count, time.Now().Add(nonceLifetime)}
	return true
}

func (v *verifier) removeExpiredNonces(now time.Time) {
	v.mu.Lock()
	defer v.mu.Unlock()
	for nonce, use := range v.counts {
		if now.After(use.expires) {
			delete(v.counts, nonce)
		}
	}
}
