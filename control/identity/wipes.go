package identity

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
	"github.com/sotto-edge/sotto/internal/store"
)

const (
	// wipeRetention is how long a wipe is kept after it was requested.
	wipeRetention = 2 * 365 * 24 * time.Hour
	// maxWipesPerResponse keeps a response within the limit of the secure channel.
	maxWipesPerResponse = 200

	wipeColumns = `number, organisation, account, email, device, device_name, requester, requested, completed`
)

var (
	listKnownDevices = Domain.Query(`SELECT ` + deviceColumns + ` FROM id_device WHERE account = ? ORDER BY created, id`)
	addWipe          = Domain.Query(`INSERT INTO id_wipe (` + wipeColumns + `, thumbprint) VALUES (?, ?, ?, ?, ?, ?, ?, ?, 0, ?) ON CONFLICT (device) DO NOTHING`)
	listPendingWipes = Domain.Query(`SELECT ` + wipeColumns + ` FROM id_wipe WHERE thumbprint = ? AND completed = 0`)
	completeWipe     = Domain.Query(`UPDATE id_wipe SET completed = ? WHERE number = ?`)
	dropWipes        = Domain.Query(`DELETE FROM id_wipe WHERE requested < ?`)
	listWipes        = Domain.Query(`SELECT ` + wipeColumns + ` FROM id_wipe WHERE organisation = ? AND number < ?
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

// requestWipes signs out one device of an account, or all if device is empty, and asks each to erase
// its local data. Call it before the devices are deleted. The caller writes the audit record.
func requestWipes(tx *store.Tx, s *Service, a accountRow, device, actor string) error {
	known, err := store.All(tx, listKnownDevices, []any{a.id}, scanDevice)
	if err != nil {
		return err
	}
	known = slices.DeleteFunc(known, func(d deviceRow) bool { // programs have no browser storage
		return isBot(a.id) || d.isIntegration() || device != "" && d.id != device
	})
	if device != "" && len(known) == 0 {
		return notThere("device")
	}
	for _, d := range known {
		if d.closed == 0 {
			if err := s.signOut(tx, d); err != nil {
				return err
			}
		}
		number, err := next(tx, "wipe")
		if err != nil {
			return err
		}
		if _, err := tx.Exec(addWipe, number, a.organisation, a.id, a.email, d.id, d.name, actor, store.Micros(s.cfg.Now()), d.proof); err != nil {
			return err
		}
	}
	return nil
}

// wipes administers remote wipes, and lets devices fetch and confirm theirs. A device authenticates
// with its key alone, because its session has ended.
type wipes struct{ service *Service }

type (
	newWipeIn struct {
		User string `path:"user" pattern:"^[a-z0-9_]{1,64}$"`
		Body wire.NewWipe
	}
	wipePage struct {
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		User         string `query:"user" maxLength:"254" doc:"ID or email address of an account, which may have been deleted."`
		State        string `query:"state" enum:"pending,completed"`
		Before       int64  `query:"before" minimum:"0" doc:"Number of the last wipe on the previous page."`
		Limit        int    `query:"limit" minimum:"1" maximum:"200" default:"100"`
	}
)

func (w wipes) register(api huma.API) {
	huma.Register(api, operation("request-wipe", http.MethodPost, "/v1/users/{user}/wipes", "Sign out a user's devices and have them erase their local data", needs{level: administers, right: policy.ShutOut}, 201, 404),
		func(ctx context.Context, in *newWipeIn) (*body[wire.Wipes], error) {
			return give(w.request(ctx, in.User, in.Body.Device))
		})
	huma.Register(api, operation("list-wipes", http.MethodGet, "/v1/wipes", "List remote wipes, newest first", needs{level: administers, right: policy.SeeAccounts}, 200, 400, 404),
		func(ctx context.Context, in *wipePage) (*body[wire.Wipes], error) { return give(w.list(ctx, *in)) })
	huma.Register(api, operation("get-own-wipe", http.MethodGet, "/v1/session/wipe", "Find out whether this device must erase its local data", needs{level: proven}, 200, 401),
		func(ctx context.Context, _ *nothing) (*body[wire.WipeStatus], error) {
			return give(readObject(ctx, w.service, func(tx *store.Tx) (wire.WipeStatus, error) {
				pending, err := store.All(tx, listPendingWipes, []any{who(ctx).key.Thumbprint()}, scanWipe)
				return wire.WipeStatus{Pending: len(pending) > 0}, err
			}))
		})
	huma.Register(api, operation("confirm-wipe", http.MethodPut, "/v1/session/wipe", "Confirm that this device has erased its local data", needs{level: proven}, 204, 401),
		func(ctx context.Context, _ *nothing) (*nothing, error) { return nil, w.confirm(ctx) })
}

func (w wipes) request(ctx context.Context, account, device string) (wire.Wipes, error) {
	s := w.service
	return writeObject(ctx, s, "", nil, func(tx *store.Tx, c *caller) (out wire.Wipes, e entry, err error) {
		a, err := s.target(tx, c, account)
		if err != nil {
			return out, e, err
		}
		page := wipePage{Organisation: a.organisation, User: a.id, Limit: maxWipesPerResponse}
		e = c.entry("device.wipe.request", a.organisation, a.id)
		if device != "" {
			page.User, e.Object = device, a.id+": "+device
		}
		if err := errors.Join(requireRight(c, policy.ShutOut, e), s.mayShutOut(c, a, e)); err != nil {
			return out, e, err
		}
		if err := requestWipes(tx, s, a, device, c.actor()); err != nil {
			return out, e, err
		}
		out, err = readWipes(tx, page)
		return out, e, err
	})
}

func (w wipes) list(ctx context.Context, page wipePage) (wire.Wipes, error) {
	if err := checkSearchText(page.User); err != nil {
		return wire.Wipes{}, err
	}
	return readObject(ctx, w.service, func(tx *store.Tx) (out wire.Wipes, err error) {
		if page.Organisation, err = resolveOrganisation(tx, w.service, who(ctx), page.Organisation); err != nil {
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

func (w wipes) confirm(ctx context.Context) error {
	s := w.service
	return s.answer(ctx, s.update(ctx, func(tx *store.Tx) error {
		pending, err := store.All(tx, listPendingWipes, []any{who(ctx).key.Thumbprint()}, scanWipe)
		if err != nil {
			return err
		}
		for _, row := range pending {
			if _, err := tx.Exec(completeWipe, store.Micros(s.cfg.Now()), row.Number); err != nil {
				return err
			}
			e := entry{Organisation: row.organisation, Event: "device.wipe.complete", Actor: row.User, Device: row.Device.ID, Object: row.Device.Name}
			if err := s.record(tx, e); err != nil {
				return err
			}
		}
		return nil
	}))
}
