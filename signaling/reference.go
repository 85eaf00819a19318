package signaling

import (
	"cmp"

	"github.com/sotto-edge/sotto/internal/auth/id"
)

// formatReference returns the name under which viewers know a room, because its ID would let them
// join. It is empty unless the Directory is a Rooms.
func (c *Config) formatReference(room string) string {
	if _, ok := c.Directory.(*Rooms); ok {
		return id.FormatReference(room)
	}
	return ""
}

// resolveReference returns the room ID for a reference, and any other text unchanged. The result
// must not reach the client.
func (c *Config) resolveReference(text string) string {
	if rooms, ok := c.Directory.(*Rooms); ok {
		if room, ok := rooms.ids.Resolve(text); ok {
			return room
		}
	}
	return text
}

// formatViewerClaim returns the room claim of a viewer token, which its bearer can read.
func (c *Config) formatViewerClaim(room string) string {
	if findTokens(c.Streams) == nil {
		return room
	}
	return cmp.Or(c.formatReference(room), room)
}
