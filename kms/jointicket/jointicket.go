// Package jointicket implements the tickets with which a KMS tells the appliance that an account has
// joined an open space (docs/reference/kms-protocol.md#25-open-resources), and who moderates a space.
package jointicket

import (
	"crypto"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/x509sign"
	"github.com/sotto-edge/sotto/kms/channel"
)

// Statement is the content that a ticket signs.
type Statement struct {
	Resource  string // URI
	Account   string // USER@DOMAIN
	Challenge string // chosen by the appliance
}

type ticket struct {
	Chain     [][]byte `json:"x5c"`
	Signature []byte   `json:"signature"`
}

func (s Statement) encode() []byte {
	out := []byte("sotto kms 1 join\x00")
	for _, field := range []string{s.Resource, s.Account, s.Challenge} {
		out = append(binary.BigEndian.AppendUint32(out, uint32(len(field))), field...)
	}
	return out
}

// Issue signs a statement with the key of the KMS's certificate.
func Issue(s Statement, chain [][]byte, signer crypto.Signer) ([]byte, error) {
	signature, err := x509sign.Sign(signer, s.encode())
	if err != nil {
		return nil, fmt.Errorf("jointicket: %w", err)
	}
	return json.Marshal(ticket{chain, signature})
}

// Verify checks that the trusted KMS has issued a ticket for the statement.
func Verify(s Statement, encoded []byte, trust channel.Trust, now time.Time) error {
	var t ticket
	if err := json.Unmarshal(encoded, &t); err != nil {
		return fmt.Errorf("jointicket: %w", err)
	}
	leaf, err := trust.Certified(t.Chain, now)
	if err != nil {
		return fmt.Errorf("jointicket: %w", err)
	}
	if !x509sign.Verify(leaf, s.encode(), t.Signature) {
		return errors.New("jointicket: invalid signature")
	}
	return nil
}
