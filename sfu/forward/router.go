// Package forward implements the fan-out of the media path: it matches each decrypted packet of a
// shard's sessions to its publication, and sends a rewritten copy on every leg bound to that
// publication.
//
// Create a [Router] with [New], add sessions with [Router.NewPeer], and feed it through
// [Router.RTP] and [Router.RTCP]. The package owns the reception state of published streams, their
// retransmission history, the sequence numbering of every leg, and RTCP in both directions.
//
// Guarantees:
//   - A leg's sequence numbers, timestamps and SSRC stay continuous across publication and layer
//     switches.
//   - Duplicate packets are never forwarded.
//   - There is no allocation, locking or logging per packet.
//
// The package has no notion of conferences, permissions or SDP; package sfu binds tracks to legs.
// All state belongs to one shard and may be used only from its thread. Time is passed in as
// a mono.Time.
package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/net/pktbuf"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/history"
	"github.com/sotto-edge/sotto/sfu/layer"
	"github.com/sotto-edge/sotto/sfu/rtcp"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// Time spans of the media path.
const (
	reportInterval   = time.Second            // sender and receiver reports (RFC 3550 §6.2, at the reduced minimum)
	feedbackInterval = 100 * time.Millisecond // transport-wide feedback to publishers
	keyInterval      = 500 * time.Millisecond // at most one key frame request a stream in this time
	keySpacing       = 100 * time.Millisecond // but for a few that were not used before, which may come as close as this
	keySpares        = 2
	layerTimeout     = 1000 * time.Millisecond // a simulcast layer without packets for so long is not chosen
	layerBehind      = 10                      // … or during so many pictures of a lower one,
	layerSilence     = 300 * time.Millisecond  // and for this long
	keyFrameTimeout  = 3 * time.Second         // a leg that waits for a key frame starts without one after this
	keyWish          = 3 * time.Second         // a wish for a key frame is repeated for so long, unless it is renewed
	resendInterval   = 20 * time.Millisecond   // a packet is not retransmitted twice in this time, if the round trip is unknown
	quantum          = 1700 * time.Microsecond // the longest wait for the rest of a frame that arrives as a burst
)

// Observer hears of what the owner of a Router cannot see from its own calls. It is called on the shard's thread and must not
// block.
type Observer interface {
	// Live is called when the first packet of a track has arrived.
	Live(t *Track)
	// Demand is called when the highest layer that any subscriber can use, or the bitrate limit of the layers,
	// has changed.
	Demand(t *Track, top int, limit LayerLimit)
	// State is called when a session's transport changes its state.
	State(p *Peer, st transport.State)
}

// Warner is told of a property of a published stream that impairs its playback, once per track and property. It is called on the shard's
// thread and must not block.
type Warner interface {
	Warn(t *Track, problem string)
}

// Config is what a Router is made of.
type Config struct {
	Observer Observer
	// Pool is where packets of mirrored tracks go. It belongs to the same shard, and is needed only where there are others.
	Pool *pktbuf.Pool
	// MaxHistory is the number of packets kept of one stream for repair, a power of two. 0 means 1024.
	MaxHistory int
	// HistoryBuffers is the number of the Pool's buffers in use from which each stream's history is
	// limited to an equal share of them, so that no publisher exhausts the Pool. 0 means no limit.
	HistoryBuffers int
	// Epoch is the NTP time at which the packet clock was zero.
	Epoch uint64
	// Warner may be nil.
	Warner Warner
}

