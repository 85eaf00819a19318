package accounts

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/switches"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	causeSupportOff core.Cause = "the policy does not allow support access"
	// maxSupportGroups keeps a response within the limit of the secure channel.
	maxSupportGroups = 200
)

var listGroupNamesOf = core.Domain.Query(`SELECT g.name FROM id_group_member m JOIN id_group g ON g.id = m.group_id WHERE m.account = ? ORDER BY g.name LIMIT ?`)

// Support shows support staff the metadata of one account at a time.
type Support struct {
	core *core.Core
}

// NewSupport returns the support lookup.
func NewSupport(core *core.Core) *Support {
	return &Support{core: core}
}

// Register adds the operations to the API.
func (d *Support) Register(api huma.API) {
	huma.Register(api, route.Describe("look-up-for-support", http.MethodPost, "/v1/support/lookup", "Get the metadata of an account, as far as the policy allows", route.Needs{Level: route.SignedIn, Right: policy.LookUpAccounts}, 200, 400, 404),
		func(ctx context.Context, in *route.Body[wire.SupportLookup]) (*route.Body[wire.SupportView], error) {
			return route.Respond(d.lookUp(ctx, core.CallerOf(ctx), in.Body))
		})
}

// lookUp reads in the transaction that audits it, so nothing is shown unless the record is stored.
func (d *Support) lookUp(ctx context.Context, c *core.Caller, in wire.SupportLookup) (wire.SupportView, error) {
	email, _, err := input.ParseEmail(in.Email)
	if err != nil {
		return wire.SupportView{}, core.BadRequest(err)
	}
	reason, err := input.ParseName(in.Reason)
	if err != nil {
		return wire.SupportView{}, core.BadRequest(fmt.Errorf("reason: %w", err))
	}
	view, err := core.Write(ctx, d.core, c, "", nil, func(tx *store.Tx) (out wire.SupportView, e core.Entry, err error) {
		e = c.NewEntry("support.lookup", c.Account.Organisation, email+": "+reason)
		if err := c.RequireRight(policy.LookUpAccounts, e); err != nil {
			return out, e, err
		}
		_, _, rules, err := core.VerifySession(tx, c.Device.ID, &e)
		if err != nil {
			return out, e, err
		}
		if rules.SupportAccess != policy.SupportAccount && rules.SupportAccess != policy.SupportDevices {
			return out, e, core.Refuse(e, causeSupportOff, problem.New(http.StatusForbidden, "your organisation's policy does not allow support access", "ask an administrator"))
		}
		a, err := core.FindAccountByEmail(tx, email)
		if errors.Is(err, store.ErrNone) || err == nil && a.Organisation != c.Account.Organisation {
			e.Reason = core.CauseUnknown // not a refusal, whose records are rate-limited
			return out, e, nil
		} else if err != nil {
			return out, e, err
		}
		out, err = readSupportView(tx, a, rules.SupportAccess == policy.SupportDevices)
		return out, e, err
	})
	if err == nil && view.ID == "" {
		err = core.NotFound("user")
	}
	return view, err
}

func readSupportView(tx *store.Tx, a core.Account, withDevices bool) (wire.SupportView, error) {
	view := wire.SupportView{Person: a.ToPerson(), State: a.State, Created: store.Time(a.Created)}
	names, err := store.All(tx, listGroupNamesOf, []any{a.ID, maxSupportGroups}, core.ScanText)
	if err != nil {
		return view, err
	}
	view.Groups = append([]string{}, names...)
	if view.DisabledFeatures, err = switches.ReadDisabled(tx, a); err != nil || !withDevices {
		return view, err
	}
	view.Seen = core.DecodeTime(a.LastActive)
	open, err := devices.ListOpen(tx, a.ID)
	for _, d := range open {
		view.Devices = append(view.Devices, wire.Device{ID: d.ID, Name: d.Name, Created: store.Time(d.Created), Seen: store.Time(d.Seen)})
	}
	return view, err
}
