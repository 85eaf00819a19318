package backups

import (
	"archive/tar"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/internal/control/destination"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// spoolReserve is the disk space that the temporary copy of a recording leaves free.
const spoolReserve = 512 << 20

// archiveName matches DIRECTORY.HASH.tar.age. The hash covers the recipients and the names and sizes of
// the files, so a recording is copied again when one of them changes.
var archiveName = lazyregexp.New(`^([0-9]{8}T[0-9]{6}Z-[\w.-]+)\.[0-9a-f]{16}\.tar\.age$`)

// recordingMirror copies each finished recording to a destination, as an encrypted tar archive. The
// backups of its target only list the archives, so that a restore omits deleted recordings.
type recordingMirror struct {
	mirror
	target     Target
	recipients []age.Recipient
	listed     []string // by the last backup
}

func newRecordingMirror(target Target, to destination.Place, spool string, recipients []age.Recipient) *recordingMirror {
	return &recordingMirror{mirror: newMirror(to, spool, archiveName().MatchString), target: target, recipients: recipients}
}

// markRecordingBackups tells the readers of backup statuses whether to expect one of the recordings.
func markRecordingBackups(dataDir string, enabled bool) error {
	marker := datadir.RecordingBackupMarker(dataDir)
	if !enabled {
		return os.RemoveAll(marker)
	}
	return errors.Join(os.MkdirAll(filepath.Dir(marker), 0o700), os.WriteFile(marker, nil, 0o600))
}

// listFiles returns the files of a recording, and none if it is running or has been deleted.
func (m *recordingMirror) listFiles(id string) (files []fs.FileInfo, _ error) {
	dir := filepath.Join(m.target.recordings, id)
	var manifest struct{ State string }
	if text, err := os.ReadFile(filepath.Join(dir, "manifest.json")); err == nil && json.Unmarshal(text, &manifest) == nil && manifest.State == "recording" {
		return nil, nil
	}
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && info.Mode().IsRegular() {
			files = append(files, info)
		}
	}
	return files, nil
}

func (m *recordingMirror) formatArchiveName(id string, files []fs.FileInfo) string {
	sum := sha256.New()
	for _, recipient := range m.recipients {
		if key, public := recipient.(fmt.Stringer); public {
			fmt.Fprintln(sum, key.String())
		}
	}
	for _, file := range files {
		fmt.Fprintln(sum, file.Name(), file.Size())
	}
	return fmt.Sprintf("%s.%x.tar.age", id, sum.Sum(nil)[:8])
}

func (m *recordingMirror) fillInventory(inv *inventory) error {
	entries, err := os.ReadDir(m.target.recordings)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, entry := range entries {
		if !entry.IsDir() || !m.isCopy(m.formatArchiveName(entry.Name(), nil)) {
			continue
		}
		files, err := m.listFiles(entry.Name())
		if err != nil {
			return err
		}
		if len(files) > 0 {
			inv.Archives = append(inv.Archives, m.formatArchiveName(entry.Name(), files))
		}
	}
	m.listed = inv.Archives
	return nil
}

// update copies the listed recordings that the mirror lacks, until the deadline if there is one. One
// that fails does not hold up the others. It returns the other entries of the mirror.
func (m *recordingMirror) update(ctx context.Context, deadline time.Time) (unused map[string]bool, err error) {
	if unused, err = m.listCopies(ctx); err != nil {
		return nil, err
	}
	var remaining int
	for _, name := range m.listed {
		if unused[name] {
			delete(unused, name)
		} else if ctx.Err() != nil || !deadline.IsZero() && time.Now().After(deadline) {
			remaining++
		} else if failure := m.copyRecording(ctx, name); failure != nil {
			remaining, err = remaining+1, failure
		}
	}
	if remaining > 0 {
		err = errors.Join(fmt.Errorf("%d of %d recordings are not copied yet", remaining, len(m.listed)), err)
	}
	return unused, err
}

// follow brings the mirror up to date after a scheduled backup.
func (m *recordingMirror) follow(ctx context.Context, budget time.Duration) error {
	unused, err := m.update(ctx, time.Now().Add(budget))
	if err != nil {
		return err
	}
	return m.expire(ctx, m.place, m.target.Name, unused)
}

func (m *recordingMirror) copyRecording(ctx context.Context, name string) error {
	id := archiveName().FindStringSubmatch(name)[1]
	err := m.upload(ctx, name, func(spool io.Writer) error {
		return m.target.asOwner(func() error { return m.writeArchive(ctx, spool, id) })
	})
	if _, gone := os.Stat(filepath.Join(m.target.recordings, id)); errors.Is(gone, fs.ErrNotExist) {
		return nil // it was deleted, or moved to the bucket
	}
	return err
}

