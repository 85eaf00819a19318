package providers

import (
	"context"
	"net/http"
	"slices"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/flow"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const causeOtherAccount core.Cause = "another user has signed in at the identity provider than that of the session"

var selectLinkedProviders = core.Domain.Query(`SELECT ` + providerColumns + ` FROM id_provider p
	WHERE EXISTS (SELECT 1 FROM id_link l WHERE l.account = ? AND l.issuer = p.issuer AND l.organisation = p.organisation) ORDER BY id`)

// beginRenewal begins the return of a session to its provider. The device key is the only
// credential, because the session's tokens may have expired.
func (f *roundTrips) beginRenewal(ctx context.Context, c *core.Caller, in wire.SSOStart) (wire.SSOFlow, error) {
	thumbprint := c.Key.Thumbprint()
	var account core.Account
	p, err := core.Read(ctx, f.core, func(tx *store.Tx) (providerRow, error) {
		e := core.Entry{Event: ssoRenew}
		d, a, _, err := core.VerifySession(tx, in.Renew, &e)
		if err != nil {
			return providerRow{}, err
		}
		if d.Thumbprint != thumbprint || d.ProviderSeen < 0 || d.IsIntegration() {
			return providerRow{}, core.Refuse(e, core.CauseKey, core.Unauthorized())
		}
		account = a
		return findLinkedProvider(tx, a)
	})
	if err != nil {
		return wire.SSOFlow{}, err
	}
	in.Email = account.Email
	return f.begin(ctx, p, flow.Flow{Thumbprint: thumbprint, Account: account.ID}, ssoFlowState{Purpose: ssoRenew, Device: in.Renew}, in)
}

// findLinkedProvider returns an enabled provider that an account is linked to, preferably that of its address.
func findLinkedProvider(tx *store.Tx, a core.Account) (providerRow, error) {
	linked, err := store.All(tx, selectLinkedProviders, []any{a.ID}, scanProvider)
	if err != nil {
		return providerRow{}, err
	}
	if linked = slices.DeleteFunc(linked, func(p providerRow) bool { return !p.settings.Enabled }); len(linked) == 0 {
		return providerRow{}, problem.Coded(http.StatusNotFound, wire.CodeSSODenied, "the account is not linked to an enabled identity provider", "sign out and sign in again, or ask an administrator")
	}
	_, domain, _ := input.ParseEmail(a.Email) // a stored address is valid
	return linked[max(0, slices.IndexFunc(linked, func(p providerRow) bool { return slices.Contains(p.settings.MailDomains, domain) }))], nil
}

// renew extends the session of a device, which keeps its ID, key and everything that depends on them.
// It applies the provider's rules and mappings as a sign-in does.
func (m accountMapper) renew(d core.Device) error {
	match, err := m.match()
	if err != nil {
		return err
	}
	if match.ID != d.Account {
		return core.Refuse(m.entry, causeOtherAccount, problem.Coded(http.StatusForbidden, wire.CodeSSOOtherUser,
			"another user is signed in at the identity provider", "sign in there as the user of this session, or sign out here"))
	}
	if _, err := m.applyMatch(match); err != nil {
		return err
	}
	return m.sessions.RenewProviderSession(m.tx, d)
}
