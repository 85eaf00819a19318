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
	"strings"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/dbmove"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var errUnusableFull = errors.New("its full backup is unusable")

// archive is an encrypted backup, with its full backup if it is incremental.
type archive struct {
	name       string
	file, full io.ReadCloser // full may be nil
}

// openArchive opens a backup file. If full is empty, the full backup is looked up by its name.
func openArchive(ctx context.Context, source *destination.Source, file, full string) (a archive, err error) {
	a.name = file
	if a.file, err = source.Open(ctx, file); err != nil {
		return a, err
	}
	if name, ok := backup.ParseName(file); ok && full == "" && !name.On.IsZero() {
		full = filepath.Join(filepath.Dir(file), name.Full().String())
	}
	if full == "" {
		return a, nil
	}
	if a.full, err = source.Open(ctx, full); err != nil {
		_ = a.file.Close()
		return a, fmt.Errorf("an incremental backup also needs its full backup (--full FILE): %w", err)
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
func (a archive) unpack(dir string, kind datadir.Kind, identities []age.Identity) (_ *backup.Opened, inv inventory, _ error) {
	o, err := backup.Open(a.file, dir, identities...)
	if err != nil {
		return nil, inv, fmt.Errorf("%s: %w", a.name, err)
	}
	if err := kind.CheckBackup(a.name, slices.Sorted(maps.Keys(o.Manifest.Versions))); err != nil {
		return nil, inv, errors.Join(fmt.Errorf("restore: %w", err), o.Close())
	}
	switch inv, err = readInventory(o); {
	case err != nil:
	case inv.Service != "" && inv.Service != string(kind):
		err = fmt.Errorf("this is a backup of %q, not of %s", inv.Service, kind.Title())
	case a.full != nil && o.Manifest.Full != "":
		if err = o.Complete(a.full, identities...); err != nil {
			err = fmt.Errorf("%w: %w", errUnusableFull, err)
		}
	}
	if err != nil {
		return nil, inv, errors.Join(fmt.Errorf("%s: %w", a.name, err), o.Close())
	}
	return o, inv, nil
}

// restoreJob is the restore or the verification of one target.
type restoreJob struct {
	cfg     RestoreConfig
	target  Target
	open    func() (archive, error)
	catalog *catalog    // nil for a single file
	file    backup.Name // in the catalog; zero for a manual backup
	// otherNodes has the same service's keys on the other nodes of a cluster.
	otherNodes []*catalog

	name      string // of the backup
	lock      *dirlock.DirLock
	staged    *backup.Opened
	inventory inventory
	sealKey   []byte // to install; nil: none
}

func newRestoreJob(c RestoreConfig, t Target, open func() (archive, error)) *restoreJob {
	return &restoreJob{cfg: c, target: t, open: open}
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
	if j.cfg.hasSealKey() && j.target.isKMS() {
		if j.sealKey, err = j.cfg.readSealKey(); err != nil {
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
			if j.lock, err = dirlock.Lock(dir); err != nil {
				return err
			}
			j.cfg.Force = j.cfg.Force || j.cfg.replacesData() && isPresent(j.target.locateRestoreMarker())
		}
		if j.staged, j.inventory, err = from.unpack(dir, j.target.kind(), identities); err != nil {
			return j.addRemedy(err)
		}
		if check := j.target.CheckSchemas; check != nil {
			if err := check(slices.Collect(maps.Keys(j.staged.Manifest.Versions))); err != nil {
				return fmt.Errorf("restore: %w", err)
			}
		}
		for _, name := range j.staged.Files() { // the appliance must not be able to plant files for a service
			if top, _, _ := strings.Cut(name, "/"); slices.Contains(j.target.serviceDirs, top) {
				return fmt.Errorf("restore: %s has the file %q, which belongs to a service", j.name, name)
			}
		}
		if j.sealKey != nil {
			if err := checkSealKey(ctx, j.staged, j.target.Store.Domains, j.sealKey, cmp.Or(dir, os.TempDir())); errors.Is(err, errNoTemporaryCopy) {
				return fmt.Errorf("restore: %s: %w", j.name, err)
			} else if err != nil {
				return fmt.Errorf("restore: %s does not unseal %s: %w", j.cfg.describeSealKey(), j.name, err)
			}
		}
		if j.cfg.Verify {
			return nil
		}
		j.keepNodeIdentity()
		return errors.Join(j.checkRejectedSpan(), j.checkVacant(ctx), j.keepBetterAuditArchives())
	})
}

// addRemedy completes the error of a backup that cannot be unpacked.
func (j *restoreJob) addRemedy(err error) error {
	switch {
	case j.catalog == nil:
		return err
	case errors.Is(err, errUnusableFull):
		return fmt.Errorf("%w; %s", err, j.catalog.suggestEarlier(j.file.On))
	}
	return fmt.Errorf("%w; %s", err, j.catalog.suggestEarlier(j.file.Made))
}

// checkVacant returns an error if the target has data that the restore may not replace.
func (j *restoreJob) checkVacant(ctx context.Context) error {
	var files []string
	if database := j.target.Store.Database; store.Remote(database) {
		if err := dbmove.CheckVacant(ctx, j.target.Store); errors.Is(err, dbmove.ErrNotEmpty) {
			return fmt.Errorf("restore: %s: %w\nNo data was restored. To keep a database that was not lost, restore only the lost part: "+
				"`sotto kms restore`, `sotto identity restore`, `sotto sip restore`, or `sotto restore` with the appliance's file in --from. To empty it, see %s", j.target.kind().Title(), err, recreateManual)
		} else if err != nil {
			return fmt.Errorf("restore: %s: %w\nNo data was restored. If PostgreSQL was lost too, `sotto setup databases URL` creates "+
				"its roles and databases with the passwords of the configuration; then repeat this command", j.target.kind().Title(), err)
		}
	} else if database != "" {
		files = append(files, database)
	}
	if j.cfg.Force || j.cfg.Node != "" { // see omitExisting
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
	for domain, version := range j.staged.Manifest.Migrated {
		if !j.target.Store.SupportsVersion(domain, version) {
			fmt.Fprintf(out, "warning: a later version had migrated the database in %s; only that version restores the tables and columns that it added\n", j.name)
			break
		}
	}
	summary := summarize(j.staged.Manifest)
	if j.cfg.Verify {
		if err := j.staged.Verify(ctx, j.target.Store.Domains); err != nil {
			return fmt.Errorf("%s: %w", j.name, err)
		}
		fmt.Fprintf(out, "%s is valid: %s\n", j.name, summary)
		if j.sealKey != nil {
			fmt.Fprintf(out, "%s unseals it\n", j.cfg.describeSealKey())
		}
		return nil
	}
	if j.cfg.Node != "" && !j.cfg.Force {
		if !j.omitExisting(out) {
			return nil
		}
		summary = summarize(j.staged.Manifest)
	}
	err := j.asOwner(func() error {
		if database := j.target.Store.Database; store.Remote(database) && j.cfg.replacesData() {
			if err := dbmove.BeginCopy(ctx, database); err != nil {
				return fmt.Errorf("restore: %s: %w", j.target.kind().Title(), err)
			}
		}
		return j.staged.Restore(ctx, j.target.Dir, j.target.Store, j.cfg.Force)
	})
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%w; %s", err, forceHint)
	}
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "%s: restored %s\n", j.target.Dir, summary)
	if err := errors.Join(j.asOwner(j.target.recordRestore), j.asOwner(j.recordRejectedSpan)); err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	if !j.target.isKMS() {
		return nil
	}
	if err := j.asOwner(func() error { return atomicfile.Put(datadir.KMSRestoreMark(j.target.Dir), nil, 0o600) }); err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	file := datadir.KMSSealKey(j.target.Dir)
	if j.sealKey == nil {
		fmt.Fprintf(out, "note: no backup contains the seal; unless shares or a hardware module unseal the KMS, %s or its systemd credential must be the original key\n", file)
		return nil
	}
	if err := installSealKey(file, j.sealKey, j.cfg.protectSealKey, out); err != nil {
		return fmt.Errorf("restore: install the seal key: %w", err)
	}
	return nil
}

