package devices

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/search"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// CROSS JOIN keeps SQLite from starting with the devices.
var searchDevices = core.Domain.Query(`SELECT d.id, d.name, d.created, d.seen, a.id, a.name, a.email,
		EXISTS (SELECT 1 FROM id_enrollment e JOIN id_enrollment_token t ON t.id = e.token WHERE e.thumbprint = d.proof AND t.organisation = ?)
		FROM (SELECT id, name, email FROM id_account WHERE organisation = ? AND email >= ? AND ` + search.MatchAccount + `) AS a CROSS JOIN id_device d
		WHERE d.account = a.id AND d.closed = 0 AND (a.email > ? OR d.id > ?) ORDER BY a.email, d.id LIMIT ?`)

type (
	deviceIn struct {
		Device string `path:"device" maxLength:"64"`
	}
	signOutAllIn struct {
		Others bool `query:"others" doc:"Keep the requesting device signed in."`
	}
	userDevice struct {
		User   string `path:"user" maxLength:"64"`
		Device string `path:"device" maxLength:"64"`
	}
	devicePage struct {
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		After        string `query:"after" maxLength:"320" doc:"The member next of the previous page."`
		Search       string `query:"search" maxLength:"254" doc:"Words of a user's name or email address, or parts of them."`
		Limit        int    `query:"limit" minimum:"1" maximum:"200" default:"100"`
	}
)

type refreshIn struct {
	IdleSeconds int64 `query:"idleSeconds" minimum:"0" maximum:"315360000" doc:"Seconds since the user's last activity. Omitted: the request itself counts as activity."`
	Body        wire.Refresh
}

// Service serves the operations that refresh sessions, list devices and sign them out.
type Service struct {
	core     *core.Core
	sessions *Sessions

	authorizeRefresh RefreshAuthorizer
}

// New returns a Service.
func New(core *core.Core, sessions *Sessions, authorizeRefresh RefreshAuthorizer) *Service {
	return &Service{core: core, sessions: sessions, authorizeRefresh: authorizeRefresh}
}

// Register adds the operations to the API.
func (s *Service) Register(api huma.API) {
	s.registerConfirmation(api)
	s.registerNicknames(api)
	s.registerSignedList(api)
	read := route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}
	huma.Register(api, route.Describe("refresh", http.MethodPost, "/v1/session/refresh", "Refresh the tokens", route.Needs{Level: route.DeviceKey, Secret: true}, 200, 401),
		func(ctx context.Context, in *refreshIn) (*route.Body[*wire.Session], error) {
			return route.Respond(s.sessions.Refresh(ctx, core.CallerOf(ctx).Key, in.Body.RefreshToken, time.Duration(in.IdleSeconds)*time.Second, s.authorizeRefresh))
		})
	huma.Register(api, route.Describe("sign-out", http.MethodDelete, "/v1/session", "Sign this device out", route.Needs{Level: route.SignedIn}, 204),
		func(ctx context.Context, _ *route.Empty) (*route.Empty, error) {
			c := core.CallerOf(ctx)
			return nil, s.signOutAsCaller(ctx, c, c.Account.ID, c.Device.ID, "")
		})
	huma.Register(api, route.Describe("my-devices", http.MethodGet, "/v1/devices", "List your devices", route.Needs{Level: route.SignedIn}, 200),
		func(ctx context.Context, _ *route.Empty) (*route.Body[wire.Devices], error) {
			c := core.CallerOf(ctx)
			list, err := s.listOwnedDevices(ctx, c, c.Account.ID)
			return route.Respond(wire.Devices{Devices: list}, err)
		})
	huma.Register(api, route.Describe("sign-out-device", http.MethodDelete, "/v1/devices/{device}", "Sign out one of your devices", route.Needs{Level: route.SignedIn}, 204, 404),
		func(ctx context.Context, in *deviceIn) (*route.Empty, error) {
			c := core.CallerOf(ctx)
			return nil, s.signOutAsCaller(ctx, c, c.Account.ID, in.Device, "")
		})
	huma.Register(api, route.Describe("sign-out-everywhere", http.MethodDelete, "/v1/devices", "Sign out all your devices", route.Needs{Level: route.SignedIn}, 204),
		func(ctx context.Context, in *signOutAllIn) (*route.Empty, error) {
			c, except := core.CallerOf(ctx), ""
			if in.Others {
				except = c.Device.ID
			}
			return nil, s.signOutAsCaller(ctx, c, c.Account.ID, "", except)
		})
	huma.Register(api, route.Describe("list-user-devices", http.MethodGet, "/v1/users/{user}/devices", "List a user's devices", route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}, 200, 404),
		func(ctx context.Context, in *route.UserPath) (*route.Body[wire.Devices], error) {
			list, err := s.listOwnedDevices(ctx, core.CallerOf(ctx), in.User)
			return route.Respond(wire.Devices{Devices: list}, err)
		})
	huma.Register(api, route.Describe("sign-out-user", http.MethodDelete, "/v1/users/{user}/devices", "Sign out all of a user's devices", route.Needs{Level: route.SignedInOrOperator, Right: policy.ShutOut}, 204, 404),
		func(ctx context.Context, in *route.UserPath) (*route.Empty, error) {
			return nil, s.signOutAsCaller(ctx, core.CallerOf(ctx), in.User, "", "")
		})
	huma.Register(api, route.Describe("sign-out-user-device", http.MethodDelete, "/v1/users/{user}/devices/{device}", "Sign out one of a user's devices", route.Needs{Level: route.SignedInOrOperator, Right: policy.ShutOut}, 204, 404),
		func(ctx context.Context, in *userDevice) (*route.Empty, error) {
			return nil, s.signOutAsCaller(ctx, core.CallerOf(ctx), in.User, in.Device, "")
		})
	huma.Register(api, route.Describe("list-signed-in-devices", http.MethodGet, "/v1/signed-in-devices", "List the devices of all users, ordered by email address", read, 200, 400, 404),
		func(ctx context.Context, in *devicePage) (*route.Body[wire.UserDevices], error) {
			return route.Respond(s.listDevices(ctx, core.CallerOf(ctx), in))
		})
}

