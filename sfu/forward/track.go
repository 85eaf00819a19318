package forward

import (
	"slices"
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/net/pktbuf"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/history"
	"github.com/sotto-edge/sotto/sfu/internal/nack"
	"github.com/sotto-edge/sotto/sfu/layer"
	"github.com/sotto-edge/sotto/sfu/rtcp"
	"github.com/sotto-edge/sotto/sfu/tap"
)

// MaxLayers is the number of simulcast layers of one track.
const MaxLayers = 3

// TrackConfig says what a publisher sends in one receiving section of the offer.
type TrackConfig struct {
	MID    string
	Kind   rtp.Kind
	Codecs []CodecMap
	RIDs   []string // simulcast, from the lowest resolution to the highest; empty: one stream
	SSRCs  []uint32 // streams named in the answer, in the order of RIDs
	RTX    uint32   // retransmission stream of SSRCs[0] named in the answer; 0: none
	Muted  bool
	// Screen marks a shared screen, whose simulcast layers have one size and differ in frame rate.
	Screen bool
	// PassThrough marks a double-encrypted track (RFC 8723). It has exactly one SSRC, and its legs must have the same.
	PassThrough bool
	// InspectH264 is for H.264 from encoders, which need not repeat their parameter sets; see h264.go. ParameterSets are the NAL units
	// that the publisher sent out of band.
	InspectH264   bool
	ParameterSets [][]byte
	// Speaker hears the track's audio levels, nil if nobody does; SpeakerID is what it knows the publisher by.
	Speaker   Speakers
	SpeakerID uint64
	// User is the owner's: it finds its own record of the track by it.
	User any
}

// Speakers receives the audio levels of publishers.
type Speakers interface {
	Level(id uint64, level uint8, voice bool, now mono.Time)
	// MissLevel reports a packet that lacks the negotiated audio level.
	MissLevel(*Track)
	Remove(id uint64)
}

// Track is one publication: the streams of one section of its publisher, and the legs that show it.
type Track struct {
	User any

	peer  *Peer
	up    uplink
	kind  rtp.Kind
	codec rtp.Codec
	known atomic.Uint32 // codec, for those on other threads
	muted bool
	live  bool

	passThrough bool // see passthrough.go
	screen      bool // see screen.go

	h264 *h264Track // nil unless the track's H.264 is inspected

	layers  []*Layer // lowest resolution first
	legs    []*Leg
	mirrors []*Mirror // on other shards
	tap     *Tap      // nil: nobody records it

	speaker   Speakers
	speakerID uint64
	forwarded uint64
	sizes     int       // layers that have been received at some time, those below included
	demand    int       // the highest layer that is of use to anybody, as its publisher was told
	lowerAt   mono.Time // when it is to be told that less will do; 0: it is not

	listenerLoss listenerLoss
	limit        bitrateLimit
}

// uplink is what the publisher's section promised.
type uplink struct {
	mid    string
	codecs []CodecMap
	rids   []string
	ssrcs  []uint32
	rtx    uint32
}

func (u *uplink) codec(pt uint8) (rtp.Codec, bool) {
	for _, m := range u.codecs {
		if m.PayloadType == pt {
			return m.Codec, true
		}
	}
	return 0, false
}

// repairOf returns the payload type of the media that retransmission format pt carries.
func (u *uplink) repairOf(pt uint8) (uint8, bool) {
	for _, m := range u.codecs {
		if m.RTX != 0 && m.RTX == pt {
			return m.PayloadType, true
		}
	}
	return 0, false
}

// NewTrack adds a publication to p.
func (p *Peer) NewTrack(cfg TrackConfig) *Track {
	n := max(1, min(len(cfg.RIDs), MaxLayers))
	t := &Track{User: cfg.User, peer: p, kind: cfg.Kind, muted: cfg.Muted, speaker: cfg.Speaker, speakerID: cfg.SpeakerID}
	t.passThrough, t.screen = cfg.PassThrough, cfg.Screen
	t.up = uplink{mid: cfg.MID, codecs: cfg.Codecs, rids: cfg.RIDs, ssrcs: cfg.SSRCs, rtx: cfg.RTX}
	if len(cfg.Codecs) > 0 {
		t.setCodec(cfg.Codecs[0].Codec)
	}
	for i := range n {
		t.layers = append(t.layers, &Layer{peer: p, track: t, index: i})
	}
	if cfg.InspectH264 && hasH264(cfg.Codecs) {
		t.h264 = newH264Track(n, cfg.ParameterSets)
	}
	t.demand = n - 1
	p.tracks = append(p.tracks, t)
	return t
}

