package broadcast

import "github.com/sotto-edge/sotto/internal/format/plain"

// Code writes the state to a checkpoint, or reads it.
func (s *State) Code(c *plain.Coder) {
	c.Bool(&s.blocked)
	plain.Text(c, &s.speaker)
	plain.Text(c, &s.video)
}

// MarkUnknown records that the viewer may or may not receive a track, so that the next Reconcile
// either subscribes to it or unsubscribes from it.
func (s Subscriptions) MarkUnknown(track string) { s[track] = false }
