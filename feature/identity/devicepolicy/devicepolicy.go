// Package devicepolicy serves an organization's device policy, the enrollment of managed devices and
// the PINs of the application lock (id_device_policy, id_enrollment_token, id_enrollment,
// id_device_lock). core.EnforceDevicePolicy applies the policy to sign-ins and sessions.
package devicepolicy

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const minLockSeconds = 30

var (
	upsertPolicy = core.Domain.Query(`INSERT INTO id_device_policy (organisation, lock_seconds, unmanaged) VALUES (?, ?, ?)
		ON CONFLICT (organisation) DO UPDATE SET lock_seconds = excluded.lock_seconds, unmanaged = excluded.unmanaged`)
	// The prefixes exclude bots and integrations.
	countDevices = core.Domain.Query(`SELECT coalesce(t.id, ''), a.roles, count(*) FROM id_device d JOIN id_account a ON a.id = d.account
		LEFT JOIN id_enrollment e ON e.thumbprint = d.proof
		LEFT JOIN id_enrollment_token t ON t.id = e.token AND t.organisation = a.organisation
		WHERE a.organisation = ? AND d.closed = 0 AND d.ends > ? AND substr(d.id, 1, 2) = 'd_' AND substr(a.id, 1, 2) <> 'b_'
		GROUP BY t.id, a.roles`)
)

// ChangeQuery has the parameters of a change that can block devices.
type ChangeQuery struct {
	route.OrganisationQuery
	SignOut bool `query:"signOut" doc:"Confirms a change that blocks devices which are signed in."`
}

type policyIn struct {
	httpapi.Precondition
	ChangeQuery
	Body core.DevicePolicy
}

// Settings serves the device policy.
type Settings struct{ core *core.Core }

// NewSettings returns the Settings of a service.
func NewSettings(core *core.Core) *Settings { return &Settings{core} }

// Register adds the operations to the API.
func (s *Settings) Register(api huma.API) {
	read, write := route.Needs{Level: route.SignedInOrOperator}, route.Needs{Level: route.SignedInOrOperator, Right: policy.Settings}
	huma.Register(api, route.Describe("get-device-policy", http.MethodGet, "/v1/device-policy", "Get the device policy", read, 200, 404), s.readPolicy)
	huma.Register(api, route.Describe("change-device-policy", http.MethodPut, "/v1/device-policy", "Set the device policy", write, 200, 400, 404, 409, 412), s.changePolicy)
	huma.Register(api, route.Describe("get-my-device-policy", http.MethodGet, "/v1/me/device-policy", "Get the device policy as it applies to this device",
		route.Needs{Level: route.SignedIn}, 200), s.readOwnPolicy)
}

func (s *Settings) readOwnPolicy(ctx context.Context, _ *route.Empty) (*route.Body[core.DevicePolicy], error) {
	c := core.CallerOf(ctx)
	return route.Respond(core.Read(ctx, s.core, func(tx *store.Tx) (core.DevicePolicy, error) {
		return core.ResolveDevicePolicy(tx, c.Account, c.Device)
	}))
}

func (s *Settings) readPolicy(ctx context.Context, in *route.OrganisationQuery) (*httpapi.Versioned[core.DevicePolicy], error) {
	return httpapi.AddVersion(core.Read(ctx, s.core, func(tx *store.Tx) (core.DevicePolicy, error) {
		organisation, err := core.CallerOf(ctx).ResolveOrganisation(tx, in.Organisation)
		if err != nil {
			return core.DevicePolicy{}, err
		}
		return core.ReadDevicePolicy(tx, organisation)
	}))
}

func (s *Settings) changePolicy(ctx context.Context, in *policyIn) (*route.Body[core.DevicePolicy], error) {
	p := in.Body
	if p.LockSeconds != 0 && p.LockSeconds < minLockSeconds {
		return nil, core.BadRequest(errors.New("lockSeconds: want 0 or 30 to 86400"))
	}
	object := fmt.Sprintf("lockSeconds: %d, unmanaged: %s", p.LockSeconds, p.Unmanaged)
	c := core.CallerOf(ctx)
	return route.Respond(p, applyChange(ctx, c, s.core, in.ChangeQuery, "device.policy", object, func(tx *store.Tx, organisation string) error {
		if err := c.RequireUnrestricted(tx, c.NewEntry("device.policy", organisation, object)); err != nil { // it could lift its restriction
			return err
		}
		if err := httpapi.CheckRead(in.Precondition, func() (core.DevicePolicy, error) { return core.ReadDevicePolicy(tx, organisation) }); err != nil {
			return err
		}
		_, err := tx.Exec(upsertPolicy, organisation, p.LockSeconds, p.Unmanaged)
		return err
	}))
}

