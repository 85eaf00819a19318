package reaction

import (
	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/signaling/internal/coding"
)

// Code writes the board to a checkpoint, or reads it.
func (b *Board) Code(c *plain.Coder) {
	coding.Map(c, &b.signals, func(c *plain.Coder, s *Signals) {
		plain.Int(c, &s.HandRaisedAt)
		c.Bool(&s.Spotlight)
	})
	plain.Int(c, &b.lastRaisedAt)
}
