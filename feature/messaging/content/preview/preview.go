// Package preview implements the plaintext service that renders the first pages of documents
// (docs/operate/messaging.md#show-previews-of-documents).
//
// List [Definition] in the content process, and have the command [ConfineCommand] call [Confine].
//
// Guarantees:
//   - A converter cannot read the keys of the process or reach the network, and its time and memory
//     are limited. Where that cannot be enforced, the service does not start.
//   - A preview leaves the process only encrypted under the key of its document.
package preview

import (
	"context"
	"errors"
	"io"
	"sync"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/files"
	"github.com/sotto-edge/sotto/kms/keyring"
)

const (
	maxDocumentBytes = 50 << 20
	maxFailed        = 4096
)

// Definition is the preview service.
var Definition = content.Definition{Name: wire.PreviewService, Type: keyring.Documents, New: func(env content.Env) (content.Service, error) {
	renderer, err := newRenderer(env.Dir)
	if err != nil {
		return content.Service{}, err
	}
	if renderer.office == "" {
		env.Log.Info("LibreOffice is not installed; only PDF files get previews")
	}
	s := &service{env: env, renderer: renderer, failed: map[string]bool{}}
	return content.Service{Consume: s.consume}, nil
}}

type service struct {
	env      content.Env
	renderer *renderer

	mu     sync.Mutex      // held during a conversion, so that one runs at a time
	failed map[string]bool // IDs of the documents that could not be rendered
}

func (s *service) consume(ctx context.Context, batch contentlink.Batch) error {
	for _, m := range batch.Messages.Messages {
		plaintext, err := s.env.Keys.OpenMessage(ctx, batch.Space, m)
		if errors.Is(err, content.ErrUnreadable) {
			continue
		} else if err != nil {
			return err
		}
		for _, f := range content.ListFiles(plaintext) {
			if f.Size > 0 && f.Size <= maxDocumentBytes && s.renderer.supports(f.Name) {
				if err := s.makePreview(ctx, batch.Space, f); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// makePreview fails only if repeating it can help.
func (s *service) makePreview(ctx context.Context, space string, f envelope.File) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	preview := files.Preview{Space: space, File: f.ID}
	if needed, err := files.NeedsPreview.Call(ctx, s.env.Core, preview); err != nil || !needed || s.failed[f.ID] {
		return err
	}
	images, err := s.renderer.render(ctx, f.Name, func(w io.Writer) error { return content.Download(ctx, s.env, space, f.Blob, w) })
	if errors.Is(err, errConversion) || errors.Is(err, content.ErrFileGone) || errors.Is(err, content.ErrUnreadable) {
		if len(s.failed) >= maxFailed {
			clear(s.failed)
		}
		s.failed[f.ID] = true
		s.env.Log.Warn("document has no preview", "space", space, "file", f.ID, "err", err)
		return nil
	} else if err != nil {
		return err
	}
	for index, image := range images {
		sealed, err := f.SealPage(index, envelope.Page{Image: image, Pages: len(images)})
		if err != nil {
			return err
		}
		preview.Pages = append(preview.Pages, sealed)
	}
	_, err = files.PutPreview.Call(ctx, s.env.Core, preview)
	return err
}
