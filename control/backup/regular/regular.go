// Package regular schedules backups, uploads them, verifies them and prunes old ones.
//
// Call [Open], then [Keeper.Run]. A Keeper manages the backups of one trust domain in one
// destination: full and incremental backups at the configured intervals, and a test restore of the
// newest backup every four weeks. It guarantees that:
//   - a failure is logged once, is retried, and does not affect the running service;
//   - every step has a deadline, so a stalled destination or database is such a failure;
//   - it removes only backups that carry this installation's ID, and logs each removal;
//   - it keeps the three newest full backups of this installation, however old they are;
//   - a wrong clock does not make backups expire (see package retention);
//   - it removes nothing while the last test restore has failed, unless that only lacked space;
//   - after a failure for lack of space, it prunes and tries again, and keeps its last backup.
//
// Backups are encrypted to public keys whose private halves are kept elsewhere. For test restores
// each is also encrypted to a local key, which is replaced with every full backup. That key's
// public half never leaves the host, so a file that it decrypts was made here.
package regular

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"path/filepath"
	"strings"
	"time"

	"filippo.io/age"
	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/lineage"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/retention"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
)

// A backup is restored for trial once in any month: an incremental one, which proves two files, if there is one within a day.
const (
	day         = 24 * time.Hour
	provedEvery = 27 * day
)

// firstRetry is how long after a failure it is tried again, at first.
const firstRetry = time.Minute

// Config says what is backed up, where to, and when.
type Config struct {
	Of     string        // whose backups they are, as "core"
	Source backup.Source // its time and what it leaves out are filled in
	Place  destination.Place
	Where  string // the place in words, by which it is known again
	Keys   []age.Recipient
	Dir    string // for what is remembered and for files in the making
	Every  time.Duration
	Full   time.Duration // between two full ones
	Keep   time.Duration
	Log    *slog.Logger
	// Prepare, if set, runs before each snapshot. Its error fails the backup. It must bound its own duration.
	Prepare func(context.Context) error
	// Supplement, if set, runs after each backup and copies data that is kept outside the archive. Its
	// error is reported and retried like a failed backup. It must bound its own duration.
	Supplement func(context.Context) error
	// RequestFile, if set, names a file whose modification makes Run start a backup ahead of schedule: three
	// in a row, and then one a minute. It need not exist or be readable.
	RequestFile string
	// Follow, if set, returns a time after which a backup must begin, or zero. It orders the backups of
	// several processes, and need not be trusted, because the rate is limited. The Keeper's own schedule
	// then runs a quarter of Every late, so that it takes over only if that time stops advancing.
	Follow func() time.Time
	// Retain, if set, returns a time. The newest backup that is not later is exempt from pruning.
	Retain func() time.Time
	// Pin, if set, returns the name of a backup that is exempt from pruning, or "".
	Pin func() string
	// Generation identifies what an incremental backup must share with its full backup, such as the
	// recipients. After a change, the next backup is full.
	Generation string

	GetLine       func(context.Context) (lineage.Line, error) // nil: the original line
	DetectOverlap bool                                        // fill in Status.Overlap
	// RecordRewind is told of backups of a line that this machine has forgotten, and returns the line to
	// continue with. It may be nil.
	RecordRewind func(context.Context, lineage.Line, lineage.Rewind) (lineage.Line, error)
}

// Keeper looks after the backups in one place. It is for one goroutine.
type Keeper struct {
	cfg    Config
	log    *slog.Logger
	file   string // where what is remembered is
	known  memory
	status Status
	failed map[string]bool // operations whose failure has been logged

	installation string          // ID that this installation's backups carry
	foreign      map[string]bool // backups known to carry another ID or none
	retained     int             // number of expired foreign backups last logged

	clock *retention.Clock // nil before the first backup
	turns *rate.Limiter

	line      lineage.Line
	unchecked int64 // incremental backups since their full one was read

	attempted bool      // Status.Gaps has recorded a backup since Open
	previous  time.Time // of the attempt before the present one
}

// memory is what is kept over a restart, with what opens the backups since the last full one.
type memory struct {
	Full  backup.Full `json:"full"`
	Made  time.Time   `json:"made"` // the full one; zero: another one is due
	Bytes int64       `json:"bytes"`
	Trial string      `json:"trial"`

	Installation string `json:"installation,omitempty"` // ID that the full backup carries
	Generation   string `json:"generation,omitempty"`
	Digest       string `json:"digest,omitempty"`
	Line         string `json:"line,omitempty"`
	Secrets      string `json:"secrets,omitempty"` // see hashSecrets
}

