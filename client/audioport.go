package client

import (
	"cmp"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/pion/webrtc/v4"

	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/client/internal/audiotransport"
	"github.com/sotto-edge/sotto/client/internal/e2ee"
	"github.com/sotto-edge/sotto/internal/media/rtpframe"
	"github.com/sotto-edge/sotto/perc/frame"
	"github.com/sotto-edge/sotto/perc/sframe"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// audioTransports lets the callers of one meeting share a transport.
var audioTransports audiotransport.Pool

// portSession replaces the PeerConnection of a client that joined with an audioport.Port. It
// implements audioport.Session.
type portSession struct {
	session   *session
	transport portTransport
	encryptor *e2ee.Encryptor // nil without Config.E2EE
	keys      e2ee.KeyIDs
	subscriptionSet

	transportKey string // for wire.Join

	mu    sync.Mutex
	state audioport.State
	ended bool
	slots []wire.Slot

	// These belong to the caller of ReadFrames.
	readers   map[string]*slotReader // by MID
	packets   []audiotransport.Packet
	assembled []rtpframe.Frame
}

type slotReader struct {
	slot      wire.Slot
	assembler rtpframe.Assembler
	decryptor *e2ee.Decryptor
}

var peerConnectionStates = map[wire.MediaState]webrtc.PeerConnectionState{
	wire.MediaConnecting:   webrtc.PeerConnectionStateConnecting,
	wire.MediaConnected:    webrtc.PeerConnectionStateConnected,
	wire.MediaDisconnected: webrtc.PeerConnectionStateDisconnected,
	wire.MediaFailed:       webrtc.PeerConnectionStateFailed,
}

// scaleQueue shortens a queue for a client with a port. A gateway has many, which read their events at once.
func scaleQueue(length int, port *audioport.Port) int {
	if port != nil {
		return length / 4
	}
	return length
}

func newPortSession(s *session) *portSession {
	p := &portSession{session: s, readers: map[string]*slotReader{}, subscriptionSet: subscriptionSet{owner: s, requested: map[string]bool{}}}
	p.state = audioport.State{Session: p, Signaling: true, Started: s.encryption == nil}
	if s.encryption != nil {
		p.encryptor, p.keys = e2ee.NewEncryptor(s.encryption.group, wire.Microphone), s.encryption.group.Keys
	}
	if s.port.PeerConnection {
		p.transport = &peerAudio{session: s}
		return p
	}
	endpoint := audioTransports.Open(s.base.Host+"/"+s.cfg.Room, audiotransport.Config{
		Log:    s.log,
		OnPath: func(server netip.AddrPort) { s.path.selectServer(serverAddress{server.Addr().String(), server.Port()}) },
		OnState: func(to wire.MediaState) {
			p.updateState(func(state *audioport.State) { state.Media = to == wire.MediaConnected })
			s.media.changeState(peerConnectionStates[to])
		},
	})
	p.transport, p.transportKey = endpoint, endpoint.TransportKey()
	return p
}

// updateState publishes a new state, with the roster as it is now. It does nothing if p is nil.
func (p *portSession) updateState(change func(*audioport.State)) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.ended {
		return
	}
	state, room := &p.state, p.session.room
	change(state)
	if state.Participant == "" {
		state.Room, state.Participant = room.self.Room, room.self.Participant
		state.InGroup = p.encryptor != nil && !e2ee.IsPlaintextConnector(room.self, p.session.connector)
	}
	_, state.Breakout = room.breakouts()
	state.Muted = true
	room.change(state.Participant, func(self *wire.Participant) { state.Muted = audioport.IsMuted(self) })
	p.session.port.Store(new(*state))
}

func (p *portSession) setSignaling(connected bool) {
	p.updateState(func(state *audioport.State) { state.Signaling = connected })
}

func (p *portSession) setStarted(started bool) {
	p.updateState(func(state *audioport.State) { state.Started = started })
}

// handleEvent takes an event after the roster has. It does nothing if p is nil.
func (p *portSession) handleEvent(event wire.Event) {
	if p == nil {
		return
	}
	switch e := event.(type) {
	case *wire.Slots:
		p.mu.Lock()
		p.slots = e.Slots
		p.mu.Unlock()
	case *wire.Removed, *wire.Closing:
		p.withdrawState()
	case *wire.Joined, *wire.Updated, *wire.Left, *wire.Moved, *wire.TrackAdded, *wire.TrackRemoved, *wire.TrackMuted:
		p.renewSubscriptions(p.session.room.takeFresh())
		p.updateState(func(*audioport.State) {})
	}
}

