package devices

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	// confirmationPeriod is how long a device that a reset has signed out can confirm sign-ins.
	confirmationPeriod        = 7 * 24 * time.Hour
	confirmationTokenLifetime = time.Minute
)

var (
	allowConfirming  = core.Domain.Query(`UPDATE id_device SET confirms_until = ? WHERE id = ?`)
	revokeConfirmers = core.Domain.Query(`UPDATE id_device SET confirms_until = 0 WHERE account = ? AND ? IN ('', id) AND confirms_until > 0`)

	selectAccountConfirmers = core.Domain.Query(`SELECT ` + core.DeviceColumns + ` FROM id_device WHERE account = ? AND (closed = 0 OR confirms_until > ?)`)
	// The oldest session of a key comes first, because a later one may itself be unconfirmed.
	selectKeyConfirmers = core.Domain.Query(`SELECT ` + core.DeviceColumns + ` FROM id_device d WHERE proof = ? AND (closed = 0 OR confirms_until > ?)
		AND NOT EXISTS (SELECT 1 FROM id_wipe w WHERE w.thumbprint = d.proof AND w.account = d.account AND w.requested >= d.created)
		AND EXISTS (SELECT 1 FROM id_device o WHERE o.account = d.account AND o.id <> d.id AND o.closed = 0 AND o.basis <> '') ORDER BY created LIMIT 50`)
)

// listConfirmers returns those devices of a query that belong to an active person, and whose session
// is valid or was until a reset.
func listConfirmers(tx *store.Tx, query store.Query, key string, now time.Time) (out []core.Device, err error) {
	found, err := store.All(tx, query, []any{key, store.Micros(now)}, core.ScanDevice)
	if err != nil {
		return nil, err
	}
	for _, d := range slices.DeleteFunc(found, func(d core.Device) bool { return d.IsIntegration() || core.IsBot(d.Account) }) {
		a, err := core.FindAccount(tx, d.Account)
		if err != nil {
			return nil, err
		}
		o, err := core.FindOrganisation(tx, a.Organisation)
		if err != nil {
			return nil, err
		}
		p, err := core.ParsePolicy(o.Policy)
		if err != nil {
			return nil, err
		}
		if a.State == core.Active && (d.Closed != 0 || now.Before(store.Time(d.Ends)) && !hasIdledOut(p, d, now, 0) && !awaitsProvider(d, now)) {
			out = append(out, d)
		}
	}
	return out, nil
}

// KeepConfirmers runs signOut, which signs out all devices of an account after a reset, and lets those
// devices confirm the sign-ins that follow.
func KeepConfirmers(tx *store.Tx, account string, now time.Time, signOut func() error) error {
	kept, err := listConfirmers(tx, selectAccountConfirmers, account, now)
	if err == nil {
		err = signOut()
	}
	for _, d := range kept {
		closedAt := now
		if d.Closed != 0 {
			closedAt = store.Time(d.Closed)
		}
		if err == nil {
			_, err = tx.Exec(allowConfirming, store.Micros(closedAt.Add(confirmationPeriod)), d.ID)
		}
	}
	return err
}

func (s *Service) registerConfirmation(api huma.API) {
	huma.Register(api, route.Describe("get-confirmation-token", http.MethodPost, "/v1/session/confirmation", "Get a token with which this device confirms another sign-in", route.Needs{Level: route.DeviceKey, Secret: true}, 200, 401, 404),
		func(ctx context.Context, _ *route.Empty) (*route.Body[confirmation.ConfirmationToken], error) {
			return route.Respond(core.Read(ctx, s.core, func(tx *store.Tx) (confirmation.ConfirmationToken, error) {
				return s.issueConfirmationToken(tx, core.CallerOf(ctx).Key.Thumbprint())
			}))
		})
}

// issueConfirmationToken passes on the device's own basis, so the KMS refuses a device that is itself
// unconfirmed. The token's ID names the device in the KMS's audit log.
func (s *Service) issueConfirmationToken(tx *store.Tx, thumbprint string) (out confirmation.ConfirmationToken, err error) {
	now := s.core.Now()
	found, err := listConfirmers(tx, selectKeyConfirmers, thumbprint, now)
	if err != nil {
		return out, err
	} else if len(found) == 0 {
		return out, core.NotFound("sign-in that this device can confirm")
	}
	d := found[0]
	a, err := core.FindAccount(tx, d.Account)
	if err != nil {
		return out, err
	}
	claims := token.Claims{
		Audience: token.ApplicationKMS, Scope: confirmation.Scope, ID: d.ID, Expires: now.Add(confirmationTokenLifetime),
		Subject: a.ID, Domain: a.Organisation, Proof: thumbprint,
	}
	if d.Closed == 0 { // the KMS refuses a token that names a signed-out device
		claims.Device = d.ID
	}
	if claims.Unconfirmed, err = provenance.ReadClaim(tx, d); err != nil {
		return out, err
	}
	keys, err := s.sessions.keys.Load(tx)
	if err != nil {
		return out, err
	}
	out.Email = a.Email
	out.KMSToken, err = keys.Signer.Sign(claims)
	return out, err
}