// Counters of a Router: monotonic, written by the shard's thread.
type Counters struct {
	PacketsIn         uint64 `metric:"packets_in_total" help:"Media packets accepted from publishers."`
	BytesIn           uint64 `metric:"bytes_in_total" help:"Media bytes accepted from publishers."`
	PacketsOut        uint64 `metric:"packets_out_total" help:"Media packets sent to subscribers, excluding retransmissions."`
	BytesOut          uint64 `metric:"bytes_out_total" help:"Media bytes sent to subscribers, excluding retransmissions."`
	Retransmitted     uint64 `metric:"retransmitted_total" help:"Packets retransmitted in response to a NACK."`
	Echoed            uint64 `metric:"echoed_total" help:"Duplicate retransmissions sent on lossy links."`
	Noticed           uint64 `metric:"noticed_total" help:"Packets on lossy links that were detected as lost before a NACK arrived."`
	Parity            uint64 `metric:"parity_total" help:"FlexFEC packets sent on lossy links with a long round-trip time."`
	ParityDropped     uint64 `metric:"parity_dropped_total" help:"FlexFEC packets not sent for lack of bandwidth."`
	RetransmitMissed  uint64 `metric:"retransmit_missed_total" help:"Retransmission requests not served: the packet has expired or is obsolete, RTX was not negotiated, or the request rate is too high."`
	RetransmitHeld    uint64 `metric:"retransmit_held_total" help:"Retransmissions delayed until the subscriber's link had capacity."`
	HistoryTrimmed    uint64 `metric:"history_trimmed_total" help:"Packets that left the retransmission history early because packet buffers were scarce."`
	Recovered         uint64 `metric:"recovered_total" help:"Packets recovered by retransmission from the publisher."`
	Duplicates        uint64 `metric:"duplicates_total" help:"Duplicate packets dropped, mostly bandwidth probes."`
	Evened            uint64 `metric:"evened_total" help:"Packets padded to share a GSO batch with the other packets of their video frame."`
	FramesHeld        uint64 `metric:"frames_held_total" help:"Batches for a subscriber in which video packets had waited for the rest of their frame."`
	Padding           uint64 `metric:"padding_total" help:"Padding-only packets received on retransmission streams."`
	UnknownSSRC       uint64 `metric:"unknown_ssrc_total" help:"Packets with an SSRC that belongs to no publication."`
	UnknownPayload    uint64 `metric:"unknown_payload_total" help:"Packets with a payload type that was not negotiated."`
	PERCInvalid       uint64 `metric:"perc_invalid_total" help:"Packets of PERC tracks dropped for a malformed OHB or EKT tag, padding, CSRCs or an undeclared SSRC."`
	Mirrored          uint64 `metric:"mirrored_total" help:"Packets received from another shard."`
	MirrorNoBuffer    uint64 `metric:"mirror_no_buffer_total" help:"Packets from another shard dropped because no buffer was free."`
	Muted             uint64 `metric:"muted_total" help:"Packets of muted tracks, which are not forwarded."`
	Redundant         uint64 `metric:"redundant_total" help:"Redundant audio packets (RFC 2198) received."`
	Unpacked          uint64 `metric:"unpacked_total" help:"Redundant audio packets forwarded with the redundancy removed."`
	Late              uint64 `metric:"late_total" help:"Packets too old for the sequence number space of a subscriber's stream."`
	Fillers           uint64 `metric:"fillers_total" help:"Empty packets sent in place of late packets that the subscriber does not need."`
	Openings          uint64 `metric:"openings_total" help:"Subscriptions started from the key-frame cache."`
	ParameterSets     uint64 `metric:"h264_parameter_sets_total" help:"Packets of cached H.264 parameter sets sent before key frames that came without them."`
	H264Warnings      uint64 `metric:"h264_warnings_total" help:"Warnings about H.264 tracks with B-frames, without IDR frames or without parameter sets."`
	Paced             uint64 `metric:"paced_total" help:"Packets delayed by the pacer."`
	PacerDropped      uint64 `metric:"pacer_dropped_total" help:"Packets dropped because they would have waited too long in the pacer; the video then restarts."`
	Probes            uint64 `metric:"probes_total" help:"Packets resent to probe for a higher bitrate."`
	SendErrors        uint64 `metric:"send_errors_total" help:"Packets that the transport did not accept."`
	KeyRequestsIn     uint64 `metric:"key_requests_in_total" help:"Key-frame requests (PLI and FIR) received from subscribers."`
	KeyRequestsOut    uint64 `metric:"key_requests_out_total" help:"Key-frame requests (PLI) sent to publishers."`
	NACKsIn           uint64 `metric:"nacks_in_total" help:"Sequence numbers requested in NACKs from subscribers."`
	NACKsOut          uint64 `metric:"nacks_out_total" help:"Sequence numbers requested in NACKs to publishers."`
	FeedbackIn        uint64 `metric:"feedback_in_total" help:"Congestion control feedback packets received from subscribers."`
	FeedbackOut       uint64 `metric:"feedback_out_total" help:"Congestion control feedback packets sent to publishers."`
	ReportsIn         uint64 `metric:"reports_in_total" help:"RTCP sender and receiver reports received."`
	ReportsOut        uint64 `metric:"reports_out_total" help:"RTCP sender and receiver reports sent."`
	MalformedRTCP     uint64 `metric:"malformed_rtcp_total" help:"Malformed RTCP packets."`
	IgnoredRTCP       uint64 `metric:"ignored_rtcp_total" help:"Well-formed RTCP packets of types that the server does not use."`
	ReceiverEstimates uint64 `metric:"receiver_estimates_total" help:"REMB packets received."`
}

