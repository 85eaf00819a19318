// Package dbstorage keeps the ACME state of a cluster in its database. Start with [New].
package dbstorage

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/caddyserver/certmagic"

	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	storageName = "acme/storage"
	lockPrefix  = "acme/lock/"

	// lockLease is how long the lock of a failed node blocks the others.
	lockLease        = time.Minute
	lockPollInterval = 500 * time.Millisecond
	unlockTimeout    = 2 * time.Second
)

// Storage keeps the ACME state of a cluster: the account, the certificate, pending
// challenges and locks. All entries, a few kilobytes together, form one encrypted value.
type Storage struct {
	db   *store.Store
	aead cipher.AEAD

	mu   sync.Mutex
	held map[string]func() error // releases a lock, by name
}

type entry struct {
	Value    []byte    `json:"value"`
	Modified time.Time `json:"modified"`
}

// New returns storage in a database with sharedstate.Domain. All nodes need the same key.
func New(db *store.Store, key [32]byte) (*Storage, error) {
	block, err := aes.NewCipher(key[:])
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	return &Storage{db: db, aead: aead, held: map[string]func() error{}}, err
}

// Store implements certmagic.Storage.
func (s *Storage) Store(ctx context.Context, key string, value []byte) error {
	return s.updateEntries(ctx, func(entries map[string]entry) { entries[key] = entry{value, time.Now()} })
}

// Delete implements certmagic.Storage.
func (s *Storage) Delete(ctx context.Context, key string) error {
	return s.updateEntries(ctx, func(entries map[string]entry) {
		maps.DeleteFunc(entries, func(k string, _ entry) bool { return strings.HasPrefix(k+"/", key+"/") })
	})
}

// Load implements certmagic.Storage.
func (s *Storage) Load(ctx context.Context, key string) ([]byte, error) {
	entries, err := s.loadEntries(ctx)
	e, found := entries[key]
	if err == nil && !found {
		err = fs.ErrNotExist
	}
	return e.Value, err
}

// Exists implements certmagic.Storage.
func (s *Storage) Exists(ctx context.Context, key string) bool {
	_, err := s.Stat(ctx, key)
	return err == nil
}

// Stat implements certmagic.Storage.
func (s *Storage) Stat(ctx context.Context, key string) (certmagic.KeyInfo, error) {
	entries, err := s.loadEntries(ctx)
	if err != nil {
		return certmagic.KeyInfo{}, err
	}
	if e, found := entries[key]; found {
		return certmagic.KeyInfo{Key: key, Modified: e.Modified, Size: int64(len(e.Value)), IsTerminal: true}, nil
	}
	if len(listKeys(entries, key, false)) == 0 {
		return certmagic.KeyInfo{}, fs.ErrNotExist
	}
	return certmagic.KeyInfo{Key: key}, nil
}

// List implements certmagic.Storage.
func (s *Storage) List(ctx context.Context, prefix string, recursive bool) ([]string, error) {
	entries, err := s.loadEntries(ctx)
	keys := listKeys(entries, prefix, recursive)
	if err == nil && len(keys) == 0 {
		err = fs.ErrNotExist
	}
	return keys, err
}

// Lock implements certmagic.Locker with a lease, which it extends until Unlock.
func (s *Storage) Lock(ctx context.Context, name string) error {
	holder := rand.Text()
	for {
		acquired, err := s.extendLease(ctx, name, holder)
		if err != nil {
			return err
		}
		if acquired {
			break
		}
		if !run.Sleep(ctx, lockPollInterval) {
			return ctx.Err()
		}
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var extending sync.WaitGroup
	extending.Go(func() {
		for run.Sleep(ctx, lockLease/4) {
			_, _ = s.extendLease(ctx, name, holder) // a lost lease costs at most a duplicate certificate
		}
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.held[name] = func() error {
		cancel()
		extending.Wait()
		return s.endLease(name, holder)
	}
	return nil
}

// Unlock implements certmagic.Locker.
func (s *Storage) Unlock(_ context.Context, name string) error {
	s.mu.Lock()
	release := s.held[name]
	delete(s.held, name)
	s.mu.Unlock()
	if release == nil {
		return fmt.Errorf("autocert: lock %s is not held", name)
	}
	return release()
}

func (s *Storage) extendLease(ctx context.Context, name, holder string) (acquired bool, err error) {
	err = s.db.Update(ctx, func(tx *store.Tx) error {
		var current string
		taken, err := sharedstate.Get(tx, lockPrefix+name, time.Now(), &current)
		if acquired = err == nil && (!taken || current == holder); !acquired {
			return err
		}
		return sharedstate.Put(tx, lockPrefix+name, holder, time.Now().Add(lockLease))
	})
	return acquired, err
}

func (s *Storage) endLease(name, holder string) error {
	ctx, cancel := context.WithTimeout(context.Background(), unlockTimeout)
	defer cancel()
	return s.db.Update(ctx, func(tx *store.Tx) error {
		var current string
		_, err := sharedstate.Get(tx, lockPrefix+name, time.Now(), &current)
		if err == nil && current == holder {
			_, err = sharedstate.Delete(tx, lockPrefix+name)
		}
		return err
	})
}

func (s *Storage) loadEntries(ctx context.Context) (entries map[string]entry, err error) {
	err = s.db.View(ctx, func(tx *store.Tx) (err error) {
		entries, err = s.readEntries(tx)
		return err
	})
	return entries, err
}

func (s *Storage) updateEntries(ctx context.Context, change func(map[string]entry)) error {
	return s.db.Update(ctx, func(tx *store.Tx) error {
		entries, err := s.readEntries(tx)
		if err != nil {
			return err
		}
		change(entries)
		text, err := json.Marshal(entries)
		if err != nil {
			return err
		}
		return sharedstate.Put(tx, storageName, s.aead.Seal(nil, nil, text, []byte(storageName)), time.Time{})
	})
}

func (s *Storage) readEntries(tx *store.Tx) (map[string]entry, error) {
	var sealed []byte
	entries := map[string]entry{}
	if found, err := sharedstate.Get(tx, storageName, time.Now(), &sealed); err != nil || !found {
		return entries, err
	}
	text, err := s.aead.Open(nil, nil, sealed, []byte(storageName))
	if err != nil {
		return nil, errors.New("the ACME state in the database was encrypted with another seed")
	}
	return entries, json.Unmarshal(text, &entries)
}

// listKeys treats keys as paths and returns those below a prefix.
func listKeys(entries map[string]entry, prefix string, recursive bool) (keys []string) {
	for key := range entries {
		if rest, below := strings.CutPrefix(key, prefix+"/"); below {
			if !recursive {
				rest, _, _ = strings.Cut(rest, "/")
			}
			keys = append(keys, prefix+"/"+rest)
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
