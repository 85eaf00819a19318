package chat

import (
	"github.com/sotto-edge/sotto/internal/format/plain"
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

// Visit calls visit for each message. It may set the fields that Code leaves out.
func (l *Log) Visit(visit func(id string, m *Message)) {
	for i := range l.messages {
		visit(l.messages[i].ID, &l.messages[i])
	}
}
