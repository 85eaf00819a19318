package backups

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/internal/control/destination"
	"github.com/sotto-edge/sotto/internal/store"
)

const (
	// mirrorName is the directory, next to the core's backups, with one copy of each blob.
	mirrorName = "message-files"
	// deletionsName is the file in the mirror that maps the names of deleted blobs to the time of the
	// last backup that may need them.
	deletionsName = "deleted.json"
)

// BlobStore is the live storage of the files in messages.
type BlobStore interface {
	// Walk visits the blobs that a database with the given schema versions refers to.
	Walk(ctx context.Context, db *store.Store, versions map[string]int64, visit func(name string, size int64) error) error
	// Get returns a blob and its size, or an error that wraps fs.ErrNotExist.
	Get(ctx context.Context, name string) (io.ReadCloser, int64, error)
	Put(ctx context.Context, name string, content io.Reader, size int64) error
	IsBlobName(name string) bool
}

// blobMirror copies blobs between the live store and a backup destination. Blobs never change and are
// ciphertext already, so each is copied once and as it is.
type blobMirror struct {
	target Target
	live   BlobStore
	place  destination.Place
	spool  string // directory for a temporary file; empty: TMPDIR
}

func openMirror(target Target, place destination.Place, spool string) (blobMirror, error) {
	live, err := target.OpenBlobs()
	return blobMirror{target, live, destination.WithDeadlines(place, destination.DefaultTimeout), spool}, err
}

// walkBlobs visits the blobs that the target's database refers to.
func (m blobMirror) walkBlobs(ctx context.Context, visit func(name string, size int64) error) (err error) {
	var db *store.Store
	var versions map[string]int64
	if err := m.target.asOwner(func() (err error) { // SQLite creates files next to the database
		if db, err = store.Inspect(ctx, m.target.Store); err == nil {
			if versions, err = db.Versions(ctx); err != nil {
				err = errors.Join(err, db.Close())
			}
		}
		return err
	}); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	return m.live.Walk(ctx, db, versions, visit)
}

func (m blobMirror) listCopies(ctx context.Context) (map[string]bool, error) {
	names, err := m.place.List(ctx)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	copies := make(map[string]bool, len(names))
	for _, name := range names {
		copies[name] = true
	}
	return copies, nil
}

// transfer counts blobs.
type transfer struct{ total, copied, missing, postponed int }

// update copies the blobs that the mirror lacks, until the deadline if there is one. It returns the
// entries of the mirror that the database does not refer to.
func (m blobMirror) update(ctx context.Context, deadline time.Time) (t transfer, unused map[string]bool, err error) {
	if unused, err = m.listCopies(ctx); err != nil {
		return t, nil, err
	}
	err = m.walkBlobs(ctx, func(name string, size int64) error {
		t.total++
		if unused[name] {
			delete(unused, name)
			return nil
		}
		if !deadline.IsZero() && time.Now().After(deadline) {
			t.postponed++
			return nil
		}
		var data []byte
		switch err := m.target.asOwner(func() (err error) {
			data, err = m.readLive(ctx, name, size)
			return err
		}); {
		case errors.Is(err, fs.ErrNotExist):
			t.missing++
			return nil
		case err != nil:
			return err
		}
		t.copied++
		return m.put(ctx, name, data)
	})
	return t, unused, err
}

func (m blobMirror) readLive(ctx context.Context, name string, size int64) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, destination.DefaultTimeout)
	defer cancel()
	content, _, err := m.live.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	return readBlob(content, size)
}

// readBlob reads and closes a blob. One of the wrong size counts as missing.
func readBlob(content io.ReadCloser, size int64) ([]byte, error) {
	defer content.Close()
	data, err := io.ReadAll(io.LimitReader(content, size+1))
	if err == nil && int64(len(data)) != size {
		err = fs.ErrNotExist
	}
	return data, err
}

