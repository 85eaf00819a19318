package backups

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// auditDir is the directory beside a service's scheduled backups with the copies of its audit archives.
const auditDir = "audit-archives"

// digestSuffix names the file with the SHA-256 of a copy, in hex.
const digestSuffix = ".sha256"

// auditCopyName matches FILE.HASH.age. The hash covers the recipients and the size, so a file is copied
// again when one of them changes.
var auditCopyName = lazyregexp.New(`^([^/.][^/]*\.jsonl\.gz)\.[0-9a-f]{16}\.age$`)

// auditCopier copies each audit archive of a service once to a destination, and removes no copy.
type auditCopier struct {
	target     Target
	recipients []age.Recipient
	where      string
	every      time.Duration
	log        *slog.Logger

	mu       sync.Mutex // of the fields of copyIfDue
	due      time.Time
	modified time.Time // of the directory
}

// newAuditCopier returns nil for a target without archives.
func newAuditCopier(target Target, cfg regular.Config) *auditCopier {
	if target.archives == nil {
		return nil
	}
	return &auditCopier{target: target, recipients: cfg.Keys, where: cfg.Where, every: cfg.Every, log: cfg.Log.With("to", cfg.Where)}
}

func (c *auditCopier) locateOriginals() string {
	return filepath.Join(c.target.Dir, c.target.archives.Dir)
}

// copyMissing copies the archives that have no copy, or one that is too short. A scheduled run also reads a
// share of the other copies, and replaces the damaged ones.
func (c *auditCopier) copyMissing(ctx context.Context, open func(dir string) (destination.Place, error)) error {
	entries, err := os.ReadDir(c.locateOriginals())
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	to, err := open(c.target.Name + "/" + auditDir)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, max(c.every/2, time.Minute))
	defer cancel()
	m := newMirror(to, datadir.BackupState(c.target.Dir), nil)
	sizes, err := m.listCopies(ctx)
	var present []File
	for _, entry := range entries {
		info, moved := entry.Info()
		if err != nil || moved != nil || !info.Mode().IsRegular() {
			continue
		}
		switch name := c.formatName(info); {
		case !auditCopyName().MatchString(name):
		case sizes[name] <= info.Size():
			if damage := c.checkOriginal(entry.Name()); damage != nil { // its readable part may be all that is left
				c.log.Error("backing up a damaged audit archive; `sotto restore --files-only` replaces it if an intact copy exists", "err", damage)
			}
			err = c.writeCopy(ctx, m, name)
		default:
			present = append(present, File{Name: name, Size: sizes[name]})
		}
	}
	if err == nil && c.every > 0 && len(present) > 0 {
		err = c.replaceDamaged(ctx, m, present)
	}
	if err != nil {
		return fmt.Errorf("copy the audit archives: %w", err)
	}
	return nil
}

// writeCopy stores the digest beside the copy, where it holds for every node and every rotated disk.
func (c *auditCopier) writeCopy(ctx context.Context, m *mirror, name string) error {
	ciphertext := newDigester()
	err := m.upload(ctx, name, func(w io.Writer) error {
		return c.encrypt(io.MultiWriter(w, ciphertext), auditCopyName().FindStringSubmatch(name)[1])
	})
	if err != nil {
		return err
	}
	return m.put(ctx, name+digestSuffix, []byte(ciphertext.describe(name).SHA256))
}

func (c *auditCopier) replaceDamaged(ctx context.Context, m *mirror, copies []File) (err error) {
	m.schedule(c.where, c.every, c.log)
	m.visitShare(copies, func() bool { return ctx.Err() != nil }, func(f File) {
		defect := checkAuditCopy(ctx, m.place, f)
		if defect == nil || isInterruption(defect) {
			return
		}
		// A damaged archive must not replace a copy of which only the digest is damaged.
		failure := c.checkOriginal(auditCopyName().FindStringSubmatch(f.Name)[1])
		if failure == nil {
			failure = c.writeCopy(ctx, m, f.Name)
		}
		if err = errors.Join(err, failure); failure == nil {
			c.log.Warn("replaced a damaged copy in the backup", "file", f.Name, "err", defect)
		}
	})
	return errors.Join(err, m.saveState())
}

func checkAuditCopy(ctx context.Context, dir destination.Place, f File) error {
	file, err := dir.Get(ctx, f.Name+digestSuffix)
	if err != nil {
		return err
	}
	defer file.Close()
	digest := make([]byte, 2*sha256.Size)
	if _, err := io.ReadFull(file, digest); err != nil {
		return err
	}
	f.SHA256 = string(digest)
	return f.checkContent(ctx, dir, f.Name)
}

// checkOriginal fails if an archive is damaged.
func (c *auditCopier) checkOriginal(name string) error {
	file := filepath.Join(c.locateOriginals(), name)
	if _, err := c.target.checkAuditArchive(file); err != nil {
		return fmt.Errorf("%s is damaged, and its copy may be: %w", file, err)
	}
	return nil
}

// checkAuditArchive returns the number of records in a file, and fails if it is absent or damaged.
func (t Target) checkAuditArchive(file string) (records int64, err error) {
	content, err := os.Open(file)
	if err != nil {
		return 0, err
	}
	defer content.Close()
	return t.archives.CheckFile(filepath.Base(file), content)
}

func (c *auditCopier) formatName(file fs.FileInfo) string {
	var keys []string
	for _, recipient := range c.recipients {
		keys = append(keys, fmt.Sprint(recipient))
	}
	slices.Sort(keys)
	return fmt.Sprintf("%s.%.8x.age", file.Name(), sha256.Sum256(fmt.Appendln(nil, file.Size(), keys)))
}

func (c *auditCopier) encrypt(w io.Writer, name string) error {
	file, err := os.Open(filepath.Join(c.locateOriginals(), name))
	if err != nil {
		return err
	}
	defer file.Close()
	sealed, err := age.Encrypt(w, c.recipients...)
	if err != nil {
		return err
	}
	_, err = io.Copy(sealed, file)
	return errors.Join(err, sealed.Close())
}

// copyIfDue serves an instance that may have written archives while another one makes the backups. It
// copies after a change, and otherwise once in each interval.
func (c *auditCopier) copyIfDue(ctx context.Context, open func(dir string) (destination.Place, error)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	dir, err := os.Stat(c.locateOriginals())
	if err != nil || dir.ModTime().Equal(c.modified) && time.Now().Before(c.due) {
		return
	}
	c.modified, c.due = dir.ModTime(), time.Now().Add(c.every)
	if err := c.copyMissing(ctx, open); err != nil {
		c.due = time.Now().Add(time.Minute)
		c.log.Error("this node's audit archives are not backed up; retrying", "err", err)
	}
}
