package keyring

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
)

// Instances configures a keyring whose database other KMS instances share. The keyring then follows
// the audit log and applies their changes to its memory within a second: a revocation drops cached
// keys, and sealing or resharing seals every instance.
type Instances struct {
	// ServiceRemoved is called with the name of each service account that any instance removes.
	ServiceRemoved func(name string)
	// Sealed is called after the keyring has followed another instance into the sealed state.
	Sealed func()
}

const followInterval = 750 * time.Millisecond

var (
	auditHead        = Domain.Query(`SELECT coalesce(max(seq), 0) FROM audit_head WHERE org = ?`)
	revocationsAfter = Domain.Query(`SELECT event, object, resource FROM audit_row WHERE org = ? AND seq > ? AND outcome = 'done'
		AND event IN ('member.remove', 'deletion.agree', 'consent.set', 'service.remove', 'root.seal') ORDER BY seq`)
	selectPosition = Domain.Query(`SELECT (SELECT coalesce(max(seq), 0) FROM audit_head WHERE org = ?), version, keeper
		FROM seal_root ORDER BY version DESC LIMIT 1`)
)

// follower applies the changes of other instances to a keyring.
type follower struct {
	ring *Keyring

	mu      sync.Mutex
	started bool
	seq     int64           // of the last audit record that was applied
	root    seal.Generation // at that time
	epoch   int64           // of the store
}

type revocation struct{ event, object, resource string }

func (f *follower) run(ctx context.Context) error {
	tick := time.NewTicker(followInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			if !f.isCurrent(ctx) {
				_ = f.catchUp(ctx) // the store logs an outage, and the next call resumes at the same record
			}
		case <-ctx.Done():
			return nil
		}
	}
}

// isCurrent reports, at the cost of one statement, whether catchUp would find nothing.
func (f *follower) isCurrent(ctx context.Context) bool {
	cfg := &f.ring.cfg
	var seq int64
	var root seal.Generation
	err := cfg.Store.Poll(ctx, func(tx *store.Tx) error {
		return tx.One(selectPosition, []any{cfg.Host}, &seq, &root.Version, &root.Keeper)
	})
	f.mu.Lock()
	defer f.mu.Unlock()
	return err == nil && seq == f.seq && root.Version == f.root.Version && root.Keeper == f.root.Keeper && store.GetEpoch(cfg.Store) == f.epoch
}

// catchUp applies everything that was committed since the last call. It does nothing on a nil follower.
func (f *follower) catchUp(ctx context.Context) error {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	cfg := f.ring.cfg
	var seq int64
	var root seal.Generation
	var revocations []revocation
	if err := cfg.Store.View(ctx, func(tx *store.Tx) (err error) {
		revocations = nil
		if root, _, err = seal.Generations(tx, cfg.Host); err != nil {
			return err
		}
		if err := tx.One(auditHead, []any{cfg.Host}, &seq); err != nil || !f.started || seq == f.seq {
			return err
		}
		revocations, err = store.All(tx, revocationsAfter, []any{cfg.Host, f.seq}, func(row store.Row) (r revocation, err error) {
			err = row.Scan(&r.event, &r.object, &r.resource)
			return r, err
		})
		return err
	}); err != nil {
		return err
	}
	// pg_restore refills the tables one by one. An empty one is no new seal, and the audit log must not be
	// replayed from its start.
	if root.Version == 0 && f.root.Version != 0 || seq == 0 && f.seq != 0 {
		f.ring.cache.Clear()
		return nil
	}
	if epoch := store.GetEpoch(cfg.Store); epoch != f.epoch { // the database may have lost cached keys
		f.epoch = epoch
		f.ring.cache.Clear()
	}
	for _, r := range revocations {
		f.apply(r)
	}
	previous := f.root
	f.started, f.seq, f.root = true, seq, root
	switch {
	case previous.Version == 0:
	case root.Keeper != previous.Keeper:
		f.seal("the seal was replaced on another node; unseal with the new shares, or copy the new key file with `sotto kms join --force`")
	case root.Version != previous.Version: // erase the old root key here too
		if _, err := cfg.Barrier.ResumeRoot(ctx, cfg.Store); !errors.Is(err, seal.ErrSealed) {
			return err
		}
	}
	return nil
}

func (f *follower) apply(r revocation) {
	switch r.event {
	case "member.remove":
		f.dropResource(r.resource)
	case "deletion.agree":
		f.dropResource(r.object)
	case "consent.set":
		f.ring.cache.DropServices(r.object)
	case "service.remove":
		if notify := f.ring.cfg.Instances.ServiceRemoved; notify != nil {
			notify(r.object)
		}
	case "root.seal":
		f.seal("`sotto kms seal` was run on another node")
	}
}

func (f *follower) dropResource(text string) {
	if resource, ok := wire.ParseURI(text); ok {
		f.ring.cache.Drop(resource)
	}
}

func (f *follower) seal(reason string) {
	cfg := f.ring.cfg
	if sealed, _ := cfg.Barrier.Sealed(); sealed {
		return
	}
	cfg.Log.Warn("sealing the KMS", "reason", reason)
	if err := cfg.Barrier.Seal(); err != nil {
		cfg.Log.Error("cannot close the seal", "err", err)
	}
	f.ring.cache.Clear()
	if cfg.Instances.Sealed != nil {
		cfg.Instances.Sealed()
	}
}
