package attestation

import (
	"crypto"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/internal/auth/token"
)

// A Leaf is what a Proof is valid for (docs/reference/e2ee-protocol.md#verified-identity).
type Leaf struct {
	Room, Participant string
	SignatureKey      []byte
}

// A Proof shows that an MLS leaf belongs to an account. It is the identity field of a credential.
type Proof struct {
	Attestation string         `json:"attestation"`
	Key         token.ProofKey `json:"key"`
	Signature   string         `json:"signature"`
}

func (l Leaf) signedMessage() []byte {
	message := []byte("sotto e2ee 1 leaf\x00")
	for _, field := range [][]byte{[]byte(l.Room), []byte(l.Participant), l.SignatureKey} {
		message = append(binary.BigEndian.AppendUint16(message, uint16(len(field))), field...)
	}
	return message
}

// Prove signs the leaf with the device key that the attestation names.
func (l Leaf) Prove(deviceKey crypto.Signer, attestation string) (*Proof, error) {
	key, err := token.NewProofKey(deviceKey.Public())
	if err != nil {
		return nil, fmt.Errorf("attestation: %w", err)
	}
	signature, err := token.Prove(deviceKey, l.signedMessage())
	if err != nil {
		return nil, fmt.Errorf("attestation: %w", err)
	}
	return &Proof{attestation, key, base64.RawURLEncoding.EncodeToString(signature)}, nil
}

// Verify checks a Proof in JSON and returns the attested claims. The caller checks Expires.
func (l Leaf) Verify(v *token.Verifier, proof []byte) (Claims, error) {
	var p Proof
	if err := json.Unmarshal(proof, &p); err != nil {
		return Claims{}, fmt.Errorf("attestation: decode proof: %w", err)
	}
	claims, err := Verify(v, p.Attestation)
	if err != nil {
		return Claims{}, err
	}
	signature, err := base64.RawURLEncoding.DecodeString(p.Signature)
	if err != nil || claims.Thumbprint != p.Key.Thumbprint() || !p.Key.Verify(l.signedMessage(), signature) {
		return Claims{}, errors.New("attestation: the attested device key has not signed this leaf")
	}
	return claims, nil
}