// put goes through a temporary file, which is what a Place uploads from.
func (m blobMirror) put(ctx context.Context, name string, data []byte) error {
	file, err := os.CreateTemp(m.spool, ".blob-*")
	if err != nil {
		return err
	}
	defer file.Close()
	if err := os.Remove(file.Name()); err != nil {
		return err
	}
	if _, err := file.WriteAt(data, 0); err != nil {
		return err
	}
	return m.place.Put(ctx, name, file)
}

// prune removes each unused blob once all backups that may need it are gone. It compares only the
// times in the names of backups, so it inherits their protection against a wrong clock and keeps the
// blobs of another installation's backups.
func (m blobMirror) prune(ctx context.Context, unused map[string]bool, oldest, newest time.Time) error {
	before, after := map[string]time.Time{}, map[string]time.Time{}
	if unused[deletionsName] {
		content, err := m.place.Get(ctx, deletionsName)
		if err != nil {
			return err
		}
		text, err := io.ReadAll(content)
		if err := errors.Join(err, content.Close()); err != nil {
			return err
		}
		if json.Unmarshal(text, &before) != nil {
			clear(before) // the blobs are kept for another period
		}
	}
	for name := range unused {
		switch lastNeeded, known := before[name]; {
		case !m.live.IsBlobName(name):
		case !known:
			after[name] = newest
		case !oldest.After(lastNeeded):
			after[name] = lastNeeded
		default:
			if err := m.place.Remove(ctx, name); err != nil {
				return err
			}
		}
	}
	if maps.EqualFunc(before, after, time.Time.Equal) {
		return nil
	}
	text, err := json.Marshal(after)
	if err != nil {
		return err
	}
	return m.put(ctx, deletionsName, text)
}

// follow brings the mirror up to date after a scheduled backup to a destination. It copies for no
// longer than the budget, so that a large first copy does not hold up the backups of the database.
func (m blobMirror) follow(ctx context.Context, backups destination.Place, budget time.Duration, log *slog.Logger) error {
	t, unused, err := m.update(ctx, time.Now().Add(budget))
	if t.missing > 0 {
		log.Warn("blobs were deleted during the backup, or are missing from the file storage", "count", t.missing)
	}
	switch {
	case err != nil:
		return fmt.Errorf("copy the files of messages: %w", err)
	case t.postponed > 0:
		return fmt.Errorf("%d of %d blobs of the files of messages are not copied yet", t.postponed, t.total)
	case t.total == 0 && len(unused) == 0:
		return nil
	}
	names, err := backups.List(ctx)
	var oldest, newest time.Time
	for _, file := range names {
		if name, ok := backup.ParseName(file); ok && name.Of == m.target.Name {
			if oldest.IsZero() || name.Made.Before(oldest) {
				oldest = name.Made
			}
			if name.Made.After(newest) {
				newest = name.Made
			}
		}
	}
	if err == nil && !newest.IsZero() {
		err = m.prune(ctx, unused, oldest, newest)
	}
	if err != nil {
		return fmt.Errorf("prune the files of messages: %w", err)
	}
	return nil
}

// restore copies the blobs that the database refers to and the live store lacks.
func (m blobMirror) restore(ctx context.Context) (t transfer, err error) {
	var copies map[string]bool
	err = m.walkBlobs(ctx, func(name string, size int64) (err error) {
		t.total++
		var present bool
		if err := m.target.asOwner(func() error {
			content, length, err := m.live.Get(ctx, name)
			if err != nil {
				return err
			}
			present = length == size
			return content.Close()
		}); present || err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if copies == nil {
			if copies, err = m.listCopies(ctx); err != nil {
				return err
			}
		}
		data, err := m.readCopy(ctx, copies, name, size)
		if errors.Is(err, fs.ErrNotExist) {
			t.missing++
			return nil
		} else if err != nil {
			return err
		}
		t.copied++
		return m.target.asOwner(func() error { return m.live.Put(ctx, name, bytes.NewReader(data), size) })
	})
	return t, err
}

func (m blobMirror) readCopy(ctx context.Context, copies map[string]bool, name string, size int64) ([]byte, error) {
	if !copies[name] {
		return nil, fs.ErrNotExist
	}
	content, err := m.place.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	return readBlob(content, size)
}
