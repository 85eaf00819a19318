// Package lockout limits guesses of passwords and codes, in memory or across instances.
package lockout

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// After freeAttempts failures a subject is locked for firstLock, and twice as long after each
// further failure.
const (
	freeAttempts     = 10
	firstLock        = 30 * time.Second
	longestLock      = time.Hour
	failureRetention = 24 * time.Hour
	maxSubjects      = 100_000 // in memory
)

// Tracker counts failed password checks by subject, whether or not an account exists for it.
type Tracker interface {
	// Record counts an attempt and reports whether it is allowed: during a lockout even the correct
	// password is not. Concurrent attempts are serialized, so that none escapes the count.
	Record(ctx context.Context, subject string, correct bool) (allowed bool, err error)
	// Check reports whether an attempt is allowed, and leaves the count as it is.
	Check(ctx context.Context, subject string) (allowed bool, err error)
}

// Config configures a Tracker.
type Config struct {
	// Shared says that other instances use Store, which must have sharedstate.Domain.
	Shared bool
	Store  *store.Store
	Seed   token.Seed
	Now    func() time.Time
}

// New keeps the counts in the database if other instances share it. Otherwise each instance
// would allow an attacker its own attempts.
func New(cfg Config) Tracker {
	if cfg.Shared {
		return &sharedTracker{store: cfg.Store, now: cfg.Now, key: cfg.Seed.Derive("identity lockouts").Key()}
	}
	return &memoryTracker{now: cfg.Now, subjects: map[string]Failures{}}
}

// Failures is the state of one subject.
type Failures struct {
	Count       int       `json:"count"`
	Latest      time.Time `json:"latest"`
	LockedUntil time.Time `json:"lockedUntil"`
}

// Add returns the state after one more failure.
func (f Failures) Add(now time.Time) Failures {
	if now.Sub(f.Latest) > failureRetention {
		f = Failures{}
	}
	f.Count++
	f.Latest = now
	if over := f.Count - freeAttempts; over >= 0 {
		f.LockedUntil = now.Add(min(firstLock<<min(over, 10), longestLock))
	}
	return f
}

type memoryTracker struct {
	now func() time.Time

	mu       sync.Mutex
	subjects map[string]Failures
}

func (l *memoryTracker) Record(_ context.Context, subject string, correct bool) (bool, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := l.now()
	state, known := l.subjects[subject]
	switch {
	case now.Before(state.LockedUntil):
		return false, nil
	case correct:
		delete(l.subjects, subject)
		return true, nil
	case !known && len(l.subjects) >= maxSubjects:
		l.evictSubject()
	}
	l.subjects[subject] = state.Add(now)
	return true, nil
}

func (l *memoryTracker) Check(_ context.Context, subject string) (bool, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.now().Before(l.subjects[subject].LockedUntil), nil
}

// evictSubject removes the oldest of 50 arbitrary subjects.
func (l *memoryTracker) evictSubject() {
	oldest, at, sampled := "", time.Time{}, 0
	for subject, state := range l.subjects {
		if sampled == 0 || state.Latest.Before(at) {
			oldest, at = subject, state.Latest
		}
		if sampled++; sampled == 50 {
			break
		}
	}
	delete(l.subjects, oldest)
}

// sharedTracker has one row per subject. The rate of password hashing and the retention bound
// their number.
type sharedTracker struct {
	store *store.Store
	now   func() time.Time
	key   [32]byte // hides the subjects: a mistyped address may be a password
}

func (l *sharedTracker) nameRow(subject string) string {
	mac := hmac.New(sha256.New, l.key[:])
	mac.Write([]byte(subject))
	return "lockout/" + hex.EncodeToString(mac.Sum(nil)[:16])
}

func (l *sharedTracker) Check(ctx context.Context, subject string) (bool, error) {
	var state Failures
	err := l.store.View(ctx, func(tx *store.Tx) error {
		_, err := sharedstate.Get(tx, l.nameRow(subject), l.now(), &state)
		return err
	})
	return err == nil && !l.now().Before(state.LockedUntil), err
}

func (l *sharedTracker) Record(ctx context.Context, subject string, correct bool) (allowed bool, err error) {
	name := l.nameRow(subject)
	// A client that disconnects must not escape the count.
	err = l.store.Update(context.WithoutCancel(ctx), func(tx *store.Tx) error {
		now := l.now()
		var state Failures
		known, err := sharedstate.Get(tx, name, now, &state)
		allowed = !now.Before(state.LockedUntil)
		switch {
		case err != nil || !allowed:
		case !correct:
			err = sharedstate.Put(tx, name, state.Add(now), now.Add(failureRetention))
		case known:
			_, err = sharedstate.Delete(tx, name)
		}
		return err
	})
	return allowed, err
}
