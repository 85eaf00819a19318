package token

import (
	"crypto/ed25519"
	"fmt"
	"strings"
)

// SignDocument signs a text that is no token, for those who verify this signer's tokens. The kind, such as "si1", tells documents of
// one use from those of another, and all of them from tokens.
func (s *Signer) SignDocument(kind string, text []byte) string {
	signed := kind + "." + encoding.EncodeToString(text)
	return signed + "." + encoding.EncodeToString(ed25519.Sign(s.key, []byte(signed)))
}

// VerifyDocument returns the text of a document of a kind.
func (v *Verifier) VerifyDocument(kind, document string) ([]byte, error) {
	signed, mark, ok := cutLast(document)
	body, isKind := strings.CutPrefix(signed, kind+".")
	if !ok || !isKind || kind+"." == prefix || strings.ContainsAny(document, "\r\n") {
		return nil, fmt.Errorf("%w: not a document of kind %s", ErrInvalid, kind)
	}
	signature, err := encoding.DecodeString(mark)
	if err != nil || len(signature) != ed25519.SignatureSize || !v.signed([]byte(signed), signature) {
		return nil, fmt.Errorf("%w: wrong document signature", ErrInvalid)
	}
	text, err := encoding.DecodeString(body)
	if err != nil {
		return nil, fmt.Errorf("%w: malformed document", ErrInvalid)
	}
	return text, nil
}