// Router forwards for all sessions of a shard. It implements transport.Handler.
type Router struct {
	obs                       Observer
	warner                    Warner
	pool                      *pktbuf.Pool
	maxHistory                int
	historyBuffers, histories int
	epoch                     uint64 // NTP time at which the packet clock was zero

	peers  map[*Peer]struct{}
	fan    fan
	timers timers
	layerN uint32
	trunks Trunks

	reduction videoReduction

	scratch    []byte // RTCP is built here
	dependency []byte // and a dependency descriptor here
	payload    []byte // and the payload of a pass-through packet here

	// What layers are shared out by, a leg each; used by one peer at a time.
	streams []bwe.Stream
	offers  []bwe.Candidate
	targets []layer.Target
	offered []allocationEntry
	choice  []int

	seqs        []uint16
	budget      int  // packets that the compound at hand may still have sent again
	fates       int  // packets that it may still speak of
	hasFeedback bool // it has told something of the sender's link

	past []packet // what a leg begins with

	Counters Counters
}

// New returns a Router without peers.
func New(cfg Config) *Router {
	if cfg.MaxHistory == 0 {
		cfg.MaxHistory = 1024
	}
	r := &Router{
		obs:        cfg.Observer,
		warner:     cfg.Warner,
		pool:       cfg.Pool,
		maxHistory: cfg.MaxHistory, historyBuffers: cfg.HistoryBuffers,
		epoch:   cfg.Epoch,
		fan:     fan{heldTo: mono.Never},
		peers:   make(map[*Peer]struct{}),
		scratch: make([]byte, 0, 2048),
		seqs:    make([]uint16, 0, 256),
	}
	r.trunks.init(r)
	return r
}

// RTP takes one authenticated packet. The buffer is borrowed: what is kept is retained.
func (r *Router) RTP(s *transport.Session, b *pktbuf.Buf, h *rtp.Header, _ uint64, now mono.Time) {
	p, ok := s.User.(*Peer)
	if !ok {
		if p = findSender(s.User, h.SSRC); p == nil {
			r.Counters.UnknownSSRC++
			return
		}
	}
	if id := p.ext.TransportCC; id != 0 { // of every packet, ours or not: the sender takes what is not reported for lost
		if v := h.Extension(id); len(v) == 2 {
			p.arrived(uint16(v[0])<<8|uint16(v[1]), now)
		}
	}
	in := p.inbound(h)
	if in == nil {
		r.Counters.UnknownSSRC++
		return
	}
	l := in.layer
	l.prefetchPending(h.Marker || l.track.kind == rtp.KindAudio)
	var ext int64
	var status rtcp.Status
	if in.repair {
		if !l.unwrap(b, h) {
			r.Counters.Padding++
			return
		}
		ext, status = l.reception.Repaired(h.SequenceNumber)
	} else {
		ext, status = l.reception.Update(h.SequenceNumber, h.Timestamp, l.track.codec.ClockRate(), s.Arrived())
	}
	if status == rtcp.Duplicate {
		r.Counters.Duplicates++
		return
	}
	if in.repair {
		r.Counters.Recovered++
	}
	t := l.track
	codec, ok := t.up.codec(h.PayloadType)
	if !ok || t.passThrough && !validPassThrough(t, b.Bytes(), h) {
		if ok {
			r.Counters.PERCInvalid++
		} else {
			r.Counters.UnknownPayload++
		}
		if l.nack != nil {
			l.nack.Received(ext, now) // it is not missing
		}
		return
	}
	r.Counters.PacketsIn++
	r.Counters.BytesIn += uint64(len(b.Bytes()))
	l.packets++
	l.bytes += uint64(len(b.Bytes()))
	if status == rtcp.New { // a late one does not show that the stream goes on
		l.heard(now)
	}
	if !t.live {
		t.live = true
		r.obs.Live(t)
	}
	if t.codec != codec && codec != rtp.RED {
		t.setCodec(codec)
	}
	t.level(p, h, now)
	if t.h264 != nil {
		inspectH264(l, codec, b.Bytes(), h)
	}
	if t.muted {
		r.Counters.Muted++
	}
	if t.muted || !t.watched() {
		if l.nack != nil {
			l.nack.Reset() // nobody misses anything, and whoever comes begins anew
		}
		l.keyFrameCache.forget()
		return
	}
	for _, m := range t.mirrors {
		m.packet(l, b.Bytes(), ext, in.repair)
	}
	l.take(b, h, ext, codec, in.repair, now)
}

