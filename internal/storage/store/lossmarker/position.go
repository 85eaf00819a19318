package lossmarker

import (
	"context"
	"errors"
	"path/filepath"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

func (m Marker) locatePosition() string { return filepath.Join(m.Dir, "database-position") }

// OpenStore is [Marker.Open] with [store.Open] and [store.DetectRewinds]. Store.Log must be set.
func (m Marker) OpenStore(ctx context.Context, repair func(*store.Tx) error) (db *store.Store, err error) {
	wasLost := m.IsFileLost()
	detectRewinds := func(ctx context.Context, db *store.Store) error {
		return store.DetectRewinds(ctx, db, store.RewindConfig{
			File: m.locatePosition(), Repair: repair,
			MayBeNew: !m.exists() || wasLost || m.usesPostgres() && m.readOrigin() == origin{},
		})
	}
	err = m.Open(ctx, m.Store.Log, func() (err error) {
		if db, err = m.Deferral.Open(ctx, m.Store); err != nil {
			return err
		}
		if err = db.RunStep(ctx, detectRewinds); err != nil {
			db, err = nil, errors.Join(err, db.Close())
		}
		return err
	})
	return db, err
}

// RecordRestore makes every node accept a database that was just restored from a backup.
func (m Marker) RecordRestore(ctx context.Context) (err error) {
	if m.usesPostgres() {
		err = store.RecordRestore(ctx, m.Store.Database)
	}
	return errors.Join(err, m.Write(), removeIfPresent(m.locatePosition()))
}
