package envelope

// ForPreview is the purpose of a Page.
const ForPreview = "preview"

// Page is the plaintext of one page of a document preview.
type Page struct {
	Image []byte `json:"image"` // JPEG
	Pages int    `json:"pages"` // number of pages of the preview
}

func (b Blob) pageContext(index int) Context {
	return Context{Purpose: ForPreview, Message: b.ID, Thread: int64(index)}
}

// SealPage encrypts a page under the key of its document, so that it has the same readers.
func (b Blob) SealPage(index int, page Page) ([]byte, error) {
	return Seal(b.Key, b.pageContext(index), page)
}

// OpenPage decrypts the page at an index.
func (b Blob) OpenPage(index int, data []byte) (page Page, err error) {
	err = Open(b.Key, b.pageContext(index), data, &page)
	return page, err
}
