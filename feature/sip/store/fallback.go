package store

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/localcopy"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// The copies are separate files, so that emergency calls survive damage to either.
	settingsCopy  = "telephone settings"
	emergencyCopy = "emergency settings"
	// copyInterval is how often unchanged settings are written again, to renew their age.
	copyInterval = 5 * time.Minute
	// localRevision marks a snapshot that the database's settings replace, whatever their revision.
	localRevision = -1
)

var errNoAutonomy = errors.New("the gateway has started without its database, and cluster.autonomy_hours is not set")

// savedSettings is the content of a copy.
type savedSettings struct {
	Database string // Store.ID
	Rows     []savedRow
	Owner    string
	Peers    []Peer // of the same site
}

type savedRow struct {
	Kind, Name, Body string
	Secret           []byte
}

// Fallback detects an outage of a shared database, and keeps the copies of the settings with which a
// gateway starts during one.
type Fallback struct {
	EmergencyCallers EmergencyCallers

	store      *Store
	dir        string
	copies     *localcopy.Dir // nil with SQLite
	autonomous bool
	// currentAt is when the settings were last known to be current. It is nil while they come from the
	// emergency copy, and restriction then says why.
	currentAt   atomic.Pointer[time.Time]
	restriction error

	// Used by Open, and then by the goroutine of Store.Run.
	saved      *Snapshot
	savedPeers []Peer
	savedAt    time.Time
}

func newFallback(s *Store, cfg Config) (f *Fallback, err error) {
	f = &Fallback{store: s, dir: cfg.Dir, restriction: errNoAutonomy}
	if cfg.Dir == "" {
		return f, nil
	}
	var lifetime time.Duration
	if s.shared {
		f.autonomous, lifetime = cfg.Autonomy > 0, max(cfg.Autonomy, time.Nanosecond) // the emergency copy does not expire
	}
	f.copies, err = localcopy.Open(cfg.Dir, sha256.Sum256(append([]byte("sotto sip local copy\x00"), cfg.Key[:]...)), lifetime)
	if err == nil && !f.autonomous {
		err = f.removeCopies(settingsCopy, attemptsCopy)
	}
	f.EmergencyCallers.load(f.copies)
	return f, err
}

// IsOffline reports whether the database is unavailable.
func (f *Fallback) IsOffline() bool { return !f.store.db.online.Load() }

// CheckSettings returns an error while the settings may be used only for emergency calls.
func (f *Fallback) CheckSettings() error {
	if !f.IsOffline() {
		return nil
	}
	switch at := f.currentAt.Load(); {
	case at == nil:
		return f.restriction
	case f.autonomous:
		return f.copies.CheckAge(settingsCopy, *at)
	}
	return nil
}

// FindProblems reports the copies that could not be used or written.
func (f *Fallback) FindProblems() error {
	_ = f.CheckSettings() // records an expiry
	return f.copies.FindProblems()
}

// SuspendUsers applies revocations during an outage, because the appliance may learn of them before the
// gateway has reconnected. It makes no user active.
func (f *Fallback) SuspendUsers(states UserStates) {
	states = maps.Clone(states)
	maps.DeleteFunc(states, func(user, state string) bool { return user == "" || state == UserActive })
	if len(states) == 0 || !f.IsOffline() {
		return
	}
	f.amendSnapshot(func(next *Snapshot) {
		next.Accounts, next.Extensions = slices.Clone(next.Accounts), slices.Clone(next.Extensions)
		for i, a := range next.Accounts {
			next.Accounts[i].UserState = cmp.Or(states[a.User], a.UserState)
		}
		for i, e := range next.Extensions {
			next.Extensions[i].UserState = cmp.Or(states[e.User], e.UserState)
		}
	})
}

// amendSnapshot publishes a changed shallow copy of the settings, until the database's are loaded again.
func (f *Fallback) amendSnapshot(change func(*Snapshot)) {
	s := f.store
	s.publishMu.Lock()
	defer s.publishMu.Unlock()
	next := *s.Snapshot()
	next.Revision, next.Replaced = localRevision, make(chan struct{})
	change(&next)
	close(s.snapshot.Swap(&next).Replaced)
}

// readCopy returns a nil snapshot if no copy is usable.
func (f *Fallback) readCopy() (settings *Snapshot, saved savedSettings) {
	err := errNoAutonomy
	if f.autonomous {
		var at time.Time
		if at, err = f.copies.ReadAnyAge(settingsCopy, &saved); err == nil {
			f.currentAt.Store(&at)
		}
	}
	if f.restriction = err; err != nil {
		_, err = f.copies.ReadAnyAge(emergencyCopy, &saved)
	}
	if problems := f.copies.FindProblems(); problems != nil {
		f.store.log.Error("sip: a local copy is unusable", "err", problems)
	}
	if err != nil {
		return nil, saved
	}
	var rows []*settingRow
	for _, r := range saved.Rows {
		rows = append(rows, &settingRow{kind: r.Kind, name: r.Name, body: r.Body, secret: r.Secret})
	}
	if settings, err = decodeSettings(f.store.aead, localRevision, rows); err != nil {
		f.store.log.Error("sip: a local copy is unusable", "err", err)
	}
	return settings, saved
}

