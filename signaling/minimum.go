package signaling

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling/roomcopy"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// evictionInterval is how often a meeting is checked while it is cleared of what a minimum rules out.
const evictionInterval = 50 * time.Millisecond

func (c *Config) findRoomMinimum(ctx context.Context, op *roomgate.Operation, domain string) (minimum EncryptionPolicy, err error) {
	if c.Accounts != nil {
		op.Yield(func() { minimum, err = c.Accounts.RoomMinimum(ctx, domain) })
	}
	return minimum, err
}

// findStoredMinimum returns the minimum of a room that need not be open on this node.
func (c *Config) findStoredMinimum(ctx context.Context, room string) (EncryptionPolicy, error) {
	if c.Accounts == nil {
		return EncryptionPolicy{}, nil
	}
	origin, err := c.Rooms.loadOrigin(ctx, room, nil)
	if err != nil {
		return EncryptionPolicy{}, err
	}
	return c.findRoomMinimum(ctx, roomgate.NoOperation, origin.organization)
}

// roomMinimum is the weakest encryption policy that organizations allow in one room. Its methods
// take the room's lock.
type roomMinimum struct {
	room      *room
	withHosts bool // the organizations of the hosts that are present count, besides the room's own
}

func (m roomMinimum) findPolicy(ctx context.Context, op *roomgate.Operation) (EncryptionPolicy, *wire.Error) {
	r := m.room
	var domains []string
	r.mu.Lock()
	organization := r.admission.guard.origin.organization
	if m.withHosts {
		for _, host := range r.hosts() {
			if host.principal.Domain != "" {
				domains = append(domains, host.principal.Domain)
			}
		}
	}
	r.mu.Unlock()
	minimum, err := r.svc.cfg.findRoomMinimum(ctx, op, organization)
	if err != nil {
		return minimum, r.svc.public(err, "read the organization's minimum")
	}
	for _, domain := range domains {
		minimum = minimum.atLeast(r.svc.cfg.minimumEncryption(ctx, op, domain))
	}
	return minimum, nil
}

// checkPolicy refuses a policy below the minimum.
func (m roomMinimum) checkPolicy(ctx context.Context, op *roomgate.Operation, p EncryptionPolicy) *wire.Error {
	minimum, refusal := m.findPolicy(ctx, op)
	if refusal == nil && p.rank() < minimum.rank() {
		return refuseBelow(minimum)
	}
	return refusal
}

func refuseBelow(minimum EncryptionPolicy) *wire.Error {
	return refuse(wire.Forbidden, "the organization requires at least the encryption policy "+minimum.String(), "")
}

// enforcePolicy raises the room's policy to the minimum. It first ends whatever that policy rules out.
func (m roomMinimum) enforcePolicy(ctx context.Context) *wire.Error {
	r := m.room
	minimum, refusal := m.findPolicy(ctx, roomgate.NoOperation)
	if refusal != nil {
		return refusal
	}
	if r.encryption.policy().rank() >= minimum.rank() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	for !r.departed.Load() {
		m.evictBelow(ctx, minimum)
		refusal = r.encryption.raisePolicy(ctx, roomgate.NoOperation, minimum)
		if refusal == nil {
			r.output.requestCheckpoint()
		}
		// A conflict is a join or a recording that was under way.
		if refusal == nil || refusal.Code != wire.Conflict {
			return refusal
		}
		if run.Sleep(ctx, evictionInterval); ctx.Err() != nil {
			return refusal
		}
	}
	return refuseMoved()
}

// evictBelow removes the participants and stops the recording that a minimum rules out.
func (m roomMinimum) evictBelow(ctx context.Context, minimum EncryptionPolicy) {
	if minimum.Level != wire.EncryptionRequired {
		return
	}
	r, e := m.room, &m.room.encryption
	r.mu.Lock()
	plainViewers := slices.ContainsFunc(e.group.State().Fallback, func(c wire.FallbackCause) bool {
		return c.Kind == wire.FallbackWHEP || c.Kind == wire.FallbackPolicy
	})
	evicted := slices.DeleteFunc(slices.Clone(r.seated), func(sess *Session) bool {
		if sess.broadcast != nil {
			return !plainViewers && !minimum.ZeroTrust
		}
		return e.capable[string(sess.participant)] != nil && (!minimum.ZeroTrust || !sess.principal.telephone.is)
	})
	recorded := r.recording.Active && e.connector == nil || e.connector != nil && minimum.ZeroTrust
	r.mu.Unlock()
	for _, sess := range evicted {
		r.log.Warn("signaling: participant removed for the organization's minimum encryption", slog.String("room", r.id),
			slog.String("participant", string(sess.participant)), slog.String("minimum", minimum.String()))
		how := ending{reason: wire.LeftRemoved, code: wire.CloseRemoved, text: "the organization requires stronger encryption"}
		if sess.broadcast == nil { // a final event would keep encrypted viewers out too
			how.final = &wire.Removed{Reason: wire.RemovedByAdmin}
		}
		sess.end(how)
	}
	if recorded {
		_ = r.svc.stopRecording(ctx, roomgate.NoOperation, r.id, "") // it may be ending already; the caller tries again
	}
}

// EnforceMinimums raises the encryption policy of every running meeting of a Service to its
// organization's minimum. Participants, streams and recordings that the policy rules out are ended.
func EnforceMinimums(ctx context.Context, s *Service) {
	for _, m := range (Handovers{svc: s}).Meetings() {
		r := m.room
		if !r.retain() {
			continue
		}
		r.mu.Lock()
		loaded := r.encryption.group != nil && (r.admission.guard.loaded || r.admission.guard.restored)
		r.mu.Unlock()
		if loaded && r.admission.guard.load(ctx, nil) == nil { // otherwise the request that opens it does this
			if refusal := (roomMinimum{room: r, withHosts: true}).enforcePolicy(ctx); refusal != nil && !r.departed.Load() {
				s.log.Warn("signaling: enforcing the minimum encryption failed", slog.String("room", r.id), slog.Any("error", refusal))
			}
		}
		s.exit(r)
	}
}

var raiseEncryption = Domain.Query(`INSERT INTO room_encryption (room, policy, zero_trust) VALUES (?, 'required', ?)
	ON CONFLICT (room) DO UPDATE SET policy = excluded.policy, zero_trust = excluded.zero_trust
	WHERE room_encryption.zero_trust <= excluded.zero_trust`)

// requireEncryption stores the policy required, unless the room has a stronger one.
func (r *Rooms) requireEncryption(ctx context.Context, room string, zeroTrust bool) error {
	if r.getCopy().Update(room, func(c *roomcopy.Record) {
		c.Encryption, c.ZeroTrust = string(wire.EncryptionRequired), c.ZeroTrust || zeroTrust
	}) {
		return nil
	}
	if r.db == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.encryption[room] = r.encryption[room].atLeast(EncryptionPolicy{wire.EncryptionRequired, zeroTrust})
		return nil
	}
	return r.db.Update(ctx, func(tx *store.Tx) error {
		_, err := tx.Exec(raiseEncryption, room, map[bool]int64{true: 1}[zeroTrust])
		return err
	})
}
