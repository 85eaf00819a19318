package files

import (
	"context"
	"errors"
	"strings"

	"github.com/sotto-edge/sotto/feature/messaging/blobs"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// digestVersion is the first version of Domain with the digests of blobs.
const digestVersion = 3

const pageOfBlobs = ` FROM msg_chunk c JOIN msg_file f ON f.id = c.file
	WHERE f.state <> 'released' AND (c.file, c.position) > (?, ?) ORDER BY c.file, c.position LIMIT 1000`

var (
	listBlobs              = Domain.Query(`SELECT c.file, c.position, c.name, f.size, c.digest` + pageOfBlobs)
	listBlobsWithoutDigest = Domain.Query(`SELECT c.file, c.position, c.name, f.size, ''` + pageOfBlobs)
	setDigest              = Domain.Query(`UPDATE msg_chunk SET digest = ? WHERE file = ? AND name = ? AND digest = ''`)
)

// Blob is the ciphertext of a chunk.
type Blob struct {
	Name   string
	Size   int64
	SHA256 string // in hex; empty: unknown
}

// ListBlobs returns the blobs that a backup needs, from a database with the given version of Domain.
func ListBlobs(ctx context.Context, db spaces.Database, version int64) (list []Blob, _ error) {
	type chunk struct {
		file, name, digest string
		index, fileSize    int64
	}
	query := listBlobs
	if version == 0 {
		return nil, nil
	} else if version < digestVersion {
		query = listBlobsWithoutDigest
	}
	for last := (chunk{}); ; {
		var page []chunk
		if err := db.View(ctx, func(tx *store.Tx) (err error) {
			page, err = store.All(tx, query, []any{last.file, last.index}, func(row store.Row) (c chunk, err error) {
				err = row.Scan(&c.file, &c.index, &c.name, &c.fileSize, &c.digest)
				return c, err
			})
			return err
		}); err != nil || len(page) == 0 {
			return list, err
		}
		for _, last = range page {
			if !blobs.Name(last.name).Valid() {
				return nil, errors.New("files: the database has an invalid blob name")
			}
			list = append(list, Blob{last.name, measureBlob(last.fileSize, last.index), last.digest})
		}
	}
}

// SetDigest stores the digest of a blob that has none.
func SetDigest(ctx context.Context, db spaces.Database, b Blob) error {
	file, _, _ := strings.Cut(b.Name, "-")
	return db.Update(ctx, func(tx *store.Tx) error {
		_, err := tx.Exec(setDigest, b.SHA256, file, b.Name)
		return err
	})
}
