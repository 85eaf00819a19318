package client

import (
	"context"
	"log/slog"
	"net/url"
	"time"

	"github.com/sotto-edge/sotto/client/internal/e2ee"
	"github.com/sotto-edge/sotto/client/kmstrust"
)

// trustTimeout bounds how long a connector's certificate can keep the client from sending.
const trustTimeout = 5 * time.Second

// CertificationState is the result of verifying a connector's certificate.
type CertificationState string

// The states. Only CertificationChecking and CertificationInvalid keep the client from sending.
const (
	CertificationChecking    CertificationState = "checking"    // there is no result yet
	CertificationCertified   CertificationState = "certified"   // the KMS vouches for its key and kind
	CertificationUncertified CertificationState = "uncertified" // it has no certificate, or one that cannot be verified
	CertificationInvalid     CertificationState = "invalid"     // its certificate is forged, misused or expired
)

// Certification says whether the organization's KMS vouches for a connector.
type Certification struct {
	State CertificationState
	// Organization is the domain of the KMS, if the connector is certified.
	Organization string
	// Basis says why the client trusts that KMS: "account" for Account.Service, "fingerprint" for the
	// fingerprint in Config.URL, or "server" if only the meeting server names it.
	Basis string
}

// ErrUncertified means that a member is not a certified connector that this client admitted.
var ErrUncertified = e2ee.ErrUncertified

// SealForConnector encrypts a secret of at most 8 KiB to a certified connector in
// EncryptionStatus.Members that this client admitted. Only that connector can open it, for that
// purpose, and it can tell that the secret is this client's.
func SealForConnector(ctx context.Context, c *Client, participant, purpose string, secret []byte) ([]byte, error) {
	s := c.session().encryption
	if s == nil {
		return nil, ErrUncertified
	}
	sealed, err := s.group.Certificates.SealSecret(ctx, participant, purpose, secret)
	return sealed, s.explain(err)
}

// serveTrustRequests makes the group verify connectors, and fetches the roots when it needs them.
func (e *sessionEncryption) serveTrustRequests(ctx context.Context) {
	s := e.session
	source := kmstrust.Source{URL: s.base.String(), HTTP: s.http}
	if s.connector != nil && s.connector.HTTP != nil {
		source.HTTP = s.connector.HTTP
	}
	if s.cfg.Account != nil {
		source.Pinned = s.cfg.Account.Service
	}
	if link, err := url.Parse(s.cfg.URL); err == nil {
		fragment, _ := url.ParseQuery(link.Fragment) // it returns the valid parameters despite an error
		source.Fingerprint = fragment.Get("id")
	}
	e.trustRequests.limit = 1 // the group makes one at a time
	e.trustRequests.handle = func(withChain bool) { e.group.Certificates.ProvideTrust(fetchTrust(ctx, source, withChain, s.log)) }
	e.group.Certificates.SetTrustSource(func(withChain bool) { e.trustRequests.put(withChain) })
}

func fetchTrust(ctx context.Context, source kmstrust.Source, withChain bool, log *slog.Logger) *kmstrust.Trust {
	ctx, cancel := context.WithTimeout(ctx, trustTimeout)
	defer cancel()
	trust, err := source.Fetch(ctx)
	if err != nil {
		log.Info("client: the trust roots of the KMS are unavailable", slog.Any("error", err))
		return nil
	}
	if withChain {
		if trust.Chain, err = source.FetchChain(ctx, trust); err != nil {
			log.Info("client: the certificate chain of the KMS is unavailable", slog.Any("error", err))
		}
	}
	return &trust
}
