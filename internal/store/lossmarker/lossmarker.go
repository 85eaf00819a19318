// Package lossmarker keeps an empty database from silently replacing a lost one, whose backups it would
// supersede and prune. A process calls [Marker.Check] before it opens its database, and [Marker.Write]
// afterwards.
package lossmarker

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/internal/atomicfile"
	"github.com/sotto-edge/sotto/internal/store"
)

// ErrLost begins the error of a lost database. The appliance recognizes its text in the readiness of a
// service.
var ErrLost = errors.New("database lost")

// Marker is an empty file in a data directory, which shows that its process has had a database.
type Marker struct {
	Dir   string
	Store store.Config
}

// locate returns another name for each engine, because a change of the engine is no loss. No name matches
// *.db*, so that the marker outlives a deletion by that pattern.
func (m Marker) locate(postgres bool) string {
	if postgres {
		return filepath.Join(m.Dir, "postgresql-used")
	}
	return filepath.Join(m.Dir, "database-created")
}

func (m Marker) usesPostgres() bool { return store.Remote(m.Store.Database) }

func (m Marker) exists() bool {
	_, err := os.Lstat(m.locate(m.usesPostgres()))
	return err == nil
}

// Write creates the marker. It follows no symbolic link in Dir, so root may call it for a service.
func (m Marker) Write() error {
	if err := os.Remove(m.locate(!m.usesPostgres())); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	file, err := os.OpenFile(m.locate(m.usesPostgres()), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil
	} else if err != nil {
		return err
	}
	return errors.Join(file.Close(), atomicfile.Sync(m.Dir))
}

// IsFileLost reports whether a marked SQLite file is missing or has no bytes. It does not open the file.
func (m Marker) IsFileLost() bool {
	if m.usesPostgres() || !m.exists() {
		return false
	}
	info, err := os.Stat(m.Store.Database)
	return errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0
}

// Check returns an error that wraps [ErrLost] if a marked database is missing or has no tables. It creates
// neither, so that a restore finds the database empty.
func (m Marker) Check(ctx context.Context) error {
	if lost, err := m.isLost(ctx); err != nil || !lost {
		return err
	}
	problem := m.Store.Database + " is missing or empty: put it back"
	if m.usesPostgres() {
		problem = "the PostgreSQL database is empty, but this node has used one before: correct its URL"
	}
	return fmt.Errorf("%w: %s or restore a backup; to start without its data, delete %s", ErrLost, problem, m.locate(m.usesPostgres()))
}

func (m Marker) isLost(ctx context.Context) (bool, error) {
	if !m.exists() {
		return false, nil
	}
	if m.IsFileLost() {
		return true, nil
	}
	db, err := store.Inspect(ctx, m.Store)
	if err != nil {
		return false, err
	}
	empty, err := db.IsEmpty(ctx)
	return empty, errors.Join(err, db.Close())
}
