// Package blobs stores the encrypted chunks of files in a [Directory] or an S3 [Bucket].
//
// Both use the same paths, so one can be copied into the other. A blob is written once under a
// random name and never changes; the database says which blobs are complete.
package blobs

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"io"
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// Store holds blobs.
type Store interface {
	// Put stores size bytes durably, and fails if the content has fewer.
	Put(ctx context.Context, name Name, content io.Reader, size int64) error
	// Get returns a blob and its size, or an error that wraps fs.ErrNotExist.
	Get(ctx context.Context, name Name) (io.ReadCloser, int64, error)
	// Remove removes a blob if it exists.
	Remove(ctx context.Context, name Name) error
	// RemoveFile removes all blobs of a file, including those of interrupted requests.
	RemoveFile(ctx context.Context, file string) error
	// List returns the sizes of the blobs whose names begin with shard, which is two hexadecimal digits.
	List(ctx context.Context, shard string) (map[Name]int64, error)
}

// Name identifies a blob as FILE-SUFFIX: the ID of its file, and 16 random bytes in hexadecimal.
type Name string

// NewName returns an unused name for a blob of a file.
func NewName(file string) Name {
	var suffix [16]byte
	rand.Read(suffix[:])
	return Name(file + "-" + hex.EncodeToString(suffix[:]))
}

// Valid reports whether the name has the form that NewName returns.
func (n Name) Valid() bool {
	file, suffix, _ := strings.Cut(string(n), "-")
	return wire.IsFileID(file) && wire.IsFileID(suffix)
}

// Path returns the location of a blob, relative to the root of a store.
func (n Name) Path() string {
	file, suffix, _ := strings.Cut(string(n), "-")
	return filePath(file) + "/" + suffix
}

// filePath spreads the files over 256 directories.
func filePath(file string) string { return file[:2] + "/" + file }

// parsePath is the inverse of Name.Path. The result is not valid for the path of anything else.
func parsePath(path string) Name {
	_, rest, _ := strings.Cut(path, "/")
	return Name(strings.Replace(rest, "/", "-", 1))
}
