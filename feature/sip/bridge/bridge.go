// Package bridge connects the PCM audio of telephones to meetings.
//
// Start with [NewHub], once per process. Join each caller's client with the context of [Prepare], and
// pass its port to [Hub.Attach]. Every 20 ms, call [Hub.Advance] and then [Bridge.ProcessFrame] of each
// caller.
//
// The callers in one room of a meeting form a group. The group receives, decrypts and decodes the
// other participants once, and its callers hear each other directly.
//
// Guarantees:
//   - A caller hears a frame only if its own session holds the frame's key. The server's names for
//     rooms and tracks therefore cannot direct plaintext to anyone else.
//   - A caller hears and is heard only while its media connection is up and the roster lists it, and
//     is not heard while the roster lists it as muted. It never hears itself.
//   - Only speech is encoded, and that of at most three callers of a group. Each sends with its own
//     key, on its own track, with audio levels (RFC 6464).
//   - The departure of a caller does not interrupt the audio of the others.
//   - [Hub.AdjustTalkers] limits the newest groups first, and never a group with an emergency call.
package bridge

import (
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Prepare sets the media fields of a client's configuration, and returns the port for Hub.Attach.
func Prepare(cfg *client.Config) *audioport.Port {
	cfg.Publish = []client.Publication{{Source: wire.Microphone}}
	cfg.AutoSubscribe, cfg.AutoSubscribeAudio, cfg.NoFeedback = false, false, true
	cfg.AudioPort = new(audioport.Port)
	return cfg.AudioPort
}

// Bridge is one caller's audio in a meeting. It is safe for concurrent use.
type Bridge struct {
	hub        *Hub
	port       *audioport.Port
	sampleRate int
	muted      atomic.Bool

	isEmergency func() bool

	mu       sync.Mutex // taken before the locks of the hub and the group
	closed   bool
	detector speechDetector
	state    *audioport.State // as of the last frame
	member   *member          // nil while the client has no session
	shared   *codec.SharedStream
}

// Attach starts a bridge at a sample rate of 8000 or 16000 Hz. Events, mute requests and closing the
// client remain the application's job. isEmergency is called during frames, and must not block.
func (h *Hub) Attach(port *audioport.Port, sampleRate int, isEmergency func() bool) (*Bridge, error) {
	if sampleRate != codec.Narrowband && sampleRate != codec.Wideband {
		return nil, fmt.Errorf("bridge: unsupported sample rate %d Hz", sampleRate)
	}
	return &Bridge{hub: h, port: port, sampleRate: sampleRate, isEmergency: isEmergency}, nil
}

// ProcessFrame publishes in, and overwrites out with the mix of the other participants over comfort
// noise. Both are 20 ms long. It does not block, and implements rtpleg.Processor.
func (b *Bridge) ProcessFrame(in, out []int16) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return
	}
	heard := b.detector.classifyFrame(in)
	if b.followSession(b.port.Load()); b.member == nil {
		clear(out)
		return
	}
	b.shared = b.member.group.processFrame(b.member, heard, in, out)
}

// SharedStream returns the mix of the group's silent callers if the last frame came from it and its
// encoding is worth sharing, and otherwise nil.
func (b *Bridge) SharedStream() *codec.SharedStream {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.shared
}

// SetMuted stops or resumes publishing the caller's audio. It does not change the roster.
func (b *Bridge) SetMuted(muted bool) { b.muted.Store(muted) }

// Close detaches the bridge. ProcessFrame does nothing afterwards.
func (b *Bridge) Close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.closed = true
	b.followSession(nil)
}

// followSession moves the caller to the group of its session.
func (b *Bridge) followSession(state *audioport.State) {
	if state == b.state {
		return
	}
	b.state = state
	if b.member != nil && !b.member.matches(state) {
		b.hub.removeMember(b.member)
		b.member, b.shared = nil, nil
	}
	if b.member == nil && state != nil {
		b.member = b.hub.addMember(b, state)
	}
}
