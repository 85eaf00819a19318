package signaling

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/signaling/internal/lobby"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// approvalLifetime is how long a client that a host has admitted without end-to-end encryption may
// take to join, or to return after its session has ended.
const approvalLifetime = time.Minute

// unguardedHint is the remedy of a refused program that has no host to ask.
const unguardedHint = "create the room with `sotto ctl conferences open --unguarded`, or with guarded set to false in the API"

// roomGuard keeps the meeting of a guarded room from falling back to plaintext without a host's
// decision. The room's lock guards the state. Unless a method takes it, the caller holds it.
type roomGuard struct {
	room *room

	origin   roomOrigin
	loaded   bool // origin is the stored one
	restored bool // the meeting came from a checkpoint

	allowed   wire.Guard           // the streams that a host has allowed in this meeting
	approvals map[string]time.Time // expiry, by the holder of a rejoin token

	organization atomic.Pointer[string] // of the origin, for readers without the lock; nil until known
}

// load reads the room's origin, unless it is known. It takes the room's lock.
func (g *roomGuard) load(ctx context.Context, read *roomRead) error {
	r := g.room
	r.mu.Lock()
	loaded, restored := g.loaded, g.restored
	r.mu.Unlock()
	if loaded {
		return nil
	}
	o, err := r.svc.cfg.Rooms.loadOrigin(ctx, r.id, read)
	switch {
	case err == nil:
		g.applyOrigin(o)
	case restored: // its checkpoint had no origin, and a running meeting does not need the database
		return nil
	}
	return err
}

// applyOrigin takes the room's lock.
func (g *roomGuard) applyOrigin(o roomOrigin) {
	g.room.mu.Lock()
	defer g.room.mu.Unlock()
	wasGuarded := g.origin.guarded
	g.organization.Store(new(g.origin.merge(o).organization))
	if g.origin, g.loaded = g.origin.merge(o), true; g.origin.guarded && !wasGuarded {
		g.room.sendToAll(everywhere, &wire.GuardChanged{Guard: g.allowed})
	}
}

// isActive reports whether the room is guarded and has encryption to lose.
func (g *roomGuard) isActive() bool {
	return g.origin.guarded && g.room.encryption.group.Policy().Level != wire.EncryptionOff
}

// describe returns the state for join.ok; nil if the room is not guarded.
func (g *roomGuard) describe() *wire.Guard {
	if !g.origin.guarded {
		return nil
	}
	return new(g.allowed)
}

// checkCause returns the reason why a principal may not cause a fallback of that kind, or nil. Every
// publisher, viewer and participant without keys passes here.
func (g *roomGuard) checkCause(p Principal, kind wire.FallbackKind) *wire.Error {
	switch {
	case kind == "" || !g.isActive():
		return nil
	case kind == wire.FallbackWHEP:
		return g.checkStream(g.allowed.Viewers, "viewers")
	case kind == wire.FallbackWHIP && !p.telephone.is: // a connector can wait in the lobby
		return g.checkStream(g.allowed.Publishers, "WHIP publishers")
	case g.isApproved(p.Person()):
		return nil
	case kind == wire.FallbackClient:
		return refuse(wire.InLobby, "this meeting is end-to-end encrypted and the client is not, so a host must admit it",
			"join with end-to-end encryption, send knock and wait, or "+unguardedHint)
	}
	return refuse(wire.InLobby, "a host must admit a connector to an end-to-end encrypted meeting", "send knock and wait, or "+unguardedHint)
}

func (g *roomGuard) checkStream(allowed bool, kind string) *wire.Error {
	if allowed {
		return nil
	}
	g.room.svc.counters.guardRefusals.Add(1)
	return refuse(wire.Forbidden, "this meeting is end-to-end encrypted, and no host has allowed unencrypted "+kind,
		"ask a host to allow unencrypted streams in the meeting's encryption settings, or "+unguardedHint)
}

// checkOperator refuses an action of the operator that would cause a fallback. It takes the room's
// lock.
func (g *roomGuard) checkOperator(action string) *wire.Error {
	g.room.mu.Lock()
	defer g.room.mu.Unlock()
	if !g.isActive() {
		return nil
	}
	g.room.svc.counters.guardRefusals.Add(1)
	return refuse(wire.Forbidden, "the room is guarded, so only a host can "+action, "ask a host of the meeting, or "+unguardedHint)
}

// isApproved reports whether a host has admitted a person without encryption. The approval lasts as
// long as the person's session.
func (g *roomGuard) isApproved(holder string) bool {
	return time.Now().Before(g.approvals[holder]) ||
		slices.ContainsFunc(g.room.seated, func(sess *Session) bool { return sess.principal.Person() == holder && g.isUnencrypted(sess) })
}

