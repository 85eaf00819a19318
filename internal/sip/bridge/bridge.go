// Package bridge connects a telephone's PCM audio to a meeting: it publishes the caller as Opus and
// mixes the other participants.
//
// Start with [NewHub], once per process. Join the meeting with a configuration that [Configure] has
// prepared, pass the client to [Hub.Attach], and call [Bridge.ProcessFrame] every 20 ms.
package bridge

import (
	"errors"
	"sync/atomic"

	"github.com/sotto-edge/sotto/client"
)

// Configure sets the media fields of a client's configuration: it publishes a microphone track and
// receives audio only.
func Configure(cfg *client.Config) {}

// Counters are the metrics of all bridges of a Hub, for obs.Expose.
type Counters struct {
	FramesEncoded atomic.Uint64 `metric:"frames_encoded_total" help:"Opus frames encoded for meetings."`
}

// Hub lets the bridges of a process share the decoding of the tracks that they receive.
type Hub struct{ counters Counters }

// NewHub returns an empty hub.
func NewHub() *Hub { return &Hub{} }

// Counters returns the hub's metrics.
func (h *Hub) Counters() *Counters { return &h.counters }

// Attach starts a bridge for a joined client, at a sample rate of 8000 or 16000 Hz. The bridge
// consumes the client's Streams and writes its microphone track. Events, mute requests and closing
// the client remain the application's job.
func (h *Hub) Attach(c *client.Client, sampleRate int) (*Bridge, error) {
	return nil, errors.ErrUnsupported
}

// Bridge is one caller's audio in a meeting.
type Bridge struct{}

// ProcessFrame publishes in, and overwrites out with the mix of the other participants. Both are
// 20 ms long. It does not block, and implements rtpleg.Processor.
func (b *Bridge) ProcessFrame(in, out []int16) {}

// SetMuted stops or resumes publishing the caller's audio. It does not change the roster.
func (b *Bridge) SetMuted(muted bool) {}

// Close detaches the bridge. ProcessFrame does nothing afterwards.
func (b *Bridge) Close() {}
