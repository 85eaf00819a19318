package rtpleg

import (
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/net/udp"
)

const (
	// forkCancelTime is how long after the answer a source of early media is expected to go on sending.
	forkCancelTime  = 2 * time.Second
	maxVacatedAddrs = 64
)

// forkSet holds the sessions that the answers to one offer have created (RFC 3261 §13.2.1). The
// selected one is in the leg's own fields. The leg's lock guards the set.
type forkSet struct {
	leg         *Leg
	offered     *forkSession // the state before any answer; nil once a fork is confirmed
	selected    int
	parked      map[int]*forkSession
	vacated     []channel // sources from which early media has moved away
	confirmedNs int64     // Unix time
}

// forkSession is the part of a leg that depends on the answerer.
type forkSession struct {
	negotiator  negotiator
	rtp, rtcp   channel
	encoder     *codec.SharingEncoder
	ssrc        uint32
	srtpProfile string
	video       videoNegotiation

	// Only for the ports of a Video.
	terms    VideoTerms
	accepted []VideoFormat
	feedback []string
}

// SelectFork switches to the session of one early dialog, which Accept and Answer then change. A new
// ID starts from the unanswered offer. Other forks keep their keys, and exchange no media.
func (l *Leg) SelectFork(id int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return
	}
	if v := l.video.stream; v != nil {
		v.ports.SelectFork(id)
	}
	if l.forks == nil {
		l.forks = newForkSet(l, id)
	}
	l.forks.selectSession(id)
}

// ConfirmFork ends the sessions of all forks but the selected one.
func (l *Leg) ConfirmFork() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if v := l.video.stream; v != nil {
		v.ports.ConfirmFork()
	}
	l.forks.endParked()
}

func newForkSet(l *Leg, selected int) *forkSet {
	f := &forkSet{leg: l, selected: selected, parked: map[int]*forkSession{}}
	f.offered = f.copySession()
	return f
}

func (f *forkSet) isEarly() bool { return f != nil && f.offered != nil }

func (f *forkSet) copySession() *forkSession {
	l := f.leg
	s := &forkSession{
		negotiator: *l.negotiator, rtp: l.rtp, rtcp: l.rtcp, video: l.video,
		encoder: l.sender.encoder, ssrc: l.sender.ssrc, srtpProfile: l.srtpProfile,
	}
	if v := l.carried; v != nil {
		s.terms, s.accepted, s.feedback = v.terms, v.accepted, v.feedback
	}
	return s
}

func (f *forkSet) selectSession(id int) {
	if id == f.selected || !f.isEarly() {
		return
	}
	l, previous, next := f.leg, f.copySession(), f.parked[id]
	if next == nil {
		next = f.offered
	}
	previous.rtp.claimAssociation()
	previous.rtcp.claimAssociation()
	delete(f.parked, id)
	f.parked[f.selected], f.selected = previous, id

	for len(l.events) > 0 {
		select {
		case <-l.events:
		default:
		}
	}
	*l.negotiator, l.idleTicks = next.negotiator, 0
	l.video.index, l.video.formats, l.video.feedback = next.video.index, next.video.formats, next.video.feedback
	l.receiver = receiver{total: l.receiver.total, lostBefore: l.receiver.lostBefore, buffers: l.receiver.buffers}
	f.restoreTransport(next)
	if v := l.carried; v != nil {
		v.applyTerms(next.terms, next.accepted, next.feedback)
	}
	l.video.publishTerms(next.video.terms)
}

