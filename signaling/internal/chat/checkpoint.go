package chat

import (
	"github.com/sotto-edge/sotto/internal/plain"
	"github.com/sotto-edge/sotto/signaling/internal/coding"
)

// Code writes the log to a checkpoint, or reads it into an empty Log.
func (l *Log) Code(c *plain.Coder) {
	plain.List(c, &l.messages, func(c *plain.Coder, m *Message) {
		plain.Text(c, &m.ID)
		plain.Text(c, &m.From)
		plain.Text(c, &m.Name)
		plain.Text(c, &m.Text)
		plain.Text(c, &m.Sealed)
		plain.Int(c, &m.At)
		plain.Int(c, &m.Edited)
		c.Bool(&m.Everywhere)
		plain.Text(c, &m.Author)
		plain.Text(c, &m.Breakout)
		if c.Reading() {
			l.textBytes += m.size()
		}
	})
	plain.Int(c, &l.lastID)
	c.Bool(&l.truncated)
}

// Code writes the restrictions to a checkpoint, or reads them.
func (r *Restrictions) Code(c *plain.Coder) { coding.Map(c, &r.disabled, (*plain.Coder).Bool) }

// archivableExtension is followed by a message ID. Its value is the message's user.
const archivableExtension = "archivable/"

// CaptureArchivable adds the archivable messages to the extensions of a checkpoint.
func (l *Log) CaptureArchivable(extensions map[string]string) {
	for _, m := range l.messages {
		if m.Archivable {
			extensions[archivableExtension+m.ID] = m.User
		}
	}
}

// RestoreArchivable is the inverse of CaptureArchivable.
func (l *Log) RestoreArchivable(extensions map[string]string) {
	for i := range l.messages {
		m := &l.messages[i]
		m.User, m.Archivable = extensions[archivableExtension+m.ID]
	}
}
