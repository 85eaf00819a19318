package messaging

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"path"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// MaxFileSize is the size of the largest file, in bytes.
const MaxFileSize = wire.MaxFileBytes

// chunkTimeout allows for a link of about 60 kbit/s.
const chunkTimeout = 10 * time.Minute

// File describes an attachment. It contains the file's key. To resume an upload in another process,
// store it as a secret.
type File struct {
	ID   string
	Key  [32]byte
	Size int64
	// Name and Type are chosen by the sender. Do not use the name as a path without checking it.
	Name string
	Type string
	// Preview is a small JPEG image of the file, or nil. Width and Height are set in a preview only.
	Preview       *File
	Width, Height int
}

// NewFile returns a File with a new ID and key, and with the media type of the name's extension.
func NewFile(name string, size int64) File {
	var id [16]byte
	rand.Read(id[:])
	f := File{ID: hex.EncodeToString(id[:]), Size: size, Name: name}
	f.Type, _, _ = mime.ParseMediaType(mime.TypeByExtension(path.Ext(name))) // empty if unknown
	rand.Read(f.Key[:])
	return f
}

func (f File) blob() envelope.Blob { return envelope.Blob{ID: f.ID, Key: f.Key[:], Size: f.Size} }

func encodeFiles(files []File) (out []envelope.File) {
	for _, f := range files {
		encoded := envelope.File{Blob: f.blob(), Name: f.Name, Type: f.Type}
		if p := f.Preview; p != nil {
			encoded.Preview = &envelope.Preview{Blob: p.blob(), Width: p.Width, Height: p.Height}
		}
		out = append(out, encoded)
	}
	return out
}

// decodeFiles omits malformed files and previews.
func decodeFiles(files []envelope.File) (out []File) {
	for _, f := range files[:min(len(files), wire.MaxFiles)] {
		if !f.Valid() {
			continue
		}
		decoded := File{ID: f.ID, Key: [32]byte(f.Key), Size: f.Size, Name: f.Name, Type: f.Type}
		if p := f.Preview; p != nil && p.Valid() {
			decoded.Preview = &File{ID: p.ID, Key: [32]byte(p.Key), Size: p.Size, Type: previewType, Width: p.Width, Height: p.Height}
		}
		out = append(out, decoded)
	}
	return out
}

func listUploads(files []File) (ids []string) {
	for _, f := range files {
		if ids = append(ids, f.ID); f.Preview != nil {
			ids = append(ids, f.Preview.ID)
		}
	}
	return ids
}

func (s *Space) filePath(f File) string { return s.path() + "/files/" + f.ID }

func formatChunkPath(filePath string, index int64) string {
	return fmt.Sprintf("%s/chunks/%d", filePath, index)
}

// Upload encrypts and stores the content of a file from [NewFile], for use in [Draft.Files] within 24
// hours. If the content is a JPEG, PNG or GIF image, it also stores a preview and sets file.Preview.
//
// Upload repeats failed requests until the context ends. Called again with the same file and
// content, it resumes. progress, which may be nil, receives the number of bytes stored.
func (s *Space) Upload(ctx context.Context, file *File, content io.ReaderAt, progress func(stored int64)) error {
	if err := s.uploadBlob(ctx, *file, content, progress); err != nil || file.Preview != nil {
		return err
	}
	preview, jpeg := makePreview(io.NewSectionReader(content, 0, file.Size))
	if jpeg == nil {
		return nil
	}
	if err := s.uploadBlob(ctx, preview, bytes.NewReader(jpeg), nil); err != nil {
		return err
	}
	file.Preview = &preview
	return nil
}

