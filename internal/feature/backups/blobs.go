package backups

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/internal/control/destination"
	"github.com/sotto-edge/sotto/internal/store"
)

// mirrorName is the directory, next to the core's backups, with one copy of each blob.
const mirrorName = "message-files"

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
	mirror
	target Target
	live   BlobStore
}

func openMirror(target Target, place destination.Place, spool string) (blobMirror, error) {
	live, err := target.OpenBlobs()
	if err != nil {
		return blobMirror{}, err
	}
	return blobMirror{newMirror(place, spool, live.IsBlobName), target, live}, nil
}

// walkBlobs visits the blobs that the target's database refers to.
func (m blobMirror) walkBlobs(ctx context.Context, visit func(name string, size int64) error) (err error) {
	var db *store.Store
	var versions map[string]int64
	if err := m.target.asOwner(func() (err error) { // SQLite creates files next to the database
		if db, err = store.Inspect(ctx, m.target.Store); err == nil {
			if versions, err = db.ReadExistingVersions(ctx); err != nil {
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
	if err := m.expire(ctx, backups, m.target.Name, unused); err != nil {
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
