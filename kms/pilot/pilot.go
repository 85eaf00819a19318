// Package pilot lets two KMSes serve one domain while an organization moves from one to the other
// (docs/operate/kms.md#moving-to-a-new-kms). Clients reach the primary, which forwards the requests for
// objects that it does not hold to the secondary.
//
// Guarantees:
//   - A key is stored only by the KMS that created it, which checks membership and consent and audits
//     each release. Changing the pilot group or exchanging the roles moves no data.
//   - The primary sends none of its own keys to the secondary.
//   - An outage of the secondary is reported as 503, never as a missing object, and affects no object
//     of the primary.
package pilot

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/decision"
	"github.com/sotto-edge/sotto/kms/gatewaymark"
	"github.com/sotto-edge/sotto/kms/jointicket"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
)

// lookupTimeout is short, so that the keyring can serve recent keys while its database is unavailable.
const lookupTimeout = time.Second

var (
	countObjects = map[wire.Kind]store.Query{
		wire.Keys:           keyring.Domain.Query(`SELECT count(*) FROM kr_key WHERE id = ?`),
		wire.Resources:      keyring.Domain.Query(`SELECT count(*) FROM kr_resource WHERE id = ?`),
		wire.Authorizations: keyring.Domain.Query(`SELECT count(*) FROM kr_member WHERE id = ?`),
	}
	errForbidden = wire.Refuse(wire.StatusForbidden, "")
	errNotHeld   = wire.Refuse(wire.StatusNotFound, "the secondary KMS neither holds the resource nor has lost it")
	errDatabase  = wire.Refuse(wire.StatusUnavailable, "the KMS database is unavailable; try again")
)

// Stats holds the metrics of a Primary.
type Stats struct {
	Requests int64 `metric:"requests_total" help:"Requests forwarded to the secondary KMS."`
	Failures int64 `metric:"failures_total" help:"Forwarded requests that the secondary KMS could not serve."`
}

// Primary is the kms.Router of the KMS that clients reach.
type Primary struct {
	decision.Ledger
	Barrier *seal.Barrier
	// Forward sends a request to the secondary.
	Forward func(context.Context, wire.Caller, wire.Request) (*wire.Response, error)
	// PilotUsers are the IDs of the accounts that, with their bots, create resources at the secondary.
	PilotUsers []string
	// IssueTicket is keyring.OpenResources.IssueTicket: the appliance trusts only the primary.
	IssueTicket func(resource, account, challenge string) ([]byte, error)
	IssueRoles  func(jointicket.Roles) ([]byte, error)
	Log         *slog.Logger

	requests, failures atomic.Int64
	failing            atomic.Bool
}

// Stats returns the current metrics.
func (p *Primary) Stats() (Stats, error) { return Stats{p.requests.Load(), p.failures.Load()}, nil }

// RouteRequest implements kms.Router.
func (p *Primary) RouteRequest(ctx context.Context, caller wire.Caller, r *wire.Request, out *wire.Response, runLocally func() error) error {
	if r.Op == wire.OpFilterResources {
		return p.filterResources(ctx, caller, r, out, runLocally)
	}
	switch remote, err := p.isRemote(ctx, caller, r); {
	case err != nil:
		if err := runLocally(); !errors.Is(err, errForbidden) {
			return err
		}
		return errDatabase // the object may be the secondary's
	case !remote:
		return runLocally()
	}
	err := p.forwardRequest(ctx, caller, r, out)
	switch {
	case r.Op == wire.OpDeleteAuthorization && errors.Is(err, errForbidden):
		return runLocally() // it may repeat a removal that this KMS has made
	case isRecovery(r) && errors.Is(err, errNotHeld):
		return runLocally() // this KMS may have lost it
	case r.Op == wire.OpJoinResource && err == nil:
		out.Ticket, err = p.IssueTicket(r.Object.String(), caller.User+"@"+caller.Domain, r.Challenge)
	case r.Op == wire.OpCertifyRoles && err == nil:
		roles := jointicket.Roles{Resource: r.Object.String(), Challenge: r.Challenge}
		if roles.Moderators, err = jointicket.ReadModerators(out.Ticket); err == nil {
			out.Ticket, err = p.IssueRoles(roles)
		}
	}
	return err
}

