// Package activity implements the appliance's activity log: administrator actions, meeting events,
// denied requests and failures.
//
// Create a [Log] with [New], record entries with [Log.Add] and read them with [Log.Rows].
//
// Guarantees:
//   - Recording an entry never blocks on the database and never returns its errors.
//   - Pending entries and rows written per minute are bounded, whatever unauthenticated clients do.
//   - The entries of one room or account never displace those of another.
//   - Lost entries are counted, and the loss gets an entry of its own.
//   - Entries are retained for the period set in Config and no longer.
//   - Entries hold IDs, never audio, video or chat content.
//
// A crash may lose the entries of the last second. The log enforces nothing and is not
// tamper-evident against an attacker with database access; package kms/audit provides that for
// keys.
package activity

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/localcopy"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/cadence"
	"github.com/sotto-edge/sotto/internal/system/run"
)

//go:embed migrations/*.sql
var migrations embed.FS

// Domain is the table of this package.
var Domain = store.NewDomain("activity", migrations)

var addRow = Domain.Query(`INSERT INTO activity (` + columns + `) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT (at, id) DO NOTHING`)

// Kind is what an entry is about.
type Kind string

// The kinds.
const (
	Admin    Kind = "admin"    // what administrators did
	Meeting  Kind = "meeting"  // what people did in meetings
	Security Kind = "security" // who was refused
	Failure  Kind = "failure"  // what went wrong in the appliance
)

// Outcome is how it ended.
type Outcome string

// The outcomes.
const (
	Done    Outcome = "done"
	Refused Outcome = "refused"
	Failed  Outcome = "failed"
)

// Entry is what is recorded. All but the first two may be empty. Text that is too long is cut.
type Entry struct {
	Kind    Kind
	Event   string  // such as participant.joined; of a failure the line of the log
	Outcome Outcome // [Done]
	Reason  string
	Actor   string // id of an account, or of a participant who has none
	Source  string // where it came from: an address, or the network of one
	Room    string
	Object  string // id of what it was done to
}

// maxText bounds each text of an entry, in bytes.
const maxText = 500

// Row is an entry as it is kept.
type Row struct {
	Entry
	At    time.Time
	Times int64 // how often, since the row before it that says the same
	id    string

	allowance allowanceKey // zero unless it is queued and of the kind Meeting
}

// Config is where entries go. Fields left zero get the default in brackets.
type Config struct {
	Store *store.Store     // has Domain; it is closed after the Log
	Keep  time.Duration    // how long; 0 for ever
	Now   func() time.Time // [time.Now]
	Every time.Duration    // between two writes [1 s]
	Log   *slog.Logger     // has a line for each entry but failures, and one when the database takes none [discards]

	Database *store.Monitor // of Store; it ends a write when an outage begins
	Spool    *localcopy.Dir // keeps the entries that the database does not take
}

// Bounds of what is recorded.
const (
	waitingRows = 10000 // in memory, while the database is away
	rowsAtOnce  = 500   // in a transaction
	repeated    = 64    // entries of Often that are told apart at a time
	adminReads  = 4096  // the same for the kind Admin, whose callers have a role
	lastWrites  = 2 * time.Second
	pruneEvery  = time.Hour
)

// Stats are figures for operators: the first is of now, the others count from the start.
type Stats struct {
	Waiting  int   `metric:"waiting" help:"Activity log entries queued for writing."`
	Written  int64 `metric:"written_total" help:"Activity log entries written to the database."`
	Lost     int64 `metric:"lost_total" help:"Activity log entries dropped because a room or account exceeded its allowance, or the queue was full."`
	Failures int64 `metric:"failures_total" help:"Failed writes of the activity log; their entries are retried."`
}

// Log keeps entries. All methods may be called from any goroutine, also after Close.
type Log struct {
	cfg     Config
	process string // tells the rows of this process from those of others
	group   *run.Group
	pruner  *pruner
	spool   spool         // guarded by writing
	writing chan struct{} // holds one element while somebody writes

	mu         sync.Mutex
	allowances allowances
	number     int64 // of the newest row
	waiting    []Row
	unsaid     []Row // in the log
	often      map[Entry]*tally
	reads      int   // entries of the kind Admin in often
	lost       int64 // of which there is no entry yet
	stats      Stats
}

// tally counts an entry that comes again and again.
type tally struct {
	last   Entry
	times  int64 // since the last row
	within time.Duration
	ends   time.Time
}