// Codec returns what the publisher sends; before its first packet, what it will most likely send. Unlike all else of a Track it may
// be called from any goroutine.
func (t *Track) Codec() rtp.Codec { return rtp.Codec(t.known.Load()) }

// Formats returns the codecs and RIDs of the TrackConfig. It may be called from any goroutine.
func (t *Track) Formats() (codecs []CodecMap, rids []string) { return t.up.codecs, t.up.rids }

func (t *Track) setCodec(c rtp.Codec) {
	if c == rtp.RED {
		c = rtp.Opus // with something around it, which receivers need not know
	}
	t.codec = c
	t.known.Store(uint32(c))
}

// Live says whether a packet has arrived.
func (t *Track) Live() bool { return t.live }

// Legs returns the number of receivers.
func (t *Track) Legs() int { return len(t.legs) }

// Stats returns what came in and what was sent on, in packets and bytes.
func (t *Track) Stats() (packetsIn, bytesIn, packetsOut uint64) {
	for _, l := range t.layers {
		packetsIn += l.packets
		bytesIn += l.bytes
	}
	return packetsIn, bytesIn, t.forwarded
}

// LayerStats are the figures of one simulcast layer.
type LayerStats struct {
	RID            string
	SSRC           uint32
	Packets, Bytes uint64
	LastAt         mono.Time
	Within         layer.Layers // that the stream has of its own; 0 where nothing is known yet, and for sound
	Size           layer.Size   // of its largest pictures; zero where nothing told it
}

// Layers returns the figures of each layer, lowest resolution first.
func (t *Track) Layers() []LayerStats {
	out := make([]LayerStats, 0, len(t.layers))
	for i, l := range t.layers {
		st := LayerStats{
			SSRC: l.ssrc, Packets: l.packets, Bytes: l.bytes, LastAt: l.lastAt, Within: l.parser.Layers(), Size: l.parser.Size(),
		}
		if i < len(t.up.rids) {
			st.RID = t.up.rids[i]
		}
		out = append(out, st)
	}
	return out
}

// SetMuted stops or resumes forwarding at once. After a pause legs begin anew: the pause is no loss.
func (t *Track) SetMuted(muted bool, now mono.Time) {
	if t.muted == muted {
		return
	}
	t.muted = muted
	t.updatePull()
	if muted {
		for _, l := range t.layers {
			l.drop()
		}
		for _, leg := range t.legs {
			leg.peer.out.pace.dropLeg(leg, now)
		}
		if t.tap != nil {
			t.tap.note(tap.Muted, now)
		}
		if t.speaker != nil {
			t.speaker.Remove(t.speakerID)
		}
		return
	}
	for _, leg := range t.legs {
		leg.restart(now)
	}
	if t.tap != nil {
		t.tap.note(tap.Unmuted, now)
	}
	if t.watched() {
		t.RequestKey(now)
	}
}

// RequestKey asks for a key frame of the layer that legs will start from.
func (t *Track) RequestKey(now mono.Time) {
	if t.kind != rtp.KindVideo || t.muted {
		return
	}
	if l := t.best(now); l != nil {
		l.requestKeyFrame(now)
	} else if m := t.peer.mirror; m != nil {
		m.requestKey()
	}
}

// Close ends the publication: its legs are freed, its history let go.
func (t *Track) Close(now mono.Time) {
	for len(t.legs) > 0 {
		t.legs[len(t.legs)-1].Bind(nil, now)
	}
	t.mirrors = nil
	t.Untap(now)
	if t.speaker != nil {
		t.speaker.Remove(t.speakerID)
	}
	for _, l := range t.layers {
		l.close()
		if l.ring != nil {
			t.peer.router.histories--
		}
		l.nack, l.ring = nil, nil // the peer remembers the layer by its streams, see again
	}
	for i, x := range t.peer.tracks {
		if x == t {
			t.peer.tracks = slices.Delete(t.peer.tracks, i, i+1)
			break
		}
	}
}