// Open returns a keeper, which Run runs.
func Open(cfg Config) (*Keeper, error) {
	if _, err := age.Encrypt(io.Discard, cfg.Keys...); err != nil {
		return nil, fmt.Errorf("backup: keys: %w", err)
	}
	if err := atomicfile.Folder(cfg.Dir); err != nil {
		return nil, fmt.Errorf("backup: %w", err)
	}
	cfg.Place = destination.WithDeadlines(cfg.Place, cfg.requestTimeout())
	k := &Keeper{cfg: cfg, log: cfg.Log.With("to", cfg.Where), file: stateFile(cfg.Dir, cfg.Where, "full"), failed: map[string]bool{}, foreign: map[string]bool{}}
	k.turns = rate.NewLimiter(rate.Every(minRequestInterval), turnBurst)
	if err := k.loadInstallationID(); err != nil {
		return nil, fmt.Errorf("backup: installation ID: %w", err)
	}
	text, err := secretfile.Read(k.file)
	if err == nil {
		err = json.Unmarshal(text, &k.known)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		k.log.Warn("cannot read the state of the last full backup; the next backup will be a full one", "err", err)
		k.known = memory{}
	}
	if k.known.Installation != k.installation || k.known.Generation != cfg.Generation || k.known.Digest == "" {
		k.known.Made = time.Time{} // After an upgrade or a restore, start with a full backup.
	}
	if k.status, err = Read(cfg.Dir, cfg.Where); err != nil && !errors.Is(err, fs.ErrNotExist) {
		k.log.Warn("cannot read the backup status", "err", err)
	}
	if k.previous = k.status.getLastAttempt(); k.status.Checked.IsZero() && cfg.RecordRewind != nil { // any attempt may have stored a backup
		k.status.Checked = pickLater(k.status.Tried, k.status.Running)
	}
	return k, nil
}

// Run does what is due until the context ends.
func (k *Keeper) Run(ctx context.Context) error {
	var poll <-chan time.Time
	if k.cfg.RequestFile != "" {
		tick := time.NewTicker(requestPollInterval)
		defer tick.Stop()
		poll = tick.C
	}
	var follow <-chan time.Time
	var delay time.Duration
	if k.cfg.Follow != nil {
		follow, delay = time.Tick(followPollInterval), followStartDelay
	}
	requests := newRequestWatcher(k.cfg.RequestFile)
	if tried := k.status.Tried; !tried.IsZero() && requests.modified.Truncate(time.Second).After(tried) {
		requests.modified = time.Time{} // it was made while no Keeper ran
	}
	if k.isRewound(ctx, time.Now()) {
		k.runBackup(ctx, time.Now()) // which begins a line, before any service continues the old one
	}
	for due := time.After(delay); ; {
		select {
		case <-follow:
			if now := time.Now(); k.takeTurn(now) {
				due = time.After(time.Until(k.runBackup(ctx, now)))
			}
		case <-due:
			due = time.After(time.Until(k.Step(ctx, time.Now())))
		case <-poll:
			// Two backups must not share a name, which has whole seconds.
			if now := time.Now(); now.Unix() != k.status.Tried.Unix() && requests.takeRequest(now) {
				due = time.After(time.Until(k.runBackup(ctx, now)))
			}
		case <-ctx.Done():
			return nil
		}
	}
}

// Step does what is due at a time, and returns when something will be.
func (k *Keeper) Step(ctx context.Context, now time.Time) (next time.Time) {
	if k.takeTurn(now) {
		return k.runBackup(ctx, now)
	}
	second := now.Truncate(time.Second)
	if next := k.next(); k.status.Running.IsZero() && second.Before(next) && !second.Before(k.status.Tried) { // a clock that was set back is no reason to wait
		return next
	}
	return k.runBackup(ctx, now)
}

// runBackup makes a backup, and returns when the next one is due.
func (k *Keeper) runBackup(ctx context.Context, reading time.Time) time.Time {
	now, s := reading.UTC().Truncate(time.Second), &k.status // as in names; reading keeps its monotonic part
	k.advanceClock(reading)
	newest := k.findNewestAttempt(now)
	k.previous, s.Running = s.getLastAttempt(), now
	k.tell("saving the backup status", s.write(k.cfg.Dir, k.cfg.Where))
	name, size, err := k.backUpReclaiming(ctx, now, reading)
	if ctx.Err() != nil {
		return now // it is nobody's fault
	}
	k.tell("backup", err)
	if err == nil { // the rest of the set need not wait for the remaining steps
		k.recordAttempt(k.loadGaps(nil, now), now)
		k.recordDeparture(name, newest)
		s.Stored, s.SignedFile, s.Signer = time.Now().UTC(), "", ""
		if key := k.cfg.Source.SigningKey; key != nil {
			s.SignedFile, s.Signer = name.String(), fmt.Sprintf("%x", key.Public())
		}
		k.tell("saving the backup status", s.write(k.cfg.Dir, k.cfg.Where))
	}
	s.Tried, s.Running = now, time.Time{}
	if err != nil {
		s.Failures, s.Why = s.Failures+1, err.Error()
	} else {
		k.forgetLostTests(ctx)
		failures := s.Failures
		s.Failures, s.Why, s.Made, s.File, s.Bytes = 0, "", now, name.String(), size
		k.log.Info("backup made", "file", name.String(), "bytes", size)
		k.detectOverlap(ctx, now)
		k.runSupplement(ctx, failures)
		k.lookAfter(ctx, name, reading)
	}
	k.tell("saving the backup status", s.write(k.cfg.Dir, k.cfg.Where))
	return k.next()
}