// New returns a Log, which Close ends.
func New(cfg Config) *Log {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Every == 0 {
		cfg.Every = time.Second
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	l := &Log{
		pruner: newPruner(cfg), spool: spool{names: cfg.Spool.List(segmentPrefix + "*")},
		cfg: cfg, process: id.New(""), group: run.NewGroup(context.Background()), writing: make(chan struct{}, 1),
		allowances: newAllowances(), often: map[Entry]*tally{},
	}
	l.group.Go("activity", l.keep)
	return l
}

// Add records an entry. One of the kind Meeting uses its room's allowance for that event.
func (l *Log) Add(e Entry) { l.addEntry(e.Room, e, 1) }

// AddFor is Add with the allowance of another party than the room, such as an account.
func (l *Log) AddFor(party string, e Entry) { l.addEntry(party, e, 1) }

// AddTimes records something that has happened so often.
func (l *Log) AddTimes(e Entry, times int64) { l.addEntry(e.Room, e, times) }

func (l *Log) addEntry(party string, e Entry, times int64) {
	now := l.cfg.Now()
	l.mu.Lock()
	defer l.say()
	switch key := (allowanceKey{party, e.Event}); {
	case e.Kind != Meeting:
		l.put(e, now, times)
	case len(l.waiting) >= waitingRows:
		l.lose(times)
	case l.allowances.acquire(key, waitingRows-len(l.waiting), now):
		l.put(e, now, times)
		l.waiting[len(l.waiting)-1].allowance = key
	default:
		l.stats.Lost += times
		l.putOften(Entry{Kind: Failure, Event: "activity.lost", Outcome: Failed, Reason: "too many entries of this event", Room: e.Room, Object: e.Event}, time.Minute, now)
	}
}

// Often records an entry that may come as often as somebody likes. The first one has a row at once; those after it that are the same share
// one each time that so much time has passed. Of a failure the reason may be another one each time.
func (l *Log) Often(e Entry, within time.Duration) {
	now := l.cfg.Now()
	l.mu.Lock()
	defer l.say()
	l.putOften(e, within, now)
}

// putOften is Often with the lock held.
func (l *Log) putOften(e Entry, within time.Duration, now time.Time) {
	key := e
	if e.Kind == Failure {
		key.Reason = ""
	}
	// Separate limits keep refusals from hiding the details of administrators' reads, and the reverse.
	full := len(l.often)-l.reads >= repeated
	if e.Kind == Admin {
		full = l.reads >= adminReads
	}
	if l.often[key] == nil && full {
		// Addresses and objects are unbounded. Actors are authenticated, and so are not.
		e = Entry{Kind: e.Kind, Event: e.Event, Outcome: e.Outcome, Actor: e.Actor, Reason: "and others"}
		key = e
	}
	if t := l.often[key]; t != nil {
		t.last = e
		t.times++
		return
	}
	if e.Kind == Admin {
		l.reads++
	}
	l.often[key] = &tally{within: within, ends: now.Add(within)}
	l.put(e, now, 1)
}

// put has a row written. The lock is held.
func (l *Log) put(e Entry, now time.Time, times int64) {
	if len(l.waiting) >= waitingRows {
		l.lose(times)
		return
	}
	if e.Outcome == "" {
		e.Outcome = Done
	}
	for _, s := range [...]*string{&e.Event, &e.Reason, &e.Actor, &e.Source, &e.Room, &e.Object} {
		*s = proper(*s)
	}
	l.number++
	r := Row{Entry: e, At: store.Time(store.Micros(now)), Times: times, id: fmt.Sprintf("%s-%010d", l.process, l.number)}
	l.waiting = append(l.waiting, r)
	if e.Kind != Failure { // those come from the log
		l.unsaid = append(l.unsaid, r)
	}
}

// say gives the lock back, and writes a line for each row that was put meanwhile: for whoever collects logs.
func (l *Log) say() {
	rows := l.unsaid
	l.unsaid = nil
	l.mu.Unlock()
	for _, r := range rows {
		attrs := make([]slog.Attr, 0, 9)
		for _, a := range [...]struct{ name, value string }{
			{"kind", string(r.Kind)},
			{"event", r.Event},
			{"outcome", string(r.Outcome)},
			{"reason", r.Reason},
			{"actor", r.Actor},
			{"source", r.Source},
			{"room", r.Room},
			{"object", r.Object},
		} {
			if a.value != "" {
				attrs = append(attrs, slog.String(a.name, a.value))
			}
		}
		if r.Times > 1 {
			attrs = append(attrs, slog.Int64("times", r.Times))
		}
		l.cfg.Log.LogAttrs(context.Background(), slog.LevelInfo, "activity", attrs...)
	}
}

// lose counts what is not recorded. The lock is held.
func (l *Log) lose(n int64) {
	l.lost += n
	l.stats.Lost += n
}

// proper returns a text that both databases take.
func proper(s string) string {
	if len(s) > maxText {
		s = s[:maxText]
	}
	return strings.ReplaceAll(strings.ToValidUTF8(s, ""), "\x00", "")
}

// keep is the goroutine that writes.
func (l *Log) keep(ctx context.Context) error {
	var pruned time.Time
	well := true
	for {
		now := l.cfg.Now()
		l.settle(now, false)
		err := l.write(ctx)
		if err == nil && (pruned.IsZero() || now.Sub(pruned) >= pruneEvery) {
			if err = l.prune(ctx, now); err == nil {
				pruned = now
			}
		}
		if ctx.Err() == nil && (err == nil) != well { // one line for each trouble
			well = err == nil
			if well {
				l.cfg.Log.Info("activity log writes resumed")
			} else {
				l.cfg.Log.Warn("activity log write failed, buffering entries", slog.Any("err", err))
			}
		}
		select {
		case <-cadence.After(l.cfg.Every):
		case <-ctx.Done():
			last, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastWrites)
			defer cancel()
			l.settle(l.cfg.Now(), true)
			if err := l.write(last); err != nil {
				l.cfg.Log.Warn("final activity log flush failed", slog.Any("err", err))
			}
			return nil
		}
	}
}

