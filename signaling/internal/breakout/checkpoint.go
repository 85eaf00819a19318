package breakout

import (
	"time"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/signaling/internal/coding"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Code writes the set to a checkpoint, or reads it.
func (s *Set) Code(c *plain.Coder) {
	plain.List(c, &s.rooms, func(c *plain.Coder, b *wire.Breakout) {
		plain.Text(c, &b.ID)
		plain.Text(c, &b.Name)
	})
	plain.Int(c, &s.lastID)
	coding.Map(c, &s.assigned, plain.Text[string])
	coding.Time(c, &s.endsAt) // clients count down to it
}

// Deadline returns the time of the last SetDeadline.
func (s *Set) Deadline() time.Time { return s.endsAt }
