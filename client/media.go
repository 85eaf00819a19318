package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pion/dtls/v3"
	"github.com/pion/ice/v4"
	"github.com/pion/interceptor"
	"github.com/pion/rtcp"
	"github.com/pion/sdp/v3"
	"github.com/pion/webrtc/v4"

	"github.com/sotto-edge/sotto/client/internal/e2ee"
	"github.com/sotto-edge/sotto/client/internal/inner"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// receiveMTU bounds one received packet.
const receiveMTU = 2000

// queuedOffers is more than can be outstanding: one, and the next behind its answer.
const queuedOffers = 4

// media is the PeerConnection: it answers the server's offers, and knows which m-line carries what.
type media struct {
	session *session
	api     *webrtc.API
	pc      *webrtc.PeerConnection // nil if the port has a transport of its own
	port    *portSession
	offers  worker[*wire.Offer]
	sctp    association
	perc    *percSession // nil outside PERC meetings

	began time.Time
	// checking is closed when the ICE agent has begun, and knows the server's credentials.
	checking chan struct{}
	dataOver chan struct{} // closed when nobody reads data any more

	mu      sync.Mutex
	closed  bool
	locals  map[wire.Source]*LocalTrack
	slots   map[string]*slot
	bound   map[string]*binding // of negotiate alone, by m-line
	gaps    chan struct{}       // a slot misses packets
	state   webrtc.PeerConnectionState
	wasUp   bool          // state has been connected
	changed chan struct{} // closed when state changes, and made anew

	remoteFailed bool // the server has given up the transport
}

func newMedia(owner *session, perc *percSession) (*media, error) {
	m := &media{
		session: owner, perc: perc, began: time.Now(), offers: worker[*wire.Offer]{limit: queuedOffers}, locals: map[wire.Source]*LocalTrack{}, slots: map[string]*slot{},
		bound: map[string]*binding{}, gaps: make(chan struct{}, 1), checking: make(chan struct{}), dataOver: make(chan struct{}), changed: make(chan struct{}),
	}
	if owner.port != nil {
		if m.port = newPortSession(owner); !owner.port.PeerConnection {
			return m, nil
		}
	}
	engine := &webrtc.MediaEngine{}
	if err := register(engine, owner.encryption != nil); err != nil {
		return nil, fmt.Errorf("client: codecs: %w", err)
	}
	registry := &interceptor.Registry{}
	if err := intercept(registry, pionLog{owner.log}, !owner.cfg.NoFeedback); err != nil {
		return nil, fmt.Errorf("client: interceptors: %w", err)
	}
	if perc != nil {
		registry.Add(&percInterceptor{session: perc})
	}
	s, err := m.settings()
	if err != nil {
		return nil, err
	}
	m.api = webrtc.NewAPI(webrtc.WithMediaEngine(engine), webrtc.WithSettingEngine(s), webrtc.WithInterceptorRegistry(registry))
	if m.pc, err = m.api.NewPeerConnection(webrtc.Configuration{}); err != nil {
		return nil, fmt.Errorf("client: %w", err)
	}
	m.pc.SCTP().Transport().ICETransport().OnSelectedCandidatePairChange(owner.path.selectPair)
	m.pc.OnTrack(m.receive)
	m.sctp.media = m
	m.sctp.watch(m.pc.SCTP())
	m.pc.OnConnectionStateChange(func(st webrtc.PeerConnectionState) {
		m.port.setMedia(st == webrtc.PeerConnectionStateConnected)
		m.changeState(st)
	})
	checking := sync.OnceFunc(func() { close(m.checking) })
	m.pc.OnICEConnectionStateChange(func(st webrtc.ICEConnectionState) {
		if st != webrtc.ICEConnectionStateNew {
			checking()
		}
	})
	return m, nil
}

