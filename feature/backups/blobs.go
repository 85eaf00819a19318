package backups

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	// mirrorName is the directory, next to the core's backups, with one copy of each blob.
	mirrorName = "message-files"
	// hashBudget is how long a scheduled backup spends on originals that have no digest yet.
	hashBudget = 20 * time.Second
)

// BlobStore is the live storage of the files in messages.
type BlobStore interface {
	// List returns the blobs that a database with the given schema versions refers to.
	List(ctx context.Context, db *store.Store, versions map[string]int64) ([]File, error)
	// SetDigest stores the digest of a blob that has none.
	SetDigest(ctx context.Context, db *store.Store, blob File) error
	// Get returns a blob and its size, or an error that wraps fs.ErrNotExist.
	Get(ctx context.Context, name string) (io.ReadCloser, int64, error)
	Put(ctx context.Context, name string, content io.Reader, size int64) error
	IsBlobName(name string) bool
}

// blobMirror copies blobs between the live store and a backup destination. Blobs never change and are
// ciphertext already, so each is copied as it is. Their sizes and digests are rows of the database, which
// the signature of its backup covers.
type blobMirror struct {
	*mirror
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

// listBlobs returns the blobs that the target's database refers to.
func (m blobMirror) listBlobs(ctx context.Context) (blobs []File, err error) {
	err = m.target.asOwner(func() error { // SQLite creates files next to the database
		db, err := store.Inspect(ctx, m.target.Store)
		if err != nil {
			return err
		}
		versions, err := db.ReadExistingVersions(ctx)
		if err == nil {
			blobs, err = m.live.List(ctx, db, versions)
		}
		if err == nil && m.every > 0 {
			err = m.addDigests(ctx, db, blobs)
		}
		return errors.Join(err, db.Close())
	})
	return blobs, err
}

// addDigests hashes some of the blobs that were uploaded without a digest.
func (m blobMirror) addDigests(ctx context.Context, db *store.Store, blobs []File) error {
	start := time.Now()
	for i, blob := range blobs {
		if blob.SHA256 != "" || time.Since(start) > hashBudget {
			continue
		}
		if data, err := m.readLive(ctx, blob); err == nil { // a failure matters only if the blob needs a copy
			blobs[i].SHA256 = hashBytes(data)
			if err := m.live.SetDigest(ctx, db, blobs[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (m blobMirror) copyBlob(ctx context.Context, blob File) error {
	var data []byte
	if err := m.target.asOwner(func() (err error) {
		data, err = m.readLive(ctx, blob)
		return err
	}); err != nil {
		return err
	}
	return m.put(ctx, blob.Name, data)
}

// readLive returns errNoOriginal for a blob that is missing or damaged.
func (m blobMirror) readLive(ctx context.Context, blob File) (data []byte, _ error) {
	ctx, cancel := context.WithTimeout(ctx, destination.DefaultTimeout)
	defer cancel()
	content, _, err := m.live.Get(ctx, blob.Name)
	if err == nil {
		data, err = readBlob(content, blob)
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, errDamaged) {
		err = errNoOriginal
	}
	return data, err
}

// readBlob reads, checks and closes a blob.
func readBlob(content io.ReadCloser, blob File) ([]byte, error) {
	defer content.Close()
	switch data, err := io.ReadAll(io.LimitReader(content, blob.Size+1)); {
	case err != nil:
		return nil, fmt.Errorf("unreadable: %w", err)
	case int64(len(data)) != blob.Size:
		return nil, fmt.Errorf("%w: its size differs", errDamaged)
	default:
		return data, blob.checkDigest(hashBytes(data))
	}
}

func hashBytes(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data)) }

// listBoth returns the blobs of the database, and the sizes of the mirror's entries.
func (m blobMirror) listBoth(ctx context.Context) (blobs []File, sizes map[string]int64, err error) {
	if blobs, err = m.listBlobs(ctx); err == nil {
		sizes, err = m.listCopies(ctx)
	}
	return blobs, sizes, err
}

// follow brings the mirror up to date after a scheduled backup to a destination. A blob that is lost for
// good fails one set; the inventories of later ones name it.
func (m blobMirror) follow(ctx context.Context, backups destination.Place) error {
	blobs, sizes, err := m.listBoth(ctx)
	if err != nil {
		return fmt.Errorf("copy the files of messages: %w", err)
	}
	t := m.synchronize(ctx, blobs, sizes, m.copyBlob)
	err = t.explainPending(len(blobs), "blobs of the files of messages")
	if i := slices.IndexFunc(t.lost, func(name string) bool { return !containsSorted(m.state.Lost, name) }); i >= 0 {
		err = errors.Join(err, fmt.Errorf("%d blobs of the files of messages, such as %s, are intact neither in the file storage "+
			"nor in the backup; the next set goes on without them", len(t.lost), t.lost[i]))
	}
	if m.state.Lost = t.lost; len(t.lost) > 0 {
		m.log.Warn("blobs were deleted during the backup, or are missing from the file storage", "count", len(t.lost))
	}
	return errors.Join(err, m.saveState(), m.expire(ctx, backups, m.target.Name, blobs, sizes))
}

func containsSorted(names []string, name string) bool {
	_, found := slices.BinarySearch(names, name)
	return found
}

// readCopy returns an intact copy, or an error that completes the phrase "the blob is".
func (m blobMirror) readCopy(ctx context.Context, sizes map[string]int64, blob File) ([]byte, error) {
	if err := blob.checkSize(blob.Name, sizes); err != nil {
		return nil, err
	}
	content, err := m.place.Get(ctx, blob.Name)
	if err != nil {
		return nil, fmt.Errorf("unreadable: %w", err)
	}
	return readBlob(content, blob)
}

// restore copies the blobs that the live store lacks, and reports those that have no intact copy. With
// repair, it reads the live ones and replaces those that are damaged; otherwise it compares only their sizes.
func (m blobMirror) restore(ctx context.Context, repair bool, report func(File, error)) (copied, present int, _ error) {
	blobs, err := m.listBlobs(ctx)
	if err != nil {
		return 0, 0, err
	}
	var sizes map[string]int64
	for _, blob := range blobs {
		if err := m.target.asOwner(func() error { return m.checkLive(ctx, blob, repair) }); err == nil {
			present++
			continue
		} else if !errors.Is(err, errNoOriginal) && !errors.Is(err, fs.ErrNotExist) {
			return 0, 0, err
		}
		if sizes == nil {
			if sizes, err = m.listCopies(ctx); err != nil {
				return 0, 0, err
			}
		}
		data, err := m.readCopy(ctx, sizes, blob)
		if isInterruption(err) {
			return 0, 0, err
		} else if err != nil {
			report(blob, err)
			continue
		}
		if err := m.target.asOwner(func() error { return m.live.Put(ctx, blob.Name, bytes.NewReader(data), blob.Size) }); err != nil {
			return 0, 0, err
		}
		copied++
	}
	return copied, present, nil
}

func (m blobMirror) checkLive(ctx context.Context, blob File, read bool) error {
	if read {
		_, err := m.readLive(ctx, blob)
		return err
	}
	content, size, err := m.live.Get(ctx, blob.Name)
	if err != nil {
		return err
	}
	if err = content.Close(); size != blob.Size {
		return errNoOriginal
	}
	return err
}
