// Package captionhook connects signaling to the captions connectors, outside its released API.
package captionhook

import (
	"context"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// Connectors reaches the captions connectors.
type Connectors interface {
	QueryCaptioners(ctx context.Context) wire.CaptionerQueryOK
	// StartCaptioner has a connector join a room. sponsor is the participant whose client adds it to
	// the MLS group, and empty if the meeting is not end-to-end encrypted.
	StartCaptioner(ctx context.Context, room, sponsor string, q wire.CaptionerStart) error
}

// Hook is embedded in a signaling.Policy. Set Connectors before the first connection.
type Hook struct{ Connectors Connectors }

// GetCaptioners returns nil if there are none.
func (h *Hook) GetCaptioners() Connectors { return h.Connectors }
