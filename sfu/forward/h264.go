package forward

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/layer"
	"github.com/sotto-edge/sotto/sfu/tap"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// Browsers put an SPS and a PPS before every H.264 key frame. Other encoders may send them once, or only in the SDP. A track with
// TrackConfig.InspectH264 therefore caches them, even while it has no receivers. Before a key frame that lacks them, its legs and its
// tap insert one packet with the cached sets, and its mirrors are sent a copy. Other tracks pay one nil check per packet.

// parameterSetsNumber replaces the extended sequence number of a packet that gives a mirror the cached sets.
const parameterSetsNumber = 1 - maxExtended

// h264Track is the state of a track whose H.264 is inspected.
type h264Track struct {
	layers []h264Layer
	warned [len(h264Warnings)]bool
	buffer []byte // for building a packet of parameter sets
}

type h264Layer struct {
	sets parameterSets
	// keyFrame and recoveryPoint are the timestamps of the last of each, or -1.
	keyFrame, recoveryPoint int64
	startsKeyFrame          bool // of the packet that was inspected last
}

const (
	warnBFrames = iota
	warnNoIDR
	warnNoParameterSets
)

var h264Warnings = [...]string{
	warnBFrames:         "the H.264 stream has B-frames, which browsers may play with stutter or not at all; disable them in the encoder (ffmpeg: -bf 0)",
	warnNoIDR:           "the H.264 stream uses intra refresh or open GOPs; browsers that join late show no video before the next IDR frame",
	warnNoParameterSets: "the H.264 stream has no SPS and PPS, in band or in sprop-parameter-sets, and cannot be decoded",
}

func hasH264(codecs []CodecMap) bool {
	return slices.ContainsFunc(codecs, func(m CodecMap) bool { return m.Codec == rtp.H264 })
}

func newH264Track(layers int, sets [][]byte) *h264Track {
	x := &h264Track{layers: make([]h264Layer, layers), buffer: make([]byte, 0, 1200)}
	for i := range x.layers {
		l := &x.layers[i]
		l.keyFrame, l.recoveryPoint = -1, -1
		for _, nal := range sets {
			l.sets.storePayload(nal)
		}
	}
	return x
}

// inspectH264 caches the parameter sets of a packet of l and determines whether it starts a key frame: it has an SPS, or is the first
// packet of its timestamp with a recovery point or the start of an IDR frame.
func inspectH264(l *Layer, codec rtp.Codec, packet []byte, h *rtp.Header) {
	if codec != rtp.H264 {
		return
	}
	t := l.track
	s, timestamp := &t.h264.layers[l.index], int64(h.Timestamp)
	var hasSPS, isEntry, changed bool
	r := rtp.NewH264Reader(packet[h.HeaderLen : len(packet)-max(0, rtp.PaddingLen(packet, h))])
	for u, ok := r.Next(); ok; u, ok = r.Next() {
		switch {
		case u.Type == rtp.H264SPS || u.Type == rtp.H264PPS:
			hasSPS, changed = hasSPS || u.Type == rtp.H264SPS, s.sets.store(u) || changed
		case u.IsRecoveryPoint():
			isEntry, s.recoveryPoint = true, timestamp
		case !u.StartsFrame():
		case u.Type == rtp.H264IDR:
			isEntry = true
		case s.recoveryPoint == timestamp:
			warnH264(t, warnNoIDR)
		case u.StartsBFrame():
			warnH264(t, warnBFrames)
		}
	}
	if changed && l.peer.sess != nil {
		transport.ReportChange(l.peer.sess)
	}
	if s.startsKeyFrame = hasSPS || isEntry && s.keyFrame != timestamp; !s.startsKeyFrame {
		return
	}
	if s.keyFrame = timestamp; hasSPS {
		return
	}
	if !s.sets.isComplete() {
		warnH264(t, warnNoParameterSets)
		return
	}
	for _, m := range t.mirrors {
		m.packet(l, buildParameterSetsPacket(l, h), parameterSetsNumber, false)
	}
}

func warnH264(t *Track, warning int) {
	r := t.peer.router
	if t.h264.warned[warning] || t.peer.mirror != nil {
		return
	}
	t.h264.warned[warning] = true
	r.Counters.H264Warnings++
	if r.warner != nil {
		r.warner.Warn(t, h264Warnings[warning])
	}
}

