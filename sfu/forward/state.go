package forward

import (
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/layer"
	"github.com/sotto-edge/sotto/sfu/rtcp"
)

// PeerState is what another node needs of a Peer to go on in its place. Legs and tracks have states of their own, since they refer
// to each other across peers. It holds no key.
type PeerState struct {
	LocalSSRC    uint32
	CNAME        string
	TransportSeq uint16
	Extensions   Extensions
	ByStream     bool // it tells of arrivals by stream
	Inbound      []InboundState
	Estimate     uint64 // of the downlink in bit/s, as checkpoints store it; 0: unknown
	Skips        uint8  // takeovers that have skipped a lease, saturating
}

// InboundState says which layer a stream belongs to.
type InboundState struct {
	SSRC   uint32
	Repair bool
	MID    string // of the track
	Layer  int

	// Ended says that the publication is over. The next one of its section has the same streams, and they do not say again who they
	// are: RIDs are what its layers were called.
	Ended bool
	RIDs  []string
}

// TrackState is the state of a Track.
type TrackState struct {
	MID    string
	Kind   rtp.Kind
	Codec  rtp.Codec
	Codecs []CodecMap
	RIDs   []string
	SSRCs  []uint32
	RTX    uint32
	Muted  bool
	Live   bool
	Layers []LayerState

	parameterSets [][]byte // by layer, as STAP-A payloads; empty unless H.264 is inspected
}

// LayerState is the state of one stream of a track. The history stays behind.
type LayerState struct {
	Bound     bool
	SSRC, RTX uint32
	Reception []byte        // as package rtcp writes it
	Structure []byte        // as package layer does
	Age       time.Duration // since the last packet, -1: there was none

	// What layer selection needs to keep its choice.
	pixels     uint32
	metered    bool
	rate, mean [maxSpatial][maxTemporal]uint32
}

// LegState is the state of a Leg.
type LegState struct {
	MID             string
	Kind            rtp.Kind
	SSRC, RTX, FEC  uint32
	Codecs          []CodecMap
	Layer           int   // of the track that is shown; -1: waits for a packet to start from
	First           int64 // leg's number from which on Offset holds
	Offset          int64 // leg's number less publisher's
	TSOffset        uint32
	Seen            int64 // publisher's highest number that was sent or left out
	Highest         int64
	LastTS          uint32
	Age             time.Duration // since the last packet, -1: there was none
	RepairSeq       int64
	ParitySeq       int64
	Packets, Octets uint32
	Selection       layer.State
	Target          layer.Target
}

// Code describes to a Coder the fields that every version of a handover has. Package sfu codes the others.
func (s *PeerState) Code(c *plain.Coder) {
	plain.Int(c, &s.LocalSSRC)
	plain.Text(c, &s.CNAME)
	plain.Int(c, &s.TransportSeq)
	s.Extensions.each(func(_ string, id *uint8) { plain.Int(c, id) })
	c.Bool(&s.ByStream)
	plain.List(c, &s.Inbound, func(c *plain.Coder, i *InboundState) {
		plain.Int(c, &i.SSRC)
		c.Bool(&i.Repair)
		plain.Text(c, &i.MID)
		plain.Int(c, &i.Layer)
		if c.Bool(&i.Ended); i.Ended {
			plain.List(c, &i.RIDs, plain.Text[string])
		}
	})
}

// Code describes the state to a Coder.
func (s *TrackState) Code(c *plain.Coder) {
	plain.Text(c, &s.MID)
	plain.Int(c, &s.Kind)
	plain.Int(c, &s.Codec)
	plain.List(c, &s.Codecs, codeCodec)
	plain.List(c, &s.RIDs, plain.Text[string])
	plain.List(c, &s.SSRCs, plain.Int[uint32])
	plain.Int(c, &s.RTX)
	c.Bool(&s.Muted)
	c.Bool(&s.Live)
	plain.List(c, &s.Layers, func(c *plain.Coder, l *LayerState) {
		c.Bool(&l.Bound)
		plain.Int(c, &l.SSRC)
		plain.Int(c, &l.RTX)
		c.Blob(&l.Reception)
		c.Blob(&l.Structure)
		plain.Int(c, &l.Age)
		plain.Int(c, &l.pixels)
		c.Bool(&l.metered)
		for i := range l.rate {
			for j := range l.rate[i] {
				plain.Int(c, &l.rate[i][j])
				plain.Int(c, &l.mean[i][j])
			}
		}
	})
	if hasH264(s.Codecs) {
		plain.List(c, &s.parameterSets, (*plain.Coder).Blob)
	}
	if len(s.Layers) == 0 || len(s.Layers) > MaxLayers {
		c.Fail()
	}
}

