// Package totp implements time-based one-time passwords (RFC 6238) with the parameters that every
// authenticator app supports: HMAC-SHA-1, six digits and a time step of 30 seconds.
//
// Create a key with NewKey and give it to the app as a URI. Verify returns the time step of a
// code, which the caller stores to refuse replays.
package totp

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha1"
	"crypto/subtle"
	"encoding/base32"
	"encoding/binary"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"
)

const (
	// Digits is the length of a code.
	Digits = 6

	stepSeconds = 30
	window      = 1 // time steps of clock drift, in each direction (RFC 6238 §5.2)
)

// Key is the secret that the verifier shares with an app.
type Key []byte

// NewKey returns a random key of 160 bits (RFC 4226 §4).
func NewKey() Key {
	key := make(Key, sha1.Size)
	_, _ = rand.Read(key) // never fails
	return key
}

// ParseKey reads a key in base32. It ignores case, padding, white space and a byte order mark.
func ParseKey(text string) (Key, error) {
	compact := strings.Trim(strings.Join(strings.Fields(strings.ToUpper(text)), ""), "=\ufeff")
	key, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(compact)
	if err != nil || len(key) == 0 {
		return nil, errors.New("totp: the key is not in base32")
	}
	return key, nil
}

// Base32 returns the key as users type it into an app.
func (k Key) Base32() string {
	return base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(k)
}

// URI returns the otpauth URI that apps read from a QR code.
func (k Key) URI(issuer, account string) string {
	// Apps do not read "+" as a space.
	escape := func(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }
	return "otpauth://totp/" + escape(issuer) + ":" + escape(account) + "?secret=" + k.Base32() + "&issuer=" + escape(issuer)
}

// Code returns the code at a time.
func (k Key) Code(at time.Time) string { return k.computeHOTP(at.Unix() / stepSeconds) }

// computeHOTP implements RFC 4226 §5.3.
func (k Key) computeHOTP(counter int64) string {
	mac := hmac.New(sha1.New, k)
	mac.Write(binary.BigEndian.AppendUint64(nil, uint64(counter)))
	sum := mac.Sum(nil)
	truncated := binary.BigEndian.Uint32(sum[sum[len(sum)-1]&0xf:]) & 0x7fffffff
	return fmt.Sprintf("%06d", truncated%1_000_000)
}

// Verify returns the time step of a code that is valid now. The caller must refuse a step that is
// not greater than the last accepted one (RFC 6238 §5.2).
func (k Key) Verify(code string, now time.Time) (step int64, ok bool) {
	current := now.Unix() / stepSeconds
	for candidate := current - window; candidate <= current+window; candidate++ {
		if subtle.ConstantTimeCompare([]byte(code), []byte(k.computeHOTP(candidate))) == 1 {
			step, ok = candidate, true
		}
	}
	return step, ok
}
