package accounts

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/search"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	searchAccounts = core.Domain.Query(`SELECT ` + core.AccountColumns + ` FROM id_account
		WHERE organisation = ? AND email > ? AND ? IN ('', state) AND (? = '' OR roles LIKE ?) AND ` + search.MatchAccount + ` ORDER BY email LIMIT ?`)
	unusedSince = core.Domain.Query(`SELECT ` + core.AccountColumns + ` FROM id_account WHERE organisation = ? AND state = 'active' AND seen < ? AND roles NOT LIKE '% compliance %' AND roles NOT LIKE '% security %' AND roles NOT LIKE '% operator %' ORDER BY seen LIMIT 100`)
)

// Provisioning is the record that directories keep of accounts.
type Provisioning interface {
	// ClearSuspension keeps a directory from enabling an account that it had disabled.
	ClearSuspension(tx *store.Tx, account string) error
	// IsManaged reports whether a directory has a record of an account.
	IsManaged(tx *store.Tx, account string) (bool, error)
}

type (
	userChange struct {
		httpapi.Precondition
		User string `path:"user" maxLength:"64"`
		Body wire.UserChange
	}
	userPage struct {
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		After        string `query:"after" maxLength:"254" doc:"Email address of the last account on the previous page."`
		Search       string `query:"search" maxLength:"254" doc:"Words of a name or email address, or parts of them."`
		State        string `query:"state" enum:"active,disabled"`
		Role         string `query:"role" pattern:"^[a-z]{0,32}$" doc:"Only accounts with this role."`
		Limit        int    `query:"limit" minimum:"1" maximum:"500" default:"100"`
		Order        string `query:"order" enum:"email,match" doc:"match puts the best matches of search first, and has no further pages."`
	}
)

// Users serves the operations on accounts, and disables inactive ones.
type Users struct {
	core         *core.Core
	sessions     *devices.Sessions
	wipes        *devices.Wipes
	provisioning Provisioning
}

// NewUsers returns the operations on accounts.
func NewUsers(core *core.Core, sessions *devices.Sessions, wipes *devices.Wipes, provisioning Provisioning) *Users {
	return &Users{core: core, sessions: sessions, wipes: wipes, provisioning: provisioning}
}

// Register adds the operations to the API.
func (s *Users) Register(api huma.API) {
	read := route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}
	huma.Register(api, route.Describe("me", http.MethodGet, "/v1/me", "Get the signed-in user", route.Needs{Level: route.SignedIn}, 200),
		func(ctx context.Context, _ *route.Empty) (*route.Body[wire.Person], error) {
			return route.Respond(core.CallerOf(ctx).Account.ToPerson(), nil)
		})
	huma.Register(api, route.Describe("rename-me", http.MethodPut, "/v1/me", "Change your name", route.Needs{Level: route.SignedIn}, 200, 400, 403),
		func(ctx context.Context, in *route.Body[wire.Rename]) (*route.Body[wire.Person], error) {
			return route.Respond(s.renameSelf(ctx, core.CallerOf(ctx), in.Body.Name))
		})
	huma.Register(api, route.Describe("list-users", http.MethodGet, "/v1/users", "List accounts, ordered by email address", read, 200, 400, 404),
		func(ctx context.Context, in *userPage) (*route.Body[wire.Users], error) {
			return route.Respond(s.listUsers(ctx, core.CallerOf(ctx), in))
		})
	huma.Register(api, route.Describe("get-user", http.MethodGet, "/v1/users/{user}", "Get an account", route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}, 200, 404),
		func(ctx context.Context, in *route.UserPath) (*httpapi.Versioned[wire.User], error) {
			return httpapi.AddVersion(s.getUser(ctx, core.CallerOf(ctx), in.User))
		})
	huma.Register(api, route.Describe("change-user", http.MethodPut, "/v1/users/{user}", "Update the name, roles or state of an account", route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}, 200, 400, 404, 412),
		func(ctx context.Context, in *userChange) (*route.Body[wire.User], error) {
			return route.Respond(s.updateUser(ctx, core.CallerOf(ctx), in.User, in.Body, in.Precondition))
		})
	huma.Register(api, route.Describe("delete-user", http.MethodDelete, "/v1/users/{user}", "Delete an account", route.Needs{Level: route.SignedInOrOperator, Right: policy.Accounts}, 204, 404, 409),
		func(ctx context.Context, in *route.UserPath) (*route.Empty, error) {
			return nil, s.deleteUser(ctx, core.CallerOf(ctx), in.User)
		})
}

func (s *Users) listUsers(ctx context.Context, c *core.Caller, in *userPage) (wire.Users, error) {
	organisation, err := search.ResolveScope(c, in.Organisation, in.After, in.Search)
	if err != nil {
		return wire.Users{}, err
	}
	read := search.ReadUsers
	if in.Order == "match" {
		read = search.ReadBestUsers
	}
	return core.Read(ctx, s.core, func(tx *store.Tx) (wire.Users, error) {
		return read(tx, searchAccounts, in.Search, in.Limit, organisation, in.After, in.State, in.Role, "% "+in.Role+" %")
	})
}

// renameSelf changes the caller's name.
func (s *Users) renameSelf(ctx context.Context, c *core.Caller, to string) (wire.Person, error) {
	name, err := input.ParseName(to)
	if err != nil {
		return wire.Person{}, core.BadRequest(errors.New("name: " + err.Error()))
	}
	var out wire.Person
	err = s.core.Update(ctx, func(tx *store.Tx) error {
		e := c.NewEntry("account.change", c.Account.Organisation, c.Account.ID)
		_, a, p, err := core.VerifySession(tx, c.Device.ID, &e)
		if err != nil {
			return err
		}
		managed, err := s.provisioning.IsManaged(tx, a.ID)
		if err != nil {
			return err
		} else if name != a.Name && (managed || p.FixedNames) {
			return core.Refuse(e, core.CauseRight+" change own name", problem.Coded(http.StatusForbidden, wire.CodeNameFixed, "your organization manages your name", "ask an administrator"))
		}
		a.Name = name
		out = a.ToPerson()
		if err := s.core.PublishRename(tx, a); err != nil {
			return err
		}
		if err := Update(tx, a); err != nil {
			return err
		}
		return s.core.Record(tx, e)
	})
	return out, s.core.ReportError(ctx, err)
}

func (s *Users) getUser(ctx context.Context, c *core.Caller, account string) (out wire.User, err error) {
	err = s.core.View(ctx, func(tx *store.Tx) error {
		a, err := c.FindAccount(tx, account)
		out = a.ToUser()
		return err
	})
	return out, s.core.ReportError(ctx, err)
}

// updateUser changes an account. Users cannot change their own roles or state.
func (s *Users) updateUser(ctx context.Context, c *core.Caller, account string, to wire.UserChange, condition httpapi.Precondition) (out wire.User, err error) {
	err = s.core.Update(ctx, func(tx *store.Tx) error {
		if err := c.Reauthorize(tx, policy.SeeAccounts); err != nil {
			return err
		}
		a, err := c.FindAccount(tx, account)
		if err != nil {
			return err
		}
		if err := condition.Check(a.ToUser()); err != nil {
			return err
		}
		was := a
		e := c.NewEntry("account.change", a.Organisation, a.ID)
		if to.Name != nil {
			if a.Name, err = input.ParseName(*to.Name); err != nil {
				return core.BadRequest(errors.New("name: " + err.Error()))
			}
		}
		if to.Roles != nil {
			if a.Roles, err = policy.ParseRoles(*to.Roles); err != nil {
				return core.BadRequest(errors.New("roles: " + err.Error()))
			}
		}
		if to.State != nil {
			a.State = *to.State
		}
		if err := CheckChange(c, was, a, e); err != nil {
			return err
		}
		if err := s.core.PublishRename(tx, a); err != nil {
			return err
		}
		if err := Update(tx, a); err != nil {
			return err
		}
		if a.State != was.State { // a directory must not undo this decision
			if err := s.provisioning.ClearSuspension(tx, a.ID); err != nil {
				return err
			}
		}
		if a.State == core.Disabled && was.State != core.Disabled {
			e.Event = "account.disable"
			if err := s.sessions.SignOutAll(tx, a.ID, ""); err != nil {
				return err
			}
		} else if a.State != was.State {
			e.Event = "account.enable"
			if err := core.RecordActivity(tx, a.ID, store.Micros(s.core.Now())); err != nil { // or it would be disabled as inactive again
				return err
			}
		}
		out = a.ToUser()
		if !slices.Equal(was.Roles, a.Roles) {
			// A reset code that was issued for the old roles must not give the new ones.
			if err := RevokeResetCodes(tx, a.Email); err != nil {
				return err
			}
			r := e
			r.Event, r.Object = "account.roles", a.ID+": "+a.Roles.String()
			if err := s.core.Record(tx, r); err != nil {
				return err
			}
		}
		if a.State != was.State || !slices.Equal(was.Roles, a.Roles) {
			if err := s.sessions.AnnounceRoles(tx, a); err != nil {
				return err
			}
		}
		return s.core.Record(tx, e)
	})
	return out, s.core.ReportError(ctx, err)
}

// CheckChange refuses a change of an account for which the caller lacks the right.
func CheckChange(c *core.Caller, was, a core.Account, e core.Entry) error {
	self := !c.Operator && c.Account.ID == a.ID
	if a.Name != was.Name {
		if !c.Roles().May(policy.Accounts) {
			return core.Refuse(e, core.CauseRight+" change accounts", core.Forbidden())
		}
	}
	if !slices.Equal(a.Roles, was.Roles) {
		if core.IsBot(a.ID) {
			return core.ErrBotCredentials()
		}
		if role := c.Roles().MayGive(was.Roles, a.Roles); role != "" || self {
			return core.Refuse(e, core.CauseRight+core.Cause(" give or take "+string(role)), core.Forbidden())
		}
	}
	if a.State != was.State {
		if !c.Roles().May(policy.ShutOut) || self {
			return core.Refuse(e, core.CauseRight+" enable or disable", core.Forbidden())
		}
		return c.CheckSuspension(was, e)
	}
	return nil
}

// deleteUser deletes an account. Its ID stays in the audit log, and is never reused.
func (s *Users) deleteUser(ctx context.Context, c *core.Caller, account string) error {
	return s.core.ReportError(ctx, s.core.Update(ctx, func(tx *store.Tx) error {
		if err := c.Reauthorize(tx, policy.Accounts); err != nil {
			return err
		}
		a, err := c.FindAccount(tx, account)
		if err != nil {
			return err
		}
		e := c.NewEntry("account.delete", a.Organisation, a.ID)
		if err := c.CheckAuthority(a, e); err != nil {
			return err
		}
		if !c.Operator && c.Account.ID == a.ID {
			return problem.New(http.StatusConflict, "you cannot delete your own account", "ask another administrator")
		}
		if err := s.sessions.SignOutAll(tx, a.ID, ""); err != nil {
			return err
		}
		a.State = core.Disabled
		if err := s.wipes.Request(tx, a, "", c.Actor()); err != nil {
			return err
		}
		if err := Delete(tx, a.ID); err != nil {
			return err
		}
		if err := s.sessions.AnnounceAccount(tx, a.ID); err != nil {
			return err
		}
		return s.core.Record(tx, e)
	}))
}

// DisableInactive disables the accounts that have been unused for as long as their policy says. One
// administrator always stays, and so do the officers, who supervise the administrators that set the
// policy.
func (s *Users) DisableInactive(ctx context.Context, now time.Time) error {
	var all []core.Organisation
	if err := s.core.View(ctx, func(tx *store.Tx) (err error) {
		all, err = core.ListOrganisations(tx)
		return err
	}); err != nil {
		return err
	}
	for _, o := range all {
		p, err := core.ParsePolicy(o.Policy)
		if err != nil {
			return err
		}
		if p.Inactive() == 0 {
			continue
		}
		if err := s.core.Update(ctx, func(tx *store.Tx) error {
			unused, err := store.All(tx, unusedSince, []any{o.Domain, store.Micros(now.Add(-p.Inactive()))}, core.ScanAccount)
			if err != nil {
				return err
			}
			for _, a := range unused {
				if err := s.disableInactiveAccount(tx, a); err != nil {
					return err
				}
			}
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}

func (s *Users) disableInactiveAccount(tx *store.Tx, a core.Account) error {
	if OutranksAdmin(a) {
		return nil
	}
	if slices.Contains(a.Roles, policy.Admin) {
		if last, err := IsLastAdmin(tx, a); err != nil || last {
			return err
		}
		// The last one with a password is needed during an outage of the identity provider.
		if local, err := ListLocalAdmins(tx, a.Organisation); err != nil || slices.Equal(local, []string{a.ID}) {
			return err
		}
	}
	return s.Disable(tx, a, "policy")
}

// Disable disables an account so that no directory enables it again, and audits that.
func (s *Users) Disable(tx *store.Tx, a core.Account, actor string) error {
	a.State = core.Disabled
	if err := Update(tx, a); err != nil {
		return err
	}
	if err := s.provisioning.ClearSuspension(tx, a.ID); err != nil {
		return err
	}
	if err := s.sessions.SignOutAll(tx, a.ID, ""); err != nil {
		return err
	}
	if err := s.sessions.AnnounceAccount(tx, a.ID); err != nil {
		return err
	}
	return s.core.Record(tx, core.Entry{Organisation: a.Organisation, Event: "account.disable", Actor: actor, Object: a.ID})
}
