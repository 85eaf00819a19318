package envelope

import (
	"strings"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/format/mailaddress"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// The number of characters of Message.Username that readers keep.
const (
	maxUsername   = 80
	maxMailAuthor = 320 // no address is cut
)

// AllowsKey reports whether a KMS key may protect content in the context. A source's key protects only
// that source's unedited messages outside threads, and a source uses no other key.
func (c Context) AllowsKey(key kmswire.Key) bool {
	if !kmswire.IsSource(key.User) {
		return !kmswire.IsSource(c.Sender)
	}
	return c.Sender == key.User && c.Purpose == ForMessage && c.Thread == 0 && c.Revision == 0
}

// OpenChecked is Open for readers of a space. It refuses a key that the context does not allow. Of a
// source's message it keeps only the text and the files of mail, and sets Message.Webhook.
func OpenChecked(key kmswire.Key, in Context, data []byte, content any) error {
	if !in.AllowsKey(key) {
		return ErrAuthentication
	}
	if err := Open(key.Material.Expose(), in, data, content); err != nil {
		return err
	}
	if m, isMessage := content.(*Message); isMessage && kmswire.IsSource(key.User) {
		username, limit := []rune(m.Username), maxMailAuthor
		name, isMail := strings.CutSuffix(key.Client, mailaddress.KeySuffix)
		if !isMail {
			m.Files, limit = nil, maxUsername
		}
		sender := wire.WebhookSender{Name: name, Username: string(username[:min(len(username), limit)]), Mail: isMail}
		*m = Message{Text: m.Text, Files: m.Files, Webhook: &sender}
	}
	return nil
}