func (s *Space) uploadBlob(ctx context.Context, file File, content io.ReaderAt, progress func(int64)) error {
	var state wire.Upload
	if err := s.client.api.call(ctx, http.MethodPut, s.filePath(file), wire.NewUpload{Size: file.Size}, &state); err != nil {
		return err
	}
	buffer := make([]byte, wire.ChunkSize(file.Size, 0))
	chunks := wire.CountChunks(file.Size)
	for index := min(max(state.Received, 0), chunks); ; index++ {
		if progress != nil {
			progress(min(file.Size, index*wire.ChunkBytes))
		}
		if index == chunks {
			return nil
		}
		plaintext := buffer[:wire.ChunkSize(file.Size, index)]
		if n, err := content.ReadAt(plaintext, index*wire.ChunkBytes); n < len(plaintext) {
			return fmt.Errorf("messaging: read byte %d of %d: %w", index*wire.ChunkBytes+int64(n), file.Size, err)
		}
		data, err := file.blob().SealChunk(index, plaintext)
		if err != nil {
			return err
		}
		if _, err := s.client.api.transferChunk(ctx, http.MethodPut, formatChunkPath(s.filePath(file), index), data); err != nil {
			return err
		}
	}
}

// CancelUpload removes a file that has not been sent, and frees its quota.
func (s *Space) CancelUpload(ctx context.Context, file File) error {
	for _, id := range listUploads([]File{file}) {
		if err := s.client.api.call(ctx, http.MethodDelete, s.filePath(File{ID: id}), nil, nil); err != nil {
			return err
		}
	}
	return nil
}

// OpenFile returns the content of a message's file or preview. The reader downloads one chunk at a
// time under the context and returns only authenticated bytes; seek in it to resume a download. Its
// error wraps ErrUnreadable if the stored file was modified.
func (s *Space) OpenFile(ctx context.Context, file File) *io.SectionReader {
	return io.NewSectionReader(&fileReader{file: file, fetch: func(index int64) ([]byte, error) {
		return s.client.api.transferChunk(ctx, http.MethodGet, formatChunkPath(s.filePath(file), index), nil)
	}}, 0, file.Size)
}

// fileReader decrypts a file, and caches the last chunk.
type fileReader struct {
	file  File
	fetch func(index int64) ([]byte, error)

	mu        sync.Mutex
	index     int64
	plaintext []byte
}

// ReadAt implements io.ReaderAt for ranges within the file.
func (r *fileReader) ReadAt(p []byte, offset int64) (n int, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for n < len(p) {
		position := offset + int64(n)
		if index := position / wire.ChunkBytes; r.plaintext == nil || index != r.index {
			data, err := r.fetch(index)
			if err != nil {
				return n, err
			}
			if r.plaintext, err = r.file.blob().OpenChunk(index, data); err != nil {
				return n, fmt.Errorf("%w: chunk %d: %w", ErrUnreadable, index, err)
			}
			r.index = index
		}
		n += copy(p[n:], r.plaintext[position%wire.ChunkBytes:])
	}
	return n, nil
}

// transferChunk sends or receives one chunk, with retries.
func (t *transport) transferChunk(ctx context.Context, method, path string, body []byte) (received []byte, err error) {
	err = retry(ctx, func() error {
		ctx, cancel := context.WithTimeout(ctx, chunkTimeout)
		defer cancel()
		request, err := http.NewRequestWithContext(ctx, method, t.url+path, bytes.NewReader(body))
		if err != nil {
			return permanent{err}
		}
		request.Header.Set("Content-Type", "application/octet-stream")
		response, err := t.http.RoundTrip(request)
		if err != nil {
			return err
		}
		const limit = wire.ChunkBytes + wire.ChunkOverhead + 1 // a longer chunk fails authentication
		buffer := bytes.NewBuffer(make([]byte, 0, min(max(response.ContentLength, 0), limit)+bytes.MinRead))
		_, err = buffer.ReadFrom(io.LimitReader(response.Body, limit))
		if err := errors.Join(err, response.Body.Close()); err != nil {
			return err
		}
		received = buffer.Bytes()
		return parseRefusal(response, received)
	})
	return received, err
}