func (m *media) settings() (webrtc.SettingEngine, error) {
	var s webrtc.SettingEngine
	s.LoggerFactory = pionLog{m.session.log}
	s.SetNetworkTypes([]webrtc.NetworkType{webrtc.NetworkTypeUDP4, webrtc.NetworkTypeUDP6})
	s.SetIncludeLoopbackCandidate(true)
	s.SetICEMulticastDNSMode(ice.MulticastDNSModeDisabled)
	s.DisableActiveTCP(true) // see tcpMux
	// The agent would wait for better pairs that cannot come: the server's candidates are all in the offer.
	s.SetHostAcceptanceMinWait(0)
	s.SetPrflxAcceptanceMinWait(0)
	s.SetSrflxAcceptanceMinWait(0)
	s.SetRelayAcceptanceMinWait(0)
	s.SetReceiveMTU(receiveMTU)
	s.SetSCTPMaxMessageSize(maxDataBytes)
	// After an outage, each loss in the backlog would otherwise cost the RTO.Max of 60 s (RFC 9260 §6.3.1).
	s.SetSCTPRTOMax(5 * time.Second)
	// The server's goodbye may be quicker than the reply to what caused it. It is run that closes.
	s.DisableCloseByDTLS(true)
	// Slots are known before their first packet, so that none is lost while its track is looked for.
	s.SetFireOnTrackBeforeFirstRTP(true)
	if err := s.SetAnsweringDTLSRole(webrtc.DTLSRoleClient); err != nil {
		return s, fmt.Errorf("client: %w", err)
	}
	profiles := m.session.cfg.Profiles
	if len(profiles) == 0 {
		profiles = []dtls.SRTPProtectionProfile{dtls.SRTP_AEAD_AES_128_GCM, dtls.SRTP_AES128_CM_HMAC_SHA1_80}
	}
	if m.perc != nil {
		profiles = []dtls.SRTPProtectionProfile{dtls.SRTP_AEAD_AES_128_GCM} // the outer layer of RFC 8723
	}
	s.SetSRTPProtectionProfiles(profiles...)
	if m.session.cfg.TCP {
		s.SetICEUDPMux(tcpMux{})
	} else if m.session.mux != nil {
		s.SetICEUDPMux(m.session.mux)
	}
	s.SetICEBindingRequestHandler(new(nominations).follow)
	return s, nil
}

// goes starts a goroutine of the client, unless it is too late. The lock is held.
func (m *media) goes(f func()) {
	if !m.closed {
		m.session.work.Go(f)
	}
}

// close ends the media and unbinds the local tracks. Nothing is started after it.
func (m *media) close() error {
	m.mu.Lock()
	m.closed = true
	m.mu.Unlock()
	close(m.dataOver)
	m.offers.close() // pion leaves an agent behind that is made while it closes
	for _, t := range m.localTracks() {
		t.unbind()
	}
	if m.port != nil {
		if err := m.port.close(); m.pc == nil {
			return err
		}
	}
	err := m.pc.GracefulClose()
	m.mu.Lock() // subscriptions may have been bound until now
	slots := maps.Clone(m.slots)
	m.mu.Unlock()
	for _, s := range slots {
		s.end()
	}
	return err
}

func (m *media) changeState(st webrtc.PeerConnectionState) {
	m.mu.Lock()
	m.state = st
	m.wasUp = m.wasUp || st == webrtc.PeerConnectionStateConnected
	close(m.changed)
	m.changed = make(chan struct{})
	m.mu.Unlock()
	to := map[webrtc.PeerConnectionState]wire.MediaState{
		webrtc.PeerConnectionStateConnecting:   wire.MediaConnecting,
		webrtc.PeerConnectionStateConnected:    wire.MediaConnected,
		webrtc.PeerConnectionStateDisconnected: wire.MediaDisconnected,
		webrtc.PeerConnectionStateFailed:       wire.MediaFailed,
		webrtc.PeerConnectionStateClosed:       wire.MediaClosed,
	}
	if to[st] != "" {
		m.session.events.put(&Transport{State: to[st]})
		m.session.path.report(to[st])
	}
}

// noteRemoteFailure ends the wait for a connection, which pion would continue until its timeout.
func (m *media) noteRemoteFailure() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.remoteFailed = true
	close(m.changed)
	m.changed = make(chan struct{})
}

func (m *media) everConnected() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.wasUp
}

func (m *media) isConnected() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state == webrtc.PeerConnectionStateConnected
}

