package gateway

import (
	"sync"

	"github.com/sotto-edge/sotto/feature/sip/rtpleg"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
	"github.com/sotto-edge/sotto/internal/media/codec"
)

// widebandFirst is the default order in offers to phones. A carrier would only transcode wideband audio.
var widebandFirst = []codec.Codec{codec.G722, codec.Opus, codec.PCMU, codec.PCMA}

// negotiator is an RTP leg that signals its first completed offer/answer exchange.
type negotiator struct {
	*rtpleg.Leg
	negotiated chan struct{}
	once       sync.Once
	prepared   []byte // the answer to the INVITE's offer, until the user agent asks for it
}

// prepareAnswer applies an INVITE's offer ahead of the response, so that the gateway can choose the
// status of a refusal.
func (n *negotiator) prepareAnswer(offer []byte) (err error) {
	n.prepared, err = n.Answer(offer)
	return err
}

// Answer implements ua.Negotiator.
func (n *negotiator) Answer(offer []byte) ([]byte, error) {
	if answer := n.prepared; answer != nil {
		n.prepared = nil
		return answer, nil
	}
	answer, err := n.Leg.Answer(offer)
	return answer, n.signalSuccess(err)
}

// Accept implements ua.Negotiator.
func (n *negotiator) Accept(answer []byte) error { return n.signalSuccess(n.Leg.Accept(answer)) }

func (n *negotiator) signalSuccess(err error) error {
	if err == nil {
		n.once.Do(func() { close(n.negotiated) })
	}
	return err
}

// openMedia allocates the call's RTP ports, in place of those for an earlier destination.
func (c *call) openMedia(peer ua.Peer, offering bool) error {
	return c.openMediaSession(peer, offering, nil)
}

// openMediaSession is openMedia for a new SDP session, or for one that is resumed.
func (c *call) openMediaSession(peer ua.Peer, offering bool, resume *rtpleg.State) error {
	c.closeMedia()
	g, addr := c.g, peer.Addr.Addr().Unmap()
	cfg := rtpleg.Config{
		Peer: addr, LocalAddr: peer.Local, PublicAddr: g.cfg.Network.publicAddressFor(addr), Codecs: g.codecs,
		SecureSignaling: peer.Transport == ua.TLS, MediaTimeout: g.cfg.MediaTimeout, Resume: resume, IsEmergency: c.isEmergency,
	}
	if !c.pair.personal.Load() && !c.party.gateway {
		cfg.Video = c.party.selectVideoPolicy(g.cfg.Store.Snapshot(), c.describe().Direction == store.Outbound)
	}
	cfg.UntrustedSDP = c.party.trunk == nil && c.party.account == ""
	cfg.SRTP, cfg.KeepSRTP = c.party.srtp, c.party.trunk == nil
	if c.party.gateway { // its SDP is sealed
		cfg.UntrustedSDP, cfg.SecureSignaling, cfg.SRTP = false, true, rtpleg.SRTPRequired
	}
	if t := c.party.trunk; t != nil {
		cfg.MediaNetworks, cfg.SRTP = t.MediaNetworks, srtpPolicy(*t, offering)
		cfg.NoLatching = !t.Latches()
		if len(t.Codecs) > 0 {
			var err error
			if cfg.Codecs, err = parseCodecs(t.Codecs); err != nil {
				return err
			}
		}
	}
	if cfg.PreferCodecOrder = len(cfg.Codecs) > 0; !cfg.PreferCodecOrder && c.party.trunk == nil {
		cfg.Codecs = widebandFirst
	}
	leg, err := g.engine.NewLeg(cfg)
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.media = &negotiator{Leg: leg, negotiated: make(chan struct{})}
	return nil
}

func (c *call) closeMedia() {
	if c.media != nil {
		c.media.Close()
	}
}

// srtpPolicy maps a trunk's settings. Its keying applies to the gateway's offers only.
func srtpPolicy(t store.Trunk, offering bool) rtpleg.SRTPPolicy {
	switch {
	case t.SRTP == store.SRTPNone:
		return rtpleg.SRTPOff
	case t.SRTP != store.SRTPRequired:
		return rtpleg.SRTPOptional
	case offering && t.Keying == "dtls":
		return rtpleg.SRTPDTLS
	}
	return rtpleg.SRTPRequired
}

// listOfferPolicies returns the offers to try on a registered phone while it refuses them. No single
// offer suits all phones: some ignore the keys in RTP/AVP (RFC 8643), and others refuse RTP/SAVP.
func listOfferPolicies(account store.Account, peer ua.Peer) []rtpleg.SRTPPolicy {
	const sdes, dtls, plain = rtpleg.SRTPRequired, rtpleg.SRTPDTLS, rtpleg.SRTPOptional
	switch secure := peer.Transport == ua.TLS; {
	case account.SRTP == store.SRTPRequired && secure:
		return []rtpleg.SRTPPolicy{sdes, dtls}
	case account.SRTP == store.SRTPRequired:
		return []rtpleg.SRTPPolicy{dtls}
	case account.SRTP == store.SRTPPreferred && secure:
		return []rtpleg.SRTPPolicy{sdes, dtls, plain}
	case secure:
		return []rtpleg.SRTPPolicy{plain, sdes, dtls}
	}
	return []rtpleg.SRTPPolicy{plain, dtls}
}
