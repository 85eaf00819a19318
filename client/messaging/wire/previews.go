package wire

// Names and limits of document previews (docs/operate/messaging.md#show-previews-of-documents).
const (
	PreviewService = "preview"
	// TypePreview is the event that the files of the message Event.Sequence have new previews.
	TypePreview = "preview"

	MaxPreviewPages     = 3
	MaxPreviewPageBytes = 704 << 10 // ciphertext of the largest image, in base64
)

// PreviewPage is the encrypted image of one page of a document.
type PreviewPage struct {
	Data []byte `json:"data,omitempty" doc:"Nonce, ciphertext and tag. Absent if there is no such page."`
}
