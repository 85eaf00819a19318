package devices

import (
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// providerPeriod is how long a session of single sign-on gets tokens after its identity provider has
// authenticated the user. Providers do not report that they have disabled a user.
const providerPeriod = 24 * time.Hour

// noProvider is core.Device.ProviderSeen of a session that did not begin with single sign-on.
const noProvider = -1

var (
	updateProviderSeen = core.Domain.Query(`UPDATE id_device SET provider_seen = ? WHERE id = ?`)
	selectLinks        = core.Domain.Query(`SELECT p.settings, EXISTS (SELECT 1 FROM id_password WHERE account = l.account)
		FROM id_link l JOIN id_provider p ON p.issuer = l.issuer AND p.organisation = l.organisation WHERE l.account = ?`)
)

// scanLinkInUse reports whether the provider of a link is enabled, or the account has no password to use instead.
func scanLinkInUse(row store.Row) (bool, error) {
	var text string
	var hasPassword bool
	if err := row.Scan(&text, &hasPassword); err != nil {
		return false, err
	}
	var settings wire.ProviderSettings
	err := json.Unmarshal([]byte(text), &settings)
	return settings.Enabled || !hasPassword, err
}

// RenewProviderSession records that an identity provider has authenticated the user of a session again.
func (s *Sessions) RenewProviderSession(tx *store.Tx, d core.Device) error {
	_, err := tx.Exec(updateProviderSeen, store.Micros(s.core.Now()), d.ID)
	return err
}

// findProviderDeadline returns when a session must have returned to its identity provider, if it has one.
func findProviderDeadline(d core.Device) (deadline time.Time, hasProvider bool) {
	return store.Time(d.ProviderSeen).Add(providerPeriod), d.ProviderSeen > 0
}

// awaitsProvider reports whether a session gets no tokens until it has returned to its identity provider.
func awaitsProvider(d core.Device, now time.Time) bool {
	deadline, hasProvider := findProviderDeadline(d)
	return hasProvider && !now.Before(deadline)
}

// classifySession sets ProviderSeen of a session that an earlier release has opened without recording
// the method of the sign-in. Any session of a linked account may be one of single sign-on. The period
// begins with the session's last refresh, so that an upgrade interrupts no active user.
func classifySession(tx *store.Tx, d *core.Device) error {
	if d.ProviderSeen != 0 || d.IsIntegration() || core.IsBot(d.Account) {
		return nil
	}
	inUse, err := store.All(tx, selectLinks, []any{d.Account}, scanLinkInUse)
	if err != nil {
		return err
	}
	if d.ProviderSeen = noProvider; slices.Contains(inUse, true) {
		d.ProviderSeen = d.Rotated
	}
	_, err = tx.Exec(updateProviderSeen, d.ProviderSeen, d.ID)
	return err
}

// errAwaitsProvider does not have the code "unauthorized", on which clients erase a session's data.
func errAwaitsProvider() *problem.Problem {
	return problem.Coded(http.StatusUnauthorized, wire.CodeSSORenewal, "a session of single sign-on must return to its identity provider daily",
		"sign in at the provider again; an unattended program needs a bot or an integration")
}
