package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/internal/control/dirlock"
	"github.com/sotto-edge/sotto/internal/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/store"
)

// migration is the move of one SQLite database to PostgreSQL.
type migration struct {
	from Target
	key  string // configuration key of the destination
	url  string
}

// Migrate moves the SQLite databases of a stopped appliance and its child services to the PostgreSQL
// databases that the configuration names. It checks all destinations first, compares every row, and
// renames each file afterwards, so it can be repeated after a failure.
func Migrate(ctx context.Context, core Target, database string, services supervisor.Descriptors, version string, out io.Writer) (err error) {
	dir := core.Dir
	all := []migration{{core, "store.database", database}}
	for _, d := range services {
		if d.Data.HasDatabase() && (d.Configured || !d.Data.Optional || d.Data.Database != "") {
			sqlite := *d.Data
			sqlite.Database = ""
			all = append(all, migration{TargetOf(&sqlite), d.Name + ".database", d.Data.Database})
		}
	}
	if !slices.ContainsFunc(all, func(m migration) bool { return m.url != "" }) {
		return errors.New("migrate: no destination: set store.database, kms.database and identity.database, and pass the file with -config")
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
		switch _, err := os.Lstat(m.from.Store.Database); {
		case errors.Is(err, fs.ErrNotExist):
			fmt.Fprintf(out, "%s: no SQLite database to move\n", m.from.Name)
		case err != nil:
			return fmt.Errorf("migrate: %w", err)
		case m.url == "":
			fmt.Fprintf(out, "%s: stays on SQLite, because %s is not set\n", m.from.Name, m.key)
		default:
			if err := m.from.asOwner(func() error { return checkEmptyDatabase(ctx, m.destination()) }); err != nil {
				return fmt.Errorf("migrate: %s: %w", m.key, err)
			}
			due = append(due, m)
		}
	}
	for _, m := range due {
		if err := m.from.asOwner(func() error { return m.run(ctx, version, out) }); err != nil {
			return fmt.Errorf("migrate: %s: %w; %s is still in place: recreate the PostgreSQL database and run the command again", m.key, err, m.from.Store.Database)
		}
	}
	return nil
}

func (m migration) destination() store.Config {
	return store.Config{Database: m.url, Domains: m.from.Store.Domains}
}

var errDatabaseNotEmpty = errors.New("the database is not empty, perhaps because a node has already started with it: recreate it, or name another")

// checkEmptyDatabase returns an error if a PostgreSQL database has tables of Sotto.
func checkEmptyDatabase(ctx context.Context, cfg store.Config) (err error) {
	db, err := store.Inspect(ctx, cfg)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	domains, err := db.PostgresDomains(ctx)
	if err == nil && len(domains) > 0 {
		err = errDatabaseNotEmpty
	}
	return err
}

func (m migration) run(ctx context.Context, version string, out io.Writer) (err error) {
	if m.from.ownUser { // the service may be running separately
		lock, err := dirlock.Lock(m.from.Dir)
		if err != nil {
			return err
		}
		defer func() { _ = lock.Release() }() // nothing was written to the lock file
	}
	snapshot, err := m.takeSnapshot(ctx, version)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, snapshot.Close()) }()
	if snapshot.Manifest.Migrated != nil {
		return fmt.Errorf("%w, so finish the upgrade first", store.ErrNewer)
	}
	if err := snapshot.Load(ctx, m.destination()); err != nil {
		return err
	}
	file := m.from.Store.Database
	for _, part := range []string{"", "-wal", "-shm"} {
		if err := os.Rename(file+part, file+datadir.MigratedSuffix+part); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	var rows int64
	for _, table := range snapshot.Manifest.Tables {
		rows += table.Rows
	}
	fmt.Fprintf(out, "%s: moved %d rows to PostgreSQL; the old database is now %s\n", m.from.Name, rows, file+datadir.MigratedSuffix)
	return atomicfile.Sync(filepath.Dir(file))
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
		_, err := backup.Write(ctx, writer, backup.Source{Store: m.from.Store, Program: version, Now: time.Now()}, key.Recipient())
		writer.CloseWithError(err)
	}()
	snapshot, err := backup.Open(reader, m.from.Dir, key)
	_ = reader.Close()
	<-written
	return snapshot, err
}
