package signaling

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/signaling/internal/group"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// EncryptionPolicy is the end-to-end encryption policy of a room.
type EncryptionPolicy struct {
	Level     wire.EncryptionPolicy // empty: the room has no policy of its own
	ZeroTrust bool                  // refuse connectors; only with wire.EncryptionRequired
}

// EncryptionPolicies stores the encryption policies of rooms. Rooms implements it.
type EncryptionPolicies interface {
	// EncryptionPolicy returns the policy of a room; the zero value if none is stored.
	EncryptionPolicy(ctx context.Context, room string) (EncryptionPolicy, error)
	// SetEncryptionPolicy stores the policy of a room.
	SetEncryptionPolicy(ctx context.Context, room string, p EncryptionPolicy) error
}

var (
	getEncryption = Domain.Query(`SELECT policy, zero_trust FROM room_encryption WHERE room = ?`)
	setEncryption = Domain.Query(`INSERT INTO room_encryption (room, policy, zero_trust) VALUES (?, ?, ?)
		ON CONFLICT (room) DO UPDATE SET policy = excluded.policy, zero_trust = excluded.zero_trust`)
)

// EncryptionPolicy implements EncryptionPolicies.
func (r *Rooms) EncryptionPolicy(ctx context.Context, room string) (EncryptionPolicy, error) {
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

// SetEncryptionPolicy implements EncryptionPolicies.
func (r *Rooms) SetEncryptionPolicy(ctx context.Context, room string, p EncryptionPolicy) error {
	if r.db == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.encryption[room] = p
		return nil
	}
	var zeroTrust int64
	if p.ZeroTrust {
		zeroTrust = 1
	}
	if err := r.db.Update(ctx, func(tx *store.Tx) error {
		_, err := tx.Exec(setEncryption, room, string(p.Level), zeroTrust)
		return err
	}); err != nil {
		return fmt.Errorf("signaling: store the encryption policy: %w", err)
	}
	return nil
}

// Encryption administers the end-to-end encryption of the rooms of a Service.
type Encryption struct{ Service *Service }

// SetPolicy sets the policy of a room, and of its meeting if one is running. Neither required nor
// Zero-Trust can be taken back.
func (e Encryption) SetPolicy(ctx context.Context, room string, p EncryptionPolicy) error {
	s := e.Service
	id, err := s.cfg.Directory.Lookup(ctx, room)
	if err != nil {
		return err
	}
	r, refusal := s.open(ctx, id)
	if refusal != nil {
		return refusal
	}
	defer s.exit(r)
	if refusal := r.encryption.setPolicy(ctx, p); refusal != nil {
		return refusal
	}
	return nil
}

// load creates the room's group with the stored policy, unless it exists.
func (e *roomEncryption) load(ctx context.Context) error {
	r := e.room
	r.mu.Lock()
	loaded := e.group != nil
	r.mu.Unlock()
	if loaded {
		return nil
	}
	p, err := r.svc.cfg.EncryptionPolicies.EncryptionPolicy(ctx, r.id)
	if err != nil {
		return err
	}
	if p.Level == "" {
		p.Level = wire.EncryptionPreferred
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.group == nil {
		e.group = group.New(group.Policy(p), e)
	}
	return nil
}

func (e *roomEncryption) handleSetPolicy(ctx context.Context, sess *Session, q *wire.SetEncryption) (wire.Reply, *wire.Error) {
	if refusal := sess.authorizeModeration(ctx); refusal != nil {
		return nil, refusal
	}
	if refusal := sess.limitRoomEvents(); refusal != nil {
		return nil, refusal
	}
	if refusal := e.setPolicy(ctx, EncryptionPolicy{Level: q.Policy, ZeroTrust: q.ZeroTrust}); refusal != nil {
		return nil, refusal
	}
	sess.moderated("encryption", nil)
	return &wire.SetEncryptionOK{}, nil
}

// setPolicy stores a policy and then applies it: clients remember required, so the node must not
// forget it in a restart.
func (e *roomEncryption) setPolicy(ctx context.Context, p EncryptionPolicy) *wire.Error {
	r := e.room
	select {
	case e.updating <- struct{}{}:
	case <-ctx.Done():
		return r.svc.public(ctx.Err(), "change the encryption policy")
	}
	defer func() { <-e.updating }()
	r.mu.Lock()
	refusal := e.group.ReservePolicy(group.Policy(p))
	r.mu.Unlock()
	if refusal != nil {
		return refusal
	}
	err := r.svc.cfg.EncryptionPolicies.SetEncryptionPolicy(ctx, r.id, p)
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
