package files

import (
	"context"
	"io"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
)

// Procedures of the content link.
const (
	// ReadChunk returns the ciphertext of a chunk, also of a file that only a legal hold or a feed keeps.
	ReadChunk contentlink.Procedure[wire.ChunkRef, []byte] = "files/chunk"
	// NeedsPreview reports whether a file exists and has no preview.
	NeedsPreview contentlink.Procedure[Preview, bool] = "files/needs-preview"
	// PutPreview stores the preview of a file unless it has one, and notifies the members.
	PutPreview contentlink.Procedure[Preview, struct{}] = "files/preview"
)

// RegisterLink serves the procedures of plaintext services.
func (s *Service) RegisterLink(router *contentlink.Router, editor spaces.Spaces) {
	ReadChunk.Handle(router, func(ctx context.Context, ref wire.ChunkRef) ([]byte, error) {
		if ref.Index < 0 {
			return nil, errNoFile()
		}
		content, _, err := s.OpenRetainedChunk(ctx, Chunk(ref))
		if err != nil {
			return nil, err
		}
		defer content.Close()
		return io.ReadAll(content)
	})
	NeedsPreview.Handle(router, contentlink.View(s.cfg.Database, needsPreview))
	PutPreview.Handle(router, func(ctx context.Context, p Preview) (struct{}, error) {
		return struct{}{}, editor.Maintain(ctx, p.Space, func(e spaces.Editor) error { return putPreview(e, p) })
	})
}