// buildParameterSetsPacket returns an RTP packet with the cached sets of l, to precede the packet with the header next. It is valid
// until the next use of the track's buffer.
func buildParameterSetsPacket(l *Layer, next *rtp.Header) []byte {
	x := l.track.h264
	b := rtp.AppendHeader(x.buffer[:0], false, next.PayloadType, next.SequenceNumber-1, next.Timestamp, next.SSRC, false)
	return x.layers[l.index].sets.appendPayload(b)
}

// receiveParameterSets caches the sets that the origin of a mirror has sent, and has the mirror inspected from now on.
func receiveParameterSets(l *Layer, packet []byte) {
	var h rtp.Header
	if t := l.track; t.kind == rtp.KindVideo && h.Parse(packet) {
		if t.h264 == nil {
			t.h264 = newH264Track(len(t.layers), nil)
		}
		t.h264.layers[l.index].sets.storePayload(packet[h.HeaderLen:])
	}
}

// lacksParameterSets reports whether a receiver that starts with p needs the cached sets of from.
func lacksParameterSets(from *Layer, p *packet) bool {
	x := from.track.h264
	return x != nil && p.codec == rtp.H264 && x.layers[from.index].sets.isComplete() && !rtp.H264Parameters(p.content())
}

// insertParameterSets sends the cached sets on l if p, which is sent next, lacks them.
func insertParameterSets(l *Leg, from *Layer, p *packet, now mono.Time) {
	if !lacksParameterSets(from, p) || p.ext <= l.rewriter.seq.seen {
		return
	}
	m, ok := l.rewriter.findCodec(rtp.H264)
	if !ok {
		return
	}
	x, timestamp := from.track.h264, l.rewriter.seq.ts+p.h.Timestamp
	payload := x.layers[from.index].sets.appendPayload(x.buffer[:0])
	if sendInserted(l, l.rewriter.stream, m.PayloadType, l.rewriter.seq.insertParameterSets(p.ext, timestamp), timestamp, payload, now) {
		l.peer.out.rtxCredit = min(l.peer.out.rtxCredit+1, maxRTXCredit)
		l.rewriter.countPacket(len(payload))
		l.peer.router.Counters.ParameterSets++
	}
}

// resendParameterSets retransmits the inserted packet of sp (RFC 4588 §4).
func resendParameterSets(l *Leg, sp *span, now mono.Time) bool {
	m, _ := l.rewriter.findCodec(rtp.H264)
	if m.RTX == 0 {
		return false
	}
	x := sp.layer.track.h264
	payload := x.layers[sp.layer.index].sets.appendPayload(binary.BigEndian.AppendUint16(x.buffer[:0], uint16(sp.first)))
	l.rtxSeq++
	return sendInserted(l, l.rtxStream, m.RTX, l.rtxSeq, sp.ts, payload, now)
}

// sendInserted sends a packet that the publisher did not send on one of the leg's streams.
func sendInserted(l *Leg, s *transport.Stream, payloadType uint8, index int64, timestamp uint32, payload []byte, now mono.Time) bool {
	header := l.peer.sess.ReserveRTP(maxHeader + len(payload))[:0]
	header = l.appendHeader(header, &packet{}, payloadType, s.SSRC(), uint16(index), timestamp, layer.Stamp{}, now)
	if l.peer.sess.SendRTP(s, uint64(index), header, payload) != nil {
		l.peer.router.Counters.SendErrors++
		return false
	}
	l.recordSent(s.SSRC(), index, len(header)+len(payload), now)
	return true
}

// insertParameterSets copies the cached sets to the ring if p needs them. starts says that p is the first packet of its layer. It
// returns the sequence number of p's record, and whether that record starts a key frame.
func (x *Tap) insertParameterSets(from *Layer, p *packet, starts bool, now mono.Time) (sequence int64, key bool) {
	if starts {
		x.insertedAt = math.MinInt64
	}
	if p.ext < x.insertedAt { // a late packet
		return p.ext + x.inserted - 1, p.info.Key
	}
	if !starts && !p.info.Key || !lacksParameterSets(from, p) {
		return p.ext + x.inserted, p.info.Key
	}
	x.ring.Put(&tap.Record{
		Kind: tap.Packet, Codec: rtp.H264, Layer: uint8(from.index), Key: p.info.Key, Stream: from.id,
		At: int64(now), Sequence: p.ext + x.inserted, Data: buildParameterSetsPacket(from, &p.h),
	})
	x.inserted, x.insertedAt = x.inserted+1, p.ext
	return p.ext + x.inserted, false
}
