package client

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/pion/rtcp"
	"github.com/pion/rtp"
	"github.com/pion/sdp/v3"
	"github.com/pion/webrtc/v4"

	"github.com/sotto-edge/sotto/client/internal/packetizer"
	irtp "github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// queuedFeedback is how much RTCP about one track waits for a reader.
const queuedFeedback = 256

// LocalTrack is a track that the client publishes.
type LocalTrack struct {
	publication Publication // Muted is that at the start of the current session
	source      wire.Source
	codec       irtp.Codec
	id          atomic.Pointer[string]
	wanted      atomic.Int32 // layers that are of use to anybody; 0: all

	keys     chan struct{}
	feedback *queue[rtcp.Packet]
	bound    atomic.Pointer[binding] // nil before the first answer
	ended    atomic.Bool

	frames frameWriter
}

func newLocalTrack(p Publication) (*LocalTrack, error) {
	codec, kind := irtp.VP8, irtp.KindVideo
	if p.Source == wire.Microphone || p.Source == wire.ScreenAudio {
		codec, kind = irtp.Opus, irtp.KindAudio
	}
	if p.Codec != "" {
		codec = irtp.ParseCodec(p.Codec)
	}
	if !packetizer.Supports(codec) || codec.Kind() != kind || strings.Contains(p.Codec, "/") {
		return nil, fmt.Errorf("client: codec %q is not supported for source %s", p.Codec, p.Source)
	}
	return &LocalTrack{publication: p, source: p.Source, codec: codec, keys: make(chan struct{}, 1), feedback: newQueue[rtcp.Packet](queuedFeedback)}, nil
}

// ID returns the track ID, or "" until the server has assigned one. A rejoin changes it.
func (t *LocalTrack) ID() string {
	if id := t.id.Load(); id != nil {
		return *id
	}
	return ""
}

// Source returns the track's source, such as the camera or the microphone.
func (t *LocalTrack) Source() wire.Source { return t.source }

// KeyFrames returns a channel that signals key frame requests from subscribers. Pending requests
// are coalesced.
func (t *LocalTrack) KeyFrames() <-chan struct{} { return t.keys }

// Feedback returns the channel of RTCP packets about the track: NACKs, receiver reports and
// transport-wide feedback. The client's interceptors have already processed them. The channel is
// closed when the track ends.
func (t *LocalTrack) Feedback() <-chan rtcp.Packet { return t.feedback.ch }

// Layers returns the number of layers: 0 until the track is negotiated, and 1 without simulcast.
func (t *LocalTrack) Layers() int {
	if b := t.bound.Load(); b != nil {
		return len(b.layers)
	}
	return 0
}

// Wanted returns the number of layers, counted from the lowest, that subscribers currently need.
// Higher layers are not sent and need not be encoded. A *wire.Demand event reports each change. A
// layer that resumes must start with a key frame.
func (t *LocalTrack) Wanted() int {
	if n := int(t.wanted.Load()); n > 0 {
		return min(n, t.Layers())
	}
	return t.Layers()
}

// SSRCs returns the track's SSRCs, lowest resolution first, without the RTX SSRCs.
func (t *LocalTrack) SSRCs() []uint32 {
	b := t.bound.Load()
	if b == nil {
		return nil
	}
	var out []uint32
	for _, e := range b.sender.GetParameters().Encodings {
		out = append(out, uint32(e.SSRC))
	}
	return out
}

// ExtensionID returns the ID of an RTP header extension, or 0 if it was not negotiated.
func (t *LocalTrack) ExtensionID(uri string) uint8 {
	if b := t.bound.Load(); b != nil {
		return b.ids[uri]
	}
	return 0
}

// WriteRTP sends one RTP packet. The caller sets the sequence number, timestamp, marker, extensions
// and payload; WriteRTP sets the SSRC and payload type. Until media is connected, packets are
// dropped without an error. It fails on an encrypting client, because only whole frames can be
// encrypted: use WriteFrame, or join with Config.Plaintext.
func (t *LocalTrack) WriteRTP(p *rtp.Packet) error { return t.WriteLayer(0, p) }

