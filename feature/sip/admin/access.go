package admin

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/sotto-edge/sotto/control/adminaccess"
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
	get := func(ctx context.Context, _ *struct{}) (*body[store.Access], error) {
		settings, err := h.readSettings(ctx)
		return &body[store.Access]{settings.Access}, err
	}
	put := func(ctx context.Context, in *body[store.Access]) (*body[store.Access], error) {
		return in, in.Body.Save(ctx, h.Store)
	}
	register(h, adminaccess.SIPRead, "get-sip-access", http.MethodGet, "/access", "Get the rules for accounts and direct callers", get)
	register(h, adminaccess.SIPWrite, "put-sip-access", http.MethodPut, "/access", "Replace the rules for accounts and direct callers", put)
}

// putAccount lets an account pass only to a user that the identity service confirms as active.
func (h handlers) putAccount(ctx context.Context, a store.Account) error {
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
	return h.Store.PutAccount(ctx, a)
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
