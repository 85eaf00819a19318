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
	"github.com/sotto-edge/sotto/internal/control/destination"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// auditDir is the directory beside a service's scheduled backups with the copies of its audit archives.
const auditDir = "audit-archives"

// auditCopyName matches FILE.HASH.age. The hash covers the recipients and the size, so a file is copied
// again when one of them changes.
var auditCopyName = lazyregexp.New(`^([^/.][^/]*\.jsonl\.gz)\.[0-9a-f]{16}\.age$`)

// auditCopier copies each audit archive of a service once to a destination, and removes no copy.
type auditCopier struct {
	target     Target
	recipients []age.Recipient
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
	return &auditCopier{target: target, recipients: cfg.Keys, every: cfg.Every, log: cfg.Log.With("to", cfg.Where)}
}

func (c *auditCopier) locateOriginals() string {
	return filepath.Join(c.target.Dir, c.target.archives.Dir)
}

// copyMissing reads only the archives that have no copy, or one that is too short.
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
	for _, entry := range entries {
		info, moved := entry.Info()
		if err != nil || moved != nil || !info.Mode().IsRegular() {
			continue
		}
		if name := c.formatName(info); auditCopyName().MatchString(name) && sizes[name] <= info.Size() {
			err = m.upload(ctx, name, func(w io.Writer) error { return c.encrypt(w, info.Name()) })
		}
	}
	if err != nil {
		return fmt.Errorf("copy the audit archives: %w", err)
	}
	return nil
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
