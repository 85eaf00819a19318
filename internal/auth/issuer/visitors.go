package issuer

import (
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/token"
)

// ErrSignedOut is why a visitor is not believed, beside the errors of packages token and dpop: for logs and audits, never for who comes.
var ErrSignedOut = errors.New("issuer: the device was signed out")

// Visitors finds out who sends HTTP requests: by the cloud token in them, and a proof that their sender has the key which it names
// (RFC 9449 §7).
type Visitors struct {
	// Tokens verifies. *Follower does, and *token.Verifier.
	Tokens interface {
		Verify(text string, audience token.Audience, now time.Time) (token.Claims, error)
	}
	Proofs *dpop.Verifier
	// SignedOut says whether a device was signed out. Nil: nobody knows.
	SignedOut func(device string) bool
	// Applications also accepts the tokens of OAuth clients. The caller must then check Claims.Allows.
	Applications bool
}

// Recognise returns what the token says of the sender. url is what his proof has to name, and body what it has to be for, if somebody on
// the way could change that. The claims are returned with an error, too, as far as they were signed.
func (v Visitors) Recognise(r *http.Request, url string, body []byte, now time.Time) (token.Claims, error) {
	scheme, text, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, dpop.Scheme) {
		text = ""
	}
	text = strings.TrimSpace(text)
	claims, err := v.verifyToken(text, now)
	if err != nil {
		return claims, err
	}
	err = v.Proofs.VerifyFor(claims, r.Header.Get(dpop.Header), dpop.Request{Method: r.Method, URL: url, Token: text, Body: body})
	if err == nil && v.SignedOut != nil && v.SignedOut(claims.Device) {
		err = ErrSignedOut
	}
	return claims, err
}

func (v Visitors) verifyToken(text string, now time.Time) (token.Claims, error) {
	if v.Applications {
		return token.VerifyScoped(v.Tokens.Verify, text, token.Cloud, now)
	}
	return v.Tokens.Verify(text, token.Cloud, now)
}