// listOwnedDevices returns the signed-in devices of an account.
func (s *Service) listOwnedDevices(ctx context.Context, c *core.Caller, account string) ([]wire.Device, error) {
	var out []wire.Device
	err := s.core.View(ctx, func(tx *store.Tx) error {
		if account != c.Account.ID {
			if _, err := c.FindAccount(tx, account); err != nil {
				return err
			}
		}
		open, err := ListOpen(tx, account)
		out = make([]wire.Device, len(open))
		for i, d := range open {
			out[i] = wire.Device{ID: d.ID, Name: d.Name, Created: store.Time(d.Created), Seen: store.Time(d.Seen), Current: d.ID == c.Device.ID}
		}
		return err
	})
	return out, s.core.ReportError(ctx, err)
}

// signOutAsCaller signs out one device of an account or, if device is empty, all but except.
func (s *Service) signOutAsCaller(ctx context.Context, c *core.Caller, account, device, except string) error {
	return s.core.ReportError(ctx, s.core.Update(ctx, func(tx *store.Tx) error {
		e := c.NewEntry("session.close", c.Account.Organisation, device)
		if !c.Operator { // the caller may have been signed out meanwhile
			if _, _, _, err := core.VerifySession(tx, c.Device.ID, &e); err != nil {
				return err
			}
		}
		if account != c.Account.ID {
			a, err := c.FindAccount(tx, account)
			if err != nil {
				return err
			}
			e.Organisation = a.Organisation
			if err := c.Reauthorize(tx, policy.ShutOut); err != nil {
				return err
			}
			if err := c.CheckSuspension(a, e); err != nil {
				return err
			}
		}
		if device == "" {
			e.Event, e.Object = "session.close.all", account
			if err := s.sessions.SignOutAll(tx, account, except); err != nil {
				return err
			}
			return s.core.Record(tx, e)
		}
		if revoked, err := tx.Exec(revokeConfirmers, account, device); err != nil {
			return err
		} else if revoked > 0 { // a reset has signed it out
			return s.core.Record(tx, e)
		}
		d, err := core.FindDevice(tx, device)
		if errors.Is(err, store.ErrNone) || err == nil && (d.Account != account || d.Closed != 0) {
			return core.NotFound("device")
		} else if err != nil {
			return err
		}
		if err := s.sessions.SignOut(tx, d); err != nil {
			return err
		}
		if err := s.sessions.grants.Revoke(tx, account, d.Thumbprint); err != nil { // or the integration would sign in again
			return err
		}
		return s.core.Record(tx, e)
	}))
}

func (s *Service) listDevices(ctx context.Context, c *core.Caller, in *devicePage) (wire.UserDevices, error) {
	organisation, err := search.ResolveScope(c, in.Organisation, in.After, in.Search)
	if err != nil {
		return wire.UserDevices{}, err
	}
	device, email, _ := strings.Cut(in.After, ":")
	return core.Read(ctx, s.core, func(tx *store.Tx) (wire.UserDevices, error) {
		source := search.Source[wire.UserDevice]{SQL: searchDevices, Describe: func(d wire.UserDevice) (string, string) { return d.UserName, d.Email }}
		source.Scan = func(row store.Row) (d wire.UserDevice, err error) {
			var created, seen int64
			err = row.Scan(&d.ID, &d.Name, &created, &seen, &d.User, &d.UserName, &d.Email, &d.Managed)
			d.Created, d.Seen, d.Current = store.Time(created), store.Time(seen), d.ID == c.Device.ID
			return d, err
		}
		q := search.ParseQuery(in.Search)
		found, err := source.List(tx, q, in.Limit+1, organisation, organisation, email, q.Pattern, q.Pattern, email, device)
		out := wire.UserDevices{Devices: append([]wire.UserDevice{}, found[:min(len(found), in.Limit)]...)}
		if len(found) > in.Limit {
			last := found[in.Limit-1]
			out.Next = last.ID + ":" + last.Email
		}
		return out, err
	})
}
