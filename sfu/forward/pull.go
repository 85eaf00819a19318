package forward

import (
	"encoding/binary"

	"github.com/sotto-edge/sotto/internal/format/plain"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/net/pktbuf"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/trunk"
)

// maxRepairableGap is the number of missing packets after a pause beyond which a layer restarts
// with a key frame: the publisher's node no longer has them.
const maxRepairableGap = 32

// maxExtended bounds an extended sequence number, which has at most the 48 bits of an SRTP index.
const maxExtended = 1 << 48

// pullMode is the part of a track that a Pull requests.
type pullMode uint8

const (
	pullNothing pullMode = iota
	pullSpeech           // a microphone that no leg sends: only what speaker detection needs
	pullAll
)

// Pull is a track that is published on another node. Its Track behaves like a local one for legs,
// mirrors and taps. Packets cross the trunk only while one of them uses it.
type Pull struct {
	trunks *Trunks
	id     uint64
	mirror Mirror

	source *source // nil: nothing is pulled
	shard  uint16  // of the publisher
	name   uint64

	mode         pullMode
	top          int // highest layer requested
	sentAt       mono.Time
	acknowledged bool
}

// NewPull adds a remote track. id must be random. Of cfg, the SSRCs and the MID are not used.
func (x *Trunks) NewPull(id uint64, cfg TrackConfig) *Pull {
	p := &Pull{trunks: x, id: id}
	p.mirror.pull = p
	p.mirror.track = (&Peer{router: x.router, mirror: &p.mirror, timer: -1}).NewTrack(cfg)
	p.mirror.track.demand = 0
	x.pulls[id] = p
	return p
}

// Track returns the track.
func (p *Pull) Track() *Track { return p.mirror.track }

// SetSource sets the node and the shard that offer the track, and its name there.
func (p *Pull) SetSource(node string, shard uint16, name uint64) {
	if s := p.trunks.sourceOf(node); s != p.source || shard != p.shard || name != p.name {
		p.source, p.shard, p.name, p.sentAt, p.acknowledged = s, shard, name, 0, false
		p.trunks.wake()
	}
}

// Close ends the pull and closes its track.
func (p *Pull) Close(now mono.Time) {
	p.release()
	delete(p.trunks.pulls, p.id)
	p.mirror.Close(now)
}

func (p *Pull) wantedMode() pullMode {
	switch t := p.mirror.track; {
	case p.source == nil || p.source.session == nil:
		return pullNothing
	case t.watched():
		return pullAll
	case t.speaker != nil && !t.muted:
		return pullSpeech
	}
	return pullNothing
}

// tick sends the pull if it has changed or is due to be repeated.
func (p *Pull) tick(now mono.Time) {
	t, mode := p.mirror.track, p.wantedMode()
	if mode == pullNothing {
		p.release()
		return
	}
	t.updateDemand(now)
	interval := pullRetry
	if p.acknowledged {
		interval = pullRefresh
	}
	if mode != p.mode || t.demand != p.top || p.sentAt == 0 || now.Sub(p.sentAt) >= interval {
		s := p.source
		if s.waitingSince == 0 || now.Sub(s.pulledAt) > 2*pullRefresh {
			s.waitingSince = now
		}
		p.mode, p.top, p.sentAt, p.acknowledged, s.pulledAt = mode, t.demand, now, false, now
		p.sendPull(0, now, nil)
	}
}

func (p *Pull) release() {
	if p.mode == pullNothing {
		return
	}
	p.mode = pullNothing
	p.send(p.trunks.begin(messageRelease, p.id), nil)
	for _, l := range p.mirror.track.layers {
		l.close()
	}
}

// sendPull sends the current pull with optional RTCP. sentAt is 0 if no RTT is to be measured.
func (p *Pull) sendPull(flags byte, sentAt mono.Time, feedback []byte) {
	if p.mode == pullNothing {
		return // the first pull brings a key frame
	}
	if p.mode == pullSpeech {
		flags |= flagSpeechOnly
	}
	head := binary.BigEndian.AppendUint64(p.trunks.begin(messagePull, p.id), p.name)
	p.send(binary.BigEndian.AppendUint64(append(head, flags, byte(p.top)), uint64(sentAt)), feedback)
}

func (p *Pull) send(head, body []byte) {
	route := trunk.Route{Session: p.source.session, Shard: p.shard, Path: udp.Path{Remote: p.source.addr}}
	route.Send(head, body)
}

