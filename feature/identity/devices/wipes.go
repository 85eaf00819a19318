package devices

import (
	"context"
	"errors"
	"math"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/issuance"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/search"
	"github.com/sotto-edge/sotto/feature/identity/status"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	// wipeRetention is how long a wipe is kept after it was requested.
	wipeRetention = 2 * 365 * 24 * time.Hour
	// maxWipesPerResponse keeps a response within the limit of the secure channel.
	maxWipesPerResponse = 200
	maxScopeDevices     = 2000

	wipeColumns = `number, organisation, account, email, device, device_name, requester, requested, completed`
)

var (
	listKnownDevices = core.Domain.Query(`SELECT ` + core.DeviceColumns + ` FROM id_device WHERE account = ? ORDER BY created, id`)
	addWipe          = core.Domain.Query(`INSERT INTO id_wipe (` + wipeColumns + `, thumbprint) VALUES (?, ?, ?, ?, ?, ?, ?, ?, 0, ?) ON CONFLICT (device) DO NOTHING`)
	listPendingWipes = core.Domain.Query(`SELECT ` + wipeColumns + ` FROM id_wipe WHERE thumbprint = ? AND completed = 0`)
	completeWipe     = core.Domain.Query(`UPDATE id_wipe SET completed = ? WHERE number = ?`)
	dropWipes        = core.Domain.Query(`DELETE FROM id_wipe WHERE requested < ?`)
	listWipes        = core.Domain.Query(`SELECT ` + wipeColumns + ` FROM id_wipe WHERE organisation = ? AND number < ?
		AND ? IN ('', account, email, device) AND completed BETWEEN ? AND ? ORDER BY number DESC LIMIT ?`)
)

type wipeRow struct {
	wire.Wipe
	organisation string
}

func scanWipe(row store.Row) (w wipeRow, err error) {
	var requested, completed int64
	err = row.Scan(&w.Number, &w.organisation, &w.User, &w.Email, &w.Device.ID, &w.Device.Name, &w.RequestedBy, &requested, &completed)
	w.State, w.Requested = wire.WipePending, store.Time(requested)
	if completed != 0 {
		w.State, w.Completed = wire.WipeCompleted, store.Time(completed)
	}
	return w, err
}

// Wipes administers remote wipes, and lets devices fetch and confirm theirs. A device authenticates
// with its key alone, because its session has ended.
type Wipes struct {
	core     *core.Core
	sessions *Sessions
}

// NewWipes returns the remote wipe operations.
func NewWipes(core *core.Core, sessions *Sessions) *Wipes {
	return &Wipes{core: core, sessions: sessions}
}

type (
	newWipeIn struct {
		User string `path:"user" pattern:"^[a-z0-9_]{1,64}$"`
		Body wire.NewWipe
	}
	wipeScopeIn struct {
		User   string `path:"user" pattern:"^[a-z0-9_]{1,64}$"`
		Device string `query:"device" pattern:"^[a-z0-9_]{0,64}$" doc:"Omitted: all devices of the user."`
	}
	wipeScope struct {
		Devices []string `json:"devices" nullable:"false" doc:"IDs of the device and of its earlier sign-ins; at most the newest 2000. A wipe ends the grants that they have issued."`
	}
	wipePage struct {
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		User         string `query:"user" maxLength:"254" doc:"ID or email address of an account, which may have been deleted."`
		State        string `query:"state" enum:"pending,completed"`
		Before       int64  `query:"before" minimum:"0" doc:"Number of the last wipe on the previous page."`
		Limit        int    `query:"limit" minimum:"1" maximum:"200" default:"100"`
	}
)