// trimHistory limits a history to its share while buffers are scarce.
func (r *Router) trimHistory(ring *history.Ring) {
	if r.historyBuffers == 0 || r.pool.InUse() <= r.historyBuffers {
		return
	}
	if share := max(1, r.historyBuffers/r.histories); ring.Len() > share {
		r.Counters.HistoryTrimmed += uint64(ring.Len() - share)
		ring.Trim(share)
	}
}

// take keeps a packet that is to be forwarded with the batch at hand, and for repair. late says that it was missing.
func (l *Layer) take(b *pktbuf.Buf, h *rtp.Header, ext int64, codec rtp.Codec, late bool, now mono.Time) {
	if l.ring != nil {
		l.nack.Received(ext, now)
		if h.Marker && !l.keyWanted { // see takeoverRepair
			l.nack.RequestDeferred(now)
		}
		l.ring.Put(ext, b, now)
		l.peer.router.trimHistory(l.ring)
	}
	if r := l.peer.router; !l.hold.listed {
		l.hold.listed = true
		if l.track.kind == rtp.KindVideo {
			r.fan.video = append(r.fan.video, l)
		} else {
			r.fan.audio = append(r.fan.audio, l)
		}
	}
	b.Retain()
	pkt := newPacket(b, h, ext, codec, &l.peer.ext)
	if codec == rtp.RED {
		l.peer.router.Counters.Redundant++
		pkt.unpack(&l.track.up)
	}
	if l.track.passThrough {
		pkt.passThrough, pkt.info = true, opaqueInfo(h)
	} else if l.track.kind == rtp.KindVideo {
		if x := l.track.h264; x != nil && codec == rtp.H264 {
			pkt.info = l.parser.ParseH264(pkt.dependency, pkt.content(), h.Marker, x.layers[l.index].startsKeyFrame)
		} else {
			pkt.info = l.parser.Parse(codec, pkt.dependency, pkt.content(), h.Marker)
		}
		if pkt.info.Key {
			l.measure(now)
		}
		l.keyFrameCache.take(ext, &pkt.info, now)
	}
	if h.Marker {
		l.ended()
	}
	arrived := now
	if s := l.peer.sess; s != nil { // a backlog must not look like a higher bitrate
		arrived = s.Arrived()
	}
	l.meter.add(pkt.info.Spatial, pkt.info.Temporal, len(b.Bytes()), arrived)
	l.hold.addPacket(&pkt, late, now)
	l.pending = append(l.pending, pkt)
}

// State passes a change of a session's transport on to the owner.
func (r *Router) State(s *transport.Session, st transport.State, now mono.Time) {
	for _, p := range listUninformedPeers(s.User, st) {
		if st == transport.StateConnected {
			p.reportAt = transport.Coarse(now.Add(reportInterval).Add(-transport.Grain / 2))
			r.timers.sooner(p, p.reportAt)
			p.greet(now)
		}
		r.obs.State(p, st)
	}
}

// NextDeadline returns the time of the next Tick that has something to do, or math.MaxInt64.
func (r *Router) NextDeadline() mono.Time { return min(r.timers.next(), r.fan.heldTo, r.trunks.tickAt) }

// Tick does what is due: feedback, reports, requests for what is missing.
func (r *Router) Tick(now mono.Time) {
	if r.fan.heldTo <= now {
		r.Flush(now)
	}
	for p := r.timers.due(now); p != nil; p = r.timers.due(now) {
		r.timers.set(p, p.tick(now))
	}
	if r.trunks.tickAt <= now {
		r.trunks.tick(now)
	}
}
