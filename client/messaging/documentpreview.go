package messaging

import (
	"context"
	"fmt"
	"net/http"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// PreviewEvent reports that [Space.DocumentPreview] has pages for a file of a message. A client that
// is offline misses it.
type PreviewEvent struct {
	Space    string
	Sequence int64
}

func (*PreviewEvent) isEvent() {}

// DocumentPreview returns JPEG images of the first pages of a PDF file or an office document. It
// returns none until the organization's preview service has rendered the file.
func (s *Space) DocumentPreview(ctx context.Context, file File) (images [][]byte, err error) {
	for index, pages := 0, 1; index < min(pages, wire.MaxPreviewPages); index++ {
		var sealed wire.PreviewPage
		if err := s.client.api.call(ctx, http.MethodGet, fmt.Sprintf("%s/previews/%d", s.filePath(file), index), nil, &sealed); err != nil || len(sealed.Data) == 0 {
			return nil, err
		}
		page, err := file.blob().OpenPage(index, sealed.Data)
		if err != nil {
			return nil, fmt.Errorf("%w: preview page %d: %w", ErrUnreadable, index, err)
		}
		images, pages = append(images, page.Image), page.Pages
	}
	return images, nil
}
