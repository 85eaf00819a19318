// Package grants manages the access of programs: integrations and their approvals, OAuth clients
// and their grants, and the sign-in of bots (id_integration, id_approval, id_oauth_client,
// id_oauth_subject).
package grants

import (
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/bots"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/flow"
	"github.com/sotto-edge/sotto/feature/identity/lockout"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/feature/identity/tokens"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Config holds the dependencies of a Service. All fields but the URLs are required.
type Config struct {
	Core     *core.Core
	Secrets  secrets.Wrapper
	Lockouts lockout.Tracker
	Keys     *tokens.Keys
	Flows    *flow.Store
	Sessions *devices.Sessions
	Bots     *bots.Service
	// Proofs issues DPoP nonces, and AnonymousProofs verifies the proofs of clients without a token.
	Proofs, AnonymousProofs *dpop.Verifier
	// IssuerURL is the origin of the OAuth endpoints, and ApplianceURL that of the consent and device
	// pages. Without IssuerURL there are no OAuth endpoints.
	IssuerURL, ApplianceURL string
}

// Service serves integrations, OAuth clients and their grants.
type Service struct {
	integrations *integrations
	keySessions  *keySessions
	clients      *oauthClients
	endpoints    *oauthEndpoints
}

// New returns a Service.
func New(cfg Config) *Service {
	c := cfg.Core
	programs := &integrations{core: c, sessions: cfg.Sessions}
	issuer := &grantIssuer{core: c, sessions: cfg.Sessions}
	deviceCodes := &oauthDevices{core: c, secrets: cfg.Secrets, lockouts: cfg.Lockouts, flows: cfg.Flows, issuer: issuer, applianceURL: cfg.ApplianceURL}
	return &Service{
		integrations: programs,
		keySessions:  &keySessions{core: c, sessions: cfg.Sessions},
		clients:      &oauthClients{core: c, secrets: cfg.Secrets, sessions: cfg.Sessions, bots: cfg.Bots, integrations: programs, issuerURL: cfg.IssuerURL},
		endpoints: &oauthEndpoints{
			core: c, secrets: cfg.Secrets, keys: cfg.Keys, sessions: cfg.Sessions, issuer: issuer, deviceCodes: deviceCodes,
			consent:       &oauthConsent{core: c, flows: cfg.Flows, sessions: cfg.Sessions, issuer: issuer, deviceCodes: deviceCodes, issuerURL: cfg.IssuerURL},
			signedSignIns: &signedSignIns{core: c, secrets: cfg.Secrets, flows: cfg.Flows, issuer: issuer, issuerURL: cfg.IssuerURL},
			proofs:        cfg.Proofs, anonymousProofs: cfg.AnonymousProofs, issuerURL: cfg.IssuerURL, applianceURL: cfg.ApplianceURL,
		},
	}
}

// Register adds the operations to the API.
func (s *Service) Register(api huma.API) {
	s.integrations.register(api)
	s.keySessions.register(api)
	s.clients.register(api)
	s.endpoints.consent.register(api)
	s.endpoints.signedSignIns.register(api)
}

// AddOAuthEndpoints returns next with the OAuth endpoints, or next itself without Config.IssuerURL.
func (s *Service) AddOAuthEndpoints(next http.Handler) http.Handler {
	return s.endpoints.addEndpoints(next)
}

// AuthorizeRefresh is the devices.RefreshAuthorizer of a refresh that no OAuth client has authenticated.
func AuthorizeRefresh(tx *store.Tx, d *core.Device, rules *policy.Policy, e core.Entry) error {
	return new(refreshRequest).authorize(tx, d, rules, e)
}

// DeleteExpired deletes the OAuth grants that have expired.
func DeleteExpired(tx *store.Tx, now time.Time) error {
	_, err := tx.Exec(deleteExpiredGrants, store.Micros(now))
	return err
}

// Revoker implements devices.Grants.
type Revoker struct{}

// Revoke deletes the approval or OAuth grant of an account for a key, if it has one.
func (Revoker) Revoke(tx *store.Tx, account, thumbprint string) error {
	_, err := tx.Exec(dropApproval, account, thumbprint)
	return err
}

// RevokeAll deletes the approvals and OAuth grants of an account, so that no integration signs in
// again, and returns the bots of the account.
func (Revoker) RevokeAll(tx *store.Tx, account string) ([]string, error) {
	if _, err := tx.Exec(dropApprovals, account); err != nil {
		return nil, err
	}
	return bots.ListOwned(tx, account)
}
