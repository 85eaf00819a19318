package backups

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// maxAuditArchiveBytes is far above the size of an archive.
const maxAuditArchiveBytes = 256 << 20

// restoreAuditArchives restores or verifies the archives that a restored database continues. Its hash chain
// authenticates them. What the backup lacks is a defect, and not an error.
func (r *restorer) restoreAuditArchives(ctx context.Context, j *restoreJob) error {
	t := j.target
	dir, database := filepath.Join(t.Dir, t.archives.Dir), t.Store
	if r.cfg.Verify {
		temporary, err := atomicfile.StageDirectory("")
		if err != nil {
			return err
		}
		defer temporary.Discard()
		dir, database = temporary.Name(), store.Config{Database: filepath.Join(temporary.Name(), "check.db"), Domains: t.Store.Domains}
		if err := errors.Join(j.staged.Load(ctx, database), j.copyAuditArchives(dir)); err != nil {
			return err
		}
	}
	if err := r.fetchAuditArchives(ctx, t, dir, j.asOwner); err != nil {
		return err
	}
	return j.asOwner(func() error {
		if !t.checkAuditChain(ctx, database, dir, r.out) {
			r.defects++
		}
		return ctx.Err()
	})
}

// checkAuditChain warns of the records that the archives of a backup lack. It reports whether at most
// the oldest ones are absent.
func (t Target) checkAuditChain(ctx context.Context, database store.Config, dir string, out io.Writer) bool {
	absent, err := t.archives.Check(ctx, database, dir)
	if err != nil {
		fmt.Fprintf(out, "warning: the backup lacks archived records: %v\n", err)
	} else if absent > 0 {
		fmt.Fprintf(out, "warning: the backup lacks the archives of the %d oldest audit records\n", absent)
	}
	return err == nil
}

// listAuditArchives returns the archives in a manual backup, by their names from the data directory.
func (j *restoreJob) listAuditArchives() []string {
	return slices.DeleteFunc(j.staged.Files(), func(name string) bool {
		return j.target.archives == nil || path.Dir(name) != j.target.archives.Dir
	})
}

// copyAuditArchives copies the archives in a manual backup to a directory.
func (j *restoreJob) copyAuditArchives(dir string) error {
	for _, name := range j.listAuditArchives() {
		content, err := j.staged.ReadFile(name)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, path.Base(name)), content, 0o600)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// keepBetterAuditArchives drops the archives from a manual backup that would replace a better file.
func (j *restoreJob) keepBetterAuditArchives() error {
	for _, name := range j.listAuditArchives() {
		content, err := j.staged.ReadFile(name)
		if err != nil {
			return err
		}
		records, _ := j.target.archives.CheckFile(path.Base(name), bytes.NewReader(content)) // none if it is damaged
		if local, _ := j.target.checkAuditArchive(filepath.Join(j.target.Dir, name)); local > records {
			j.staged.Manifest.Entries = slices.DeleteFunc(j.staged.Manifest.Entries, func(e backup.Entry) bool { return e.Name == "files/"+name })
		}
	}
	return nil
}

// installAuditArchive writes a file unless one with as many intact records exists. Of two intact files
// with one name, the longer begins earlier. A damaged file counts as having no records.
func (r *restorer) installAuditArchive(t Target, file string, content []byte, records int64) error {
	local, damage := t.checkAuditArchive(file)
	isAbsent := errors.Is(damage, fs.ErrNotExist)
	if !isAbsent && local >= records {
		return nil
	}
	if err := errors.Join(atomicfile.Folder(filepath.Dir(file)), atomicfile.Put(file, content, 0o600)); err != nil {
		return err
	}
	if !isAbsent && damage != nil && !r.cfg.Verify {
		fmt.Fprintf(r.out, "%s was damaged (%v); replaced it with the backup's copy\n", file, damage)
	}
	return nil
}

// fetchAuditArchives decrypts the copies whose originals are absent from a directory, or damaged.
func (r *restorer) fetchAuditArchives(ctx context.Context, t Target, dir string, asOwner func(func() error) error) (err error) {
	from := r.cfg.source.Guard(place.Folder{In: filepath.Dir(r.cfg.From), Name: auditDir})
	if r.cfg.FromDestination() {
		if from, err = r.cfg.openDirectory(t.Name+"/"+auditDir, r.credentials); err != nil {
			return err
		}
	}
	sizes, err := destination.ListSizes(ctx, from)
	if err != nil {
		return fmt.Errorf("restore: list the audit archives: %w", err)
	}
	for _, name := range slices.Sorted(maps.Keys(sizes)) {
		match := auditCopyName().FindStringSubmatch(name)
		if match == nil {
			continue
		}
		content, err := decryptCopy(ctx, from, name, r.identities)
		if _, otherKey := errors.AsType[*age.NoIdentityMatchError](err); otherKey {
			continue // the check names it, unless it has another copy
		} else if err != nil && !isInterruption(err) {
			fmt.Fprintf(r.out, "warning: %s/%s is damaged (%v); delete it, so that a KMS which has the original copies it again\n", auditDir, name, err)
			continue
		}
		if err == nil {
			records, damage := t.archives.CheckFile(match[1], bytes.NewReader(content))
			if damage != nil {
				fmt.Fprintf(r.out, "warning: %s/%s is the copy of a damaged archive (%v)\n", auditDir, name, damage)
			}
			err = asOwner(func() error { return r.installAuditArchive(t, filepath.Join(dir, match[1]), content, records) })
		}
		if err != nil {
			return fmt.Errorf("restore: copy the audit archives: %w; after fixing that, repeat the command with --files-only", err)
		}
	}
	return nil
}

func decryptCopy(ctx context.Context, from destination.Place, name string, identities []age.Identity) ([]byte, error) {
	file, err := from.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content, err := age.Decrypt(io.LimitReader(file, maxAuditArchiveBytes), identities...)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(content)
}
