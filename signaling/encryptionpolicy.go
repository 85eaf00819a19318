package signaling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/internal/group"
	"github.com/sotto-edge/sotto/signaling/roomcopy"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// EncryptionPolicy is the end-to-end encryption policy of a room.
type EncryptionPolicy struct {
	Level     wire.EncryptionPolicy // empty: the room has no policy of its own
	ZeroTrust bool                  // refuse connectors; only with wire.EncryptionRequired
}

// encryptionPolicies lists the policies from the weakest to the strongest.
var encryptionPolicies = []EncryptionPolicy{
	{Level: wire.EncryptionOff},
	{Level: wire.EncryptionPreferred},
	{Level: wire.EncryptionRequired},
	{Level: wire.EncryptionRequired, ZeroTrust: true},
}

// ParseEncryptionPolicy returns the policy named off, preferred, required or zero-trust.
func ParseEncryptionPolicy(name string) (EncryptionPolicy, error) {
	for _, p := range encryptionPolicies {
		if p.String() == name {
			return p, nil
		}
	}
	return EncryptionPolicy{}, fmt.Errorf("signaling: unknown encryption policy %q", name)
}

// String returns the name that ParseEncryptionPolicy accepts.
func (p EncryptionPolicy) String() string {
	if p.ZeroTrust {
		return "zero-trust"
	}
	return string(p.Level)
}

// LinkFragment returns the URL fragment, with its "#", that makes a client insist on the policy. It
// is empty for a policy that allows plaintext.
func (p EncryptionPolicy) LinkFragment() string {
	if p.Level != wire.EncryptionRequired {
		return ""
	}
	return "#e2ee=" + p.String()
}

// rank orders policies by strength. The zero value is below all.
func (p EncryptionPolicy) rank() int { return slices.Index(encryptionPolicies, p) }

func (p EncryptionPolicy) atLeast(minimum EncryptionPolicy) EncryptionPolicy {
	if p.rank() < minimum.rank() {
		return minimum
	}
	return p
}

func (c *Config) minimumEncryption(ctx context.Context, op *roomgate.Operation, domain string) (minimum EncryptionPolicy) {
	if c.Accounts != nil {
		op.YieldNow(func() { minimum = c.Accounts.MinimumEncryption(ctx, domain) })
	}
	return minimum
}

var (
	getEncryption = Domain.Query(`SELECT policy, zero_trust FROM room_encryption WHERE room = ?`)
	setEncryption = Domain.Query(`INSERT INTO room_encryption (room, policy, zero_trust) VALUES (?, ?, ?)
		ON CONFLICT (room) DO UPDATE SET policy = excluded.policy, zero_trust = excluded.zero_trust`)
	addEncryption = Domain.Query(`INSERT INTO room_encryption (room, policy, zero_trust) VALUES (?, ?, ?) ON CONFLICT (room) DO NOTHING`)
)

// EncryptionPolicy returns the policy of a room; the zero value if none is stored.
func (r *Rooms) EncryptionPolicy(ctx context.Context, room string) (EncryptionPolicy, error) {
	return r.loadEncryptionPolicy(ctx, room, nil)
}

func (r *Rooms) loadEncryptionPolicy(ctx context.Context, room string, read *roomRead) (EncryptionPolicy, error) {
	if c, ok := r.findRecord(room, read); ok {
		return getRecordPolicy(c), nil
	}
	if r.db == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.encryption[room], nil
	}
	var level string
	var zeroTrust int64
	err := r.db.View(ctx, func(tx *store.Tx) error { return tx.One(getEncryption, []any{room}, &level, &zeroTrust) })
	if err != nil && !errors.Is(err, store.ErrNone) {
		return EncryptionPolicy{}, fmt.Errorf("signaling: read the encryption policy: %w", err)
	}
	return EncryptionPolicy{Level: wire.EncryptionPolicy(level), ZeroTrust: zeroTrust != 0}, nil
}

// SetEncryptionPolicy stores the policy of a room.
func (r *Rooms) SetEncryptionPolicy(ctx context.Context, room string, p EncryptionPolicy) error {
	return r.storeEncryptionPolicy(ctx, room, p, true)
}

// storeEncryptionPolicy keeps a room's existing policy unless replace is set.
func (r *Rooms) storeEncryptionPolicy(ctx context.Context, room string, p EncryptionPolicy, replace bool) error {
	if r.getCopy().Update(room, func(c *roomcopy.Record) {
		if replace || c.Encryption == "" {
			c.Encryption, c.ZeroTrust = string(p.Level), p.ZeroTrust
		}
	}) {
		return nil
	}
	if r.db == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		if replace || r.encryption[room].Level == "" {
			r.encryption[room] = p
		}
		return nil
	}
	query := addEncryption
	if replace {
		query = setEncryption
	}
	var zeroTrust int64
	if p.ZeroTrust {
		zeroTrust = 1
	}
	if err := r.db.Update(ctx, func(tx *store.Tx) error {
		_, err := tx.Exec(query, room, string(p.Level), zeroTrust)
		return err
	}); err != nil {
		return fmt.Errorf("signaling: store the encryption policy: %w", err)
	}
	return nil
}