// runSupplement continues the count of failures, so that a lasting one backs off.
func (k *Keeper) runSupplement(ctx context.Context, failures int) {
	if k.cfg.Supplement == nil {
		return
	}
	err := k.cfg.Supplement(ctx)
	if ctx.Err() != nil {
		return
	}
	if k.tell("completing the backup", err); err != nil {
		k.status.Failures, k.status.Why = failures+1, err.Error()
	}
}

// next says when the next backup is due.
func (k *Keeper) next() time.Time {
	if s := k.status; s.Failures > 0 {
		return s.Tried.Add(min(firstRetry<<min(s.Failures-1, 10), k.cfg.Every))
	}
	if k.cfg.Follow != nil {
		return k.status.Made.Add(k.cfg.Every + k.cfg.Every/4)
	}
	return k.status.Made.Add(k.cfg.Every)
}

// lookAfter does what is due when a backup has been made: a trial, and the removal of old ones.
func (k *Keeper) lookAfter(ctx context.Context, name backup.Name, reading time.Time) {
	if k.proofDue(name) {
		err := runStep(ctx, "the test restore", 2*k.known.Bytes, func(ctx context.Context) error { return k.prove(ctx, name) })
		if ctx.Err() != nil {
			return
		}
		k.proved(name, err)
	}
	k.runPruning(ctx, name.Made, reading)
}

// backUp makes a backup in the data folder and then sends it: a slow line holds up no database.
func (k *Keeper) backUp(ctx context.Context, now time.Time) (name backup.Name, size int64, err error) {
	name = backup.Name{Of: k.cfg.Of, Made: now}
	if err := k.loadLine(ctx); err != nil {
		return name, 0, err
	}
	if err := k.checkRewind(ctx, now); err != nil {
		return name, 0, err
	}
	if k.cfg.Prepare != nil {
		if err := k.cfg.Prepare(ctx); err != nil {
			return name, 0, err
		}
	}
	known, source := k.known, k.cfg.Source
	source.Now = now
	since := now.Sub(known.Made)
	recent := since >= 0 && since < k.cfg.Full-k.cfg.Every/2 // a late hour does not make it a day later
	if recent && known.Line == k.line.ID && !k.isBaseLost(ctx) {
		name.On, source.Full = known.Made, &known.Full
	} else if known, err = newMemory(now, k.cfg.Keys); err != nil {
		return name, 0, err
	}
	trial, err := known.key()
	if err != nil {
		return name, 0, err
	}
	if err := k.room(k.known.Bytes); err != nil {
		return name, 0, err
	}
	part, err := atomicfile.OpenUnnamed(k.cfg.Dir)
	if err != nil {
		return name, 0, err
	}
	defer func() { err = errors.Join(err, part.Close()) }()
	var m backup.Manifest
	digest := sha256.New()
	err = runStep(ctx, "the snapshot", k.known.Bytes, func(ctx context.Context) (err error) {
		m, err = backup.Write(ctx, io.MultiWriter(part, digest), source, append([]age.Recipient{taggedRecipient{trial.recipient, k.installation, k.line}}, k.cfg.Keys...)...)
		return err
	})
	if err != nil {
		return name, 0, err
	}
	if known.Secrets = k.hashSecrets(m); source.Full != nil && known.Secrets != k.known.Secrets {
		k.known.Made = time.Time{} // discard this backup, and make a full one
		return k.backUp(ctx, now)
	}
	if size, err = part.Seek(0, io.SeekCurrent); err != nil {
		return name, 0, err
	}
	if _, err := part.Seek(0, io.SeekStart); err != nil {
		return name, 0, err
	}
	if err := k.cfg.Place.Put(ctx, name.String(), part); err != nil {
		return name, 0, err
	}
	sum := hex.EncodeToString(digest.Sum(nil))
	if source.Full == nil {
		known.Full, known.Bytes, known.Installation = m.Remember(name.String()), size, k.installation
		known.Generation, known.Digest, known.Line = k.cfg.Generation, sum, k.line.ID
		if err := k.remember(known); err != nil {
			return name, 0, err
		}
	}
	k.status.Digest, k.status.FullDigest, k.status.FullBytes = sum, known.Digest, known.Bytes
	return name, size, nil
}