func (t *Track) removeLeg(l *Leg, now mono.Time) {
	if i := slices.Index(t.legs, l); i >= 0 {
		t.legs = slices.Delete(t.legs, i, i+1)
		t.updateDemand(now)
	}
}

// best returns the highest layer that is being received, or nil.
func (t *Track) best(now mono.Time) *Layer {
	for i := len(t.layers) - 1; i >= 0; i-- {
		if l := t.layers[i]; l.live(now) {
			return l
		}
	}
	return nil
}

// level feeds the speaker detection from the audio level extension (RFC 6464).
func (t *Track) level(p *Peer, h *rtp.Header, now mono.Time) {
	if t.speaker == nil || t.muted || p.ext.AudioLevel == 0 {
		return
	}
	if level, voice, ok := rtp.ParseAudioLevel(h.Extension(p.ext.AudioLevel)); ok {
		t.speaker.Level(t.speakerID, level, voice, now)
	} else if !h.Padding {
		t.speaker.MissLevel(t)
	}
}

// Layer is one RTP stream of a track, with its retransmission stream.
type Layer struct {
	peer  *Peer
	track *Track
	index int
	id    uint32 // changes when the layer is bound to another SSRC
	bound bool
	ssrc  uint32
	rtx   uint32

	reception     rtcp.Reception
	nack          *nack.Generator // nil for audio: a late sound is no use
	ring          *history.Ring   // nil for audio
	parser        layer.Parser
	pixels        uint32 // of its pictures; 0: not known
	meter         meter
	keyFrameCache opening
	pending       []packet // to be forwarded
	hold          frameHold

	keyWanted bool
	keyUntil  mono.Time // when the wish is given up
	keyAt     mono.Time // last request
	keyDue    mono.Time // the next one, if one is wanted
	keySpare  int       // requests that may come sooner than the limit
	packets   uint64
	bytes     uint64
	silence   silence // of its reports
	lastAt    mono.Time
	behind    int // pictures of a layer below since
	gaveUp    uint64
}

// bind makes the layer that of stream ssrc.
func (l *Layer) bind(ssrc uint32) {
	if l.bound && l.ssrc == ssrc {
		return
	}
	l.close()
	r := l.peer.router
	r.layerN++
	l.id, l.bound, l.ssrc = r.layerN, true, ssrc
	l.reception = rtcp.Reception{SSRC: ssrc}
	l.parser = layer.Parser{}
	l.meter.reset()
	if l.pending == nil {
		l.pending = make([]packet, 0, 8) // it grows to the largest batch
	}
	if l.track.kind == rtp.KindVideo && l.nack == nil { // made once: a publisher that changes its SSRC all the time costs nothing
		l.nack = new(nack.Generator)
		l.ring = history.New(history.Config{MaxSlots: r.maxHistory})
		r.histories++
	}
}

// live says whether the layer is being received. It is not when it has been silent for so many pictures of a layer below it: that
// is known sooner than by time alone, which must allow for the few pictures a second of a screen.
func (l *Layer) live(now mono.Time) bool {
	if l.track.screen {
		return l.isScreenLive(now)
	}
	silent := now.Sub(l.lastAt)
	return l.bound && l.lastAt != 0 && silent < layerTimeout && (l.behind < layerBehind || silent < layerSilence)
}

// heard notes that the layer goes on. One that was not there before is a choice for every leg.
func (l *Layer) heard(now mono.Time) {
	if !l.live(now) {
		if l.index >= l.track.sizes {
			l.track.sizes = l.index + 1
			l.track.updateDemand(now)
		}
		for _, leg := range l.track.legs {
			leg.selection.requestAllocation()
		}
	}
	l.lastAt, l.behind = now, 0
}

// ended notes that a picture of the layer is complete: those above have had the time for one, too.
func (l *Layer) ended() {
	for _, above := range l.track.layers[l.index+1:] {
		if above.behind < layerBehind {
			above.behind++
		}
	}
}

