package signaling

import (
	"cmp"

	"github.com/sotto-edge/sotto/internal/auth/id"
)

// resolveReference returns the room ID for a reference, and any other text unchanged. The result
// must not reach the client.
func (c *Config) resolveReference(text string) string {
	if room, ok := c.Rooms.ids.Resolve(text); ok {
		return room
	}
	return text
}

// formatViewerClaim returns the room claim of a viewer token. Its bearer can read the claim, and could
// join with the room's ID.
func formatViewerClaim(room string) string { return cmp.Or(id.FormatReference(room), room) }