func (m *recordingMirror) writeArchive(ctx context.Context, w io.Writer, id string) error {
	files, err := m.listFiles(id)
	if len(files) == 0 {
		return cmp.Or(err, fs.ErrNotExist)
	}
	sealed, err := age.Encrypt(w, m.recipients...)
	if err != nil {
		return err
	}
	entries := tar.NewWriter(sealed)
	for _, info := range files {
		if free, ok := atomicfile.Free(m.spool); ok && free < info.Size()+spoolReserve {
			return fmt.Errorf("%s has too little free space for a temporary copy of recording %s", m.spool, id)
		}
		file, err := os.Open(filepath.Join(m.target.recordings, id, info.Name()))
		if err != nil {
			return err
		}
		if err = entries.WriteHeader(&tar.Header{Name: info.Name(), Mode: 0o600, Size: info.Size(), ModTime: info.ModTime()}); err == nil {
			_, err = io.CopyN(entries, file, info.Size())
		}
		if err := errors.Join(err, file.Close(), ctx.Err()); err != nil {
			return err
		}
	}
	return errors.Join(entries.Close(), sealed.Close())
}

// restoreRecording unpacks an archive, unless its recording is in place.
func (m *recordingMirror) restoreRecording(ctx context.Context, name string, identities []age.Identity) error {
	dir := filepath.Join(m.target.recordings, archiveName().FindStringSubmatch(name)[1])
	if _, err := os.Lstat(dir); err == nil {
		return nil
	}
	if err := m.createDirectory(); err != nil {
		return err
	}
	content, err := m.place.Get(ctx, name)
	if err != nil {
		return err
	}
	defer content.Close()
	plain, err := age.Decrypt(content, identities...)
	if err != nil {
		return err
	}
	return m.target.asOwner(func() error {
		staging := filepath.Join(m.target.recordings, ".restore")
		if err := errors.Join(os.RemoveAll(staging), os.Mkdir(staging, 0o700)); err != nil {
			return err
		}
		defer os.RemoveAll(staging)
		if err := unpackRecording(plain, staging); err != nil {
			return err
		}
		return errors.Join(atomicfile.Sync(staging), os.Rename(staging, dir), atomicfile.Sync(m.target.recordings))
	})
}

func (m *recordingMirror) createDirectory() error {
	if err := m.target.asOwner(func() error { return os.MkdirAll(m.target.recordings, 0o700) }); err != nil {
		return fmt.Errorf("%w; create that directory for the appliance's user", err)
	}
	return nil
}

func unpackRecording(plain io.Reader, dir string) error {
	for entries := tar.NewReader(plain); ; {
		header, err := entries.Next()
		if errors.Is(err, io.EOF) {
			_, err = io.Copy(io.Discard, plain) // authenticates the last chunk
			return err
		} else if err != nil {
			return err
		}
		if header.Typeflag != tar.TypeReg || !filepath.IsLocal(header.Name) {
			return fmt.Errorf("invalid entry %q", header.Name)
		}
		file, err := os.OpenFile(filepath.Join(dir, header.Name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		_, err = io.Copy(file, entries)
		if err := errors.Join(err, file.Sync(), file.Close(), os.Chtimes(file.Name(), header.ModTime, header.ModTime)); err != nil {
			return err
		}
	}
}

// restoreRecordings restores or verifies the recordings of the set. Those of all nodes of a cluster come
// to this one, unless a node is named.
func (r *restorer) restoreRecordings(ctx context.Context, target Target) error {
	catalogs, err := r.openNodeCatalogs(ctx, target)
	if r.recordingLists = len(catalogs); err == nil && len(catalogs) == 0 && target.enabled {
		r.reportMissing(target)
	}
	for _, c := range catalogs {
		err = errors.Join(err, r.restoreArchives(ctx, target, c))
	}
	if err != nil && !r.cfg.Verify {
		err = fmt.Errorf("%w; the rest is restored, and --files-only repeats this step", err)
	}
	return err
}

func (r *restorer) restoreArchives(ctx context.Context, target Target, c *catalog) error {
	from, err := c.openFiles(ctx, r.window.selectPart(c.names))
	if err != nil {
		return err
	}
	defer from.close()
	staged, inv, err := from.unpack("", target.kind(), r.identities)
	if err == nil {
		err = staged.Close()
	}
	if err != nil {
		return err
	}
	m := newRecordingMirror(target, c.place, "", nil)
	if c.manual != "" {
		m.place = place.Folder{In: r.cfg.From, Name: target.Name}
	}
	copies, err := m.listCopies(ctx)
	if err != nil {
		return err
	}
	var found int
	for _, name := range inv.Archives {
		if !copies[name] || !m.isCopy(name) {
			r.reportDefect("the recording %q is missing from the backup", name)
			continue
		}
		if !r.cfg.Verify {
			if failure := m.restoreRecording(ctx, name, r.identities); failure != nil {
				err = errors.Join(err, fmt.Errorf("restore %s: %w", name, failure))
				continue
			}
		}
		found++
	}
	if len(inv.Archives) > 0 {
		fmt.Fprintf(r.out, "%s: %d of %d directories of recordings are present\n", from.name, found, len(inv.Archives))
	}
	return err
}
