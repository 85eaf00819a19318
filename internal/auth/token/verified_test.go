package token

import (
	"errors"
	"testing"
	"time"
)

func TestRememberedTokenIsStillChecked(t *testing.T) {
	signer, now := NewSigner(NewSeed()), time.Now()
	text, err := signer.Sign(Claims{Audience: Cloud, Expires: now.Add(time.Minute)})
	if err != nil {
		t.Fatal(err)
	}
	own, other := signer.Verifier(), NewSigner(NewSeed()).Verifier()
	for range 2 {
		for _, c := range []struct {
			verifier *Verifier
			audience Audience
			at       time.Time
			want     error
		}{{own, Cloud, now, nil}, {own, KMS, now, ErrAudience}, {own, Cloud, now.Add(time.Hour), ErrExpired}, {other, Cloud, now, ErrInvalid}} {
			if _, err := c.verifier.Verify(text, c.audience, c.at); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		}
	}
}