// Encryption administers the end-to-end encryption of the rooms of a Service.
type Encryption struct{ Service *Service }

// Policy returns the policy of a room: its own, or else the default, and at least the minimum of its
// organization. A policy that is required becomes the room's own, because the caller may put it in a
// link.
func (e Encryption) Policy(ctx context.Context, room string) (EncryptionPolicy, error) {
	s := e.Service
	id, err := s.cfg.Rooms.Lookup(ctx, room)
	if err != nil {
		return EncryptionPolicy{}, s.public(err, "look up the room")
	}
	stored, err := s.cfg.Rooms.EncryptionPolicy(ctx, id)
	if err != nil {
		return stored, s.public(err, "load the encryption policy")
	}
	minimum, err := s.cfg.findStoredMinimum(ctx, id)
	if err != nil {
		return stored, s.public(err, "read the organization's minimum")
	}
	p := cmp.Or(stored, s.cfg.DefaultEncryption).atLeast(minimum)
	if p == stored || p.Level != wire.EncryptionRequired {
		return p, nil
	}
	// Without claiming the room: the node of a running meeting enforces the minimum itself.
	if rooms := s.cfg.Rooms; currentCluster(s) != nil {
		if err = rooms.storeEncryptionPolicy(ctx, id, p, false); err == nil && minimum.Level == wire.EncryptionRequired {
			err = rooms.requireEncryption(ctx, id, minimum.ZeroTrust)
		}
		if err == nil {
			p, err = rooms.EncryptionPolicy(ctx, id)
		}
		if err != nil {
			return p, s.public(err, "store the encryption policy")
		}
		return p, nil
	}
	err = e.withRoom(ctx, id, func(r *roomEncryption) *wire.Error {
		p = r.policy()
		return nil
	})
	return p, err
}

// SetPolicy sets the policy of a room, and of its meeting if one is running. Neither required nor
// Zero-Trust can be taken back. It refuses a policy below the organization's minimum, and off for a
// guarded room.
func (e Encryption) SetPolicy(ctx context.Context, room string, p EncryptionPolicy) error {
	id, err := e.Service.cfg.Rooms.Lookup(ctx, room)
	if err != nil {
		return err
	}
	return e.withRoom(ctx, id, func(r *roomEncryption) *wire.Error {
		refusal := roomMinimum{room: r.room, withHosts: true}.checkPolicy(ctx, roomgate.NoOperation, p)
		if refusal == nil && p.Level == wire.EncryptionOff && r.policy().Level == wire.EncryptionPreferred {
			refusal = r.room.admission.guard.checkOperator("turn its encryption off")
		}
		if refusal != nil {
			return refusal
		}
		return r.changePolicy(ctx, roomgate.NoOperation, p, decider{})
	})
}

func (e Encryption) withRoom(ctx context.Context, id string, f func(*roomEncryption) *wire.Error) error {
	r, refusal := e.Service.open(ctx, id)
	if refusal == nil {
		defer e.Service.exit(r)
		refusal = f(&r.encryption)
	}
	if refusal != nil {
		return refusal
	}
	return nil
}

// initPolicy gives a room the policy that its creator asks for, which may be none, but at least
// the minimum of the creator's organization. A personal room may have a policy and a meeting already.
func (e Encryption) initPolicy(ctx context.Context, caller Caller, id string, asked, minimum EncryptionPolicy, personal bool) error {
	cfg := &e.Service.cfg
	minimum = minimum.atLeast(cfg.minimumEncryption(ctx, roomgate.NoOperation, caller.GetOrganization()))
	if currentCluster(e.Service) != nil && (asked.Level != "" && personal || asked.Level == "" && minimum.rank() > 0) {
		// Another node may run a meeting in the room, so the room is claimed only for a change.
		current, err := cfg.Rooms.EncryptionPolicy(ctx, id)
		if err != nil || current == cmp.Or(asked, current, cfg.DefaultEncryption).atLeast(minimum) {
			return err
		}
		if current.Level == "" && asked.Level == "" && cfg.DefaultEncryption.rank() >= minimum.rank() {
			return nil
		}
	}
	switch {
	case asked.Level != "" && personal:
		return e.withRoom(ctx, id, func(r *roomEncryption) *wire.Error {
			return r.setPolicy(ctx, roomgate.NoOperation, asked.atLeast(minimum))
		})
	case asked.Level != "":
		return cfg.Rooms.SetEncryptionPolicy(ctx, id, asked.atLeast(minimum))
	case minimum.rank() > 0:
		return e.withRoom(ctx, id, func(r *roomEncryption) *wire.Error { return r.raisePolicy(ctx, roomgate.NoOperation, minimum) })
	}
	return nil
}