func (p *Primary) isRemote(ctx context.Context, caller wire.Caller, r *wire.Request) (bool, error) {
	object := findObject(r)
	if object == (wire.URI{}) {
		creates := r.Op == wire.OpCreateResource || r.Op == wire.OpCreateKeys
		return creates && caller.Service == "" && (slices.Contains(p.PilotUsers, caller.User) || slices.Contains(p.PilotUsers, caller.Owner)), nil
	}
	if object.Host != p.Host {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	if held, err := holdsObject(ctx, p.Store, object); held || err != nil {
		return false, err
	}
	if !needsConsent(caller) {
		return true, nil
	}
	return keyring.ConsentReader{Keyring: p.Keyring}.HasConsent(ctx, caller.Service) // without it, the keyring refuses
}

func (p *Primary) forwardRequest(ctx context.Context, caller wire.Caller, r *wire.Request, out *wire.Response) error {
	p.requests.Add(1)
	if sealed, _ := p.Barrier.Sealed(); sealed {
		return wire.Refuse(wire.StatusUnavailable, "the KMS is sealed")
	}
	response, err := p.Forward(ctx, caller, *r)
	refusal, refused := errors.AsType[*wire.Error](err)
	switch {
	case err == nil:
		p.failing.Store(false)
		*out = *response
		out.ID = r.ID
		return nil
	case refused && refusal.Status < wire.StatusInternal && refusal.Status != wire.StatusUnauthorized && refusal.Status != wire.StatusReset:
		return refusal
	case ctx.Err() == nil:
		if p.failures.Add(1); !p.failing.Swap(true) {
			p.Log.Warn("the secondary KMS cannot serve a request", "err", err)
		}
	}
	if refused && refusal.Status == wire.StatusUnavailable {
		return wire.Refuse(wire.StatusUnavailable, "secondary KMS: "+refusal.Reason)
	}
	return wire.Refuse(wire.StatusUnavailable, "the secondary KMS is unavailable; try again")
}

// Secondary is the kms.Router of the KMS behind a Primary.
type Secondary struct{ decision.Ledger }

// RouteRequest implements kms.Router. A service that has only the primary's consent gets 503 for the
// objects of this KMS: after 403, search and DLP would skip their messages permanently.
func (s Secondary) RouteRequest(ctx context.Context, caller wire.Caller, r *wire.Request, _ *wire.Response, runLocally func() error) error {
	if gatewaymark.IsMarked(caller.Client) {
		if consented, err := (keyring.ConsentReader{Keyring: s.Keyring}).HasConsent(ctx, string(keyring.API)); err != nil {
			return err
		} else if !consented {
			return wire.Refuse(wire.StatusForbidden, "the officers of the secondary KMS have not consented to the API gateway")
		}
	}
	if !needsConsent(caller) {
		err := runLocally()
		if isRecovery(r) && errors.Is(err, wire.Refuse(wire.StatusConflict, "")) {
			if held, lookupErr := holdsObject(ctx, s.Store, r.Object); lookupErr == nil && !held {
				return errNotHeld
			}
		}
		return err
	}
	if consented, err := (keyring.ConsentReader{Keyring: s.Keyring}).HasConsent(ctx, caller.Service); err != nil {
		return err
	} else if consented {
		return runLocally()
	}
	if held, err := holdsObject(ctx, s.Store, findObject(r)); err != nil {
		return errDatabase
	} else if held {
		return wire.Refuse(wire.StatusUnavailable, "its officers must run `sotto kms consent "+caller.Service+" on`")
	}
	return runLocally()
}

func needsConsent(caller wire.Caller) bool {
	return caller.Service != "" && caller.Service != string(keyring.Inbound)
}

func isRecovery(r *wire.Request) bool {
	return r.Op == wire.OpCheckLost || r.Op == wire.OpRecreateResource
}

// findObject returns the existing object that a request concerns, or the zero URI. A command with an
// officer's credential has none, so that the credential never reaches the other KMS.
func findObject(r *wire.Request) wire.URI {
	if len(r.KeyURIs) > 0 {
		return r.KeyURIs[0]
	}
	var input struct{ Resource wire.URI }
	if r.Command != nil && r.Command.Officer.Expose() == "" {
		_ = json.Unmarshal([]byte(r.Command.Input), &input) // the command reports malformed input
	}
	return cmp.Or(r.Resource, r.Object, input.Resource)
}

func holdsObject(ctx context.Context, database *store.Store, object wire.URI) (bool, error) {
	query, known := countObjects[object.Kind]
	if !known {
		return false, nil
	}
	var count int
	err := database.View(ctx, func(tx *store.Tx) error { return tx.One(query, []any{object.ID.String()}, &count) })
	return count > 0, err
}
