package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// writeBlobs updates the mirror next to a manual backup.
func writeBlobs(ctx context.Context, target Target, output string, out io.Writer) error {
	if target.OpenBlobs == nil {
		return nil
	}
	dir := filepath.Dir(output)
	mirror, err := openMirror(target, place.Folder{In: dir, Name: mirrorName}, dir)
	var blobs []File
	var sizes map[string]int64
	if err == nil {
		blobs, sizes, err = mirror.listBoth(ctx)
	}
	if err != nil {
		return fmt.Errorf("backup: copy the files of messages: %w", err)
	}
	t := mirror.synchronize(ctx, blobs, sizes, mirror.copyBlob)
	if err := t.explainPending(len(blobs), "blobs of the files of messages"); err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	if len(blobs) > 0 {
		fmt.Fprintf(out, "%s: %d blobs of the files of messages, %d of them new; keep this directory next to the backup\n",
			filepath.Join(dir, mirrorName), len(blobs)-len(t.lost), t.copied)
	}
	if len(t.lost) > 0 {
		fmt.Fprintf(out, "warning: %d blobs were deleted during the backup, or are missing or damaged in the file storage\n", len(t.lost))
	}
	return nil
}

// locateMirror returns the mirror next to the backups of a target.
func (c RestoreConfig) locateMirror(ctx context.Context, target Target) (destination.Place, error) {
	if !c.FromDestination() {
		return c.source.Guard(place.Folder{In: filepath.Dir(c.From), Name: mirrorName}), nil
	}
	if _, err := c.source.Stat(ctx, filepath.Join(c.From, target.Name, mirrorName)); err != nil && !isBucket(c.From) {
		return c.openDirectory(mirrorName, "") // manual backups
	}
	credentials, err := c.readCredentials()
	if err != nil {
		return nil, err
	}
	return c.openDirectory(target.Name+"/"+mirrorName, credentials)
}

// restoreBlobs copies the blobs that the database of a target refers to and its file storage lacks.
// The appliance may be running.
func restoreBlobs(ctx context.Context, c RestoreConfig, target Target, out io.Writer) error {
	if target.OpenBlobs == nil {
		return nil
	}
	from, err := c.locateMirror(ctx, target)
	var mirror blobMirror
	if err == nil {
		mirror, err = openMirror(target, from, "")
	}
	var copied, present, lacking int
	if err == nil {
		copied, present, err = mirror.restore(ctx, c.FilesOnly, func(blob File, defect error) {
			lacking++
			fmt.Fprintf(out, "warning: %s/%s is %v\n", mirrorName, blob.Name, defect)
		})
	}
	if err != nil {
		return fmt.Errorf("restore: copy the files of messages: %w; after fixing that, repeat the command with --files-only", err)
	}
	if copied+present+lacking > 0 {
		fmt.Fprintf(out, "files of messages: restored %d blobs, %d were in place\n", copied, present)
	}
	if lacking > 0 {
		fmt.Fprintf(out, "warning: %d blobs are not intact in %s/ next to the backup, so their files cannot be downloaded; "+
			"--files-only adds them from another copy\n", lacking, mirrorName)
	}
	return nil
}

// verifyBlobs reads the copy of each blob that a backup refers to.
func (r *restorer) verifyBlobs(ctx context.Context, j *restoreJob) error {
	if j.target.OpenBlobs == nil {
		return nil
	}
	work, err := atomicfile.StageDirectory("")
	if err != nil {
		return err
	}
	defer work.Discard()
	target := j.target
	target.Store.Database, target.ownUser = filepath.Join(work.Name(), "core.db"), false
	from, err := r.cfg.locateMirror(ctx, target)
	if err := errors.Join(err, j.staged.Load(ctx, target.Store)); err != nil {
		return err
	}
	m, err := openMirror(target, from, "")
	if err != nil {
		return err
	}
	blobs, sizes, err := m.listBoth(ctx)
	if err != nil || len(blobs) == 0 {
		return err
	}
	if len(sizes) == 0 && !r.cfg.FromDestination() { // one file may be kept apart from the rest of its set
		fmt.Fprintf(r.out, "warning: only this file was verified; %d blobs of the files of messages are not in %s/ next to it\n", len(blobs), mirrorName)
		return nil
	}
	var intact, withoutDigest int
	for _, blob := range blobs {
		switch _, err := m.readCopy(ctx, sizes, blob); {
		case err == nil:
			if intact++; blob.SHA256 == "" {
				withoutDigest++
			}
		case isInterruption(err):
			return fmt.Errorf("restore: %s/%s is %w", mirrorName, blob.Name, err)
		case containsSorted(j.inventory.LostBlobs, blob.Name):
			fmt.Fprintf(r.out, "warning: %s/%s was lost before this set was made\n", mirrorName, blob.Name)
		default:
			r.reportDefect("%s/%s is %v", mirrorName, blob.Name, err)
		}
	}
	fmt.Fprintf(r.out, "files of messages: %d of %d blobs are intact\n", intact, len(blobs))
	if withoutDigest > 0 {
		fmt.Fprintf(r.out, "note: %d blobs from an earlier version have no digest in this set, so only their sizes were compared\n", withoutDigest)
	}
	return nil
}
