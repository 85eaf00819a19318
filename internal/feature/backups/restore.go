package backups

import (
	"cmp"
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
	"github.com/sotto-edge/sotto/internal/control/supervisor"
	"github.com/sotto-edge/sotto/internal/datadir"
	"github.com/sotto-edge/sotto/internal/store"
)

const forceHint = "-force overwrites files (a PostgreSQL database must be empty)"

// RestoreConfig configures Restore.
type RestoreConfig struct {
	Secret
	From        string    // a file, a directory or the URL of a bucket
	Full        string    // the full backup that an incremental file is based on; empty: next to From
	At          time.Time // the latest backup to select from a directory or bucket; zero: now
	Credentials string    // file with the ID:SECRET for a bucket; empty: the environment variable
	SealKey     string    // file with the seal key of the KMS, to check and install; optional
	Verify      bool      // only verify the backup
	Force       bool      // overwrite existing files
}

// FromDestination reports whether From is a directory or a bucket, as opposed to one file.
func (c RestoreConfig) FromDestination() bool {
	info, err := os.Stat(c.From)
	return isBucket(c.From) || err == nil && info.IsDir()
}

// Restore restores or verifies a backup of each target, and prints a summary to out. It reads and
// checks all backups and all targets before it changes any.
func Restore(ctx context.Context, c RestoreConfig, targets []Target, out io.Writer) (err error) {
	identities, err := c.identities()
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	if c.SealKey != "" && !slices.ContainsFunc(targets, Target.isKMS) {
		return errors.New("restore: -seal-key needs a backup of the KMS")
	}
	jobs, err := c.planJobs(ctx, targets, out)
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	for _, j := range jobs {
		defer func() { err = errors.Join(err, j.asOwner(j.close)) }()
		if err := j.stage(ctx, identities); err != nil {
			return err
		}
	}
	for i, j := range jobs {
		if err := j.apply(ctx, out); err != nil {
			if i > 0 && !c.Verify {
				err = fmt.Errorf("%w; after fixing that, restore the remaining services with their own commands, beginning with `sotto %s restore`", err, j.target.Name)
			}
			return err
		}
	}
	if c.Verify {
		return nil
	}
	return RestoreBlobs(ctx, c, targets[0], out)
}

// planJobs finds the backup of each target.
func (c RestoreConfig) planJobs(ctx context.Context, targets []Target, out io.Writer) (jobs []*restoreJob, err error) {
	newJob := func(t Target, open func() (archive, error)) *restoreJob {
		t.ownUser = t.ownUser || datadir.IsSeparated(t.Dir) // the package runs the appliance as its own user
		return &restoreJob{cfg: c, target: t, open: open}
	}
	if !c.FromDestination() {
		if !c.At.IsZero() {
			return nil, errors.New("-at needs a directory or a bucket in -from")
		}
		return []*restoreJob{newJob(targets[0], func() (archive, error) { return openArchive(c.From, c.Full) })}, nil
	}
	if c.Full != "" {
		return nil, errors.New("-full needs a file in -from")
	}
	credentials, err := c.readCredentials()
	if err != nil {
		return nil, err
	}
	var takeover time.Time
	for i, t := range targets {
		catalog, err := openCatalog(ctx, c.From, t.Name, credentials)
		switch {
		case errors.Is(err, errNoBackup) && t.Optional:
			continue
		case errors.Is(err, errNoBackup) && i > 0:
			return nil, fmt.Errorf("%w; if the appliance did not run %s, pass its configuration with -config", err, t.kind().Title())
		case err != nil:
			return nil, err
		}
		var name backup.Name
		if catalog.manual == "" {
			if name, err = catalog.selectBackup(c.At, out); err != nil {
				return nil, err
			}
		}
		if c.At.IsZero() {
			began, err := catalog.findTakeover(ctx, name)
			if err != nil {
				return nil, err
			}
			if !began.IsZero() && (takeover.IsZero() || began.Before(takeover)) {
				takeover = began
			}
		}
		jobs = append(jobs, newJob(t, func() (archive, error) { return catalog.openFiles(ctx, name) }))
	}
	if !takeover.IsZero() {
		return nil, fmt.Errorf("the newest backups are of another installation than those before them, perhaps of this machine before its restore: pass `-at %s` for the earlier installation, or `-at %s` for the later one",
			takeover.Add(-time.Second).Format(time.RFC3339), time.Now().UTC().Format(time.RFC3339))
	}
	return jobs, nil
}

// readCredentials returns the ID:SECRET of a bucket, and nothing for a directory.
func (c RestoreConfig) readCredentials() (string, error) {
	if !isBucket(c.From) {
		return "", nil
	}
	credentials, err := Schedule{Credentials: c.Credentials}.readCredentials()
	if err == nil && credentials == "" {
		err = errors.New("a bucket needs credentials: pass a file with ID:SECRET in -credentials-file")
	}
	return credentials, err
}

// archive is an encrypted backup, with its full backup if it is incremental.
type archive struct {
	name       string
	file, full io.ReadCloser // full may be nil
}

// openArchive opens a backup file. If full is empty, the full backup is looked up by its name.
func openArchive(file, full string) (a archive, err error) {
	a.name = file
	if a.file, err = os.Open(file); err != nil {
		return a, err
	}
	if name, ok := backup.ParseName(file); ok && full == "" && !name.On.IsZero() {
		full = filepath.Join(filepath.Dir(file), name.Full().String())
	}
	if full == "" {
		return a, nil
	}
	if a.full, err = os.Open(full); err != nil {
		_ = a.file.Close()
		return a, fmt.Errorf("an incremental backup also needs its full backup (-full FILE): %w", err)
	}
	return a, nil
}