// handleMessage handles a message from the publisher's node. It fails r if that is malformed.
func (p *Pull) handleMessage(kind byte, r *plain.Reader, now mono.Time) {
	switch kind {
	case messageAck:
		p.handleAck(r, now)
	case messagePacket:
		p.handlePacket(r, now)
	case messageReport:
		p.handleReport(r, now)
	case messageStopped:
		if l := p.readLayer(r); l != nil && l.bound {
			l.stop(now)
			for _, m := range l.track.mirrors {
				m.stopped(l)
			}
		}
	}
}

func (p *Pull) readLayer(r *plain.Reader) *Layer {
	index, layers := int(r.Uint8()), p.mirror.track.layers
	if r.Require(index < len(layers)); !r.OK() {
		return nil
	}
	return layers[index]
}

func (p *Pull) handleAck(r *plain.Reader, now mono.Time) {
	sentAt, ntp, exists, sizes := mono.Time(r.Uint64()), r.Uint64(), r.Bool(), int(r.Uint8())
	if !r.OK() {
		return
	}
	t := p.mirror.track
	p.source.waitingSince = 0
	p.source.clock.compare(ntp, p.trunks.router.readNTP(now))
	if sentAt == p.sentAt {
		p.acknowledged, t.peer.rtt = exists, now.Sub(sentAt)
	}
	if sizes = min(sizes, len(t.layers)); sizes > t.sizes { // layers that do not cross yet
		t.sizes = sizes
		t.updateDemand(now)
	}
}

func (p *Pull) handleReport(r *plain.Reader, now mono.Time) {
	l, ssrc, ntp, timestamp := p.readLayer(r), r.Uint32(), r.Uint64(), r.Uint32()
	if !r.OK() || !p.source.clock.known {
		return
	}
	const maxAge = 1 << 40 // 256 s in NTP units
	ntp += p.source.clock.offset
	age := min(max(int64(p.trunks.router.readNTP(now)-ntp), 0), maxAge)
	l.bind(ssrc)
	l.reception.SenderReport(ntp, timestamp, now.Add(-measureTicks(age>>16, compactNTPRate)))
	l.peer.clock.known = true // ntp is by this node's clock
	for _, m := range l.track.mirrors {
		m.report(l)
	}
	if tap := l.track.tap; tap != nil {
		tap.report(l)
	}
}

func (p *Pull) handlePacket(r *plain.Reader, now mono.Time) {
	l, late, ext := p.readLayer(r), r.Bool(), int64(r.Uint64())
	ids := Extensions{AudioLevel: r.Uint8(), Orientation: r.Uint8(), Dependency: r.Uint8()}
	packet, t, router := r.Rest(), p.mirror.track, p.trunks.router
	var h rtp.Header
	r.Require(len(packet) <= pktbuf.Size && h.Parse(packet) && -maxExtended < ext && ext < maxExtended)
	codec, known := t.up.codec(h.PayloadType)
	if r.Require(known); !r.OK() {
		return
	}
	if ext == parameterSetsNumber {
		receiveParameterSets(l, packet)
		return
	}
	t.peer.ext = ids
	t.level(t.peer, &h, now)
	if t.muted || !t.watched() {
		l.keyFrameCache.forget()
		return
	}
	if l.bind(h.SSRC); l.ring != nil && l.ring.Has(ext) {
		return // requested twice
	}
	b := router.pool.Get()
	if b == nil {
		router.Counters.MirrorNoBuffer++
		return
	}
	defer b.Release()
	b.SetLen(copy(b.Tail(), packet))
	h.Parse(b.Bytes()) // again, so that h refers to the buffer that is kept
	if !late {
		followSequence(l, ext, now)
		l.heard(now)
	}
	l.packets++
	l.bytes += uint64(len(packet))
	if t.peer.timer < 0 {
		router.timers.sooner(t.peer, now.Add(reportInterval)) // expires the history
	}
	if t.codec != codec && codec != rtp.RED {
		t.setCodec(codec)
	}
	if t.h264 != nil {
		inspectH264(l, codec, b.Bytes(), &h)
	}
	for _, m := range t.mirrors {
		m.packet(l, b.Bytes(), ext, late)
	}
	l.take(b, &h, ext, codec, late, now)
}

// followSequence tracks the highest sequence number of a remote layer. Video that resumes after an
// outage of the trunk, or after it was not wanted, restarts as a new stream from a key frame.
func followSequence(l *Layer, ext int64, now mono.Time) {
	reception := l.reception
	if gap := ext - reception.Highest; reception.Started && l.ring != nil && !l.live(now) && max(gap, -gap) > maxRepairableGap {
		ssrc := l.ssrc
		l.close()
		l.bind(ssrc)
		l.requestKeyFrame(now)
		reception.Started = false
	}
	if !reception.Started || ext > reception.Highest {
		reception.Started, reception.Highest = true, ext
	}
	l.reception = reception // with the last sender report
}
