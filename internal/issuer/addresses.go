package issuer

import (
	"context"
	"net/url"

	"github.com/sotto-edge/sotto/internal/token"
)

// AddressPath is where the issuer certifies the email address of an account, for the XMPP gateway.
const AddressPath = StatusPath + "/address"

const addressKind = "se1"

// Address links an active person's account to its email address. A request has either ID or Email,
// and the answer has neither if there is no such account.
type Address struct {
	Nonce        string `json:"nonce"`
	Organization string `json:"organization"`
	ID           string `json:"id,omitempty"`
	Email        string `json:"email,omitempty"`
}

// Sign returns the document.
func (a Address) Sign(s *token.Signer) (string, error) { return sign(s, addressKind, a) }

// Addresses fetches and verifies the documents of AddressPath.
type Addresses struct{ Follower *Follower }

// FetchDocument returns the signed answer to a request.
func (a Addresses) FetchDocument(ctx context.Context, request Address) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	query := url.Values{"nonce": {request.Nonce}, "organization": {request.Organization}, "id": {request.ID}, "email": {request.Email}}
	return a.Follower.get(ctx, AddressPath+"?"+query.Encode())
}

// VerifyDocument checks the signature. The caller compares the answer with its request.
func (a Addresses) VerifyDocument(document string) (Address, error) {
	return read[Address](a.Follower.verifier.Load(), addressKind, document)
}