func (g *roomGuard) isUnencrypted(sess *Session) bool {
	e := &g.room.encryption
	return !sess.direct && e.capable[string(sess.participant)] == nil && e.percResource == ""
}

func (g *roomGuard) approve(holder string) {
	now := time.Now()
	maps.DeleteFunc(g.approvals, func(_ string, expiry time.Time) bool { return !now.Before(expiry) })
	if g.approvals == nil {
		g.approvals = map[string]time.Time{}
	}
	g.approvals[holder] = now.Add(approvalLifetime)
}

// approveHost records a host's decision to join without encryption. It takes the room's lock.
func (g *roomGuard) approveHost(p Principal) {
	g.room.mu.Lock()
	defer g.room.mu.Unlock()
	if p.Role == wire.RoleHost && g.isActive() {
		g.approve(p.Person())
	}
}

// noteDeparture lets a participant without encryption reload the page, and withdraws what the hosts
// have allowed when the meeting is over. The session has left the roster, but not yet the group.
func (g *roomGuard) noteDeparture(sess *Session) {
	if g.isActive() && g.isUnencrypted(sess) {
		g.approve(sess.principal.Person())
	}
	if len(g.room.seated) == 0 {
		g.allowed = wire.Guard{}
	}
}

// needsApproval reports whether a waiting client would cause a fallback if by admitted it.
func (g *roomGuard) needsApproval(e lobby.Entry, by decider) bool {
	return g.isActive() && (e.Unencrypted || e.IsGateway() && !by.sponsors)
}

// filterAdmissions returns the waiting clients that by may admit, and approves those among them that
// cause a fallback. It fails if a host has named only clients that must keep waiting.
func (g *roomGuard) filterAdmissions(entries []lobby.Entry, by decider, named bool) ([]lobby.Entry, *wire.Error) {
	var admitted []lobby.Entry
	for _, e := range entries {
		if g.needsApproval(e, by) {
			if !by.acceptsFallback {
				continue
			}
			g.approve(e.Holder)
		}
		admitted = append(admitted, e)
	}
	if named && len(entries) > 0 && len(admitted) == 0 {
		return nil, refuse(wire.Conflict, "admitting this client would end the meeting's end-to-end encryption",
			"to accept that, send admit with the field unencrypted")
	}
	return admitted, nil
}

// setAllowed handles a host's request. It takes the room's lock.
func (g *roomGuard) setAllowed(ctx context.Context, op *roomgate.Operation, sess *Session, q *wire.SetGuard) (wire.Reply, *wire.Error) {
	if refusal := sess.authorizeModeration(ctx, op); refusal != nil {
		return nil, refusal
	}
	if refusal := sess.limitRoomEvents(); refusal != nil {
		return nil, refusal
	}
	r := g.room
	r.mu.Lock()
	guarded := g.origin.guarded
	if guarded {
		g.allowed = q.Guard
		r.sendToAll(everywhere, &wire.GuardChanged{Guard: q.Guard, By: string(sess.participant)})
	}
	r.mu.Unlock()
	if !guarded {
		return nil, refuse(wire.Conflict, "the room is not guarded", "its encryption policy alone decides about publishers and viewers")
	}
	sess.moderated("guard", nil)
	r.log.Info("signaling: unencrypted streams changed", slog.String("room", r.id), slog.String("by", string(sess.participant)),
		slog.Bool("publishers", q.Guard.Publishers), slog.Bool("viewers", q.Guard.Viewers))
	return &wire.SetGuardOK{}, nil
}

var guardFields = []checkpointField{
	declareRoomField("organization", asText[string](), func(r *room) *string { return &r.admission.guard.origin.organization }),
	declareRoomField("application", asText[string](), func(r *room) *string { return &r.admission.guard.origin.application }),
	declareRoomField("guard", omitZero(asBool), func(r *room) *bool { return &r.admission.guard.origin.guarded }),
	declareRoomField("guard.publishers", asBool, func(r *room) *bool { return &r.admission.guard.allowed.Publishers }).limitTo(isGuarded),
	declareRoomField("guard.viewers", asBool, func(r *room) *bool { return &r.admission.guard.allowed.Viewers }).limitTo(isGuarded),
	declareField("guard.knock/", asFlag, visitKnocks, func(e *lobby.Entry) *bool { return &e.Unencrypted }).limitTo(isGuarded),
	declareMap("guard.approval/", asUnixNano, func(r *room) *map[string]time.Time { return &r.admission.guard.approvals }).limitTo(isGuarded),
	deriveOnRestore(func(r *room) {
		g := &r.admission.guard
		g.organization.Store(new(g.origin.organization))
		// Without an origin, load asks the database, because the checkpoint may precede the first load.
		g.loaded, g.restored = g.origin != roomOrigin{}, true
	}),
}

func isGuarded(r *room) bool { return r.admission.guard.origin.guarded }
