package data

import (
	"slices"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
)

// listReceivers returns the members that get a message of the channel: its recipient if it names one,
// and otherwise all others in the sender's breakout group.
func (c *incoming) listReceivers(msg []byte) []*Member {
	others := c.from.room.others(c.from)
	route, _ := e2eeformat.ReadRoute(c.label, msg)
	if route == e2eeformat.Everyone {
		return others
	}
	return slices.DeleteFunc(others, func(m *Member) bool { return m.route != route })
}
