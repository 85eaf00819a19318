package backups

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/lineage"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	renewInterval = 5 * time.Second
	// missedRenewals is how often a node sees an unchanged lease before it takes over. Counting
	// needs no synchronised clocks, and a database outage does not count.
	missedRenewals = 4
	releaseTimeout = time.Second
)

var errLeaseLost = errors.New("another node has taken over the backups")

// lease is the database row that names the node which backs up to one destination.
type lease struct {
	Holder   string         `json:"holder"` // empty: none
	Renewals int64          `json:"renewals"`
	Status   regular.Status `json:"status"` // continues the schedule on the next holder
}

// sharedKeeper runs a regular.Keeper on only one of the nodes that share a database. The others copy
// its status, so that metrics and `sotto doctor` agree on all nodes. Two holders can overlap briefly,
// which costs one extra backup.
type sharedKeeper struct {
	cfg      regular.Config
	interval time.Duration
	marker   lossmarker.Marker
	follower *follower    // as in route
	running  *store.Store // as in Target
	node     string       // set if the destination is this node's alone, which gives it a lease of its own

	db       *store.Store
	self     string
	observed lease
	missed   int
	keeper   *run.Group // nil unless this node holds the lease
}

func (k *sharedKeeper) leaseName() string {
	sum := sha256.Sum256([]byte(k.cfg.Where + k.node))
	return "backup/" + k.cfg.Of + "/" + hex.EncodeToString(sum[:8])
}

// run competes for the lease until the context ends. Like a Keeper, it never fails the process.
func (k *sharedKeeper) run(ctx context.Context) error {
	k.self = id.Secret()
	defer k.close(ctx)
	tick := time.NewTicker(k.interval)
	defer tick.Stop()
	for failing := false; ; {
		err := k.step(ctx)
		if err != nil && !failing && ctx.Err() == nil {
			k.cfg.Log.Error("cannot coordinate backups with the other nodes; retrying", "to", k.cfg.Where, "err", err)
		}
		failing = err != nil
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

func (k *sharedKeeper) step(ctx context.Context) (err error) {
	if k.db = cmp.Or(k.db, k.running); k.db == nil {
		if k.db, err = store.Open(ctx, store.Config{Database: k.cfg.Source.Store.Database, Domains: []*store.Domain{sharedstate.Domain}, Connections: 2}); err != nil {
			return err
		}
	}
	local, _ := regular.Read(k.cfg.Dir, k.cfg.Where) // zero until the first backup
	var current lease
	var missed int
	var isTaken bool // by another node
	read := func(tx *store.Tx) error {
		current, missed = lease{}, 0
		_, err := sharedstate.Get(tx, k.leaseName(), time.Time{}, &current)
		if current.Holder == k.observed.Holder && current.Renewals == k.observed.Renewals {
			missed = k.missed + 1
		}
		isTaken = current.Holder != "" && current.Holder != k.self && missed < missedRenewals
		return err
	}
	renew := func(tx *store.Tx) error {
		if err := read(tx); err != nil || isTaken {
			return err
		}
		if current.Holder == k.self && k.keeper != nil || current.Status.Tried.IsZero() {
			current.Status, _ = regular.Read(k.cfg.Dir, k.cfg.Where) // local may precede a publishStatus
		}
		current.Holder, current.Renewals, missed = k.self, current.Renewals+1, 0
		return sharedstate.Put(tx, k.leaseName(), current, time.Time{})
	}
	if k.keeper == nil {
		err = k.db.Poll(ctx, read)
	}
	if err == nil && (!isTaken || missed > 0) { // a renewal counts as missed only if writes are possible
		err = k.db.Update(ctx, renew)
	}
	if err != nil {
		return err
	}
	k.observed, k.missed = current, missed
	if current.Holder == k.self && k.keeper != nil {
		return nil
	}
	k.stopKeeper()
	if current.Holder == k.self { // the lease lacks the backups that this node made while it could not renew it
		current.Status.Checked = pickLater(current.Status.Checked, local.Checked)
	}
	if current.Status != local {
		if err := regular.Write(k.cfg.Dir, k.cfg.Where, current.Status); err != nil && current.Holder != k.self {
			return err // a holder goes on: its Keeper reports the same failure
		}
	}
	if current.Holder != k.self {
		return nil
	}
	return k.startKeeper(ctx)
}

func (k *sharedKeeper) startKeeper(ctx context.Context) error {
	installation, err := agreeOnInstallation(ctx, k.db, k.cfg.Dir)
	if err != nil {
		return err
	}
	cfg := k.cfg
	cfg.Source.Attach = func() (map[string][]byte, error) { // called after the rows have been read
		if err := k.marker.Check(ctx); err != nil {
			return nil, err
		}
		if err := checkInstallation(ctx, k.db, installation); err != nil {
			return nil, err
		}
		if cfg.RecordRewind != nil && errors.Is(k.publishStatus(ctx), errLeaseLost) { // a database that cannot write is still backed up
			return nil, errLeaseLost
		}
		return k.cfg.Source.Attach()
	}
	if record := cfg.RecordRewind; record != nil {
		cfg.RecordRewind = func(ctx context.Context, parent lineage.Line, r lineage.Rewind) (lineage.Line, error) {
			if err := k.publishStatus(ctx); err != nil { // the later backups may be those of a successor
				return parent, err
			}
			return record(ctx, parent, r)
		}
	}
	keeper, err := regular.Open(cfg)
	if err != nil {
		return err
	}
	k.cfg.Log.Info("this node makes the scheduled backups", "to", k.cfg.Where)
	k.keeper = run.NewGroup(ctx)
	k.keeper.Go("backup to "+k.cfg.Where, func(ctx context.Context) error { return runKeeper(ctx, keeper, k.follower) })
	return nil
}

// publishStatus stores the status ahead of the next renewal. A successor that did not know of a backup
// would conclude that the cluster has gone back in time.
func (k *sharedKeeper) publishStatus(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, renewInterval)
	defer cancel()
	return k.db.Update(ctx, func(tx *store.Tx) error {
		var current lease
		if _, err := sharedstate.Get(tx, k.leaseName(), time.Time{}, &current); err != nil {
			return err
		} else if current.Holder != k.self {
			return errLeaseLost
		}
		current.Status, _ = regular.Read(k.cfg.Dir, k.cfg.Where) // the Keeper has just written it
		return sharedstate.Put(tx, k.leaseName(), current, time.Time{})
	})
}

func (k *sharedKeeper) stopKeeper() {
	if k.keeper != nil {
		_ = k.keeper.Stop() // a Keeper logs its errors
		k.keeper = nil
	}
}

// close releases the lease, so that another node need not wait for it to expire.
func (k *sharedKeeper) close(ctx context.Context) {
	if k.db == nil {
		return
	}
	var err error
	if k.keeper != nil {
		k.stopKeeper()
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
		defer cancel()
		status, _ := regular.Read(k.cfg.Dir, k.cfg.Where)
		err = k.db.Update(ctx, func(tx *store.Tx) error {
			var current lease
			if _, err := sharedstate.Get(tx, k.leaseName(), time.Time{}, &current); err != nil || current.Holder != k.self {
				return err
			}
			return sharedstate.Put(tx, k.leaseName(), lease{Status: status}, time.Time{})
		})
	}
	if k.db != k.running {
		err = errors.Join(err, k.db.Close())
	}
	if err != nil {
		k.cfg.Log.Warn("cannot release the backup lease; it will expire", "to", k.cfg.Where, "err", err)
	}
}