// settle has rows written of what came again, and of what was lost, when it is time or it is the last one.
func (l *Log) settle(now time.Time, last bool) {
	l.mu.Lock()
	defer l.say()
	for key, t := range l.often {
		switch {
		case !last && now.Before(t.ends):
		case t.times == 0:
			if delete(l.often, key); key.Kind == Admin {
				l.reads--
			}
		default:
			l.put(t.last, now, t.times)
			t.times, t.ends = 0, now.Add(t.within)
		}
	}
	if lost := (Entry{Kind: Failure, Event: "activity.lost", Outcome: Failed, Reason: "too many entries, or the database was unavailable"}); l.lost > 0 && len(l.waiting) < waitingRows {
		if t := l.often[lost]; t != nil && !last {
			return // within a minute of the last such row
		}
		l.often[lost] = &tally{within: time.Minute, ends: now.Add(time.Minute)}
		l.put(lost, now, l.lost)
		l.lost = 0
	}
}

// write writes what waits. An entry whose commit nobody knows of is written again, and is there once.
func (l *Log) write(ctx context.Context) error {
	select {
	case l.writing <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-l.writing }()
	err := l.useDatabase(ctx, func(ctx context.Context) error {
		if err := l.drainSpool(ctx); err != nil {
			return err
		}
		return l.drainQueue(func(rows []Row) error { return l.insertRows(ctx, rows) })
	})
	if err == nil {
		return nil
	}
	if l.cfg.Spool != nil {
		_ = l.drainQueue(l.spoolRows) // the rest stays in memory, and the directory reports its problem
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stats.Failures++
	return fmt.Errorf("activity: %w", err)
}

func (l *Log) useDatabase(ctx context.Context, f func(context.Context) error) error {
	if monitor := l.cfg.Database; monitor != nil {
		return monitor.Do(ctx, f)
	}
	return f(ctx)
}

func (l *Log) update(ctx context.Context, f func(*store.Tx) error) error {
	if monitor := l.cfg.Database; monitor != nil {
		return monitor.Update(ctx, f)
	}
	return l.cfg.Store.Update(ctx, f)
}

func (l *Log) prune(ctx context.Context, now time.Time) error {
	prune := func(ctx context.Context) error { return l.pruner.prune(ctx, now) }
	if monitor := l.cfg.Database; monitor != nil {
		return monitor.Do(ctx, func(ctx context.Context) error { return monitor.Writes.Guard(ctx, prune) })
	}
	return prune(ctx)
}

// drainQueue passes the queued rows to save in batches, and forgets those that it accepts.
func (l *Log) drainQueue(save func([]Row) error) error {
	for {
		l.mu.Lock()
		some := l.waiting[:min(len(l.waiting), rowsAtOnce)]
		l.mu.Unlock()
		if len(some) == 0 {
			return nil
		}
		if err := save(some); err != nil {
			return err
		}
		l.mu.Lock()
		l.allowances.release(some)
		if l.waiting = l.waiting[len(some):]; len(l.waiting) == 0 {
			l.waiting = nil
		}
		l.mu.Unlock()
	}
}

func (l *Log) insertRows(ctx context.Context, rows []Row) error {
	err := l.update(ctx, func(tx *store.Tx) error {
		for _, r := range rows {
			if _, err := tx.Exec(addRow, store.Micros(r.At), r.id, string(r.Kind), r.Event, string(r.Outcome), r.Reason, r.Actor, r.Source, r.Room, r.Object, r.Times); err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.stats.Written += int64(len(rows))
	}
	return err
}

// Stats returns the figures of now.
func (l *Log) Stats() Stats {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := l.stats
	s.Waiting = len(l.waiting)
	return s
}

// Close writes what waits, for two seconds at most, and returns when nothing runs any more. It may be called twice.
func (l *Log) Close() error {
	if err := l.group.Stop(); err != nil && !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}
