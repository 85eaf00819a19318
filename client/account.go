package client

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/internal/e2ee"
	"github.com/sotto-edge/sotto/internal/auth/attestation"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
)

// Account lets the other members of an encrypted meeting verify who the client is.
type Account struct {
	// Key is the device key, as in identity.Config.
	Key crypto.Signer
	// Attestation comes from identity.Client.Session, called just before Join.
	Attestation string
	// Service, if set, is the identity service that names the KMS against which the certificates of
	// connectors are verified. See Certification.Basis.
	Service *identity.Sealed
}

// VerifiedIdentity is what the identity service attests of a member.
type VerifiedIdentity struct {
	Name, Email string
	// Organization is the domain of the account's organization.
	Organization string
}

// Errors of Encryption.VerifyMember, to match with errors.Is.
var (
	// ErrGuest means that the member has presented no proof of an account.
	ErrGuest = errors.New("client: the member is a guest")
	// ErrUnverified means that the member's proof is invalid, or had expired when it joined.
	ErrUnverified = errors.New("client: the member's account cannot be verified")
)

// newProver returns nil for a guest.
func newProver(a *Account) (e2ee.Prover, error) {
	if a == nil {
		return nil, nil
	}
	if a.Key == nil || a.Attestation == "" || len(a.Attestation) > maxAttestationSize {
		return nil, errors.New("client: Account needs the device key and the attestation of its session")
	}
	if _, err := token.NewProofKey(a.Key.Public()); err != nil {
		return nil, fmt.Errorf("client: Account.Key: %w", err)
	}
	key, attested := a.Key, a.Attestation
	return func(leaf attestation.Leaf) (*attestation.Proof, error) { return leaf.Prove(key, attested) }, nil
}

// maxAttestationSize leaves room for the other fields of a credential.
const maxAttestationSize = 3000

// VerifyMember returns the attested identity of a participant in EncryptionStatus.Members. Unless
// the member is a guest, it requests the signing keys from the identity service, so the result is
// as trustworthy as service.Roots. The caller needs no account.
func (e *Encryption) VerifyMember(ctx context.Context, service *identity.Sealed, participant string) (VerifiedIdentity, error) {
	claim, err := e.c.session().encryption.group.IdentityClaim(participant)
	if err != nil {
		return VerifiedIdentity{}, err
	}
	if claim.Proof == nil {
		return VerifiedIdentity{}, ErrGuest
	}
	about, err := fetchIssuer(ctx, service)
	if err != nil {
		return VerifiedIdentity{}, fmt.Errorf("client: fetch the identity service's keys: %w", err)
	}
	claims, err := claim.Leaf.Verify(token.NewVerifier(about.Keys...), claim.Proof)
	if err != nil {
		return VerifiedIdentity{}, fmt.Errorf("%w: %w", ErrUnverified, err)
	}
	if joined := about.At.Add(-time.Since(claim.Joined)); joined.Unix() >= claims.Expires { // by the service's clock
		return VerifiedIdentity{}, fmt.Errorf("%w: the attestation had expired", ErrUnverified)
	}
	return VerifiedIdentity{Name: e2eeformat.SanitizeName(claims.Name), Email: claims.Email, Organization: claims.Organization}, nil
}

func fetchIssuer(ctx context.Context, service *identity.Sealed) (issuer.About, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+service.Domain+issuer.AboutPath, http.NoBody)
	if err != nil {
		return issuer.About{}, err
	}
	response, err := service.RoundTrip(request)
	if err != nil {
		return issuer.About{}, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return issuer.About{}, fmt.Errorf("status %d", response.StatusCode)
	}
	document, err := io.ReadAll(response.Body) // the channel limits its size
	if err != nil {
		return issuer.About{}, err
	}
	return issuer.ParseTrusted(string(document))
}
