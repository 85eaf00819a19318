package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/internal/control/destination"
)

// scheduleBlobs makes each scheduled backup of a target with blobs update their mirror.
func scheduleBlobs(cfg *regular.Config, target Target, credentials string, log *slog.Logger) error {
	if target.OpenBlobs == nil {
		return nil
	}
	to, err := openDestination(cfg.Where, target.Name+"/"+mirrorName, credentials)
	if err != nil {
		return err
	}
	mirror, err := openMirror(target, to, cfg.Dir)
	backups, budget := destination.WithDeadlines(cfg.Place, destination.DefaultTimeout), cfg.Every/2
	cfg.Supplement = func(ctx context.Context) error { return mirror.follow(ctx, backups, budget, log) }
	return err
}

// writeBlobs updates the mirror next to a manual backup.
func writeBlobs(ctx context.Context, target Target, output string, out io.Writer) error {
	if target.OpenBlobs == nil {
		return nil
	}
	dir := filepath.Dir(output)
	mirror, err := openMirror(target, place.Folder{In: dir, Name: mirrorName}, dir)
	var t transfer
	if err == nil {
		t, _, err = mirror.update(ctx, time.Time{})
	}
	if err != nil {
		return fmt.Errorf("backup: copy the files of messages: %w", err)
	}
	if t.total > 0 {
		fmt.Fprintf(out, "%s: %d blobs of the files of messages, %d of them new; keep this directory next to the backup\n", filepath.Join(dir, mirrorName), t.total-t.missing, t.copied)
	}
	if t.missing > 0 {
		fmt.Fprintf(out, "warning: %d blobs were deleted during the backup, or are missing from the file storage\n", t.missing)
	}
	return nil
}

// locateMirror returns the mirror next to the backups of a target.
func (c RestoreConfig) locateMirror(target Target) (destination.Place, error) {
	if !c.FromDestination() {
		return place.Folder{In: filepath.Dir(c.From), Name: mirrorName}, nil
	}
	if _, err := os.Stat(filepath.Join(c.From, target.Name, mirrorName)); err != nil && !isBucket(c.From) {
		return place.Folder{In: c.From, Name: mirrorName}, nil // manual backups
	}
	credentials, err := c.readCredentials()
	if err != nil {
		return nil, err
	}
	return openDestination(c.From, target.Name+"/"+mirrorName, credentials)
}

// restoreBlobs copies the blobs that the database of a target refers to and its file storage lacks.
// The appliance may be running.
func restoreBlobs(ctx context.Context, c RestoreConfig, target Target, out io.Writer) error {
	if target.OpenBlobs == nil {
		return nil
	}
	from, err := c.locateMirror(target)
	var mirror blobMirror
	if err == nil {
		mirror, err = openMirror(target, from, "")
	}
	var t transfer
	if err == nil {
		t, err = mirror.restore(ctx)
	}
	if err != nil {
		return fmt.Errorf("restore: copy the files of messages: %w; after fixing that, repeat the command with -files-only", err)
	}
	if t.total > 0 {
		fmt.Fprintf(out, "files of messages: restored %d blobs, %d were in place\n", t.copied, t.total-t.copied-t.missing)
	}
	if t.missing > 0 {
		fmt.Fprintf(out, "warning: %d blobs are not in %s/ next to the backup, so their files cannot be downloaded; -files-only adds them from another copy\n", t.missing, mirrorName)
	}
	return nil
}

// verifyBlobs names the number of blobs that a backup refers to and its mirror lacks.
func (r *restorer) verifyBlobs(ctx context.Context, j *restoreJob) error {
	if j.target.OpenBlobs == nil {
		return nil
	}
	dir, err := os.MkdirTemp("", ".sotto-verify-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	target := j.target
	target.Store.Database, target.ownUser = filepath.Join(dir, "core.db"), false
	from, err := r.cfg.locateMirror(target)
	if err := errors.Join(err, j.staged.Load(ctx, target.Store)); err != nil {
		return err
	}
	m, err := openMirror(target, from, "")
	if err != nil {
		return err
	}
	copies, err := m.listCopies(ctx)
	if err != nil {
		return err
	}
	var missing int
	err = m.walkBlobs(ctx, func(name string, _ int64) error {
		if !copies[name] {
			missing++
		}
		return nil
	})
	if missing > 0 { // not a defect, because files that were deleted during the backup count too
		fmt.Fprintf(r.out, "warning: %d blobs of the files of messages are not in %s/ next to the backup\n", missing, mirrorName)
	}
	return err
}
