package messaging

import (
	"io"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/internal/media/thumbnail"
)

const (
	previewType    = "image/jpeg"
	maxImagePixels = 50_000_000 // a larger image gets no preview
)

// makePreview returns the description and the content of a preview, or nil for content that is not
// a supported image.
func makePreview(content *io.SectionReader) (File, []byte) {
	image := thumbnail.Render(content, maxImagePixels, envelope.MaxPreviewBytes)
	if image.JPEG == nil {
		return File{}, nil
	}
	preview := NewFile("", int64(len(image.JPEG)))
	preview.Type, preview.Width, preview.Height = previewType, image.Width, image.Height
	return preview, image.JPEG
}
