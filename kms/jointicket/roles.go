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

// Roles is the content that a ticket of roles signs.
type Roles struct {
	Resource   string // URI
	Challenge  string // chosen by the appliance
	Moderators []Moderator
}

// Moderator is a present member with that role.
type Moderator struct {
	Account string `json:"account"` // USER@DOMAIN
	Acting  bool   `json:"acting,omitempty"`
}

type rolesTicket struct {
	ticket
	Moderators []Moderator `json:"moderators"`
}

func (r Roles) encode() []byte {
	fields := []string{r.Resource, r.Challenge}
	for _, m := range r.Moderators {
		role := "moderator"
		if m.Acting {
			role = "acting"
		}
		fields = append(fields, m.Account, role)
	}
	out := []byte("sotto kms 1 roles\x00")
	for _, field := range fields {
		out = append(binary.BigEndian.AppendUint32(out, uint32(len(field))), field...)
	}
	return out
}

// IssueRoles signs the moderators of a resource with the key of the KMS's certificate.
func IssueRoles(r Roles, chain [][]byte, signer crypto.Signer) ([]byte, error) {
	signature, err := x509sign.Sign(signer, r.encode())
	if err != nil {
		return nil, fmt.Errorf("jointicket: %w", err)
	}
	return json.Marshal(rolesTicket{ticket{chain, signature}, r.Moderators})
}

// ReadModerators returns the moderators of a ticket without verifying it.
func ReadModerators(encoded []byte) ([]Moderator, error) {
	var t rolesTicket
	err := json.Unmarshal(encoded, &t)
	return t.Moderators, err
}

// VerifyRoles returns the moderators of a ticket that the trusted KMS has issued for a resource and a
// challenge.
func VerifyRoles(resource, challenge string, encoded []byte, trust channel.Trust, now time.Time) ([]Moderator, error) {
	var t rolesTicket
	if err := json.Unmarshal(encoded, &t); err != nil {
		return nil, fmt.Errorf("jointicket: %w", err)
	}
	leaf, err := trust.Certified(t.Chain, now)
	if err != nil {
		return nil, fmt.Errorf("jointicket: %w", err)
	}
	if !x509sign.Verify(leaf, Roles{resource, challenge, t.Moderators}.encode(), t.Signature) {
		return nil, errors.New("jointicket: invalid signature")
	}
	return t.Moderators, nil
}
