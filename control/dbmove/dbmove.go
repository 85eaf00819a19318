// Package dbmove moves the SQLite databases of an appliance and its services to PostgreSQL.
package dbmove

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/dirowner"
)

// migration is the move of one SQLite database to PostgreSQL.
type migration struct {
	name, dir string
	from      store.Config
	key       string // configuration key of the destination
	url       string
	isCopied  bool // an interrupted move has left only the renaming to do
}

// isService reports whether the directory belongs to a service, which may run as its own user.
func (m migration) isService() bool { return m.name != supervisor.Core }

// asOwner runs work with no more privileges than the owner of a service's directory has.
func (m migration) asOwner(work func() error) error {
	if !m.isService() {
		return work()
	}
	return dirowner.Run(m.dir, work)
}

// Destination is the appliance's PostgreSQL database.
type Destination struct {
	URL     string // empty: the appliance stays on SQLite
	Domains []*store.Domain
}

// Migrate moves the SQLite databases of a stopped appliance and its child services to the PostgreSQL
// databases that the configuration names. It checks all destinations first, compares every row, and
// renames each file afterwards, so it can be repeated after a failure. core is the appliance's destination.
func Migrate(ctx context.Context, dir string, core Destination, services supervisor.Descriptors, version string, out io.Writer) (err error) {
	all := []migration{{supervisor.Core, dir, store.Config{Database: datadir.CoreDatabase(dir), Domains: core.Domains}, "store.database", core.URL, false}}
	for _, d := range services {
		if d.Data.HasDatabase() && (d.Configured || !d.Data.Optional || d.Data.Database != "") {
			sqlite := *d.Data
			sqlite.Database = ""
			all = append(all, migration{sqlite.Name, sqlite.Dir, sqlite.Store(), d.Name + ".database", d.Data.Database, false})
		}
	}
	if !slices.ContainsFunc(all, func(m migration) bool { return m.url != "" }) {
		return errors.New("migrate: no destination: set store.database and the database of each service, and pass the file with --config")
	}
	if datadir.Detect(dir) != datadir.KindCore {
		return fmt.Errorf("migrate: %s is not the data directory of an appliance", dir)
	}
	lock, err := dirlock.Lock(dir)
	if err != nil {
		return fmt.Errorf("migrate: %w", err)
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	var due []migration
	for _, m := range all {
		if err := m.asOwner(func() error { atomicfile.RemoveAbandoned(m.dir); return nil }); err != nil {
			return fmt.Errorf("migrate: %s: %w", m.name, err)
		}
		switch _, err := os.Lstat(m.from.Database); {
		case errors.Is(err, fs.ErrNotExist):
			fmt.Fprintf(out, "%s: no SQLite database to move\n", m.name)
		case err != nil:
			return fmt.Errorf("migrate: %w", err)
		case m.url == "":
			fmt.Fprintf(out, "%s: stays on SQLite, because %s is not set\n", m.name, m.key)
		default:
			if err := m.asOwner(func() error { return m.checkDestination(ctx) }); errors.Is(err, ErrNotEmpty) {
				return fmt.Errorf("migrate: %s: %w. To keep its data instead of that in %s, move that file away", m.key, err, m.from.Database)
			} else if err != nil {
				return fmt.Errorf("migrate: %s: %w", m.key, err)
			}
			due = append(due, m)
		}
	}
	// The appliance's file goes last, because `cluster init` repeats the move only while that file exists.
	for _, m := range slices.Backward(due) {
		if err := m.asOwner(func() error { return m.run(ctx, version, out) }); err != nil {
			return fmt.Errorf("migrate: %s: %w; %s is still in place, so run the command again", m.key, err, m.from.Database)
		}
	}
	return nil
}

func (m migration) destination() store.Config {
	return store.Config{Database: m.url, Domains: m.from.Domains}
}

// ErrNotEmpty is the error of [CheckVacant] and [Migrate].
var ErrNotEmpty = errors.New("the database is not empty, perhaps because a node has already started with it: name another, or recreate it and lose its data")

// checkDestination accepts a vacant database, and one with exactly the rows of the file.
func (m *migration) checkDestination(ctx context.Context) error {
	err := CheckVacant(ctx, m.destination())
	if errors.Is(err, ErrNotEmpty) {
		if m.isCopied = haveSameRows(ctx, m.from, m.destination()); m.isCopied {
			return nil
		}
	}
	return err
}

// haveSameRows reports false if it cannot read a database.
func haveSameRows(ctx context.Context, a, b store.Config) bool {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return false
	}
	first, firstErr := backup.Write(ctx, io.Discard, backup.Source{Store: a}, key.Recipient())
	second, secondErr := backup.Write(ctx, io.Discard, backup.Source{Store: b}, key.Recipient())
	return firstErr == nil && secondErr == nil && maps.Equal(first.Tables, second.Tables)
}

func (m migration) run(ctx context.Context, version string, out io.Writer) (err error) {
	if m.isService() { // the service may be running separately
		lock, err := dirlock.Lock(m.dir)
		if err != nil {
			return err
		}
		defer func() { _ = lock.Release() }() // nothing was written to the lock file
	}
	summary := "the rows are already in PostgreSQL"
	if !m.isCopied {
		rows, err := m.copyRows(ctx, version)
		if err != nil {
			return err
		}
		summary = fmt.Sprintf("moved %d rows to PostgreSQL", rows)
	}
	file := m.from.Database
	for _, part := range []string{"", "-wal", "-shm"} {
		if err := os.Rename(file+part, file+datadir.MigratedSuffix+part); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	fmt.Fprintf(out, "%s: %s; the old database is now %s\n", m.name, summary, file+datadir.MigratedSuffix)
	return atomicfile.Sync(filepath.Dir(file))
}

// copyRows removes its snapshot before it returns, because nobody repeats a move whose file is renamed.
func (m migration) copyRows(ctx context.Context, version string) (rows int64, err error) {
	snapshot, err := m.takeSnapshot(ctx, version)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, snapshot.Close()) }()
	if snapshot.Manifest.Migrated != nil {
		return 0, fmt.Errorf("%w, so finish the upgrade first", store.ErrNewer)
	}
	if err := BeginCopy(ctx, m.url); err != nil {
		return 0, err
	}
	if err := snapshot.Load(ctx, m.destination()); err != nil {
		return 0, err
	}
	for _, table := range snapshot.Manifest.Tables {
		rows += table.Rows
	}
	return rows, FinishCopy(context.WithoutCancel(ctx), m.url) // an interrupt must not skip the renaming
}

// takeSnapshot passes the rows through the backup format, whose loader verifies the copy.
func (m migration) takeSnapshot(ctx context.Context, version string) (*backup.Opened, error) {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		return nil, err
	}
	reader, writer := io.Pipe()
	written := make(chan struct{})
	go func() {
		defer close(written)
		_, err := backup.Write(ctx, writer, backup.Source{Store: m.from, Program: version, Now: time.Now()}, key.Recipient())
		writer.CloseWithError(err)
	}()
	snapshot, err := backup.Open(reader, m.dir, key)
	_ = reader.Close()
	<-written
	return snapshot, err
}