func (m *media) connected(ctx context.Context) error {
	for {
		m.mu.Lock()
		st, changed := m.state, m.changed
		if m.remoteFailed && st != webrtc.PeerConnectionStateClosed {
			st = webrtc.PeerConnectionStateFailed
		}
		m.mu.Unlock()
		switch st {
		case webrtc.PeerConnectionStateConnected:
			return nil
		case webrtc.PeerConnectionStateFailed:
			if !m.session.cfg.Rejoin { // otherwise the session is about to end
				return errMediaFailed
			}
		case webrtc.PeerConnectionStateClosed:
			<-m.session.done
			return m.session.err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("client: media %s: %w", st, ctx.Err())
		case <-m.session.done:
			return m.session.err
		}
	}
}

// add registers a track before it is announced, because its offer may precede the reply.
func (m *media) add(t *LocalTrack) error {
	var encryptor *e2ee.Encryptor
	if e := m.session.encryption; e != nil {
		if t.publication.Encrypted { // its payload would leave as it is, whatever the status says
			return errors.New("client: Publication.Encrypted needs Config.Plaintext, and excludes Config.E2EE")
		}
		if encryptor = e2ee.NewEncryptor(e.group, t.source); encryptor == nil {
			return fmt.Errorf("client: source %q cannot be encrypted", t.source)
		}
	}
	t.frames.mu.Lock()
	t.frames.encryptor = encryptor
	t.frames.encrypts.Store(encryptor != nil)
	if m.perc != nil {
		t.frames.overhead = inner.MaxOverhead
	}
	t.frames.mu.Unlock()

	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return ErrClosed
	}
	if m.locals[t.source] != nil {
		return fmt.Errorf("client: %s is already published", t.source)
	}
	m.locals[t.source] = t
	return nil
}

func (m *media) localTracks() []*LocalTrack {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Values(m.locals))
}

func (m *media) remove(t *LocalTrack) {
	m.mu.Lock()
	if m.locals[t.source] == t {
		delete(m.locals, t.source)
	}
	m.mu.Unlock()
	t.end()
}

func (m *media) local(s wire.Source) *LocalTrack {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.locals[s]
}

func (m *media) identify(own wire.OwnTrack) {
	if t := m.local(own.Source); t != nil {
		t.id.Store(&own.Track)
	}
}

// demand follows a demand event.
func (m *media) demand(d *wire.Demand) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, t := range m.locals {
		if t.ID() == d.Track {
			t.wanted.Store(int32(d.Layers))
		}
	}
}

// negotiate answers an offer.
func (m *media) negotiate(ctx context.Context, o *wire.Offer) {
	err := m.answer(ctx, o)
	var refused *wire.Error
	switch {
	case err == nil, ctx.Err() != nil, m.session.link.ended() != nil:
	case errors.As(err, &refused) && (refused.Code == wire.StaleOffer || refused.Code == wire.SessionGone):
		m.session.log.Info("client: stale answer rejected", slog.Int("offer", o.Number), slog.Any("error", err))
	default: // without an answer the server has nothing more to say
		m.session.log.Error("client: negotiation failed", slog.Int("offer", o.Number), slog.Any("error", err))
		m.session.link.abort(fmt.Errorf("%w: offer %d: %w", errMediaFailed, o.Number, err), true)
	}
}

