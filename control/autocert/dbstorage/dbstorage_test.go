package dbstorage

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func openDatabase(t *testing.T) *store.Store {
	db, err := store.Open(t.Context(), store.Config{Database: filepath.Join(t.TempDir(), "db"), Domains: []*store.Domain{sharedstate.Domain}})
	must.Succeed(t, err)
	t.Cleanup(func() { _ = db.Close() })
	return db
}

func openStorage(t *testing.T, db *store.Store, key byte) *Storage {
	s, err := New(db, [32]byte{key})
	must.Succeed(t, err)
	return s
}

func TestDatabaseStorage(t *testing.T) {
	db, ctx := openDatabase(t), t.Context()
	s := openStorage(t, db, 1)
	for _, key := range []string{"a/b/1", "a/b/2", "a/bc"} {
		must.Succeed(t, s.Store(ctx, key, []byte(key)))
	}
	if keys, err := s.List(ctx, "a", false); err != nil || !slices.Equal(keys, []string{"a/b", "a/bc"}) {
		t.Errorf("List: %q, %v", keys, err)
	}
	must.Succeed(t, s.Delete(ctx, "a/b"))
	if _, err := s.Load(ctx, "a/b/1"); !errors.Is(err, fs.ErrNotExist) || !s.Exists(ctx, "a/bc") {
		t.Errorf("Delete removed the wrong keys: %v", err)
	}
	if value, err := openStorage(t, db, 2).Load(ctx, "a/bc"); err == nil {
		t.Errorf("another key reads %q", value)
	}

	// The lease of a failed node expires; a live one excludes the others.
	must.Succeed(t, db.Update(ctx, func(tx *store.Tx) error {
		return sharedstate.Put(tx, lockPrefix+"x", "failed", time.Now().Add(-time.Second))
	}))
	must.Succeed(t, s.Lock(ctx, "x"))
	short, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	if openStorage(t, db, 1).Lock(short, "x") == nil {
		t.Error("two nodes hold the lock")
	}
	must.Succeed(t, s.Unlock(ctx, "x"))
}
