package factors

import (
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/flow"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	gracePeriod = 24 * time.Hour
	graceFlow   = "enrollment grace period"
)

// Grace limits the time in which an administrator of the appliance can sign in without a second factor.
// Refusing only the enrollment would not suffice: the session could invite another administrator, or
// add an identity provider that claims a second factor.
type Grace struct {
	Enforced bool
	Core     *core.Core
	Flows    *flow.Store
}

func formatGraceID(account string) string { return graceFlow + " " + account }

// restartPeriod stores a flow without an account, so that a password reset does not delete it.
func (g Grace) restartPeriod(tx *store.Tx, account string) error {
	if !g.Enforced {
		return nil
	}
	if err := g.Flows.Delete(tx, formatGraceID(account)); err != nil {
		return err
	}
	_, err := g.Flows.Begin(tx, flow.Flow{ID: formatGraceID(account), Kind: graceFlow, Expires: g.Core.Now().Add(gracePeriod)}, nil)
	return err
}

// checkSignIn takes an account that has no second factor.
func (g Grace) checkSignIn(tx *store.Tx, a core.Account) error {
	usesConsole := core.IsPrivileged(a) && a.Organisation == g.Core.Name || slices.Contains(a.Roles, policy.Operator)
	if !g.Enforced || !usesConsole || g.Core.Now().Sub(store.Time(a.Created)) < gracePeriod {
		return nil
	}
	_, err := g.Flows.Load(tx, graceFlow, formatGraceID(a.ID), "", new(any), new(core.Entry))
	if !errors.As(err, new(*core.Refusal)) {
		return err
	}
	return core.Refuse(core.Entry{Event: "session.open", Organisation: a.Organisation, Actor: a.ID}, core.CauseSingleFactor,
		problem.Coded(http.StatusForbidden, "enrollment_expired", "administrators need a second factor",
			"add one on a device that is signed in, or within 24 hours after `sotto ctl factors reset`"))
}
