package files

import (
	"context"
	"errors"
	"net/http"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	countPages = Domain.Query(`SELECT COUNT(*) FROM msg_preview WHERE file = ?`)
	getPage    = Domain.Query(`SELECT data FROM msg_preview WHERE file = ? AND page = ?`)
	insertPage = Domain.Query(`INSERT INTO msg_preview (file, page, data) VALUES (?, ?, ?)`)
)

// Preview holds the encrypted page images of a document.
type Preview struct {
	Space, File string
	Pages       [][]byte
}

func needsPreview(tx *store.Tx, p Preview) (bool, error) {
	f, err := readFile(tx, p.File)
	if err != nil || f.state != sent || f.space != p.Space {
		return false, err
	}
	var pages int64
	err = tx.One(countPages, []any{p.File}, &pages)
	return pages == 0, err
}

func putPreview(e spaces.Editor, p Preview) error {
	if needed, err := needsPreview(e.Tx(), p); err != nil || !needed {
		return err
	}
	for index, data := range p.Pages {
		if index >= wire.MaxPreviewPages || len(data) == 0 || len(data) > wire.MaxPreviewPageBytes {
			return wire.Errorf(wire.CodeTooLarge, "a preview has at most %d pages of 1 to %d bytes", wire.MaxPreviewPages, wire.MaxPreviewPageBytes)
		}
		if _, err := e.Tx().Exec(insertPage, p.File, index, data); err != nil {
			return err
		}
	}
	f, err := readFile(e.Tx(), p.File)
	if err != nil {
		return err
	}
	return e.Announce(wire.Event{Type: wire.TypePreview, Sequence: f.sequence})
}

// ReadPreviewPage returns a page to a member who may download the document. It is empty if there is none.
func (s *Service) ReadPreviewPage(ctx context.Context, who Requester, c Chunk) (page wire.PreviewPage, err error) {
	err = s.cfg.Database.View(ctx, func(tx *store.Tx) error {
		if err := s.checkAccess(tx, who, c.Space, Downloads); err != nil {
			return err
		}
		f, err := readFile(tx, c.File)
		if err != nil {
			return err
		}
		if f.state != sent || f.space != c.Space {
			return errNoFile()
		}
		space, err := spaces.ReadSpace(tx, who.Account, c.Space)
		if err != nil {
			return err
		}
		switch m, err := spaces.ReadVisibleMessage(tx, space, who.Account, f.sequence); {
		case err != nil:
			return err
		case m.Content == nil: // a legal hold keeps the file
			return errNoFile()
		}
		if err := tx.One(getPage, []any{c.File, c.Index}, &page.Data); !errors.Is(err, store.ErrNone) {
			return err
		}
		return nil
	})
	return page, err
}

// RegisterPreviews adds the operation that reads previews to the API.
func (s *Service) RegisterPreviews(server *api.Server) {
	api.Register(server, api.Operation("get-preview-page", http.MethodGet, "/spaces/{space}/files/{file}/previews/{index}", "Get a page of a document's preview"),
		func(ctx context.Context, _ string, in *inChunk) (*api.Body[wire.PreviewPage], error) {
			return api.Reply(s.ReadPreviewPage(ctx, in.requester(), in.chunk()))
		})
}
