package rtpleg

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

const (
	defaultMediaTimeout = 30 * time.Second
	// Digits may fill only half of the event queue, so that they cannot displace other events.
	maxQueuedEvents = 128
)

// Leg is the RTP session of one call. It is safe for concurrent use.
type Leg struct {
	engine       *Engine
	cfg          Config
	bound        netip.AddrPort
	events       chan Event
	associations sync.WaitGroup
	closeOnce    sync.Once

	// processorMu is held during ProcessFrame, and never together with mu.
	processorMu sync.Mutex
	processor   Processor
	sharing     SharingProcessor // processor, or nil if that shares nothing

	mu           sync.Mutex
	closed       bool
	negotiator   *negotiator
	sampleRate   int
	rtp, rtcp    channel
	sender       sender
	receiver     receiver
	reporter     reporter
	srtpProfile  string // outlasts the keys
	rejected     int64
	idleTicks    tick // since the last valid packet or negotiation
	hadMedia     bool // a valid packet has arrived
	passesOnHold bool // see PassAudioOnHold

	forks *forkSet // nil until SelectFork

	video   videoNegotiation
	carried *Video // set if the leg is only the ports of that stream
}

// newLeg validates the configuration. The engine binds the ports.
func newLeg(e *Engine, cfg Config) (*Leg, error) {
	if err := cfg.normalize(); err != nil {
		return nil, err
	}
	l := &Leg{engine: e, cfg: cfg, events: make(chan Event, maxQueuedEvents)}
	bound, advertised, err := cfg.selectAddrs()
	if err != nil {
		return nil, err
	}
	l.bound = netip.AddrPortFrom(bound, 0)
	if l.negotiator, err = newNegotiator(&l.cfg, advertised, formatFingerprint("sha-256", e.certificate.Certificate[0])); err != nil {
		return nil, err
	}
	if cfg.Resume != nil {
		l.sampleRate = cfg.Resume.SampleRate
	}
	if l.video.leg = l; cfg.Video != VideoOff {
		l.video.changed = make(chan struct{}, 1)
	}
	l.sender.startStream()
	return l, nil
}

func (cfg *Config) normalize() error {
	for _, addr := range []*netip.Addr{&cfg.Peer, &cfg.LocalAddr, &cfg.PublicAddr} {
		*addr = addr.Unmap().WithZone("")
	}
	if !cfg.Peer.IsValid() {
		return errors.New("rtpleg: no peer address")
	}
	cfg.SRTP, cfg.MediaTimeout = cmp.Or(cfg.SRTP, SRTPOptional), cmp.Or(cfg.MediaTimeout, defaultMediaTimeout)
	if !slices.Contains([]SRTPPolicy{SRTPOptional, SRTPRequired, SRTPDTLS, SRTPOff}, cfg.SRTP) {
		return fmt.Errorf("rtpleg: unknown SRTP policy %q", cfg.SRTP)
	}
	if cfg.Codecs = slices.Clone(cfg.Codecs); len(cfg.Codecs) == 0 {
		cfg.Codecs = []codec.Codec{codec.PCMU, codec.PCMA, codec.G722, codec.Opus}
	}
	for i, name := range cfg.Codecs {
		var err error
		if cfg.Codecs[i], err = codec.Parse(string(name)); err != nil {
			return fmt.Errorf("rtpleg: %w", err)
		}
	}
	return nil
}

// selectAddrs returns the address to bind and the one for the SDP.
func (cfg *Config) selectAddrs() (bound, advertised netip.Addr, err error) {
	bound = cfg.LocalAddr
	if !bound.IsValid() || bound.IsUnspecified() || bound.Is4() != cfg.Peer.Is4() {
		// Connecting a UDP socket looks up the route and sends nothing.
		conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.AddrPortFrom(cfg.Peer, 9)))
		if err != nil {
			return bound, bound, fmt.Errorf("rtpleg: find route to %s: %w", cfg.Peer, err)
		}
		defer conn.Close()
		bound = conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap().WithZone("")
	}
	switch public := cfg.PublicAddr; {
	case !public.IsValid() || public.Is4() != bound.Is4() || public == bound:
		return bound, bound, nil
	case bound.Is4(): // media for the public address may arrive on any interface
		return netip.IPv4Unspecified(), public, nil
	default:
		return netip.IPv6Unspecified(), public, nil
	}
}