// Code describes the state to a Coder.
func (s *LegState) Code(c *plain.Coder) {
	plain.Text(c, &s.MID)
	plain.Int(c, &s.Kind)
	plain.Int(c, &s.SSRC)
	plain.Int(c, &s.RTX)
	plain.Int(c, &s.FEC)
	plain.List(c, &s.Codecs, codeCodec)
	plain.Int(c, &s.Layer)
	plain.Int(c, &s.First)
	plain.Int(c, &s.Offset)
	plain.Int(c, &s.TSOffset)
	plain.Int(c, &s.Seen)
	plain.Int(c, &s.Highest)
	plain.Int(c, &s.LastTS)
	plain.Int(c, &s.Age)
	plain.Int(c, &s.RepairSeq)
	plain.Int(c, &s.ParitySeq)
	plain.Int(c, &s.Packets)
	plain.Int(c, &s.Octets)
	s.Selection.Code(c)
	plain.Int(c, &s.Target.Stream)
	plain.Int(c, &s.Target.Spatial)
	plain.Int(c, &s.Target.Temporal)
}

func codeCodec(c *plain.Coder, m *CodecMap) {
	plain.Int(c, &m.Codec)
	plain.Int(c, &m.PayloadType)
	plain.Int(c, &m.RTX)
	plain.Int(c, &m.FEC)
}

// age is the time since at; -1 for a time that never was.
func age(at, now mono.Time) time.Duration {
	if at == 0 {
		return -1
	}
	return now.Sub(at)
}

// since is the reverse of age.
func since(age time.Duration, now mono.Time) mono.Time {
	if age < 0 {
		return 0
	}
	return max(1, now.Add(-age))
}

// State returns the peer's state.
func (p *Peer) State() PeerState {
	s := PeerState{LocalSSRC: p.localSSRC, CNAME: p.cname, TransportSeq: p.transportSeq, Extensions: p.ext, ByStream: p.usesCCFB}
	s.Estimate, s.Skips = uint64(p.Estimate()), p.skips.count
	s.Inbound = slices.Grow(s.Inbound, len(p.in))
	for _, in := range p.in {
		t := in.layer.track
		is := InboundState{SSRC: in.ssrc, Repair: in.repair, MID: t.up.mid, Layer: in.layer.index}
		if !in.layer.bound {
			is.Ended, is.RIDs = true, t.up.rids
		}
		s.Inbound = append(s.Inbound, is)
	}
	return s
}

// Restore sets the state of a new Peer whose tracks are restored already, in any order. The transport-wide numbers go on skip further,
// as the SRTP indices do. The bandwidth estimate starts below the last one, because the path is a new one.
func (p *Peer) Restore(s PeerState, skip uint16) bool {
	p.transportSeq, p.ext, p.usesCCFB = s.TransportSeq+skip, s.Extensions, s.ByStream
	p.skips = restoreSkips(s.Skips, skip != 0)
	if s.Estimate != 0 {
		p.out.est = bwe.New(bwe.Config{Start: max(bwe.Bitrate(s.Estimate/100*restoredPercent), min(bwe.Bitrate(s.Estimate), startRate)), Inherited: true})
	}
	for _, t := range p.tracks {
		for _, l := range t.layers {
			if skip != 0 && l.nack != nil && l.reception.Started {
				l.nack.LimitNextGap(takeoverPromptRepair)
				l.nack.DeferBeforeLimit(takeoverRepair - takeoverPromptRepair)
			}
		}
	}
	for _, in := range s.Inbound {
		at := slices.IndexFunc(p.tracks, func(t *Track) bool { return t.up.mid == in.MID })
		var l *Layer
		switch {
		case len(p.in) >= maxInbound || in.Layer < 0:
			return false
		case in.Ended: // another publication may have its section by now
			if in.Layer >= max(1, len(in.RIDs)) {
				return false
			}
			l = &Layer{track: &Track{up: uplink{mid: in.MID, rids: in.RIDs}}, index: in.Layer}
		case at < 0 || in.Layer >= len(p.tracks[at].layers) || !p.tracks[at].layers[in.Layer].bound:
			return false
		default:
			l = p.tracks[at].layers[in.Layer]
		}
		p.in = append(p.in, inbound{ssrc: in.SSRC, repair: in.Repair, layer: l})
	}
	return true
}

// State returns the track's state.
func (t *Track) State(now mono.Time) TrackState {
	s := TrackState{
		MID: t.up.mid, Kind: t.kind, Codec: t.codec, Codecs: t.up.codecs, RIDs: t.up.rids, SSRCs: t.up.ssrcs, RTX: t.up.rtx,
		Muted: t.muted, Live: t.live,
	}
	for _, l := range t.layers {
		s.Layers = append(s.Layers, LayerState{
			Bound: l.bound, SSRC: l.ssrc, RTX: l.rtx, Reception: l.reception.AppendState(nil, now), Structure: l.parser.State(), Age: age(l.lastAt, now),
			pixels: l.pixels, metered: l.meter.known, rate: l.predictUnlimitedRates(), mean: l.meter.mean,
		})
		if t.h264 != nil {
			s.parameterSets = append(s.parameterSets, t.h264.layers[l.index].sets.appendPayload(nil))
		}
	}
	return s
}

