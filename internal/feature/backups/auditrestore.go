package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/internal/control/destination"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/store"
)

// maxAuditArchiveBytes is far above the size of an archive.
const maxAuditArchiveBytes = 256 << 20

// restoreAuditArchives restores or verifies the archives that a restored database continues. Its hash chain
// authenticates them. What the backup lacks is a defect, and not an error.
func (r *restorer) restoreAuditArchives(ctx context.Context, j *restoreJob) error {
	t := j.target
	dir, database := filepath.Join(t.Dir, t.archives.Dir), t.Store
	if r.cfg.Verify {
		if slices.ContainsFunc(j.staged.Files(), func(name string) bool { return strings.HasPrefix(name, t.archives.Dir+"/") }) {
			return nil // a manual backup contains them
		}
		temporary, err := os.MkdirTemp("", ".sotto-audit-check-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(temporary)
		dir, database = temporary, store.Config{Database: filepath.Join(temporary, "check.db"), Domains: t.Store.Domains}
		if err := j.staged.Load(ctx, database); err != nil {
			return err
		}
	}
	if err := r.fetchAuditArchives(ctx, t, dir, j.asOwner); err != nil {
		return err
	}
	return j.asOwner(func() error {
		switch absent, err := t.archives.Check(ctx, database, dir); {
		case err != nil:
			r.reportDefect("the backup lacks archived records: %v", err)
		case absent > 0:
			fmt.Fprintf(r.out, "warning: the backup lacks the archives of the %d oldest audit records\n", absent)
		}
		return ctx.Err()
	})
}

// fetchAuditArchives decrypts the copies whose originals a directory lacks.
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
	// Of two files with one name, the longer begins earlier.
	for _, name := range slices.SortedFunc(maps.Keys(sizes), func(a, b string) int { return cmp.Or(cmp.Compare(sizes[b], sizes[a]), cmp.Compare(a, b)) }) {
		match := auditCopyName().FindStringSubmatch(name)
		if match == nil {
			continue
		}
		file := filepath.Join(dir, match[1])
		if _, err := os.Lstat(file); err == nil {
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
			err = asOwner(func() error { return errors.Join(atomicfile.Folder(dir), atomicfile.Put(file, content, 0o600)) })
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