// Offer returns an SDP offer. Pass the peer's answer to Accept; until then the session is unchanged.
func (l *Leg) Offer() ([]byte, error) { return l.createOffer(false) }

// OfferAllCodecs is Offer for the response to a re-INVITE without SDP (RFC 3261 §14.2).
func (l *Leg) OfferAllCodecs() ([]byte, error) { return l.createOffer(true) }

func (l *Leg) createOffer(allCodecs bool) ([]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return nil, ErrClosed
	}
	l.video.prepareOffer(allCodecs)
	return l.negotiator.createOffer(allCodecs), nil
}

// Answer applies an SDP offer and returns the answer. Media starts at once.
func (l *Leg) Answer(offer []byte) ([]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return nil, ErrClosed
	}
	n := l.negotiator
	remote, err := parseDescription(offer)
	if err != nil {
		return nil, err
	}
	answer, a, err := n.evaluateOffer(remote)
	if err != nil {
		return nil, err
	}
	if err := l.applyAgreement(a); err != nil {
		return nil, err
	}
	n.local, n.pending = answer, nil
	l.video.answerOffer(remote)
	return n.formatDescription(answer), nil
}

// Accept applies the answer to the last Offer. It may be called again for the same offer, as when a
// 200 response follows early media.
func (l *Leg) Accept(answer []byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return ErrClosed
	}
	n := l.negotiator
	remote, err := parseDescription(answer)
	if err != nil {
		return err
	}
	a, err := n.evaluateAnswer(remote)
	if err != nil {
		return err
	}
	if err := l.applyAgreement(a); err != nil {
		return err
	}
	n.local = n.pending
	l.video.acceptAnswer(remote)
	return nil
}

// SuspendSending stops or resumes all output of the leg, including RTCP and DTLS. Use it while the
// address of the SIP peer may be forged.
func (l *Leg) SuspendSending(suspended bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.rtp.suspended, l.rtcp.suspended = suspended, suspended
	if v := l.video.stream; v != nil {
		v.ports.SuspendSending(suspended)
	}
}

// SampleRate returns 8000 or 16000, or 0 until the first Answer or Accept has succeeded.
func (l *Leg) SampleRate() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.sampleRate
}

// SetProcessor replaces the processor. When it returns, the previous one is no longer called. With
// nil, the leg sends silence.
func (l *Leg) SetProcessor(p Processor) {
	l.processorMu.Lock()
	defer l.processorMu.Unlock()
	l.processor, l.sharing = p, nil
}

// SetSharingProcessor is SetProcessor for a processor whose encoded output other legs may share.
func (l *Leg) SetSharingProcessor(p SharingProcessor) {
	l.processorMu.Lock()
	defer l.processorMu.Unlock()
	l.processor, l.sharing = p, p
}

// Events returns the channel of the leg's events. It is never closed. Digits are dropped while 64
// events are unread.
func (l *Leg) Events() <-chan Event { return l.events }

// State returns the value for Config.Resume. It changes with each negotiation.
func (l *Leg) State() State {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := State{SDP: l.negotiator.exportSession(), SampleRate: l.sampleRate, Video: l.video.exportState()}
	if l.rtp.srtp != nil {
		s.Rollover = l.rtp.srtp.exportRollover()
	}
	return s
}

// Close stops the media and releases the ports. When it returns, the processor is no longer called.
func (l *Leg) Close() {
	l.closeOnce.Do(func() {
		l.mu.Lock()
		l.closed = true
		l.forks.endParked()
		if l.negotiator.current != nil {
			l.sendReport(true)
		}
		for _, c := range []*channel{&l.rtp, &l.rtcp} {
			c.dropKeys()
			c.socket.close()
		}
		l.mu.Unlock()
		if l.video.stream != nil {
			l.video.stream.close()
		}
		l.SetProcessor(nil)
		l.associations.Wait()
		l.engine.removeLeg(l)
	})
}

