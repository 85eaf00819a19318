// Package lossmarker keeps an empty database from silently replacing a lost one, whose backups it would
// supersede and prune. A process calls [Marker.Check], and then opens its database through [Marker.Open].
package lossmarker

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// ErrLost begins the error of a lost database. The appliance recognizes its text in the readiness of a
// service.
var ErrLost = errors.New("database lost")

// Marker is a file in a data directory, which shows that its process has had a database.
type Marker struct {
	Dir   string
	Store store.Config
	// SQLite is the file that the process uses without PostgreSQL. If it is set, [Marker.Check] refuses a
	// new PostgreSQL database until that file has been moved there.
	SQLite string
	// Deferral, from [Marker.Defer], takes the steps of Open and OpenStore. It may be nil.
	Deferral *store.Deferral
	// Running is the process's open store, which saves Check a connection. It may be nil.
	Running *store.Store
}

// locate returns another name for each engine, because a change of the engine is no loss. No name matches
// *.db*, so that the marker outlives a deletion by that pattern.
func (m Marker) locate(postgres bool) string {
	if postgres {
		return filepath.Join(m.Dir, "postgresql-used")
	}
	return filepath.Join(m.Dir, "database-created")
}

// LocateRestore returns the file that is in the directory while a restore is unfinished.
func (m Marker) LocateRestore() string { return filepath.Join(m.Dir, "restore-unfinished") }

// checkRestoreFinished does not return [ErrLost], after which the appliance would start with a new database.
func (m Marker) checkRestoreFinished() error {
	if !fileExists(m.LocateRestore()) {
		return nil
	}
	return fmt.Errorf("a restore has not finished: repeat the restore; to use the data as it is, delete %s", m.LocateRestore())
}

func (m Marker) usesPostgres() bool { return store.Remote(m.Store.Database) }

func (m Marker) exists() bool { return fileExists(m.locate(m.usesPostgres())) }

func fileExists(file string) bool {
	_, err := os.Lstat(file)
	return err == nil
}

// Open calls open, which may create the database, and then writes the marker. It only logs a marker that it
// cannot write, because a full disk must not prevent the start. It refuses an unfinished restore.
func (m Marker) Open(ctx context.Context, log *slog.Logger, open func() error) error {
	if err := m.checkRestoreFinished(); err != nil {
		return err
	}
	write := m.Write
	if m.usesPostgres() {
		var current origin
		if err := m.Deferral.Do(ctx, func(ctx context.Context) (err error) {
			current, err = m.dateEmptyDatabase(ctx)
			return err
		}); err != nil {
			return err
		}
		write = func() error { return m.recordOrigin(current) }
	}
	if err := open(); err != nil {
		return err
	}
	return m.Deferral.Do(ctx, func(context.Context) error {
		if err := write(); err != nil {
			log.Warn("database marker not updated", "err", err)
		}
		return nil
	})
}

// Write creates a marker that any database with tables satisfies. It follows no symbolic link in Dir, so
// root may call it for a service.
func (m Marker) Write() error {
	if err := removeIfPresent(m.locate(!m.usesPostgres())); err != nil {
		return err
	}
	if m.usesPostgres() && m.readOrigin() != (origin{}) {
		return atomicfile.Put(m.locate(true), nil, 0o600)
	}
	file, err := os.OpenFile(m.locate(m.usesPostgres()), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil
	} else if err != nil {
		return err
	}
	return errors.Join(file.Close(), atomicfile.Sync(m.Dir))
}

func removeIfPresent(file string) error {
	if err := os.Remove(file); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// IsFileLost reports whether a marked SQLite file is missing or has no bytes. It does not open the file.
func (m Marker) IsFileLost() bool {
	if m.usesPostgres() || !m.exists() {
		return false
	}
	info, err := os.Stat(m.Store.Database)
	return errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0
}

// Check returns an error that wraps [ErrLost] if a marked database is missing, has no tables, or was created
// again by another node, or if the move from SQLite has not begun or not finished. It creates nothing, so
// that a restore finds the database empty. An unfinished restore is another error.
func (m Marker) Check(ctx context.Context) error {
	if m.usesPostgres() && !m.exists() {
		if _, _, err := m.inspectPostgres(ctx); err != nil {
			return err
		}
	}
	if err := m.Probe(ctx); err != nil || m.usesPostgres() || !m.exists() {
		return err
	}
	db, err := store.Inspect(ctx, m.Store)
	if err != nil {
		return err
	}
	empty, err := db.IsEmpty(ctx)
	if err = errors.Join(err, db.Close()); err != nil || !empty {
		return err
	}
	return m.newLostFileError()
}

// Probe is [Marker.Check] for another process than the database's. It opens no SQLite file.
func (m Marker) Probe(ctx context.Context) error {
	switch err := m.checkRestoreFinished(); {
	case err != nil:
		return err
	case m.IsFileLost():
		return m.newLostFileError()
	case m.usesPostgres() && m.exists():
		return m.checkPostgres(ctx)
	case m.usesPostgres():
		return m.checkMigrated(ctx)
	}
	return nil
}

func (m Marker) newLostFileError() error {
	return newLossError(m.Store.Database+" is missing or empty: put it back", m.locate(false))
}

func newLossError(problem, marker string) error {
	return fmt.Errorf("%w: %s or restore a backup; to start without its data, delete %s", ErrLost, problem, marker)
}
