package client

import (
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/pion/webrtc/v4"
)

// association is the SCTP association of a session's data channels. A restart (RFC 9260 §5.2.2)
// would not open the channels again, so the answer asks a node that takes over to send a DTLS warning alert instead.
// That ends pion's association but not DTLS, over which the client then opens a new one.
type association struct {
	media *media
	// ended is set once DTLS has ended. pion closes it when a write of SCTP fails.
	ended atomic.Bool

	mu      sync.Mutex
	renewed *webrtc.SCTPTransport // nil while the PeerConnection's own is in use
}

// declareReopening adds the attribute that asks for the alert to an answer.
func declareReopening(answer string) string {
	return strings.Replace(answer, "\r\na=sctp-port:", "\r\na=sotto-sctp-reopen\r\na=sctp-port:", 1)
}

// watch receives the channels of t, and replaces t when it ends.
func (a *association) watch(t *webrtc.SCTPTransport) {
	m := a.media
	t.OnDataChannel(m.receiveData)
	t.OnClose(func(error) {
		m.session.messages.noteInterruption()
		m.mu.Lock()
		defer m.mu.Unlock()
		m.goes(func() { a.renew(t) })
	})
}

// renew opens a new association and the application's channels. It fails if DTLS has ended too.
func (a *association) renew(old *webrtc.SCTPTransport) {
	s := a.media.session
	t := a.media.api.NewSCTPTransport(old.Transport())
	a.watch(t)
	if err := t.Start(old.GetCapabilities()); err != nil {
		a.ended.Store(true)
		s.log.Debug("client: SCTP association ended", slog.Any("error", err))
		return
	}
	a.mu.Lock()
	a.renewed = t
	a.mu.Unlock()
	s.reopenChannels()
}

// createChannel opens a data channel on the current association.
func (a *association) createChannel(label string, init *webrtc.DataChannelInit) (*webrtc.DataChannel, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.renewed == nil {
		return a.media.pc.CreateDataChannel(label, init)
	}
	return a.media.api.NewDataChannel(a.renewed, &webrtc.DataChannelParameters{
		Label: label, Protocol: *init.Protocol, Ordered: *init.Ordered, MaxPacketLifeTime: init.MaxPacketLifeTime, MaxRetransmits: init.MaxRetransmits,
	})
}

// reopenChannels opens the channels that the application has not closed.
func (s *session) reopenChannels() {
	s.messages.noteInterruption()
	for d := range s.channels.Range {
		if err := d.(*dataChannel).create(s); err != nil {
			s.log.Warn("client: reopening a data channel failed", slog.Any("error", err))
		}
	}
}