// policy returns the policy in force. It takes the room's lock.
func (e *roomEncryption) policy() EncryptionPolicy {
	e.room.mu.Lock()
	defer e.room.mu.Unlock()
	return EncryptionPolicy(e.group.Policy())
}

// load creates the room's group with the stored policy or the default, unless it exists. A default
// that is required is stored: clients remember it, so it must outlast a change of the default.
func (e *roomEncryption) load(ctx context.Context, read *roomRead) error {
	r, cfg := e.room, &e.room.svc.cfg
	loaded := func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return e.group != nil
	}
	if loaded() {
		return nil
	}
	select {
	case e.updating <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-e.updating }()
	if loaded() {
		return nil
	}
	p, err := cfg.Rooms.loadEncryptionPolicy(ctx, r.id, read)
	if err == nil && p.Level == "" {
		if p = cfg.DefaultEncryption; p.Level == wire.EncryptionRequired {
			err = cfg.Rooms.SetEncryptionPolicy(ctx, r.id, p)
		}
	}
	if err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	e.group = group.New(group.Policy(p), e)
	return nil
}

// admitHost raises the policy to the minimum of the organization of a principal that is to host.
func (e *roomEncryption) admitHost(ctx context.Context, op *roomgate.Operation, p Principal) *wire.Error {
	if p.Domain == "" {
		return nil
	}
	refusal := e.raisePolicy(ctx, op, e.room.svc.cfg.minimumEncryption(ctx, op, p.Domain))
	if refusal != nil && refusal.Code == wire.Conflict {
		return refuse(wire.Conflict, "the host's organization requires stronger encryption, but "+refusal.Message, "create another meeting")
	}
	return refusal
}

func (e *roomEncryption) raisePolicy(ctx context.Context, op *roomgate.Operation, minimum EncryptionPolicy) *wire.Error {
	if e.policy().rank() >= minimum.rank() {
		return nil
	}
	refusal := e.setPolicy(ctx, op, minimum)
	if e.policy().rank() >= minimum.rank() { // also if another request has raised it further
		return nil
	}
	return refusal
}

func (e *roomEncryption) handleSetPolicy(ctx context.Context, op *roomgate.Operation, sess *Session, q *wire.SetEncryption) (wire.Reply, *wire.Error) {
	if refusal := sess.authorizeModeration(ctx, op); refusal != nil {
		return nil, refusal
	}
	if refusal := sess.limitRoomEvents(); refusal != nil {
		return nil, refusal
	}
	p := EncryptionPolicy{Level: q.Policy, ZeroTrust: q.ZeroTrust}
	if refusal := (roomMinimum{room: e.room, withHosts: true}).checkPolicy(ctx, op, p); refusal != nil {
		return nil, refusal
	}
	if refusal := e.changePolicy(ctx, op, p, decider{host: string(sess.participant)}); refusal != nil {
		return nil, refusal
	}
	sess.moderated("encryption", nil)
	return &wire.SetEncryptionOK{}, nil
}

// changePolicy is setPolicy for a host or the operator. With the policy off, it admits the clients
// that only the encryption has kept in the lobby, such as an encoder.
func (e *roomEncryption) changePolicy(ctx context.Context, op *roomgate.Operation, p EncryptionPolicy, by decider) *wire.Error {
	if refusal := e.setPolicy(ctx, op, p); refusal != nil || p.Level != wire.EncryptionOff {
		return refusal
	}
	r := e.room
	r.mu.Lock()
	open := r.admission.isOpen()
	r.mu.Unlock()
	if !open {
		return nil
	}
	_, refusal := r.lobby.resolveKnocks(ctx, op, nil, wire.LobbyAdmitted, by)
	return refusal
}

// setPolicy stores a policy and then applies it: clients remember required, so the node must not
// forget it in a restart.
func (e *roomEncryption) setPolicy(ctx context.Context, op *roomgate.Operation, p EncryptionPolicy) *wire.Error {
	r := e.room
	if err := op.Acquire(ctx, e.updating); err != nil {
		return r.svc.public(err, "change the encryption policy")
	}
	defer func() { <-e.updating }()
	r.mu.Lock()
	refusal := refuse(wire.Conflict, "the encryption policy cannot change during a PERC meeting", "end the meeting first")
	if e.percMeeting() == "" {
		refusal = e.group.ReservePolicy(group.Policy(p))
	}
	r.mu.Unlock()
	if refusal != nil {
		return refusal
	}
	err := op.CallOutside(ctx, func() error { return r.svc.cfg.Rooms.SetEncryptionPolicy(ctx, r.id, p) })
	r.mu.Lock()
	defer r.mu.Unlock()
	if err != nil {
		e.group.CancelPolicy()
		return r.svc.public(err, "change the encryption policy")
	}
	e.group.ApplyPolicy(time.Now())
	e.schedule()
	r.log.Info("signaling: encryption policy changed", slog.String("room", r.id), slog.String("policy", string(p.Level)),
		slog.Bool("zero_trust", p.ZeroTrust))
	return nil
}
