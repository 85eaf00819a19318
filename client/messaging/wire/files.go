package wire

import (
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// Limits and sizes of files (docs/reference/messaging-api.md#files).
const (
	MaxFileBytes  = 2 << 30 // plaintext
	MaxFiles      = 10      // of a message; each may have a preview, which is a further upload
	ChunkBytes    = 4 << 20 // plaintext of every chunk but the last
	ChunkOverhead = 12 + 16 // nonce and tag
)

var fileSyntax = lazyregexp.New(`^[0-9a-f]{32}$`)

// IsFileID reports whether s is 16 bytes in lower-case hexadecimal.
func IsFileID(s string) bool { return fileSyntax().MatchString(s) }

// CountChunks returns the number of chunks of a file. An empty file has one.
func CountChunks(size int64) int64 { return max(1, (size+ChunkBytes-1)/ChunkBytes) }

// ChunkSize returns the plaintext size of one chunk of a file.
func ChunkSize(size, index int64) int64 { return min(ChunkBytes, size-index*ChunkBytes) }

// NewUpload starts an upload.
type NewUpload struct {
	Size int64 `json:"size" minimum:"0" doc:"Bytes of plaintext."`
}

// Upload is the state of an upload.
type Upload struct {
	Chunks   int64 `json:"chunks" doc:"Number of chunks of the file."`
	Received int64 `json:"received" doc:"Number of chunks that are stored, which is the index of the next one."`
}