// WriteLayer sends one RTP packet on a simulcast layer, where 0 is the lowest. Each layer has its
// own sequence numbers, and its packets carry the RID and MID header extensions (RFC 8852 §3.1,
// RFC 9143 §9.2). Packets for a layer that is not needed (see Wanted) are dropped without an error,
// and leave no gap in the sequence numbers when the layer resumes.
func (t *LocalTrack) WriteLayer(layer int, p *rtp.Packet) error {
	if t.frames.encrypts.Load() {
		return errors.New("client: an end-to-end encrypted track takes whole frames: use WriteFrame, or join with Config.Plaintext and no E2EE")
	}
	return t.writePacket(layer, p)
}

func (t *LocalTrack) writePacket(layer int, p *rtp.Packet) error {
	b := t.bound.Load()
	if b == nil {
		return nil
	}
	if layer < 0 || layer >= len(b.layers) {
		return fmt.Errorf("client: layer out of range: %s has %d layers", t.source, len(b.layers))
	}
	if n := int(t.wanted.Load()); n > 0 && layer >= n {
		b.numbers[layer].skip(t)
		return nil
	}
	own := *p
	own.SequenceNumber = b.numbers[layer].next(t, p.SequenceNumber)
	own.Extensions = slices.Clone(p.Extensions) // more are added on the way
	if rid := b.layers[layer].RID(); rid != "" {
		err := errors.Join(
			own.SetExtension(b.ids[irtp.URIMID], []byte(b.mid)),
			own.SetExtension(b.ids[irtp.URIRID], []byte(rid)),
		)
		if err != nil {
			return fmt.Errorf("client: %s: %w", t.source, err)
		}
	}
	// The packet is dropped if its session has just ended, or if an ICE restart has closed its candidate,
	// which pion reports as io.ErrClosedPipe with Config.Conn.
	if err := b.layers[layer].WriteRTP(&own); err != nil && t.bound.Load() == b && !errors.Is(err, io.ErrClosedPipe) {
		return fmt.Errorf("client: %s: %w", t.source, err)
	}
	return nil
}

// unbind releases the track's m-section. Packets are dropped until it is bound again.
func (t *LocalTrack) unbind() {
	if b := t.bound.Swap(nil); b != nil {
		b.owner.CompareAndSwap(t, nil)
	}
	t.wanted.Store(0)
}

// end ends the track for good.
func (t *LocalTrack) end() {
	t.ended.Store(true)
	t.unbind()
	t.feedback.close()
}

// binding is what sends in an m-line, for one track after the other.
type binding struct {
	mid     string
	sender  *webrtc.RTPSender
	ids     map[string]uint8 // header extensions by URI
	layers  []*webrtc.TrackLocalStaticRTP
	numbers []numbering // of each layer
	rids    []string
	codec   irtp.Codec
	owner   atomic.Pointer[LocalTrack]
	dead    bool // the m-line was inactive meanwhile
}

// numbering gives the packets of one stream their numbers, whoever sends in it: they go on from those before, since an index may not
// be sealed twice under one SSRC (RFC 3711 §9.1), and leave no gap for packets that nobody wanted.
type numbering struct {
	mu      sync.Mutex
	by      *LocalTrack
	shift   uint16 // from his numbers to those that are sent
	highest uint16
	begun   bool
}

func (n *numbering) next(by *LocalTrack, seq uint16) uint16 {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.by != by {
		n.by, n.shift = by, 0
		if n.begun {
			n.shift = n.highest + 1 - seq
		}
	}
	seq += n.shift
	if !n.begun || int16(seq-n.highest) > 0 {
		n.begun, n.highest = true, seq
	}
	return seq
}

// skip leaves a packet out.
func (n *numbering) skip(by *LocalTrack) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.by == by {
		n.shift--
	}
}

