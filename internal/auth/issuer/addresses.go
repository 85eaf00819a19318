package issuer

import (
	"bytes"
	"context"
	"crypto"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/auth/x509sign"
)

// AddressPath is where the issuer tells an organization's KMS the email address of an account, for the
// XMPP gateway.
const AddressPath = StatusPath + "/address"

const (
	addressKind         = "se1"
	addressRequestLabel = "sotto kms 1 address\x00"
)

// Address links an active person's account to its email address. A request has either ID or Email,
// and the answer has neither if there is no such account.
type Address struct {
	Nonce        string `json:"nonce" maxLength:"64"`
	Organization string `json:"organization" maxLength:"253"`
	ID           string `json:"id,omitempty" maxLength:"64"`
	Email        string `json:"email,omitempty" maxLength:"254"`
}

// Sign returns the document.
func (a Address) Sign(s *token.Signer) (string, error) { return sign(s, addressKind, a) }

// AddressRequest is the body of a request to AddressPath. The KMS signs it, because the appliance can
// reach the same socket.
type AddressRequest struct {
	Address
	Time      int64    `json:"time" doc:"Unix time in seconds."`
	Chain     [][]byte `json:"chain" maxItems:"8" doc:"X.509 certificates of the KMS, leaf first."`
	Signature []byte   `json:"signature"`
}

// EncodeStatement returns the bytes that Signature covers.
func (r AddressRequest) EncodeStatement() []byte {
	return fmt.Appendf([]byte(addressRequestLabel), "%d %x %x %x %x", r.Time, r.Nonce, r.Organization, r.ID, r.Email)
}

// Addresses looks up addresses as a KMS.
type Addresses struct {
	Follower    *Follower
	Certificate func() (chain [][]byte, signer crypto.Signer, err error)
}

// LookUp returns the issuer's verified answer. It chooses the nonce.
func (a Addresses) LookUp(ctx context.Context, wanted Address) (Address, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	chain, signer, err := a.Certificate()
	if err != nil {
		return Address{}, err
	}
	wanted.Nonce = id.Secret()
	request := AddressRequest{Address: wanted, Time: time.Now().Unix(), Chain: chain}
	if request.Signature, err = x509sign.Sign(signer, request.EncodeStatement()); err != nil {
		return Address{}, err
	}
	body, _ := json.Marshal(request) // all its fields can be encoded
	document, err := a.Follower.fetchDocument(ctx, http.MethodPost, AddressPath, bytes.NewReader(body))
	if err != nil {
		return Address{}, err
	}
	answer, err := read[Address](a.Follower.verifier.Load(), addressKind, document)
	if err == nil && (answer.Nonce != wanted.Nonce || answer.Organization != wanted.Organization) {
		return Address{}, errReplayed
	}
	return answer, err
}
