package dpop

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
)

func TestNumericDate(t *testing.T) {
	signer := keys(t)[0]
	key, err := token.NewProofKey(signer.Public())
	if err != nil {
		t.Fatal(err)
	}
	header := fmt.Sprintf(`{"typ":"dpop+jwt","alg":"EdDSA","jwk":{"kty":"OKP","crv":"Ed25519","x":%q}}`, encoding.EncodeToString(key.X[:]))
	v := NewVerifier(Config{Now: func() time.Time { return begin }})
	for iat, want := range map[string]error{
		"1797584400.25": nil, "1.7975844e9": nil, "1797584459.9": nil,
		"1797584460.1": ErrNonce, "1797584399.9": ErrNonce, "1e300": ErrNonce, "-1e300": ErrNonce,
		`"1797584400"`: ErrMalformed, "1e999": ErrMalformed,
	} {
		payload := fmt.Sprintf(`{"jti":%q,"htm":"GET","htu":"https://a.example/","iat":%s}`, "proof at "+iat, iat)
		signed := encoding.EncodeToString([]byte(header)) + "." + encoding.EncodeToString([]byte(payload))
		signature, err := token.Prove(signer, []byte(signed))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := v.Verify(signed+"."+encoding.EncodeToString(signature), Request{Method: "GET", URL: "https://a.example/"}); !errors.Is(err, want) {
			t.Errorf("iat %s: %v, want %v", iat, err, want)
		}
	}
}
