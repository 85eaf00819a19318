package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
)

// Blocks is implemented by gateway.Blocks.
type Blocks interface {
	List() []store.Block
	Lift(kind, value string) error
}

// Users is implemented by *phonelink.Link.
type Users interface {
	CheckUsers(context.Context, phonelink.UserStates) (phonelink.UserStates, error)
}

func (h handlers) registerAccess() {
	document[store.Access]{
		name: "access", summary: "the rules for accounts and direct callers",
		read: func(s *store.Snapshot) store.Access { return s.Access },
		put: func(ctx context.Context, a store.Access, checks ...store.Check) error {
			return a.Save(ctx, h.Store, checks...)
		},
	}.registerOperations(h)
}

// putAccount lets an account pass only to a user that the identity service confirms as active.
func (h handlers) putAccount(ctx context.Context, a store.Account, checks ...store.Check) error {
	settings, err := h.readSettings(ctx)
	if err != nil {
		return err
	}
	a.UserState = ""
	if stored, _ := settings.FindAccount(a.Username); a.User != "" && a.User != stored.User {
		if err := h.checkActive(ctx, a.User); err != nil {
			return err
		}
		a.UserState = store.UserActive
	}
	return h.Store.PutAccount(ctx, a, checks...)
}

func (h handlers) checkActive(ctx context.Context, user string) error {
	if !issuer.IsAccountID(user) {
		return problem.New(http.StatusUnprocessableEntity, "user must be the ID of a user", "sotto ctl users lists them")
	}
	states, err := h.Users.CheckUsers(ctx, phonelink.UserStates{user: ""})
	switch state := states[user]; {
	case errors.Is(err, errors.ErrUnsupported):
		return problem.New(http.StatusUnprocessableEntity, "the appliance has no identity service", "omit user")
	case state == "":
		return problem.Coded(http.StatusServiceUnavailable, "unavailable", "the identity service cannot confirm the user", "try again")
	case state != store.UserActive:
		return problem.New(http.StatusUnprocessableEntity, fmt.Sprintf("the user %s is %s", user, state), "")
	}
	return nil
}
