package grants

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/bots"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/switches"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const causeDenied core.Cause = "bot or integration is denied, or its user is disabled"

// keySessions signs in bots and integrations, which have a key and no password.
type keySessions struct {
	core     *core.Core
	sessions *devices.Sessions
}

type accessIn struct {
	User       string `query:"user" required:"true" pattern:"^[a-z0-9_]{1,64}$"`
	Thumbprint string `query:"thumbprint" pattern:"^[A-Za-z0-9_-]{0,43}$" doc:"Of an approval of that user."`
	Feature    string `query:"feature" pattern:"^[a-z]{0,32}$" doc:"The state is suspended if this feature is turned off for the user."`
}

func (k *keySessions) register(api huma.API) {
	huma.Register(api, route.Describe("sign-in-with-key", http.MethodPost, "/v1/session/key", "Sign a bot or an integration in", route.Needs{Level: route.DeviceKey, Secret: true}, 200, 401, 403),
		func(ctx context.Context, in *route.Body[wire.KeySignIn]) (*route.Body[*wire.Session], error) {
			var session *wire.Session
			err := k.core.Update(ctx, func(tx *store.Tx) (err error) {
				session, err = k.signIn(tx, in.Body.ID, core.CallerOf(ctx).Key.Thumbprint())
				return err
			})
			return route.Respond(session, k.core.ReportError(ctx, err))
		})
	huma.Register(api, route.Describe("get-access", http.MethodGet, "/v1/access", "Find out whether an account or an approval is in force", route.Needs{}, 200),
		func(ctx context.Context, in *accessIn) (*route.Body[wire.Access], error) {
			return route.Respond(core.Read(ctx, k.core, func(tx *store.Tx) (out wire.Access, err error) {
				out.State, err = readAccess(tx, in.User, in.Thumbprint, in.Feature)
				return out, err
			}))
		})
}

// readAccess returns the state of an account or, with a thumbprint, of one of its approvals.
func readAccess(tx *store.Tx, account, thumbprint string, features ...string) (string, error) {
	a, err := core.FindAccount(tx, account)
	allowed := a.State == core.Active
	if err == nil && core.IsBot(account) {
		var usable bool
		usable, err = bots.IsUsable(tx, account)
		allowed = allowed && usable
	}
	if err == nil && thumbprint != "" {
		var approval approvalRow
		approval, err = core.QueryOne(tx, findApproval, scanApproval, account, thumbprint)
		allowed = allowed && approval.allowed
		if approval.grantType != "" && !token.HasScope(approval.Scope, token.ScopeWebhooks) { // a narrower grant has replaced that of the webhook
			return wire.AccessRevoked, nil
		}
	}
	if core.IsBot(account) || thumbprint != "" {
		features = append(features, featureswitch.Bots)
	}
	if err == nil && allowed {
		var disabled []string
		disabled, err = switches.ReadDisabled(tx, a)
		allowed = !slices.ContainsFunc(features, func(name string) bool { return slices.Contains(disabled, name) })
	}
	switch {
	case errors.Is(err, store.ErrNone):
		return wire.AccessRevoked, nil
	case allowed:
		return wire.AccessActive, err
	}
	return wire.AccessSuspended, err
}

// signIn keeps the open device of the key, so that several processes can share it.
func (k *keySessions) signIn(tx *store.Tx, credential, thumbprint string) (_ *wire.Session, err error) {
	e := core.Entry{Event: "session.open"}
	d := core.Device{ID: id.New("d_"), Account: credential, Name: "bot", Generation: 1}
	var approval approvalRow
	if core.IsBot(credential) {
		d.Thumbprint, err = bots.FindKey(tx, credential)
	} else {
		approval, err = core.QueryOne(tx, getApproval, scanApproval, credential)
		d.ID, d.Account, d.Name, d.Thumbprint = id.New(token.IntegrationDevicePrefix), approval.User, approval.Name, approval.thumbprint
	}
	if errors.Is(err, store.ErrNone) || err == nil && (d.Thumbprint != thumbprint || approval.grantType != "") { // an OAuth grant has scopes
		return nil, core.Refuse(e, core.CauseUnknown, problem.Coded(http.StatusUnauthorized, wire.CodeSignIn, "no bot or approval has this ID and key", ""))
	} else if err != nil {
		return nil, err
	}
	a, err := core.FindAccount(tx, d.Account)
	if err != nil {
		return nil, err
	}
	e.Organisation, e.Actor, e.Object = a.Organisation, a.ID, credential
	if state, err := readAccess(tx, a.ID, approval.thumbprint); err != nil {
		return nil, err
	} else if state != wire.AccessActive {
		return nil, core.Refuse(e, causeDenied, problem.New(http.StatusForbidden, "the bot or integration is denied, its key has ended, or its user is disabled", "ask an administrator"))
	}
	o, err := core.FindOrganisation(tx, a.Organisation)
	if err != nil {
		return nil, err
	}
	rules, err := core.ParsePolicy(o.Policy)
	if err != nil {
		return nil, err
	}
	open, err := devices.ListOpen(tx, a.ID)
	if err != nil {
		return nil, err
	}
	now, ends := store.Micros(k.core.Now()), store.Micros(k.core.Now().Add(rules.Session()))
	if i := slices.IndexFunc(open, func(other core.Device) bool {
		return other.Thumbprint == d.Thumbprint && other.IsIntegration() == d.IsIntegration()
	}); i >= 0 {
		d = open[i]
		err = devices.Extend(tx, d.ID, now, ends)
	} else if err = devices.Insert(tx, d, now, ends); err == nil {
		e.Device = d.ID
		err = k.core.Record(tx, e)
	}
	if err != nil {
		return nil, err
	}
	rules.IdleSeconds = 0 // no person is present
	return k.sessions.IssueTokens(tx, a, d, rules)
}