// inventory describes the signed-in devices of an organization.
type inventory struct {
	byToken         map[string]int // by the ID of the enrollment token; "" counts unmanaged devices
	hasManagedAdmin bool
	blocking        bool // the policy blocks unmanaged devices
}

func readInventory(tx *store.Tx, c *core.Core, organisation string) (inventory, error) {
	p, err := core.ReadDevicePolicy(tx, organisation)
	if err != nil {
		return inventory{}, err
	}
	type group struct {
		token, roles string
		count        int
	}
	groups, err := store.All(tx, countDevices, []any{organisation, store.Micros(c.Now())}, func(row store.Row) (g group, err error) {
		err = row.Scan(&g.token, &g.roles, &g.count)
		return g, err
	})
	out := inventory{byToken: map[string]int{}, blocking: p.Unmanaged == core.UnmanagedBlock}
	for _, g := range groups {
		out.byToken[g.token] += g.count
		if roles, err := policy.ParseRoles(strings.Fields(g.roles)); err == nil && g.token != "" && roles.May(policy.Settings) {
			out.hasManagedAdmin = true
		}
	}
	return out, err
}

// applyChange makes and audits a change, unless checkLockout refuses its result, or it restricts or
// blocks the caller's device, which could then not undo it.
func applyChange(ctx context.Context, c *core.Caller, s *core.Core, q ChangeQuery, event, object string, change func(tx *store.Tx, organisation string) error) error {
	return s.UpdateAsCaller(ctx, c, policy.Settings, func(tx *store.Tx) (core.Entry, error) {
		organisation, err := c.ResolveOrganisation(tx, q.Organisation)
		e := c.NewEntry(event, organisation, object)
		if err != nil {
			return e, err
		}
		before, err := readInventory(tx, s, organisation)
		if err != nil {
			return e, err
		}
		had, err := readOwnAccess(tx, c)
		if err != nil {
			return e, err
		}
		if err := change(tx, organisation); err != nil {
			return e, err
		}
		if has, err := readOwnAccess(tx, c); err != nil {
			return e, err
		} else if has == core.UnmanagedBlock || has == core.UnmanagedRestrict && had != has {
			return e, core.Refuse(e, core.CauseUnmanaged, errOwnDevice())
		}
		after, err := readInventory(tx, s, organisation)
		if err != nil {
			return e, err
		}
		return e, checkLockout(before, after, q.SignOut)
	})
}

// readOwnAccess returns the rule that applies to the caller's device.
func readOwnAccess(tx *store.Tx, c *core.Caller) (string, error) {
	if c.Operator {
		return core.UnmanagedAllow, nil
	}
	p, err := core.ResolveDevicePolicy(tx, c.Account, c.Device)
	return p.Unmanaged, err
}

func errOwnDevice() *problem.Problem {
	return problem.Coded(http.StatusConflict, "would_lock_out", "this change would restrict or block your own device", "make it on a device that stays managed")
}

// checkLockout refuses a change that leaves no administrator to undo it, or that blocks devices
// without a confirmation.
func checkLockout(before, after inventory, confirmed bool) error {
	blocked := after.byToken[""]
	if before.blocking {
		blocked -= before.byToken[""]
	}
	switch {
	case !after.blocking:
		return nil
	case !after.hasManagedAdmin && (before.hasManagedAdmin || !before.blocking):
		return problem.Coded(http.StatusConflict, "would_lock_out", "no administrator would be signed in on a managed device",
			"deploy an enrollment token and sign in as an administrator first")
	case blocked > 0 && !confirmed:
		return problem.Coded(http.StatusConflict, "would_sign_out", fmt.Sprintf("this change blocks %d of the signed-in devices", blocked),
			"confirm it with --sign-out, or with signOut=true in the API")
	}
	return nil
}
