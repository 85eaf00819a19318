package core

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/cadence"
)

var (
	addNotice   = Domain.Query(`INSERT INTO id_notice (number, account, device, until) VALUES (?, ?, ?, ?)`)
	dropNotices = Domain.Query(`DELETE FROM id_notice WHERE until <= ?`)
	skipNotices = Domain.Query(`INSERT INTO id_counter (name, last) VALUES ('notice', ?) ON CONFLICT (name) DO UPDATE SET last = excluded.last`)
)

// PublishChange announces to token verifiers that a device was signed out; without a device, that an
// account's name, roles or state have changed; without either, that a policy or a key has changed.
func (s *Core) PublishChange(tx *store.Tx, account, device string) error {
	number, err := IncrementCounter(tx, "notice")
	if err != nil {
		return err
	}
	s.published = true
	_, err = tx.Exec(addNotice, number, account, device, store.Micros(s.Now().Add(TokenLifetime+time.Second)))
	return err
}

// PublishRename calls PublishChange if an account is about to get another name than the stored one.
func (s *Core) PublishRename(tx *store.Tx, a Account) error {
	stored, err := FindAccount(tx, a.ID)
	if err != nil || stored.Name == a.Name {
		return err
	}
	return s.PublishChange(tx, a.ID, "")
}

// SkipLostChanges continues beyond any number that a verifier has seen before a rewind of the database, so
// that it misses no later sign-out. It also makes verifiers read the policies and keys again.
func SkipLostChanges(tx *store.Tx, now time.Time) error {
	last, err := ReadLastChange(tx)
	if err != nil {
		return err
	}
	number := max(last+1, store.Micros(now))
	if _, err := tx.Exec(skipNotices, number); err != nil {
		return err
	}
	_, err = tx.Exec(addNotice, number, "", "", store.Micros(now.Add(TokenLifetime+time.Second)))
	return err
}

// WaitForChange returns a channel that is closed at the next published change.
func (s *Core) WaitForChange() <-chan struct{} { return s.changed.Wait() }

// ReadLastChange returns the number of the latest published change.
func ReadLastChange(tx *store.Tx) (int64, error) { return ReadCounter(tx, "notice") }

// changePollInterval is how often an instance checks for the changes of other instances.
const changePollInterval = time.Second

// PollChanges wakes the callers of WaitForChange when another instance publishes a change, until the
// context ends. They are unauthenticated and may be many, so they do not poll the database themselves.
func (s *Core) PollChanges(ctx context.Context) error {
	var seen int64
	for {
		select {
		case <-cadence.After(changePollInterval):
		case <-ctx.Done():
			return nil
		}
		var last int64
		err := s.Poll(ctx, func(tx *store.Tx) (err error) {
			last, err = ReadLastChange(tx)
			return err
		})
		if err == nil && last != seen { // requests and the readiness check report an unavailable database
			seen = last
			s.changed.Ring()
		}
	}
}

// DeleteExpiredChanges deletes the changes that no valid token precedes.
func DeleteExpiredChanges(tx *store.Tx, now time.Time) error {
	_, err := tx.Exec(dropNotices, store.Micros(now))
	return err
}