// RestoreTrack adds a track as s describes it. Of cfg the speaker and the owner's mark are used.
func (p *Peer) RestoreTrack(s TrackState, cfg TrackConfig, now mono.Time) (*Track, bool) {
	cfg.MID, cfg.Kind, cfg.Codecs, cfg.RIDs, cfg.SSRCs, cfg.RTX, cfg.Muted = s.MID, s.Kind, s.Codecs, s.RIDs, s.SSRCs, s.RTX, s.Muted
	t := p.NewTrack(cfg)
	if len(t.layers) != len(s.Layers) {
		t.Close(now)
		return nil, false
	}
	t.setCodec(s.Codec)
	t.live = s.Live
	if len(s.parameterSets) == len(t.layers) {
		t.h264 = newH264Track(len(t.layers), nil)
		for i, payload := range s.parameterSets {
			t.h264.layers[i].sets.storePayload(payload)
		}
	}
	for i, ls := range s.Layers {
		if !ls.Bound {
			continue
		}
		l := t.layers[i]
		l.restore(&ls, now)
		rc, rest, err := rtcp.RestoreReception(ls.Reception, now)
		if err != nil || len(rest) > 0 {
			t.Close(now)
			return nil, false
		}
		l.reception, l.rtx = rc, ls.RTX
		if l.nack != nil && rc.Started {
			// What the other node still missed is asked for anew, and what it missed since with the next packet.
			for ext := max(rc.Base, rc.Highest-nackLookback); ext <= rc.Highest; ext++ {
				if rc.Seen(ext) {
					l.nack.Received(ext, now)
				}
			}
		}
	}
	return t, true
}

// restore binds the layer to its stream and sets what is known of the stream's structure and bitrate.
func (l *Layer) restore(s *LayerState, now mono.Time) {
	l.pending = make([]packet, 0, 4) // it grows as needed: a takeover restores thousands of layers at once
	l.bind(s.SSRC)
	l.track.sizes = l.index + 1
	l.lastAt, l.pixels = since(s.Age, now), s.pixels
	l.parser.Restore(s.Structure)
	l.meter = meter{known: s.metered, rate: s.rate, mean: s.mean}
}

// Resume restores the mirror's layers from the publisher's state, so that restored legs keep their
// layer and need no key frame.
func (m *Mirror) Resume(s *TrackState, now mono.Time) {
	for i := range s.Layers[:min(len(s.Layers), len(m.track.layers))] {
		if s.Layers[i].Bound {
			m.track.layers[i].restore(&s.Layers[i], now)
		}
	}
}

// State returns the leg's state.
func (l *Leg) State(now mono.Time) LegState {
	s := LegState{
		MID: string(l.rewriter.mid), Kind: l.kind, SSRC: l.rewriter.ssrc, RTX: l.rtxSSRC, FEC: l.fecSSRC, Codecs: l.rewriter.codecs, Layer: -1,
		Highest: l.rewriter.seq.highest, LastTS: l.rewriter.lastTimestamp, Age: age(l.rewriter.lastSentAt, now), RepairSeq: l.rtxSeq, ParitySeq: l.fecSeq,
		Packets: l.rewriter.packets, Octets: l.rewriter.octets, Selection: l.selection.State(), Target: l.selection.Target(),
	}
	if at := l.rewriter.seq.layer; at != nil && l.rewriter.isForwarding(at) {
		s.Layer = at.index
		s.First, s.Offset, s.TSOffset, s.Seen = l.rewriter.seq.offsetStart(), l.rewriter.seq.offset, l.rewriter.seq.ts, l.rewriter.seq.seen
	}
	return s
}

// nackLookback is how far behind the newest packet a restored layer looks for what is missing.
const nackLookback = 128

// RestoreLeg adds a leg as s describes it, showing t (nil: nothing). Every number goes on skip further: the node that had the leg
// before may still have used those between.
func (p *Peer) RestoreLeg(s LegState, t *Track, skip int64, now mono.Time) *Leg {
	l := p.NewLeg(LegConfig{MID: s.MID, Kind: s.Kind, SSRC: s.SSRC, RTXSSRC: s.RTX, FECSSRC: s.FEC})
	l.SetCodecs(s.Codecs)
	l.rewriter.restore(&s, skip, now)
	l.rtxSeq, l.fecSeq = s.RepairSeq+skip, s.ParitySeq+skip
	p.router.timers.sooner(p, now.Add(reportInterval)) // a restored session may be connected already, and never say so
	if t == nil {
		return l
	}
	l.track = t
	t.legs = append(t.legs, l)
	l.selection.awaitKeyFrame(now)
	if s.Layer >= 0 && s.Layer < len(t.layers) && t.layers[s.Layer].bound {
		l.rewriter.resumeLayer(&s, t.layers[s.Layer], l.selection.resume(&s, len(t.layers)), skip)
	}
	return l
}
