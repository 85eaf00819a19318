package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store/outage"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const maxPositionBytes = 1 << 20

// countCommit completes an insertion into store_lane. It reads no row, and so takes no predicate lock.
const countCommit = ` ON CONFLICT (writer, lane) DO UPDATE SET commits = store_lane.commits + 1, at = excluded.at RETURNING commits`

var (
	lockEpochs      = plain(`LOCK TABLE store_epoch IN EXCLUSIVE MODE`)
	selectLastWrite = own.Query(`SELECT coalesce(max(at), 0) FROM store_lane WHERE at <= ? OR writer = ?`)

	errNoEpoch = errors.New("store: the database was emptied, or went back to before an upgrade: restart Sotto once its data is in place")
)

// RewindConfig configures [DetectRewinds].
type RewindConfig struct {
	// File keeps the position between runs. It must not be backed up or copied with the database.
	File string
	// MayBeNew accepts a database without epochs, whatever File says.
	MayBeNew bool
	// Repair prepares the data for those who have seen the lost writes. One process calls it for each rewind.
	Repair func(*Tx) error
}

// rewindDetector compares a database with the position that this data directory has reached in it.
type rewindDetector struct {
	cfg      RewindConfig
	postgres bool
	log      *slog.Logger
	writer   int64
	// lanes has the numbers that no transaction uses. A shared counter would make all of them conflict.
	lanes chan int64
	began run.Bell // an epoch

	mu      sync.Mutex
	known   positions
	current history  // as of the beginning of its epoch
	file    *os.File // nil: it cannot be written
}

// DetectRewinds makes a store notice that its database has gone back in time. Call it right after [Open].
//
// Each commit that changes something also increments a counter in the database, which the process keeps in
// memory and in a file. They are compared now, before the first transaction on each connection to a
// PostgreSQL server, and by each [WriteProbe]. A position in the write-ahead log would not do: a server that
// starts from a copy of its files uses its timeline and its positions again.
func DetectRewinds(ctx context.Context, s *Store, cfg RewindConfig) error {
	if s.rewinds.Load() != nil { // a Deferral repeats its steps
		return nil
	}
	d := &rewindDetector{cfg: cfg, postgres: Remote(s.cfg.Database), log: s.cfg.Log, lanes: make(chan int64, s.cfg.Connections+reservedConnections)}
	for lane := range cap(d.lanes) {
		d.lanes <- int64(lane)
	}
	var text []byte
	var err error
	if d.file, err = os.OpenFile(cfg.File, os.O_RDWR|os.O_CREATE, 0o600); err == nil {
		text, err = io.ReadAll(io.LimitReader(d.file, maxPositionBytes))
	}
	if err != nil { // a full disk must not prevent the start
		d.log.Warn("a rewind of the database is not noticed across a restart", "err", err)
	}
	d.known = decodePositions(text)
	d.writer = d.known.Writer
	if err := d.check(func(f func(*Tx) error) error { return s.retryTransaction(ctx, &attempt{kind: checkTx}, f) }); err != nil {
		return errors.Join(fmt.Errorf("store: compare the database with %s: %w", cfg.File, err), d.close())
	}
	s.rewinds.Store(d)
	return nil
}

// RecordRewind repairs and reports a rewind that the store cannot notice, because RewindConfig.File went
// back with the database. It does nothing without [DetectRewinds].
func RecordRewind(ctx context.Context, s *Store, keptUntil, noticed time.Time) error {
	d := s.rewinds.Load()
	if d == nil {
		return nil
	}
	if err := s.Update(ctx, func(tx *Tx) error {
		h, err := readHistory(tx, d.writer)
		if err == nil {
			err = d.cfg.Repair(tx)
		}
		if err != nil {
			return err
		}
		return h.beginEpoch(tx, 0, Micros(keptUntil), Micros(noticed))
	}); err != nil {
		return err
	}
	return d.check(func(f func(*Tx) error) error { return s.retryTransaction(ctx, &attempt{kind: checkTx}, f) })
}

// check repairs a rewind and adopts a new epoch, in a transaction at the isolation level READ COMMITTED.
func (d *rewindDetector) check(transact func(func(*Tx) error) error) error {
	d.mu.Lock()
	known, epoch := d.known.clone(), d.current.epoch // first, so that the transaction sees all these commits
	d.mu.Unlock()
	var found history
	if err := transact(func(tx *Tx) (err error) {
		found, err = d.reconcile(tx, known, epoch == 0)
		// A deposed primary shows an epoch whose commit was canceled, and which its successor lacks.
		if last := known.Databases[found.first].Epoch; err == nil && d.postgres && last != 0 && last != found.epoch {
			_, err = tx.Exec(plain(formatLoggedLock()))
		}
		return err
	}); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.current.epoch == epoch { // otherwise a concurrent check has later news
		d.adopt(found)
	}
	return nil
}