func (m *media) answer(ctx context.Context, o *wire.Offer) error {
	if m.pc == nil {
		answer, err := m.port.transport.Answer(o.SDP)
		if err == nil {
			_, err = requestOn[*wire.AnswerOK](ctx, m.session, &wire.Answer{Number: o.Number, SDP: answer})
		}
		return err
	}
	if m.pc.RemoteDescription() != nil {
		// pion would take the second offer for an ICE restart if its agent had not begun with the first.
		select {
		case <-m.checking:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	offer := webrtc.SessionDescription{Type: webrtc.SDPTypeOffer, SDP: o.SDP}
	if m.session.cfg.TCP {
		offer.SDP = disguiseTCPCandidates(o.SDP)
	}
	if err := m.pc.SetRemoteDescription(offer); err != nil {
		return fmt.Errorf("set remote description: %w", err)
	}
	if err := m.attach(o); err != nil {
		return err
	}
	answer, err := m.pc.CreateAnswer(nil)
	if err != nil {
		return fmt.Errorf("create answer: %w", err)
	}
	if err := m.pc.SetLocalDescription(answer); err != nil {
		return fmt.Errorf("set local description: %w", err)
	}
	// Candidates are not waited for: the server sends to where authenticated checks come from.
	_, err = requestOn[*wire.AnswerOK](ctx, m.session, &wire.Answer{Number: o.Number, SDP: declareReopening(onlySending(answer.SDP))})
	return err
}

// onlySending drops the lines by which pion says that it would receive the layers it was asked to send: it repeats the offer's rids
// in its answer, whatever their direction, besides its own (RFC 8853 §5.3 wants the opposite direction only).
func onlySending(answer string) string {
	var out strings.Builder
	for line := range strings.Lines(answer) {
		text := strings.TrimRight(line, "\r\n")
		if strings.HasPrefix(text, "a=simulcast:recv ") || strings.HasPrefix(text, "a=rid:") && strings.HasSuffix(text, " recv") {
			continue
		}
		out.WriteString(line)
	}
	return out.String()
}

// attach gives each m-line in which the server wants to receive the track that belongs there.
func (m *media) attach(o *wire.Offer) error {
	var parsed sdp.SessionDescription
	err := parsed.UnmarshalString(o.SDP)
	if err != nil {
		return fmt.Errorf("parse offer: %w", err)
	}
	for i, section := range o.Sections {
		b := m.bound[section.MID]
		if section.Source == "" {
			if b != nil {
				b.dead = true // pion has stopped what was there: the m-line is inactive
			}
			continue
		}
		t := m.local(section.Source)
		if t == nil { // withdrawn meanwhile; the m-line needs a sender nevertheless, or the next one would get it
			if t, err = newLocalTrack(Publication{Source: section.Source}); err != nil {
				return err
			}
		}
		if section.Track != "" {
			t.id.CompareAndSwap(nil, &section.Track) // the reply to publish, which is right in any case, may be taken later than a demand
		}
		if i >= len(parsed.MediaDescriptions) {
			return fmt.Errorf("offer has %d m-lines but describes %d sections", len(parsed.MediaDescriptions), len(o.Sections))
		}
		if m.bound[section.MID], err = b.carry(m, section.MID, t, layers(parsed.MediaDescriptions[i].Attributes)); err != nil {
			return fmt.Errorf("%s: %w", section.Source, err)
		}
	}
	return nil
}

// receive takes a slot in use: pion calls it once for each SSRC.
func (m *media) receive(track *webrtc.TrackRemote, receiver *webrtc.RTPReceiver) {
	m.mu.Lock()
	defer m.mu.Unlock()
	transceiver := receiver.RTPTransceiver() // nil if a later offer has already replaced the receiver
	if m.closed || transceiver == nil {
		return
	}
	s := m.slot(transceiver.Mid())
	s.assignSSRC(uint32(track.SSRC()))
	m.goes(func() { s.read(track) })
	m.goes(func() { // interceptors see RTCP when it is read
		b := make([]byte, receiveMTU)
		for {
			if _, _, err := receiver.Read(b); err != nil {
				return
			}
		}
	})
}

// slot returns the slot of an m-line. The lock is held.
func (m *media) slot(mid string) *slot {
	s := m.slots[mid]
	if s == nil {
		s = &slot{m: m, mid: mid}
		m.slots[mid] = s
	}
	return s
}

// bind follows a slots event.
func (m *media) bind(list []wire.Slot) {
	if m.pc == nil {
		return
	}
	for _, b := range list {
		m.mu.Lock()
		closed, s := m.closed, m.slot(b.MID)
		m.mu.Unlock()
		if !closed {
			s.bind(b)
		}
	}
}

// WriteRTCP sends RTCP packets built by the caller.
func (c *Client) WriteRTCP(packets ...rtcp.Packet) error {
	return c.session().media.writeRTCP(packets...)
}

func (m *media) writeRTCP(packets ...rtcp.Packet) error {
	if err := m.pc.WriteRTCP(packets); err != nil {
		return fmt.Errorf("client: %w", err)
	}
	return nil
}

// Slots returns the SSRC of each m-section in which the server may send, keyed by MID. A slot's
// SSRC changes only in PERC meetings. Slots may be added later.
func (c *Client) Slots() map[string]uint32 {
	m := c.session().media
	m.mu.Lock()
	defer m.mu.Unlock()
	out := map[string]uint32{}
	for mid, s := range m.slots {
		if ssrc := s.ssrc.Load(); ssrc != 0 {
			out[mid] = ssrc
		}
	}
	return out
}
