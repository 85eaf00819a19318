// Package dpop creates and verifies DPoP proofs (RFC 9449), which show that the sender of an HTTP
// request holds a private key, so that a token bound to that key is useless to anyone else.
//
// Clients call [Prove]; servers start with [NewVerifier].
//
// Guarantees:
//   - A proof is accepted once, for one method, URL and token.
//   - A proof must be fresh, by the client's clock or, if that clock is wrong, by a server nonce.
//   - The replay cache is in memory and bounded. A new Verifier rejects proofs that predate it.
//
// The package does not interpret requests, and uses only the hash of a token.
package dpop

import (
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/url"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
)

// Errors to match: why a proof was refused. All but ErrNonce, which asks for another try, are the same to a stranger.
var (
	ErrMalformed = errors.New("dpop: malformed proof")
	ErrSignature = errors.New("dpop: invalid signature")
	ErrTarget    = errors.New("dpop: method or URL mismatch")
	ErrToken     = errors.New("dpop: access token mismatch")
	ErrKey       = errors.New("dpop: key does not match the token's binding")
	ErrBody      = errors.New("dpop: request body mismatch")
	ErrReplayed  = errors.New("dpop: proof replayed")
	ErrNonce     = errors.New("dpop: proof is not fresh: nonce required")
	ErrBusy      = errors.New("dpop: too many proofs")

	// ErrUnavailable means that the proof could not be recorded. It says nothing about the sender.
	ErrUnavailable = errors.New("dpop: the shared replay cache is unavailable")
)

// Header is that of a proof, NonceHeader that of a nonce in an answer (RFC 9449 §4.1 and §8).
const (
	Header      = "DPoP"
	NonceHeader = "DPoP-Nonce"
)

// Scheme is that of Authorization with a token that is proved (RFC 9449 §7.1).
const Scheme = "DPoP"

// MaxLen is the length of the longest proof that is looked at.
const MaxLen = 4096

var encoding = base64.RawURLEncoding.Strict()

// head is the header of the JWT. Critical is there to be refused: none is understood.
type head struct {
	Type      string          `json:"typ"`
	Algorithm string          `json:"alg"`
	Key       *token.ProofKey `json:"jwk"`
	Critical  json.RawMessage `json:"crit,omitempty"`
}

// claims is RFC 9449 §4.2.
type claims struct {
	ID     string  `json:"jti"`
	Method string  `json:"htm"`
	URL    string  `json:"htu"`
	Issued float64 `json:"iat"` // a NumericDate may have a fraction (RFC 7519 §2)
	Token  string  `json:"ath,omitempty"`
	Nonce  string  `json:"nonce,omitempty"`
	Body   string  `json:"bh,omitempty"` // ours: hash of the body
}

// issuedAt returns iat. It clamps the value, because an overflowing conversion is platform-dependent.
func (c claims) issuedAt() time.Time {
	seconds, fraction := math.Modf(min(max(c.Issued, 0), 1<<40))
	return time.Unix(int64(seconds), int64(fraction*1e9))
}

// Request is what a proof is for.
type Request struct {
	Method string
	URL    string // query and fragment do not count
	Token  string // that is shown with it; empty: none
	Nonce  string // for who makes a proof
	Body   []byte // where somebody on the way could change it; nil: it does not count
}

const kind = "dpop+jwt"

// algorithm returns the `alg` that goes with a key (RFC 7518 §3.1, RFC 8037 §3.1).
func algorithm(k token.ProofKey) string {
	if k.Type() == "EC" {
		return "ES256"
	}
	return "EdDSA"
}

// Prove returns a proof for a request.
func Prove(signer crypto.Signer, r Request, now time.Time) (string, error) {
	key, err := token.NewProofKey(signer.Public())
	if err != nil {
		return "", fmt.Errorf("dpop: %w", err)
	}
	h, err := json.Marshal(head{Type: kind, Algorithm: algorithm(key), Key: &key})
	if err != nil {
		return "", fmt.Errorf("dpop: %w", err)
	}
	c, err := json.Marshal(claims{ID: id.Secret(), Method: r.Method, URL: trim(r.URL), Issued: float64(now.Unix()), Token: hash(r.Token), Nonce: r.Nonce, Body: hash(string(r.Body))})
	if err != nil {
		return "", fmt.Errorf("dpop: %w", err)
	}
	signed := encoding.EncodeToString(h) + "." + encoding.EncodeToString(c)
	mark, err := token.Prove(signer, []byte(signed))
	if err != nil {
		return "", fmt.Errorf("dpop: %w", err)
	}
	return signed + "." + encoding.EncodeToString(mark), nil
}

// hash is what `ath` says of a token, and `bh` of a body; nothing of none.
func hash(text string) string {
	if text == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(text))
	return encoding.EncodeToString(sum[:])
}

// parse reads a proof and checks its signature.
func parse(proof string) (token.ProofKey, claims, error) {
	var h head
	var c claims
	parts := strings.Split(proof, ".")
	if len(proof) > MaxLen || len(parts) != 3 || strings.ContainsAny(proof, "\r\n") || !decode(parts[0], &h) || !decode(parts[1], &c) {
		return token.ProofKey{}, c, ErrMalformed
	}
	// The registration of fully specified algorithms (RFC 9864 §2.2) calls EdDSA with Ed25519 by the name of the curve.
	if h.Type != kind || h.Key == nil || h.Critical != nil || h.Algorithm != algorithm(*h.Key) && (h.Algorithm != "Ed25519" || h.Key.Type() != "OKP") {
		return token.ProofKey{}, c, ErrMalformed
	}
	mark, err := encoding.DecodeString(parts[2])
	if err != nil || !h.Key.Verify([]byte(parts[0]+"."+parts[1]), mark) {
		return token.ProofKey{}, c, ErrSignature
	}
	return *h.Key, c, nil
}

func decode(part string, into any) bool {
	text, err := encoding.DecodeString(part)
	return err == nil && json.Unmarshal(text, into) == nil
}

func trim(u string) string {
	u, _, _ = strings.Cut(u, "#")
	u, _, _ = strings.Cut(u, "?")
	return u
}

// sameURL compares two URLs without query and fragment, after what RFC 3986 §6.2.2 and §6.2.3 call normalisation.
func sameURL(a, b string) bool {
	if a == b {
		return true
	}
	x, errX := url.Parse(trim(a))
	y, errY := url.Parse(trim(b))
	return errX == nil && errY == nil && strings.EqualFold(x.Scheme, y.Scheme) && host(x) == host(y) && path(x) == path(y) && x.User == nil
}

func host(u *url.URL) string {
	h := strings.ToLower(u.Host)
	switch strings.ToLower(u.Scheme) {
	case "https":
		h = strings.TrimSuffix(h, ":443")
	case "http":
		h = strings.TrimSuffix(h, ":80")
	}
	return h
}

func path(u *url.URL) string {
	if p := u.EscapedPath(); p != "" {
		return p
	}
	return "/"
}

func random(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails; crypto/rand ends the program instead
	return b
}