func (d *rewindDetector) getPromotion() int {
	if !d.postgres {
		return 0
	}
	return pgconfig.GetAcceptedFence().Promotion
}

// reconcile returns the history of the database, after beginning an epoch if it needs one.
func (d *rewindDetector) reconcile(tx *Tx, all positions, starting bool) (history, error) {
	for locked := !d.postgres; ; locked = true {
		h, err := readHistory(tx, d.writer)
		known := all.Databases[h.first]
		promoted := starting && d.getPromotion() > known.Promotion // which has reported what it lost
		switch {
		case err != nil, h.epoch != 0 && !h.hasLossReport && (promoted || !h.isBehind(known)):
			return h, err
		case h.epoch == 0 && !starting:
			return h, errNoEpoch
		case !locked:
			if _, err := tx.Exec(lockEpochs); err != nil {
				return h, err
			}
		case h.epoch == 0 && (d.cfg.MayBeNew || len(all.Databases) == 0):
			err = h.beginEpoch(tx, 0, 0, 0)
			return h, err
		default:
			err = d.repair(tx, &h, known)
			return h, err
		}
	}
}

func (d *rewindDetector) repair(tx *Tx, h *history, known position) error {
	var keptUntil int64 // other nodes may have written since the rewind
	if err := tx.One(selectLastWrite, []any{known.WrittenAt, d.writer}, &keptUntil); err != nil {
		return err
	}
	if h.hasLossReport {
		keptUntil = h.reportedUntil
	}
	if err := d.cfg.Repair(tx); err != nil {
		return err
	}
	return h.beginEpoch(tx, known.Epoch, keptUntil, Micros(time.Now()))
}

// adopt needs d.mu.
func (d *rewindDetector) adopt(h history) {
	known := d.known.Databases[h.first]
	known.Promotion = d.getPromotion()
	if h.epoch != d.current.epoch {
		for _, r := range h.rewinds {
			if r.Epoch > known.Epoch {
				d.log.Error("the database went back in time: repeat later revocations and removals", "kept_until", r.KeptUntil, "noticed", r.Noticed)
			}
		}
		d.current, known.Epoch, known.Commits = h, h.epoch, h.commits
		defer d.began.Ring()
		defer d.save()
	}
	d.known.Databases[h.first] = known
}

// recordCommit notes the counter of an acknowledged transaction that began in an epoch.
func (d *rewindDetector) recordCommit(epoch, lane, commits int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if epoch != d.current.epoch {
		return
	}
	known := d.known.Databases[d.current.first]
	// A counter that went back without breaking the connection must not catch up before the next check.
	known.Commits[lane], known.WrittenAt = max(known.Commits[lane]+1, commits), Micros(time.Now())
	d.known.Databases[d.current.first] = known
	d.save()
}

// save needs d.mu.
func (d *rewindDetector) save() {
	if d.file != nil {
		_, _ = d.file.WriteAt(d.known.encode(), 0) // the next commit tries again, and a full disk has its own fault
	}
}

func (d *rewindDetector) getCurrent() history {
	if d == nil {
		return history{}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.current
}

func (d *rewindDetector) close() (err error) {
	if d == nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.file != nil {
		d.file, err = nil, d.file.Close()
	}
	return err
}

// GetEpoch returns a number that changes when what a process remembers of its database may no longer be in
// it. It is 0 without [DetectRewinds].
func GetEpoch(s *Store) int64 { return s.rewinds.Load().getCurrent().epoch }

// ListRewinds is [ReadRewinds] from memory. The caller must not modify the result.
func ListRewinds(s *Store) []outage.Rewind { return s.rewinds.Load().getCurrent().rewinds }

// FollowEpochs returns a task that calls notify whenever [GetEpoch] has changed.
func FollowEpochs(s *Store, notify func()) func(context.Context) error {
	seen := GetEpoch(s)
	return func(ctx context.Context) error {
		s.deferral.Wait(ctx)
		d := s.rewinds.Load()
		for d != nil && ctx.Err() == nil {
			began := d.began.Wait()
			if epoch := GetEpoch(s); epoch != seen {
				seen = epoch
				notify()
			}
			select {
			case <-began:
			case <-ctx.Done():
			}
		}
		<-ctx.Done()
		return nil
	}
}
