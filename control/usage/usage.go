// Package usage counts meetings, calls, messages, active accounts and TURN traffic by UTC day.
//
// Create a [Recorder] with [New], add to it, and read the totals of all nodes with
// [Recorder.ReadReport].
//
// Guarantees:
//   - Adding never waits for the database, and a database outage loses nothing.
//   - The database holds totals and, for each account, only the day of its last activity.
//
// A crash loses the counts of up to one minute.
package usage

import (
	"cmp"
	"context"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"errors"
	"log/slog"
	"maps"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/periodic"
	"github.com/sotto-edge/sotto/internal/system/run"
)

//go:embed migrations/*.sql
var migrations embed.FS

// Domain is the tables of this package.
var Domain = store.NewDomain("usage", migrations)

var (
	putCounter    = Domain.Query(`INSERT INTO usage_counters (day, process, counter, total) VALUES (?, ?, ?, ?) ON CONFLICT (day, process, counter) DO UPDATE SET total = excluded.total`)
	selectLastDay = Domain.Query(`SELECT last_day FROM usage_accounts WHERE account = ?`)
	putLastDay    = Domain.Query(`INSERT INTO usage_accounts (account, last_day) VALUES (?, ?) ON CONFLICT (account) DO UPDATE SET last_day = excluded.last_day`)
	addReturn     = Domain.Query(`INSERT INTO usage_returns (day, previous_day, accounts) VALUES (?, ?, 1) ON CONFLICT (day, previous_day) DO UPDATE SET accounts = usage_returns.accounts + 1`)
)

// Counter names a quantity. The names are stored.
type Counter string

// The counters.
const (
	Meetings           Counter = "meetings"
	MeetingSeconds     Counter = "meeting_seconds"
	Participants       Counter = "participants"
	ParticipantSeconds Counter = "participant_seconds"
	Calls              Counter = "calls"
	CallSeconds        Counter = "call_seconds"
	Messages           Counter = "messages"
	TURNBytes          Counter = "turn_bytes"
)

const (
	flushInterval     = time.Minute
	finalFlushTimeout = 2 * time.Second
	accountsPerWrite  = 500
	secondsPerDay     = 24 * 60 * 60
	// maxSpan bounds a duration, which a step of the clock can make absurd.
	maxSpan = 31 * 24 * time.Hour
)

func toDay(t time.Time) int64 { return t.Unix() / secondsPerDay }

type dayCounter struct {
	day     int64
	counter Counter
}

type dayAccount struct {
	day     int64
	account string
}

// Recorder collects the usage of one process. Its methods are safe for concurrent use.
type Recorder struct {
	// Job writes the counters. The Recorder runs it.
	Job *periodic.Job

	store    *store.Store
	group    *run.Group
	flushing chan struct{} // holds an element during a flush

	process string
	written map[dayCounter]int64 // owned by the holder of flushing

	mu       sync.Mutex
	totals   map[dayCounter]int64 // since the start of the process
	accounts map[dayAccount]bool  // not yet written
}

// New returns a Recorder. Close it before the store, which must have Domain.
func New(db *store.Store, log *slog.Logger) *Recorder {
	r := &Recorder{
		store: db, group: run.NewGroup(context.Background()), flushing: make(chan struct{}, 1), process: id.New(""),
		written: map[dayCounter]int64{}, totals: map[dayCounter]int64{}, accounts: map[dayAccount]bool{},
	}
	r.Job = &periodic.Job{
		Name: "usage_flush", Interval: flushInterval, Do: func(ctx context.Context) error { return r.flush(ctx, db) },
		OnError: func(err error) { log.Debug("usage not written; retrying in a minute", "err", err) },
	}
	r.group.Go("usage", func(ctx context.Context) error {
		stopped := r.Job.Run(ctx)
		final, cancel := context.WithTimeout(context.WithoutCancel(ctx), finalFlushTimeout)
		defer cancel()
		if err := r.flush(final, r.store); err != nil {
			log.Warn("final usage flush failed", "err", err)
		}
		return stopped
	})
	return r
}

// Add increases a counter on the day of a time.
func (r *Recorder) Add(counter Counter, at time.Time, amount int64) {
	if amount <= 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.totals[dayCounter{toDay(at), counter}] += amount
}

// AddDuration adds the seconds before end to a counter, divided among their days.
func (r *Recorder) AddDuration(counter Counter, end time.Time, length time.Duration) {
	to := end.Unix()
	for from := to - int64(math.Ceil(min(length, maxSpan).Seconds())); from < to; {
		next := min(to, (from/secondsPerDay+1)*secondsPerDay)
		r.Add(counter, time.Unix(from, 0), next-from)
		from = next
	}
}

// MarkActive counts an account as active on the day of a time. An empty ID is ignored.
func (r *Recorder) MarkActive(account string, at time.Time) {
	if account == "" {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.accounts[dayAccount{toDay(at), account}] = true
}

// Close writes what is pending. It may be called twice.
func (r *Recorder) Close() error {
	if err := r.group.Stop(); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// Updater is the Recorder's store, or a monitor of it.
type Updater interface {
	Update(context.Context, func(*store.Tx) error) error
}

// flush is idempotent, so it can be repeated after a commit with an unknown outcome.
func (r *Recorder) flush(ctx context.Context, db Updater) error {
	select {
	case r.flushing <- struct{}{}:
		defer func() { <-r.flushing }()
	case <-ctx.Done():
		return ctx.Err()
	}
	r.mu.Lock()
	changed, accounts := maps.Clone(r.totals), slices.Collect(maps.Keys(r.accounts))
	r.mu.Unlock()

	maps.DeleteFunc(changed, func(key dayCounter, total int64) bool { return r.written[key] == total })
	if len(changed) > 0 {
		if err := db.Update(ctx, func(tx *store.Tx) error {
			for key, total := range changed {
				if _, err := tx.Exec(putCounter, key.day, r.process, string(key.counter), total); err != nil {
					return err
				}
			}
			return nil
		}); err != nil {
			return err
		}
		maps.Copy(r.written, changed)
	}

	slices.SortFunc(accounts, func(a, b dayAccount) int { return cmp.Compare(a.day, b.day) })
	for batch := range slices.Chunk(accounts, accountsPerWrite) {
		if err := db.Update(ctx, func(tx *store.Tx) error { return writeAccounts(tx, batch) }); err != nil {
			return err
		}
		r.mu.Lock()
		for _, key := range batch {
			delete(r.accounts, key)
		}
		r.mu.Unlock()
	}
	return nil
}

func writeAccounts(tx *store.Tx, batch []dayAccount) error {
	for _, active := range batch {
		sum := sha256.Sum256([]byte("sotto usage " + active.account))
		account, previous := hex.EncodeToString(sum[:16]), int64(-1)
		if err := tx.One(selectLastDay, []any{account}, &previous); err != nil && !errors.Is(err, store.ErrNone) {
			return err
		}
		if previous == active.day || previous == active.day+1 { // counted, or another node is past midnight
			continue
		}
		if _, err := tx.Exec(putLastDay, account, active.day); err != nil {
			return err
		}
		if previous > active.day { // recorded under a wrong clock
			previous = -1
		}
		if _, err := tx.Exec(addReturn, active.day, previous); err != nil {
			return err
		}
	}
	return nil
}