// openDatabase loads the settings from the database or, if that does not answer in time, from a copy.
func (f *Fallback) openDatabase(ctx context.Context, cfg Config) error {
	s := f.store
	settings, saved := f.readCopy()
	s.db = startConnection(ctx, cfg, s.aead, settings != nil)
	s.Peers = &PeerTable{db: s.db, aead: s.aead, owner: s.owner}
	var timeout <-chan time.Time
	if settings != nil {
		timeout = time.After(outageTimeout)
	}
	select {
	case <-s.db.opened:
		if s.id = s.db.id; s.db.err != nil {
			return s.db.err
		}
		return f.syncSettings(ctx)
	case <-timeout:
		s.id, s.Peers.former = saved.Database, saved.Owner
		s.Peers.site.Store(&saved.Peers)
		s.publishSnapshot(settings)
		s.Ledger.publishBlocks()
		s.log.Warn("sip: starting from the local copy, because the database is unavailable", "emergency_only", f.CheckSettings() != nil)
		return nil
	}
}

// followDatabase polls the settings until the context ends or the database turns out to be unusable.
func (f *Fallback) followDatabase(ctx context.Context) error {
	s := f.store
	select {
	case <-ctx.Done():
		return nil
	case <-s.db.opened:
	}
	switch {
	case errors.Is(s.db.err, context.Canceled):
		<-ctx.Done()
		return nil
	case s.db.err != nil:
		return s.db.err
	case s.db.id != s.id:
		return errors.Join(errors.New("sip store: the local copy is from another database, so the gateway must restart"),
			f.removeCopies(settingsCopy, emergencyCopy, attemptsCopy, callersCopy))
	}
	for ctx.Err() == nil {
		if err := f.pollDatabase(ctx); isOutage(err) {
			run.Sleep(ctx, retryInterval)
			continue
		} else if err != nil && ctx.Err() == nil {
			s.log.Warn("SIP database maintenance failed", "err", err)
		}
		select {
		case <-ctx.Done():
		case <-time.After(pollInterval):
		case <-s.Snapshot().Replaced:
		}
	}
	return nil
}

func (f *Fallback) pollDatabase(ctx context.Context) error {
	timeout, wasOffline := outageTimeout, f.IsOffline()
	if wasOffline {
		timeout, f.savedAt = recoveryTimeout, time.Time{}
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := f.syncSettings(ctx)
	switch {
	case err == nil && wasOffline:
		f.store.log.Info("sip: the database is available again")
		f.store.Spool.signalReady()
	case isOutage(err) && !wasOffline:
		f.store.db.online.Store(false)
		f.store.log.Warn("sip: the database is unavailable; the last known settings apply", "err", err)
		f.saveCopies()
	}
	return err
}

// syncSettings applies the database's settings, and so its revocations, before anything is written to it.
func (f *Fallback) syncSettings(ctx context.Context) error {
	s := f.store
	if err := s.Refresh(ctx); err != nil {
		return err
	}
	f.currentAt.Store(new(time.Now()))
	s.db.online.Store(true)
	due := f.savedAt.IsZero() || f.autonomous && time.Since(f.savedAt) > copyInterval
	if due || f.saved != s.Snapshot() || !slices.EqualFunc(f.savedPeers, s.Peers.ListSite(), Peer.isEqual) {
		f.saveCopies()
	}
	if err := s.Ledger.reconcile(ctx, due); err != nil {
		s.log.Warn("sip: dial-out attempts not reconciled, will retry", "err", err)
	}
	return nil
}

func (f *Fallback) saveCopies() {
	if f.copies == nil {
		return
	}
	s, at := f.store, *f.currentAt.Load()
	f.saved, f.savedPeers, f.savedAt = s.Snapshot(), s.Peers.ListSite(), time.Now()
	all, emergency := savedSettings{Database: s.id, Owner: s.owner, Peers: f.savedPeers}, savedSettings{Database: s.id}
	for _, r := range f.saved.rows {
		row := savedRow{r.kind, r.name, r.body, r.secret}
		all.Rows = append(all.Rows, row)
		if r.kind != kindRoute && r.kind != kindBlock { // a callback can arrive on any trunk
			emergency.Rows = append(emergency.Rows, row)
		}
	}
	var err error
	if len(f.saved.EmergencyTrunks()) > 0 || f.autonomous {
		err = f.copies.Write(emergencyCopy, at, emergency)
	} else {
		err = f.removeCopies(emergencyCopy)
	}
	if f.autonomous {
		err = errors.Join(err, f.copies.Write(settingsCopy, at, all))
	}
	if err != nil {
		f.saved = nil // the next poll tries again
		s.log.Warn("sip: local copy not written", "err", err)
	}
}

func (f *Fallback) removeCopies(names ...string) error {
	for _, name := range names {
		if err := os.Remove(filepath.Join(f.dir, "local-copy", name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