func (p *portSession) withdrawState() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ended = true
	p.session.port.Store(nil)
}

func (p *portSession) close() error {
	p.withdrawState()
	return p.transport.Close()
}

// ListParticipants implements audioport.Session.
func (p *portSession) ListParticipants(breakout string) []wire.Participant {
	participants := p.session.room.snapshot()
	if _, current := p.session.room.breakouts(); current != breakout {
		return nil
	}
	return participants
}

// SendKey implements audioport.Session.
func (p *portSession) SendKey() audioport.KeyID {
	if p.encryptor == nil {
		return audioport.Plaintext
	}
	return p.keys.FindSendKey()
}

// HoldsKey implements audioport.Session.
func (p *portSession) HoldsKey(key audioport.KeyID, now time.Time) bool {
	if p.encryptor == nil {
		return key == audioport.Plaintext
	}
	return p.keys.HoldsKey(key, now)
}

// WriteFrame implements audioport.Session.
func (p *portSession) WriteFrame(f audioport.OutgoingFrame) (err error) {
	if p.encryptor != nil {
		if f.Data, err = p.encryptor.Encrypt(frame.Opus, f.Data); err != nil || f.Data == nil {
			return err
		}
	}
	return p.transport.WriteFrame(f)
}

// DiscardPackets implements audioport.Session.
func (p *portSession) DiscardPackets(before time.Time) (int, time.Duration) {
	return p.transport.DiscardPackets(before)
}

// ReadFrames implements audioport.Session.
func (p *portSession) ReadFrames(frames []audioport.IncomingFrame) []audioport.IncomingFrame {
	p.packets = p.transport.TakePackets(p.packets[:0])
	for _, packet := range p.packets {
		r, codec := p.findReader(packet.MID), frame.Opus
		if packet.IsRED {
			codec = frame.RED
		}
		p.assembled = r.assembler.Add(p.assembled[:0], rtpframe.Packet{
			Timestamp: packet.Timestamp, Payload: packet.Payload, Codec: codec, Arrived: packet.Arrived,
		})
		for _, in := range p.assembled {
			if f, ok := r.decryptFrame(in, p.keys); ok {
				frames = append(frames, f)
			}
		}
	}
	return frames
}

func (p *portSession) findReader(mid string) *slotReader {
	slot := wire.Slot{MID: mid}
	p.mu.Lock()
	if i := slices.IndexFunc(p.slots, func(s wire.Slot) bool { return s.MID == mid }); i >= 0 {
		slot = p.slots[i]
	}
	p.mu.Unlock()
	r := p.readers[mid]
	if r != nil && r.slot == slot {
		return r
	}
	r = &slotReader{slot: slot}
	if s := p.session; s.encryption != nil {
		track, _ := s.room.track(slot.Track)
		claimed := e2ee.Origin{Participant: cmp.Or(s.room.publisherOf(slot.Track), slot.Participant), Source: track.Source}
		r.decryptor = e2ee.NewDecryptor(s.encryption.group, claimed, s.link.isConnected)
	}
	p.readers[mid] = r
	return r
}

func (r *slotReader) decryptFrame(in rtpframe.Frame, keys e2ee.KeyIDs) (audioport.IncomingFrame, bool) {
	f := audioport.IncomingFrame{
		Data: in.Data, Timestamp: in.Timestamp, Arrived: in.Arrived,
		MID: r.slot.MID, Track: r.slot.Track, Participant: r.slot.Participant, Key: audioport.Plaintext,
	}
	if r.decryptor == nil {
		return f, true
	}
	data, origin, encrypted := r.decryptor.Decrypt(e2ee.Input{Codec: frame.Opus, Data: in.Data, Redundant: in.Redundant, Arrived: in.Arrived})
	if f.Data, f.Participant = data, origin.Participant; encrypted {
		header, _, _ := sframe.ParseHeader(in.Data) // it has been authenticated
		f.Key, f.KID, f.Counter = keys.FindKey(header.KID), header.KID, header.Counter
	}
	return f, len(data) > 0 && f.Key != audioport.KeyID{}
}