// applyAgreement reconfigures the media. If it fails, nothing has changed.
func (l *Leg) applyAgreement(a *agreement) (err error) {
	l.forks.prepareTransport(a)
	previous := l.negotiator.current
	sampleRate := cmp.Or(l.sampleRate, a.audio.codec.SampleRate())
	encoder := l.sender.encoder
	if previous == nil || a.audio.codec != previous.audio.codec {
		if encoder, err = codec.NewSharingEncoder(a.audio.codec, sampleRate); err != nil {
			return fmt.Errorf("rtpleg: %w", err)
		}
	}
	if err := l.applyKeys(a, previous); err != nil {
		return err
	}
	if previous != nil && a.audio.clockRate != previous.audio.clockRate {
		l.sender.startStream() // RFC 7160 §4.1
	}
	l.negotiator.current, l.sampleRate, l.sender.encoder, l.idleTicks = a, sampleRate, encoder, 0

	a.applyAddresses(previous, &l.rtp, &l.rtcp, &l.cfg)
	switch wasHeld := previous != nil && previous.isHeld(); {
	case a.isHeld() && !wasHeld:
		l.emitEvent(Event{Kind: EventHold})
	case !a.isHeld() && wasHeld:
		l.emitEvent(Event{Kind: EventResume})
	}
	return nil
}

func (a *agreement) applyAddresses(previous *agreement, rtp, rtcp *channel, cfg *Config) {
	// An unchanged offer, such as a session refresh, keeps the latch.
	if previous == nil || a.rtp != previous.rtp || a.rtcp != previous.rtcp || a.direction != previous.direction {
		toRTP, toRTCP := rtp.destination, rtcp.destination
		rtp.setPeer(a.rtp, cfg)
		rtcp.setPeer(a.rtcp, cfg)
		// After hold, a phone behind NAT may be silent, and is not at the address in its SDP.
		if previous != nil && a.rtp == previous.rtp && a.rtcp == previous.rtcp {
			rtp.destination, rtcp.destination = toRTP, toRTCP
		}
	}
}

// applyKeys keeps the SRTP state unless the agreement changes the keys or the DTLS association.
func (l *Leg) applyKeys(a, previous *agreement) error {
	switch {
	case a.usesSDES():
		if previous != nil && a.localKey == previous.localKey && a.remoteKey == previous.remoteKey {
			break
		}
		session, err := newSRTPSession(a.localKey, a.remoteKey, l.rtp.srtp)
		if err != nil {
			return err
		}
		if previous == nil && l.cfg.Resume != nil {
			session.inherited = &l.cfg.Resume.Rollover
		}
		l.rtp.dropKeys()
		l.rtcp.dropKeys()
		l.rtp.srtp, l.rtcp.srtp, l.srtpProfile = session, session, a.localKey.suite.name
		l.sender.startStream()
	case a.usesDTLS():
		if previous == nil || a.dtls != previous.dtls || a.dtls.tlsID == "" && a.hasMovedFrom(previous) {
			l.rtcp.dropKeys()
			startAssociation(l, &l.rtp, a.dtls)
			l.sender.startStream()
		}
		if !a.rtcpMux && l.rtcp.association == nil { // RFC 5764 §4.1
			startAssociation(l, &l.rtcp, a.dtls)
		}
	default:
		l.rtp.dropKeys()
		l.rtcp.dropKeys()
		l.srtpProfile = ""
	}
	l.rtp.encrypted, l.rtcp.encrypted = a.isEncrypted(), a.isEncrypted()
	return nil
}

func (l *Leg) emitEvent(e Event) {
	if e.Kind == EventDigit && len(l.events) >= maxQueuedEvents/2 {
		return
	}
	select {
	case l.events <- e:
	default:
	}
}