// room says whether so much more can be written beside the data.
func (k *Keeper) room(more int64) error {
	if free, ok := atomicfile.Free(k.cfg.Dir); ok && free < more+destination.DataReserve {
		return fmt.Errorf("%w: %s has %d MiB free but the backup needs %d MiB: free some disk space", destination.ErrFull, k.cfg.Dir, free>>20, (more+destination.DataReserve)>>20)
	}
	return nil
}

func (k *Keeper) remember(m memory) error {
	text, err := json.Marshal(m)
	if err == nil {
		err = secretfile.Put(k.file, text, 0o600)
	}
	if err == nil {
		k.known = m
	}
	return err
}

// proofDue says whether the backup that was just made is to be restored for trial: the first of each kind, and then one each month.
func (k *Keeper) proofDue(name backup.Name) bool {
	s := k.status
	if s.Doubt != "" {
		return k.known.Made.After(s.Tested) || name.Made.Before(s.Tested) // with a new full one, or a corrected clock
	}
	since := name.Made.Sub(s.Tested)
	return s.Trials < 2 || since < 0 || since >= provedEvery && !name.On.IsZero() || since >= provedEvery+day
}

// proved notes how a trial went. After the first that fails, the next backup is a full one.
func (k *Keeper) proved(name backup.Name, err error) {
	s := &k.status
	first := s.Doubt == ""
	s.Tested, s.Doubt = name.Made, ""
	if err == nil {
		s.Trials, s.Proved = s.Trials+1, name.Made
		k.log.Info("backup verified by a test restore", "file", name.String())
		return
	}
	s.Doubt = err.Error()
	k.log.Error("the newest backup cannot be restored", "file", name.String(), "err", err)
	if first {
		known := k.known
		known.Made = time.Time{}
		k.tell("saving the state of the last full backup", k.remember(known))
	}
}

// prove fetches a backup from where it is kept and loads it into a database aside.
func (k *Keeper) prove(ctx context.Context, name backup.Name) (err error) {
	if err := k.room(3 * k.known.Bytes); err != nil { // unpacked, with what it is based on, and in a database
		return err
	}
	key, err := k.known.key()
	if err != nil {
		return err
	}
	from, err := k.cfg.Place.Get(ctx, name.String())
	if err != nil {
		return err
	}
	o, err := backup.Open(from, k.cfg.Dir, key.identity)
	if err := errors.Join(err, from.Close()); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, o.Close()) }()
	if !o.Manifest.Made.Equal(name.Made) {
		return fmt.Errorf("%s is a backup of %s", name, o.Manifest.Made.Format(time.RFC3339))
	}
	if !name.On.IsZero() {
		full, err := k.cfg.Place.Get(ctx, name.Full().String())
		if err != nil {
			return err
		}
		if err := errors.Join(o.Complete(full, key.identity), full.Close()); err != nil {
			return err
		}
	}
	return o.Verify(ctx, k.cfg.Source.Store.Domains)
}

// tell logs what begins to fail, and what no longer does.
func (k *Keeper) tell(what string, err error) {
	switch was := k.failed[what]; {
	case err != nil && !was:
		k.log.Error(what+" failed; retrying", "err", err)
	case err == nil && was:
		k.log.Info(what + " works again")
	}
	k.failed[what] = err != nil
}

// trialKey is what this machine opens its own backups with.
type trialKey struct {
	identity  age.Identity
	recipient age.Recipient
}

// newMemory begins with a new key. It is of the same kind as the others: age does not let one that a quantum computer breaks stand
// beside those that it does not.
func newMemory(now time.Time, beside []age.Recipient) (memory, error) {
	for _, r := range beside {
		if _, ok := r.(*age.HybridRecipient); ok {
			i, err := age.GenerateHybridIdentity()
			if err != nil {
				return memory{}, err
			}
			return memory{Made: now, Trial: i.String()}, nil
		}
	}
	i, err := age.GenerateX25519Identity()
	if err != nil {
		return memory{}, err
	}
	return memory{Made: now, Trial: i.String()}, nil
}

func (m memory) key() (trialKey, error) {
	all, err := age.ParseIdentities(strings.NewReader(m.Trial))
	if err != nil {
		return trialKey{}, fmt.Errorf("test restore key: %w", err)
	}
	switch i := all[0].(type) {
	case *age.X25519Identity:
		return trialKey{i, i.Recipient()}, nil
	case *age.HybridIdentity:
		return trialKey{i, i.Recipient()}, nil
	}
	return trialKey{}, fmt.Errorf("test restore key: %T", all[0])
}

func stateFile(dir, where, what string) string {
	return filepath.Join(dir, shortHash(where)+"-"+what+".json")
}
