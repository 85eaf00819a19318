package client

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/pion/rtp"

	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/client/internal/audiotransport"
	irtp "github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// portTransport carries the audio of a portSession.
type portTransport interface {
	Answer(offer string) (string, error)
	WriteFrame(audioport.OutgoingFrame) error
	TakePackets([]audiotransport.Packet) []audiotransport.Packet
	DiscardPackets(before time.Time) (left int, span time.Duration)
	Close() error
}

// peerAudio is the portTransport of a caller with video: the audio of the session's PeerConnection.
type peerAudio struct {
	session  *session
	sequence uint16 // belongs to the caller of WriteFrame

	mu    sync.Mutex
	queue []audiotransport.Packet
}

// Answer implements portTransport. The PeerConnection answers by itself.
func (*peerAudio) Answer(string) (string, error) { return "", errors.ErrUnsupported }

// Close implements portTransport.
func (*peerAudio) Close() error { return nil }

// WriteFrame implements portTransport.
func (a *peerAudio) WriteFrame(f audioport.OutgoingFrame) error {
	track := a.session.media.local(wire.Microphone)
	if track == nil {
		return nil
	}
	a.sequence++
	p := &rtp.Packet{Header: rtp.Header{Version: 2, Marker: f.Marker, SequenceNumber: a.sequence, Timestamp: f.Timestamp}, Payload: f.Data}
	if f.Voice {
		f.Level |= 0x80
	}
	if id := track.ExtensionID(irtp.URIAudioLevel); id != 0 {
		if err := p.SetExtension(id, []byte{f.Level}); err != nil {
			return err
		}
	}
	return track.writePacket(0, p)
}

// TakePackets implements portTransport.
func (a *peerAudio) TakePackets(dst []audiotransport.Packet) []audiotransport.Packet {
	a.mu.Lock()
	defer a.mu.Unlock()
	dst, a.queue = append(dst, a.queue...), a.queue[:0]
	return dst
}

// DiscardPackets implements portTransport.
func (a *peerAudio) DiscardPackets(before time.Time) (left int, span time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.queue = slices.DeleteFunc(a.queue, func(p audiotransport.Packet) bool { return p.Arrived.Before(before) })
	if left = len(a.queue); left > 0 {
		span = a.queue[left-1].Arrived.Sub(a.queue[0].Arrived)
	}
	return left, span
}

// divertAudio takes the audio packets that the PeerConnection receives. It takes none if p is nil.
func (p *portSession) divertAudio(mid string, packet Packet) bool {
	if p == nil {
		return false
	}
	a, ok := p.transport.(*peerAudio)
	codec := irtp.CodecByPayloadType(packet.PayloadType)
	if !ok || codec != frame.Opus && codec != frame.RED || len(packet.Payload) == 0 {
		return false
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.queue) == queuedPackets {
		a.queue = slices.Delete(a.queue, 0, queuedPackets/2)
	}
	a.queue = append(a.queue, audiotransport.Packet{MID: mid, Timestamp: packet.Timestamp, Payload: packet.Payload, IsRED: codec == frame.RED, Arrived: packet.Arrived})
	return true
}

// setMedia follows the state of the PeerConnection. It does nothing if p is nil.
func (p *portSession) setMedia(connected bool) {
	p.updateState(func(state *audioport.State) { state.Media = connected })
}

// ReportVideo implements audioport.Session.
func (p *portSession) ReportVideo(ctx context.Context, video wire.CallerVideo) error {
	_, err := requestOn[*wire.TelephoneVideoOK](ctx, p.session, &wire.TelephoneVideo{Video: video})
	return err
}