// Register adds the operations to the API.
func (w *Wipes) Register(api huma.API) {
	huma.Register(api, route.Describe("request-wipe", http.MethodPost, "/v1/users/{user}/wipes", "Sign out a user's devices and have them erase their local data", route.Needs{Level: route.SignedInOrOperator, Right: policy.ShutOut}, 201, 404),
		func(ctx context.Context, in *newWipeIn) (*route.Body[wire.Wipes], error) {
			return route.Respond(w.requestAsCaller(ctx, core.CallerOf(ctx), in.User, in.Body.Device))
		})
	huma.Register(api, route.Describe("get-wipe-scope", http.MethodGet, "/v1/users/{user}/wipe-scope", "List the sign-ins that a wipe would cover", route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}, 200, 404),
		func(ctx context.Context, in *wipeScopeIn) (*route.Body[wipeScope], error) {
			return route.Respond(core.Read(ctx, w.core, func(tx *store.Tx) (wipeScope, error) { return readWipeScope(tx, core.CallerOf(ctx), in) }))
		})
	huma.Register(api, route.Describe("list-wipes", http.MethodGet, "/v1/wipes", "List remote wipes, newest first", route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}, 200, 400, 404),
		func(ctx context.Context, in *wipePage) (*route.Body[wire.Wipes], error) {
			return route.Respond(w.list(ctx, core.CallerOf(ctx), *in))
		})
	huma.Register(api, route.Describe("get-own-wipe", http.MethodGet, "/v1/session/wipe", "Find out whether this device must erase its local data", route.Needs{Level: route.DeviceKey}, 200, 401),
		func(ctx context.Context, _ *route.Empty) (*route.Body[wire.WipeStatus], error) {
			return route.Respond(core.Read(ctx, w.core, func(tx *store.Tx) (wire.WipeStatus, error) {
				pending, err := store.All(tx, listPendingWipes, []any{core.CallerOf(ctx).Key.Thumbprint()}, scanWipe)
				return wire.WipeStatus{Pending: len(pending) > 0}, err
			}))
		})
	huma.Register(api, route.Describe("confirm-wipe", http.MethodPut, "/v1/session/wipe", "Confirm that this device has erased its local data", route.Needs{Level: route.DeviceKey}, 204, 401),
		func(ctx context.Context, _ *route.Empty) (*route.Empty, error) {
			return nil, w.confirm(ctx, core.CallerOf(ctx))
		})
}

func (w *Wipes) requestAsCaller(ctx context.Context, c *core.Caller, account, device string) (wire.Wipes, error) {
	return core.Write(ctx, w.core, c, "", nil, func(tx *store.Tx) (out wire.Wipes, e core.Entry, err error) {
		a, err := c.FindAccount(tx, account)
		if err != nil {
			return out, e, err
		}
		page := wipePage{Organisation: a.Organisation, User: a.ID, Limit: maxWipesPerResponse}
		e = c.NewEntry("device.wipe.request", a.Organisation, a.ID)
		if device != "" {
			page.User, e.Object = device, a.ID+": "+device
		}
		if err := errors.Join(c.RequireRight(policy.ShutOut, e), c.CheckSuspension(a, e)); err != nil {
			return out, e, err
		}
		if err := w.endSCIMTokens(tx, a, device); err != nil {
			return out, e, err
		}
		if err := w.Request(tx, a, device, c.Actor()); err != nil {
			return out, e, err
		}
		out, err = readWipes(tx, page)
		return out, e, err
	})
}

// endSCIMTokens revokes those that a device of an inactive account has issued, because they can still
// disable users. The wipe of a deletion does not call it.
func (w *Wipes) endSCIMTokens(tx *store.Tx, a core.Account, device string) error {
	_, sessions, err := selectWiped(tx, a.ID, device)
	if err != nil || a.State == core.Active {
		return err
	}
	return w.sessions.endCredentials(tx, a.ID, grant.DeviceWiped, func(c issuance.Credential) bool {
		return c.Kind == grant.SCIMToken && !c.IsRevoked() && slices.ContainsFunc(sessions, func(d core.Device) bool { return d.ID == c.Issuer.Device })
	})
}

func (w *Wipes) list(ctx context.Context, c *core.Caller, page wipePage) (wire.Wipes, error) {
	if err := search.CheckText(page.User); err != nil {
		return wire.Wipes{}, err
	}
	return core.Read(ctx, w.core, func(tx *store.Tx) (out wire.Wipes, err error) {
		if page.Organisation, err = c.ResolveOrganisation(tx, page.Organisation); err != nil {
			return out, err
		}
		return readWipes(tx, page)
	})
}

func readWipes(tx *store.Tx, page wipePage) (wire.Wipes, error) {
	var earliest, latest int64 = 0, math.MaxInt64 // of the completion
	switch page.State {
	case wire.WipePending:
		latest = 0
	case wire.WipeCompleted:
		earliest = 1
	}
	if page.Before == 0 {
		page.Before = math.MaxInt64
	}
	found, err := store.All(tx, listWipes, []any{page.Organisation, page.Before, page.User, earliest, latest, page.Limit}, scanWipe)
	out := wire.Wipes{Wipes: make([]wire.Wipe, len(found))}
	for i, row := range found {
		out.Wipes[i] = row.Wipe
	}
	return out, err
}