func (a archive) close() {
	for _, file := range []io.Closer{a.file, a.full} {
		if file != nil {
			_ = file.Close() // it was only read
		}
	}
}

// unpack decrypts the archive into a staging directory within dir.
func (a archive) unpack(dir string, kind datadir.Kind, identities []age.Identity) (*backup.Opened, error) {
	o, err := backup.Open(a.file, dir, identities...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", a.name, err)
	}
	if err := kind.CheckBackup(a.name, slices.Sorted(maps.Keys(o.Manifest.Versions))); err != nil {
		return nil, errors.Join(fmt.Errorf("restore: %w", err), o.Close())
	}
	if a.full == nil || o.Manifest.Full == "" {
		return o, nil
	}
	if err := o.Complete(a.full, identities...); err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", a.name, err), o.Close())
	}
	return o, nil
}

// restoreJob is the restore or the verification of one target.
type restoreJob struct {
	cfg    RestoreConfig
	target Target
	open   func() (archive, error)

	name    string // of the backup
	lock    *supervisor.DirLock
	staged  *backup.Opened
	sealKey []byte // to install; nil: none
}

func (j *restoreJob) asOwner(work func() error) error {
	if j.cfg.Verify {
		return work()
	}
	return j.target.asOwner(work)
}

// stage locks the target, unpacks the backup, and checks that it can be applied.
func (j *restoreJob) stage(ctx context.Context, identities []age.Identity) (err error) {
	// Files are opened before switching to a user who may not be able to.
	if j.cfg.SealKey != "" && j.target.isKMS() {
		if j.sealKey, err = readSealKey(j.cfg.SealKey); err != nil {
			return fmt.Errorf("restore: %w", err)
		}
	}
	from, err := j.open()
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	defer from.close()
	j.name = from.name
	return j.asOwner(func() (err error) {
		var dir string // empty: TMPDIR
		if !j.cfg.Verify {
			dir = j.target.Dir // the same file system, so that files can be renamed
			if err := checkDestination(ctx, j.target); err != nil {
				return fmt.Errorf("restore: %w", err)
			}
			if j.lock, err = supervisor.Lock(dir); err != nil {
				return err
			}
		}
		if j.staged, err = from.unpack(dir, j.target.kind(), identities); err != nil {
			if j.cfg.FromDestination() {
				err = fmt.Errorf("%w; nothing was restored, and -at selects an earlier backup", err)
			}
			return err
		}
		if j.sealKey != nil {
			if err := checkSealKey(ctx, j.staged, j.target.Store.Domains, j.sealKey, cmp.Or(dir, os.TempDir())); err != nil {
				return fmt.Errorf("restore: %s does not unseal %s: %w", j.cfg.SealKey, j.name, err)
			}
		}
		if j.cfg.Verify {
			return nil
		}
		return j.checkVacant(ctx)
	})
}

// checkVacant returns an error if the target has data that the restore may not replace.
func (j *restoreJob) checkVacant(ctx context.Context) error {
	var files []string
	if database := j.target.Store.Database; !store.Remote(database) {
		files = append(files, database)
	} else if err := checkEmptyDatabase(ctx, j.target.Store); err != nil {
		return fmt.Errorf("restore: %s: %w", j.target.kind().Title(), err)
	}
	if j.cfg.Force {
		return nil
	}
	for _, name := range j.staged.Files() {
		files = append(files, filepath.Join(j.target.Dir, filepath.FromSlash(name)))
	}
	if file := datadir.KMSSealKey(j.target.Dir); j.sealKey != nil && holdsOtherSealKey(file, j.sealKey) {
		files = append(files, file)
	}
	for _, file := range files {
		if _, err := os.Lstat(file); err == nil {
			return fmt.Errorf("restore: %s: %w; %s", file, fs.ErrExist, forceHint)
		}
	}
	return nil
}

// apply restores or verifies the staged backup.
func (j *restoreJob) apply(ctx context.Context, out io.Writer) error {
	summary := summarize(j.staged.Manifest)
	if j.cfg.Verify {
		if err := j.staged.Verify(ctx, j.target.Store.Domains); err != nil {
			return fmt.Errorf("%s: %w", j.name, err)
		}
		fmt.Fprintf(out, "%s is valid: %s\n", j.name, summary)
		if j.sealKey != nil {
			fmt.Fprintf(out, "%s unseals it\n", j.cfg.SealKey)
		}
		return nil
	}
	err := j.asOwner(func() error { return j.staged.Restore(ctx, j.target.Dir, j.target.Store, j.cfg.Force) })
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%w; %s", err, forceHint)
	}
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "%s: restored %s\n", j.target.Dir, summary)
	if markers := j.target.Markers; markers != nil {
		if err := j.asOwner(markers.ClearLoss); err != nil {
			return fmt.Errorf("restore: %w", err)
		}
	}
	if !j.target.isKMS() {
		return nil
	}
	file := datadir.KMSSealKey(j.target.Dir)
	if j.sealKey == nil {
		fmt.Fprintf(out, "note: no backup contains the seal; unless shares or a hardware module unseal the KMS, %s must be the original key\n", file)
		return nil
	}
	if err := installSealKey(file, j.sealKey); err != nil {
		return fmt.Errorf("restore: install the seal key: %w", err)
	}
	fmt.Fprintf(out, "%s: installed the seal key\n", file)
	return nil
}

func (j *restoreJob) close() (err error) {
	clear(j.sealKey)
	if j.staged != nil {
		err = j.staged.Close()
	}
	if j.lock != nil {
		err = errors.Join(err, j.lock.Release())
	}
	return err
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