// restoreTransport applies the agreement, addresses and keys of a session, and repeats its events.
func (f *forkSet) restoreTransport(s *forkSession) {
	l, a := f.leg, s.negotiator.current
	l.negotiator.current, l.sender.encoder, l.srtpProfile = a, s.encoder, s.srtpProfile
	for _, c := range []*channel{&l.rtp, &l.rtcp} {
		suspended := c.suspended
		*c = *f.findChannel(s, c)
		c.suspended = suspended
		c.claimAssociation()
		// The media of another fork may have arrived ahead of its SDP, and have taken the latch.
		if f.findOwner(c, &datagram{source: c.destination}) != nil && c.source == c.destination {
			signaled := a.rtp
			if c == &l.rtcp {
				signaled = a.rtcp
			}
			c.setPeer(signaled, &l.cfg)
		}
	}
	if a == nil {
		return
	}
	if s.ssrc != l.sender.ssrc { // forks share the offer's SDES key, so never an SSRC (RFC 3711 §9.1)
		l.sender.startStream()
	}
	if l.rtp.srtp != nil {
		l.srtpProfile = l.rtp.srtp.localKey.suite.name
	}
	if a.isHeld() && l.carried == nil {
		l.emitEvent(Event{Kind: EventHold})
	}
	if handshake := l.rtp.association; handshake != nil && handshake.err != nil {
		l.emitEvent(Event{Kind: EventFailed, Err: handshake.err})
	}
}

// prepareTransport precedes each agreement. A new fork shares the transport of one with the same media
// endpoint, because a border controller expects its DTLS association and SRTP streams to continue.
func (f *forkSet) prepareTransport(a *agreement) {
	if !f.isEarly() {
		return
	}
	if previous := f.leg.negotiator.current; previous != nil {
		if a.hasMovedFrom(previous) && len(f.vacated) < maxVacatedAddrs {
			f.vacated = append(f.vacated, channel{source: previous.rtp}, channel{source: previous.rtcp})
		}
		return
	}
	for _, s := range f.parked {
		if other := s.negotiator.current; other != nil && other.rtp == a.rtp && other.dtls == a.dtls && other.remoteKey == a.remoteKey {
			f.restoreTransport(s)
			return
		}
	}
	f.leg.sender.startStream()
}

// endParked keeps the addresses of the parked sessions, so that the leg does not latch to them.
func (f *forkSet) endParked() {
	if !f.isEarly() {
		return
	}
	f.offered, f.confirmedNs = nil, time.Now().UnixNano()
	for _, s := range f.parked {
		for _, c := range []*channel{&f.leg.rtp, &f.leg.rtcp} {
			parked := f.findChannel(s, c)
			if parked.association == c.association {
				parked.association = nil
			}
			parked.dropKeys()
		}
		*s = forkSession{rtp: s.rtp, rtcp: s.rtcp}
	}
}

// findChannel returns a session's counterpart of one of the leg's channels.
func (f *forkSet) findChannel(s *forkSession, c *channel) *channel {
	if c == &f.leg.rtp {
		return &s.rtp
	}
	return &s.rtcp
}

// findOwner returns the channel of the parked session that has sent a datagram, or nil. An address
// that is in no SDP may also be the answerer's NAT, so it counts only until forkCancelTime has passed.
func (f *forkSet) findOwner(c *channel, d *datagram) (owner *channel) {
	if f == nil || d.source == c.signaled || !d.source.IsValid() {
		return nil
	}
	isRecent := f.isEarly() || d.arrivedNs-f.confirmedNs < int64(forkCancelTime)
	for i := range f.vacated {
		if isRecent && d.source == f.vacated[i].source && d.source != c.destination {
			owner = &f.vacated[i]
		}
	}
	for _, s := range f.parked {
		switch other := f.findChannel(s, c); {
		case d.source == other.signaled:
			return other
		case isRecent && other.isLatchedTo(d.source) && !c.isLatchedTo(d.source) && other.signaled != c.signaled:
			owner = other
		}
	}
	return owner
}

func (c *channel) isLatchedTo(addr netip.AddrPort) bool {
	return addr == c.source || addr == c.destination
}

// claimAssociation directs the DTLS association of a copied channel to the copy.
func (c *channel) claimAssociation() {
	if a := c.association; a != nil {
		a.channel, c.srtp = c, a.session
	}
}

// maintainKeys lets a parked channel finish its handshake and follow the peer's rollover counter.
func (c *channel) maintainKeys(data []byte) {
	switch kind := udp.Classify(data); {
	case kind == udp.KindDTLS && c.association != nil:
		_, _ = c.association.Write(data, nil) // the peer retransmits
	case kind == udp.KindRTP && c.srtp != nil && len(data) >= rtp.FixedHeaderLen:
		_, _ = c.srtp.unprotect(data, rtp.IsRTCP(data)) // the packet is dropped in any case
	}
}