// carry makes the m-line that of t, with the layers that the server asks for. The binding before it may be nil.
func (b *binding) carry(m *media, mid string, t *LocalTrack, rids []string) (*binding, error) {
	if b != nil && b.owner.Load() == t {
		return b, nil
	}
	i := slices.IndexFunc(m.pc.GetTransceivers(), func(x *webrtc.RTPTransceiver) bool { return x.Mid() == mid })
	if i < 0 {
		return nil, fmt.Errorf("no transceiver for m-section %s", mid)
	}
	x := m.pc.GetTransceivers()[i]
	if err := x.SetCodecPreferences(describeWithRTX(t.codec)); err != nil {
		return nil, err
	}
	if b != nil && !b.dead && b.codec == t.codec && slices.Equal(b.rids, rids) {
		b.take(t) // one ended and another began between two offers
		return b, nil
	}
	if b != nil && !b.dead {
		if len(b.layers) > 1 || len(rids) > 1 {
			return nil, errors.New("layers cannot change while an m-line is in use")
		}
		l, err := layer(t, "")
		if err != nil {
			return nil, err
		}
		if err := b.sender.ReplaceTrack(l); err != nil {
			return nil, err
		}
		b.layers, b.codec = []*webrtc.TrackLocalStaticRTP{l}, t.codec
		b.take(t)
		return b, nil
	}
	if b != nil {
		// It takes the dead sender away and then complains about the direction of the transceiver.
		_ = m.pc.RemoveTrack(b.sender)
	}
	return newBinding(m, x, t, rids)
}

func layer(t *LocalTrack, rid string) (*webrtc.TrackLocalStaticRTP, error) {
	// One id for all layers: they are encodings of one track.
	return webrtc.NewTrackLocalStaticRTP(describeCodec(t.codec).RTPCodecCapability, string(t.source), "sotto", webrtc.WithRTPStreamID(rid))
}

func newBinding(m *media, x *webrtc.RTPTransceiver, t *LocalTrack, rids []string) (*binding, error) {
	b := &binding{mid: x.Mid(), ids: map[string]uint8{}, rids: rids, codec: t.codec}
	if len(rids) == 0 {
		rids = []string{""}
	}
	for _, rid := range rids {
		l, err := layer(t, rid)
		if err != nil {
			return nil, err
		}
		b.layers = append(b.layers, l)
	}
	b.numbers = make([]numbering, len(b.layers))
	// AddTrack takes the first m-line that has no sender yet, and they are gone through in order.
	var err error
	if b.sender, err = m.pc.AddTrack(b.layers[0]); err != nil {
		return nil, err
	}
	if x.Sender() != b.sender {
		return nil, fmt.Errorf("m-section %s is bound to an unexpected sender", b.mid)
	}
	for _, l := range b.layers[1:] {
		if err := b.sender.AddEncoding(l); err != nil {
			return nil, err
		}
	}
	for _, e := range b.sender.GetParameters().HeaderExtensions {
		b.ids[e.URI] = uint8(e.ID)
	}
	b.take(t)
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, l := range b.layers {
		m.goes(func() { b.listen(l.RID()) })
	}
	return b, nil
}

func (b *binding) take(t *LocalTrack) {
	b.owner.Store(t)
	t.bound.Store(b)
}

// listen reads the RTCP about one layer, for whoever owns it.
func (b *binding) listen(rid string) {
	for {
		var packets []rtcp.Packet
		var err error
		if rid == "" {
			packets, _, err = b.sender.ReadRTCP()
		} else {
			packets, _, err = b.sender.ReadSimulcastRTCP(rid)
		}
		if err != nil {
			return
		}
		if t := b.owner.Load(); t != nil {
			t.heard(packets)
		}
	}
}

func (t *LocalTrack) heard(packets []rtcp.Packet) {
	for _, p := range packets {
		switch p.(type) {
		case *rtcp.PictureLossIndication, *rtcp.FullIntraRequest:
			t.signalKeyFrame()
		}
		t.feedback.put(p)
	}
}

func (t *LocalTrack) signalKeyFrame() {
	select {
	case t.keys <- struct{}{}:
	default:
	}
}

// layers returns the rids that an m-line of the offer asks for, in its order (RFC 8853 §5.1).
func layers(attributes []sdp.Attribute) []string {
	for _, a := range attributes {
		if list, ok := strings.CutPrefix(a.Value, "recv "); ok && a.Key == "simulcast" {
			return strings.Split(list, ";")
		}
	}
	return nil
}
