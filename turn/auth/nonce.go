package auth

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/telemetry/redact"
)

// NonceLife is how long a nonce is valid (RFC 8656 §5 allows an hour at most).
const NonceLife = time.Hour

// Features are the security features that a nonce announces (RFC 8489 §9.2).
type Features uint32

// The features, by their bit (RFC 8489 §18.1).
const (
	PasswordAlgorithms Features = 1 << 0
	UsernameAnonymity  Features = 1 << 1
)

// cookie begins a nonce that carries features (RFC 8489 §9.2).
const cookie = "obMatJos2"

// A nonce is short, because it is most of a response to an unauthenticated request. After the cookie
// and the features, it has its time in Unix seconds and a MAC that can only be guessed online.
const (
	noncePrefixLen = len(cookie) + 4
	nonceTime      = 4
	nonceMAC       = 8

	// The nonce of a challenge ends with a tag of the client's address. Its 18 bits fill the attribute's
	// padding, and let one forged request in 262 144 pass for one from a client that got a challenge.
	addressTagLen    = 3
	untaggedNonceLen = noncePrefixLen + (nonceTime+nonceMAC)/3*4

	// redirectMark ends the nonce of a redirect.
	redirectMark = ".r"
	// maxClockSkew is how far the clock of a redirecting server may be ahead.
	maxClockSkew = 5 * time.Minute
)

// Nonces issues and verifies the nonces of a realm. It keeps no state per nonce, so a flood of requests
// costs no memory. It is safe for concurrent use.
//
// The nonce of a challenge is keyed by the server, and never by a password or a shared secret: anyone
// gets one, and could test guesses against it offline.
//
// The nonce of a redirect is keyed by the client's long-term key. Chromium sends it to the alternate
// server, and gives up if that answers 438. Every server that accepts the credentials can verify it,
// whichever other secrets and realms it has.
type Nonces struct {
	redact.Guard
	key     *[32]byte
	prefix  string // the cookie and the features
	onlyMD5 bool
	latest  atomic.Pointer[issuedNonce]
}

// issuedNonce is what the nonces of all challenges within one second have in common.
type issuedNonce struct {
	second int64
	text   string
}

// NewNonces returns the nonces of the realm's present credentials. Earlier ones stay valid unless the features
// or the password algorithms have changed, also over a restart if Config.NonceSecret is set.
func (a *Authority) NewNonces() *Nonces {
	features := PasswordAlgorithms
	if a.Anonymous() {
		features |= UsernameAnonymity
	}
	bits := binary.BigEndian.AppendUint32(nil, uint32(features))
	n := &Nonces{key: new([32]byte), prefix: cookie + base64.StdEncoding.EncodeToString(bits[1:])}
	set := a.current.Load()
	mac := hmac.New(sha256.New, set.cfg.getServerKey())
	mac.Write([]byte(set.cfg.Realm))
	if n.onlyMD5 = len(set.keys) > 0; n.onlyMD5 {
		mac.Write([]byte(`"MD5`)) // no realm has a quote
	}
	mac.Sum(n.key[:0])
	return n
}

// RequiresMD5 reports whether some user has only an MD5 key, so that a challenge with one of these nonces
// must offer no other password algorithm.
func (n *Nonces) RequiresMD5() bool { return n.onlyMD5 }

// New returns a nonce for a challenge to a client.
func (n *Nonces) New(client netip.Addr, now time.Time) string {
	return n.appendAddressTag(n.getUntagged(now), client)
}

func (n *Nonces) appendAddressTag(untagged string, client netip.Addr) string {
	address := client.As16()
	mac := hmac.New(sha256.New, n.key[:])
	mac.Write([]byte(untagged))
	mac.Write(address[:])
	return untagged + base64.RawURLEncoding.EncodeToString(mac.Sum(nil)[:addressTagLen])[:addressTagLen]
}

// IsIssuedTo reports whether New has returned a fresh nonce for this address, which shows that the client
// receives packets there.
func (n *Nonces) IsIssuedTo(nonce string, client netip.Addr) bool {
	return len(nonce) == untaggedNonceLen+addressTagLen && hmac.Equal([]byte(nonce), []byte(n.appendAddressTag(nonce[:untaggedNonceLen], client)))
}

func (n *Nonces) getUntagged(now time.Time) string {
	latest := n.latest.Load()
	if latest == nil || latest.second != now.Unix() {
		latest = &issuedNonce{now.Unix(), formatNonce(n.key[:], n.prefix, now)}
		n.latest.Store(latest)
	}
	return latest.text
}

// Fresh reports whether a nonce is from New and has not expired. It ignores the address tag, because a
// client may move (RFC 8016), and the nonces of 1.3.0 have none.
func (n *Nonces) Fresh(nonce string, now time.Time) bool {
	if len(nonce) == untaggedNonceLen+addressTagLen {
		nonce = nonce[:untaggedNonceLen]
	}
	if hmac.Equal([]byte(nonce), []byte(n.getUntagged(now))) {
		return true
	}
	return strings.HasPrefix(nonce, n.prefix) && verifyNonce(n.key[:], nonce, now, time.Second)
}

// NewRedirect returns the nonce for a 300 response to a request that key has authenticated.
func (n *Nonces) NewRedirect(key Key, now time.Time) string {
	return formatNonce(key.secret.b, n.prefix, now) + redirectMark
}

// IsRedirectNonce reports whether a nonce has the form of [Nonces.NewRedirect]. Only
// [Key.AcceptsRedirectNonce] can verify it.
func IsRedirectNonce(nonce string) bool { return strings.HasSuffix(nonce, redirectMark) }

// AcceptsRedirectNonce reports whether any server has issued a nonce for this key, and it has not expired.
func (k Key) AcceptsRedirectNonce(nonce string, now time.Time) bool {
	nonce, marked := strings.CutSuffix(nonce, redirectMark)
	return marked && verifyNonce(k.secret.b, nonce, now, maxClockSkew)
}

// formatNonce authenticates the features too, which prevents a bid-down attack (RFC 8489 §9.2.4). The
// MAC's input begins with the cookie, so it is never a STUN message that the same key might sign.
func formatNonce(key []byte, prefix string, issued time.Time) string {
	b := binary.BigEndian.AppendUint32(make([]byte, 0, nonceTime+sha256.Size), uint32(issued.Unix()))
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(prefix))
	mac.Write(b)
	return prefix + base64.RawURLEncoding.EncodeToString(mac.Sum(b)[:nonceTime+nonceMAC])
}

func verifyNonce(key []byte, nonce string, now time.Time, skew time.Duration) bool {
	var b [nonceTime + nonceMAC]byte
	if len(nonce) != untaggedNonceLen {
		return false
	}
	if _, err := base64.RawURLEncoding.Decode(b[:], []byte(nonce[noncePrefixLen:])); err != nil {
		return false
	}
	issued := time.Unix(int64(binary.BigEndian.Uint32(b[:])), 0)
	age := now.Sub(issued)
	return age >= -skew && age <= NonceLife && hmac.Equal([]byte(nonce), []byte(formatNonce(key, nonce[:noncePrefixLen], issued)))
}
