package token

import (
	"encoding/json"
	"errors"
)

// ErrKey is the error of a JWK that is no ProofKey.
var ErrKey = errors.New("token: want a public key, OKP with Ed25519 or EC with P-256")

// jwk is RFC 7517 §4 with the members of RFC 7518 §6.2.1 and RFC 8037 §2. D must not be there: who shows a private key has none.
type jwk struct {
	Type    string  `json:"kty"`
	Curve   string  `json:"crv"`
	X       string  `json:"x"`
	Y       string  `json:"y,omitempty"`
	Private *string `json:"d,omitempty"`
}

// MarshalJSON returns the key as a JWK.
func (k ProofKey) MarshalJSON() ([]byte, error) {
	out := jwk{Type: k.Type(), Curve: k.Curve, X: encoding.EncodeToString(k.X[:])}
	switch out.Type {
	case "":
		return nil, ErrKey
	case "EC":
		out.Y = encoding.EncodeToString(k.Y[:])
	}
	return json.Marshal(out)
}

// UnmarshalJSON reads a JWK. Members that a public key has no use for are passed over.
func (k *ProofKey) UnmarshalJSON(text []byte) error {
	var in jwk
	if err := json.Unmarshal(text, &in); err != nil {
		return ErrKey
	}
	key := ProofKey{Curve: in.Curve}
	if key.Type() == "" || key.Type() != in.Type || in.Private != nil || !coordinate(&key.X, in.X) {
		return ErrKey
	}
	if key.Type() == "EC" != coordinate(&key.Y, in.Y) {
		return ErrKey
	}
	*k = key
	return nil
}

// coordinate reads 32 bytes in base64url, which have one spelling.
func coordinate(into *[32]byte, text string) bool {
	b, err := encoding.DecodeString(text)
	if err != nil || len(b) != len(into) || encoding.EncodeToString(b) != text {
		return false
	}
	copy(into[:], b)
	return true
}
