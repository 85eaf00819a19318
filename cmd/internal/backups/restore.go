package backups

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

	"filippo.io/age"

	"github.com/sotto-edge/sotto/cmd/internal/datadir"
	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/internal/control/supervisor"
	"github.com/sotto-edge/sotto/internal/store"
)

// RestoreConfig configures Restore.
type RestoreConfig struct {
	Secret
	From   string
	Full   string // the full backup that an incremental one is based on; empty: next to From
	Verify bool   // only verify the backup
	Force  bool   // overwrite existing files
}

// Restore restores a backup to the target, or verifies it, and prints a summary to out.
func Restore(ctx context.Context, c RestoreConfig, target Target, out io.Writer) error {
	identities, err := c.identities()
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	from := archive{name: c.From, kind: target.kind(), identities: identities}
	file, err := os.Open(c.From)
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	defer file.Close()
	from.file = file
	if name, ok := backup.ParseName(c.From); ok && c.Full == "" && !name.On.IsZero() {
		c.Full = filepath.Join(filepath.Dir(c.From), name.Full().String())
	}
	if c.Full != "" {
		full, err := os.Open(c.Full) // before switching to a user who may not be able to
		if err != nil {
			return fmt.Errorf("restore: an incremental backup also needs its full backup (-full FILE): %w", err)
		}
		defer full.Close()
		from.full = full
	}
	if c.Verify {
		return c.verify(ctx, out, target, from)
	}
	return target.asOwner(func() error { return c.restore(ctx, out, target, from) })
}

// archive is a backup, with its full backup if it is incremental.
type archive struct {
	name       string
	kind       datadir.Kind // the service that the backup must be of
	file, full io.Reader    // full may be nil
	identities []age.Identity
}

func (f archive) open(dir string) (*backup.Opened, error) {
	o, err := backup.Open(f.file, dir, f.identities...)
	if err != nil {
		return nil, err
	}
	if err := f.kind.CheckBackup(f.name, slices.Sorted(maps.Keys(o.Manifest.Versions))); err != nil {
		return nil, errors.Join(fmt.Errorf("restore: %w", err), o.Close())
	}
	if f.full == nil || o.Manifest.Full == "" {
		return o, nil
	}
	if err := o.Complete(f.full, f.identities...); err != nil {
		return nil, errors.Join(err, o.Close())
	}
	return o, nil
}

func (c RestoreConfig) verify(ctx context.Context, out io.Writer, target Target, from archive) (err error) {
	o, err := from.open("")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, o.Close()) }()
	if err := o.Verify(ctx, target.Store.Domains); err != nil {
		return err
	}
	fmt.Fprintf(out, "%s is valid: %s\n", c.From, summarize(o.Manifest))
	return nil
}

func (c RestoreConfig) restore(ctx context.Context, out io.Writer, target Target, from archive) (err error) {
	if err := checkDestination(ctx, target); err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	lock, err := supervisor.Lock(target.Dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	o, err := from.open(target.Dir) // stage on the same file system, so that files can be renamed
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, o.Close()) }()
	err = o.Restore(ctx, target.Dir, target.Store, c.Force)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%w; -force overwrites files (a PostgreSQL database must be empty)", err)
	}
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "%s: restored %s\n", target.Dir, summarize(o.Manifest))
	return nil
}

// checkDestination refuses a directory or an SQLite database of another service. A PostgreSQL
// database needs no check, because only an empty one is accepted.
func checkDestination(ctx context.Context, target Target) error {
	if err := target.kind().CheckDirectory(target.Dir, "restore"); err != nil || store.Remote(target.Store.Database) {
		return err
	}
	domains, _ := store.SQLiteDomains(ctx, target.Store.Database) // A missing or damaged database may be replaced.
	return target.kind().CheckDatabase(target.Store.Database, domains)
}