func (w *Wipes) confirm(ctx context.Context, c *core.Caller) error {
	return w.core.ReportError(ctx, w.core.Update(ctx, func(tx *store.Tx) error {
		pending, err := store.All(tx, listPendingWipes, []any{c.Key.Thumbprint()}, scanWipe)
		if err != nil {
			return err
		}
		for _, row := range pending {
			if _, err := tx.Exec(completeWipe, store.Micros(w.core.Now()), row.Number); err != nil {
				return err
			}
			e := core.Entry{Organisation: row.organisation, Event: "device.wipe.complete", Actor: row.User, Device: row.Device.ID, Object: row.Device.Name}
			if err := w.core.Record(tx, e); err != nil {
				return err
			}
		}
		return nil
	}))
}

// Request signs out one device of an account, or all if device is empty, and asks each to erase
// its local data. Call it before the devices are deleted. The caller writes the audit record.
func (w *Wipes) Request(tx *store.Tx, a core.Account, device, actor string) error {
	known, sessions, err := selectWiped(tx, a.ID, device)
	if err != nil {
		return err
	}
	for _, d := range known {
		if d.Closed == 0 {
			if err := w.sessions.SignOut(tx, d); err != nil {
				return err
			}
		}
		number, err := core.IncrementCounter(tx, "wipe")
		if err != nil {
			return err
		}
		if _, err := tx.Exec(addWipe, number, a.Organisation, a.ID, a.Email, d.ID, d.Name, actor, store.Micros(w.core.Now()), d.Thumbprint); err != nil {
			return err
		}
	}
	if a.State != core.Active { // its credentials have ended already
		return nil
	}
	if err := status.RecordWipe(tx, a.ID, w.core.Now()); err != nil {
		return err
	}
	return w.announceWipes(tx, sessions)
}

// selectWiped returns the devices that a wipe erases, and the sessions whose credentials it ends, oldest
// first. Those include earlier ones, because each sign-in with the same key has another device ID.
func selectWiped(tx *store.Tx, account, device string) (wiped, sessions []core.Device, err error) {
	if sessions, err = store.All(tx, listKnownDevices, []any{account}, core.ScanDevice); err != nil {
		return nil, nil, err
	}
	wiped = slices.DeleteFunc(slices.Clone(sessions), func(d core.Device) bool { // programs have no browser storage
		return core.IsBot(account) || d.IsIntegration() || device != "" && d.ID != device
	})
	if device != "" && len(wiped) == 0 {
		return nil, nil, core.NotFound("device")
	}
	return wiped, slices.DeleteFunc(sessions, func(d core.Device) bool {
		return !slices.ContainsFunc(wiped, func(o core.Device) bool { return o.ID == d.ID || o.Thumbprint == d.Thumbprint && d.Closed != 0 })
	}), nil
}

func readWipeScope(tx *store.Tx, c *core.Caller, in *wipeScopeIn) (wipeScope, error) {
	a, err := c.FindAccount(tx, in.User)
	if err != nil {
		return wipeScope{}, err
	}
	_, sessions, err := selectWiped(tx, a.ID, in.Device)
	out := wipeScope{Devices: []string{}}
	for _, d := range sessions[max(0, len(sessions)-maxScopeDevices):] {
		out.Devices = append(out.Devices, d.ID)
	}
	return out, err
}

// announceWipes lists sessions as wiped, and ends the credentials that they have issued.
func (w *Wipes) announceWipes(tx *store.Tx, sessions []core.Device) error {
	now := w.core.Now()
	for _, d := range sessions {
		if err := status.RecordDevice(tx, issuer.DeviceStatus{ID: d.ID, Wiped: true, Until: now.Add(wipeRetention)}, now); err != nil {
			return err
		}
		issuedThere := func(c issuance.Credential) bool { return c.Issuer.Device == d.ID && !c.IsRevoked() }
		if err := w.sessions.endCredentials(tx, d.Account, grant.DeviceWiped, issuedThere); err != nil {
			return err
		}
		if d.Closed != 0 { // SignOut has published the others
			if err := w.core.PublishChange(tx, d.Account, d.ID); err != nil {
				return err
			}
		}
	}
	return nil
}