// omitExisting reduces another node's part to what this machine lacks, and reports whether anything
// remains. A database and its keys are restored together or not at all.
func (j *restoreJob) omitExisting(out io.Writer) bool {
	var kept []string
	if _, err := os.Lstat(j.target.Store.Database); err == nil {
		kept = append(kept, filepath.Base(j.target.Store.Database))
	}
	if kept = append(kept, j.omitPresentFiles()...); len(kept) == 0 {
		return true
	}
	fmt.Fprintf(out, "warning: keeping %q in %s; --force replaces them with those of node %s\n", kept, j.target.Dir, j.cfg.Node)
	return !j.target.hasDatabase() && len(j.staged.Files()) > 0
}

// omitPresentFiles drops the files that the target has from the staged backup, and returns their names.
func (j *restoreJob) omitPresentFiles(except ...string) (kept []string) {
	j.staged.Manifest.Entries = slices.DeleteFunc(j.staged.Manifest.Entries, func(e backup.Entry) bool {
		name, isFile := strings.CutPrefix(e.Name, "files/")
		if _, err := os.Lstat(filepath.Join(j.target.Dir, name)); !isFile || err != nil || slices.Contains(except, name) {
			return false
		}
		kept = append(kept, name)
		return true
	})
	return kept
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
	if err := target.kind().CheckDirectory(target.Dir, "restore"); err != nil || !target.hasDatabase() || store.Remote(target.Store.Database) {
		return err
	}
	domains, _ := store.SQLiteDomains(ctx, target.Store.Database) // A missing or damaged database may be replaced.
	return target.kind().CheckDatabase(target.Store.Database, domains)
}
