package identity

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/store"
)

const (
	causeSupportOff Cause = "the policy does not allow support access"
	// maxSupportGroups keeps a response within the limit of the secure channel.
	maxSupportGroups = 200
)

var listGroupNamesOf = Domain.Query(`SELECT g.name FROM id_group_member m JOIN id_group g ON g.id = m.group_id WHERE m.account = ? ORDER BY g.name LIMIT ?`)

// supportDesk shows support staff the metadata of one account at a time.
type supportDesk struct{ service *Service }

func (d supportDesk) register(api huma.API) {
	huma.Register(api, operation("look-up-for-support", http.MethodPost, "/v1/support/lookup", "Get the metadata of an account, as far as the policy allows", needs{level: signedIn, right: policy.LookUpAccounts}, 200, 400, 404),
		func(ctx context.Context, in *body[wire.SupportLookup]) (*body[wire.SupportView], error) {
			return give(d.lookUp(ctx, in.Body))
		})
}

// lookUp reads in the transaction that audits it, so nothing is shown unless the record is stored.
func (d supportDesk) lookUp(ctx context.Context, in wire.SupportLookup) (wire.SupportView, error) {
	email, _, err := address(in.Email)
	if err != nil {
		return wire.SupportView{}, bad(err)
	}
	reason, err := label(in.Reason)
	if err != nil {
		return wire.SupportView{}, bad(fmt.Errorf("reason: %w", err))
	}
	view, err := writeObject(ctx, d.service, "", nil, func(tx *store.Tx, c *caller) (out wire.SupportView, e entry, err error) {
		e = c.entry("support.lookup", c.account.organisation, email+": "+reason)
		if err := requireRight(c, policy.LookUpAccounts, e); err != nil {
			return out, e, err
		}
		_, _, rules, err := d.service.owner(tx, c.device.id, &e)
		if err != nil {
			return out, e, err
		}
		if rules.SupportAccess != policy.SupportAccount && rules.SupportAccess != policy.SupportDevices {
			return out, e, refuse(e, causeSupportOff, problem.New(http.StatusForbidden, "your organisation's policy does not allow support access", "ask an administrator"))
		}
		a, err := one(tx, accountByMail, scanAccount, email)
		if errors.Is(err, store.ErrNone) || err == nil && a.organisation != c.account.organisation {
			e.Reason = CauseUnknown // not a refusal, whose records are rate-limited
			return out, e, nil
		} else if err != nil {
			return out, e, err
		}
		out, err = readSupportView(tx, a, rules.SupportAccess == policy.SupportDevices)
		return out, e, err
	})
	if err == nil && view.ID == "" {
		err = notThere("user")
	}
	return view, err
}

func readSupportView(tx *store.Tx, a accountRow, withDevices bool) (wire.SupportView, error) {
	view := wire.SupportView{Person: a.person(), State: a.state, Created: store.Time(a.created)}
	names, err := store.All(tx, listGroupNamesOf, []any{a.id, maxSupportGroups}, scanText)
	if err != nil {
		return view, err
	}
	view.Groups = append([]string{}, names...)
	if view.DisabledFeatures, err = readDisabledFeatures(tx, a); err != nil || !withDevices {
		return view, err
	}
	view.Seen = store.Time(a.seen)
	open, err := store.All(tx, openDevices, []any{a.id}, scanDevice)
	for _, d := range open {
		view.Devices = append(view.Devices, wire.Device{ID: d.id, Name: d.name, Created: store.Time(d.created), Seen: store.Time(d.seen)})
	}
	return view, err
}