// tick does what is due for the layer and returns its next deadline.
func (l *Layer) tick(now mono.Time) mono.Time {
	next := mono.Never
	l.ring.Expire(now) // a stream that has stopped must not hold its buffers
	if l.track.muted || !l.track.watched() {
		l.nack.Reset()
		l.keyWanted = false
		return next
	}
	if at := l.nack.Next(); at <= now {
		l.askMissing(now)
	}
	if at := l.nack.Next(); at > now {
		next = at
	}
	if l.keyWanted && now >= l.keyUntil {
		l.keyWanted = false
	}
	if l.keyWanted {
		if now >= l.keyDue && !l.sendPLI(now) {
			l.keyDue = now.Add(keyInterval) // the transport is away
		}
		next = min(next, l.keyDue)
	}
	return next
}

// close lets go of what the layer holds and unbinds it.
func (l *Layer) close() {
	l.drop()
	if l.ring != nil {
		l.ring.Release()
		l.nack.Reset()
	}
	l.bound, l.lastAt, l.keyWanted = false, 0, false
	l.id, l.rtx = 0, 0
	l.keyFrameCache.infos = l.keyFrameCache.infos[:0]
}

// unwrap turns a retransmission (RFC 4588 §4) into the packet that it carries, in place; false for padding, which probes are
// made of.
func (l *Layer) unwrap(b *pktbuf.Buf, h *rtp.Header) bool {
	pt, ok := l.track.up.repairOf(h.PayloadType)
	if !ok {
		return false
	}
	data := b.Bytes()
	if pad := rtp.PaddingLen(data, h); pad < 0 || len(data)-h.HeaderLen-pad <= rtp.OSNLen {
		return false
	}
	data, ok = rtp.StripRTX(data, h, pt, l.ssrc)
	if !ok {
		return false
	}
	b.SetLen(len(data))
	return h.Parse(b.Bytes())
}

// requestKeyFrame asks for a key frame now, or as soon as the rate limit allows.
func (l *Layer) requestKeyFrame(now mono.Time) {
	if l.track.muted || !l.bound {
		return
	}
	if l.keyUntil = now.Add(keyWish); !l.keyWanted {
		l.keyWanted, l.keyDue = true, l.keyAt.Add(keyInterval)
		if l.keyAt == 0 || l.keySpare > 0 {
			l.keyDue = l.keyAt.Add(keySpacing)
		}
	}
	if now >= l.keyDue {
		l.sendPLI(now)
		return
	}
	l.peer.router.timers.sooner(l.peer, l.keyDue)
}

// sendPLI asks for a key frame; false if the transport cannot.
func (l *Layer) sendPLI(now mono.Time) bool {
	r := l.peer.router
	r.scratch = rtcp.AppendPLI(r.scratch[:0], l.peer.localSSRC, l.ssrc)
	if !l.peer.send(r.scratch) {
		return false
	}
	// Requests that were not made are spare, a few: many who come at the same moment need not wait for each other.
	l.keySpare = min(l.keySpare+int(now.Sub(l.keyAt)/keyInterval)-1, keySpares)
	l.keyAt, l.keyDue = now, now.Add(keyInterval)
	if l.track.passThrough {
		l.keyWanted = false // the key frame will not be visible; a subscriber that misses it asks again
	}
	if l.peer.mirror == nil {
		r.Counters.KeyRequestsOut++
	}
	r.timers.sooner(l.peer, now.Add(keyInterval))
	return true
}

// askMissing requests what is missing from the publisher; what cannot be had any more makes a key frame necessary.
func (l *Layer) askMissing(now mono.Time) {
	r := l.peer.router
	r.seqs = l.nack.Missing(now, l.peer.RoundTrip(), r.seqs[:0])
	if len(r.seqs) > 0 {
		r.scratch = rtcp.AppendNACK(r.scratch[:0], l.peer.localSSRC, l.ssrc, r.seqs)
		if l.peer.send(r.scratch) && l.peer.mirror == nil {
			r.Counters.NACKsOut += uint64(len(r.seqs))
		}
	}
	if n := l.nack.GaveUp; n != l.gaveUp {
		l.gaveUp = n
		if l.track.watched() {
			l.requestKeyFrame(now)
		}
	}
	r.timers.sooner(l.peer, l.nack.Next())
}
