package factors

import (
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/flow"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	gracePeriod = 24 * time.Hour
	graceFlow   = "enrollment grace period"
)

// Grace makes the users of a public console enroll a second factor when they sign in. It limits the time
// in which they can, because a thief of the password could enroll one too.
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

func (g Grace) appliesTo(a core.Account) bool {
	return g.Enforced && (core.IsPrivileged(a) && a.Organisation == g.Core.Name || slices.Contains(a.Roles, policy.Operator))
}

// isRequired reports whether the account must have a second factor.
func (set factorSet) isRequired() (bool, error) {
	if set.grace.appliesTo(set.account) {
		return true, nil
	}
	return core.IsFactorRequired(set.tx, set.account)
}

// checkSignIn takes an account that has no second factor.
func (g Grace) checkSignIn(tx *store.Tx, a core.Account) error {
	if !g.appliesTo(a) || g.Core.Now().Sub(store.Time(a.Created)) < gracePeriod {
		return nil
	}
	// After sotto setup, the only administrator has never signed in, and has nobody to ask for a reset.
	if only, err := accounts.IsLastAdmin(tx, a); err != nil || only && a.LastActive == 0 {
		return err
	}
	_, err := g.Flows.Load(tx, graceFlow, formatGraceID(a.ID), "", new(any), new(core.Entry))
	if !errors.As(err, new(*core.Refusal)) {
		return err
	}
	return core.Refuse(core.Entry{Event: "session.open", Organisation: a.Organisation, Actor: a.ID}, core.CauseSingleFactor,
		problem.Coded(http.StatusForbidden, "enrollment_expired", "administrators need a second factor",
			"add one on a device that is signed in, or within 24 hours after `sotto ctl factors reset`"))
}
