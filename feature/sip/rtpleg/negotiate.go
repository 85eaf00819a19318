package rtpleg

import (
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// agreement is the outcome of an offer/answer exchange.
type agreement struct {
	audio     format   // to send
	event     format   // to send keys; zero if the peer has no telephone-event
	formats   []format // to receive
	direction direction
	packetMs  int // the audio in each packet to send: 20, or 10 under a=maxptime
	// rtp and rtcp are the peer's addresses. The host is invalid if the SDP has a host name, and
	// unspecified for the hold of RFC 2543.
	rtp, rtcp netip.AddrPort
	rtcpMux   bool

	cryptoTag           uint64
	localKey, remoteKey masterKey      // zero without SDES
	dtls                dtlsParameters // zero without DTLS
}

func (a *agreement) usesSDES() bool    { return a.remoteKey != masterKey{} }
func (a *agreement) usesDTLS() bool    { return a.dtls != dtlsParameters{} }
func (a *agreement) isEncrypted() bool { return a.usesSDES() || a.usesDTLS() }

// isHeld reports whether the peer has asked not to receive media (RFC 3264 §8.4).
func (a *agreement) isHeld() bool { return !a.direction.send }

// hasMovedFrom reports whether the peer's address differs from that of an earlier agreement.
func (a *agreement) hasMovedFrom(earlier *agreement) bool {
	return earlier == nil || a.rtp != earlier.rtp && !a.rtp.Addr().IsUnspecified() && !earlier.rtp.Addr().IsUnspecified()
}

// negotiator is the offer/answer state of a leg (RFC 3264). It does no I/O.
type negotiator struct {
	cfg         *Config
	addr        netip.AddrPort // in the SDP
	fingerprint string

	sessionID, version uint64
	origin             netip.Addr // of the o= line, which stays the same when another gateway resumes the session (RFC 3264 §8)
	sentBody           string     // of the description that has this version

	local   *localDescription // in force, or to be resumed
	pending *localDescription // the last offer, until the peer makes one
	current *agreement

	// videoSection, unless empty, is sent as the m-section at videoIndex, which local and pending reject.
	videoSection string
	videoIndex   int
}

func newNegotiator(cfg *Config, host netip.Addr, fingerprint string) (*negotiator, error) {
	n := &negotiator{cfg: cfg, addr: netip.AddrPortFrom(host, 0), origin: host, fingerprint: fingerprint, sessionID: uint64(mathrand.Int32())}
	if cfg.Resume != nil {
		if err := n.resumeSession(cfg.Resume.SDP); err != nil {
			return nil, fmt.Errorf("rtpleg: resume session: %w", err)
		}
	}
	return n, nil
}

// formatDescription returns d as SDP. The version changes only with the content (RFC 3264 §8).
func (n *negotiator) formatDescription(d *localDescription) []byte {
	if body := n.insertVideo(*d).formatBody(n.addr, n.fingerprint); body != n.sentBody {
		n.sentBody = body
		n.version++
	}
	return []byte(n.formatOrigin() + n.sentBody)
}

func (n *negotiator) formatOrigin() string {
	return fmt.Sprintf("v=0\r\no=- %d %d %s\r\n", n.sessionID, n.version, formatConnection(n.origin))
}

// createOffer repeats the local description, always as sendrecv (RFC 6337 §5.3). On hold or with
// allCodecs it offers all codecs again, since the call may continue with another endpoint.
func (n *negotiator) createOffer(allCodecs bool) []byte {
	if n.local == nil {
		n.local = n.newInitialOffer()
	}
	d := *n.local
	if n.current != nil {
		d.wasEncrypted = n.current.isEncrypted()
	}
	if allCodecs || n.current != nil && n.current.isHeld() {
		d.formats = completeFormats(d.formats, n.cfg.Codecs)
	}
	d.direction = direction{true, true}
	if d.setup != "" {
		d.setup = "actpass" // RFC 8842 §5.5
	}
	n.pending = &d
	return n.formatDescription(&d)
}

func (n *negotiator) newInitialOffer() *localDescription {
	d := &localDescription{protocol: "RTP/AVP", formats: completeFormats(nil, n.cfg.Codecs), rtcpMux: true}
	switch policy := n.cfg.SRTP; {
	case policy == SRTPDTLS, policy == SRTPRequired && !n.cfg.SecureSignaling:
		d.protocol, d.setup, d.tlsID = "UDP/TLS/RTP/SAVP", "actpass", rand.Text()
	case policy != SRTPOff && n.cfg.SecureSignaling:
		if policy == SRTPRequired {
			d.protocol = "RTP/SAVP"
		}
		for i, suite := range cryptoSuites[:offeredSuites] {
			d.cryptos = append(d.cryptos, cryptoAttribute{uint64(i + 1), generateMasterKey(suite)})
		}
	}
	return d
}

// evaluateOffer returns the answer to an offer and the resulting agreement, without changing n. Of
// several audio sections it takes the first encrypted one, or else the first.
func (n *negotiator) evaluateOffer(offer *description) (*localDescription, *agreement, error) {
	var a *agreement
	var index int
	var reason error
	for i := range offer.sections {
		s := &offer.sections[i]
		if s.media != "audio" || s.port == 0 {
			continue
		}
		candidate, err := n.evaluateSection(s, nil)
		if err != nil {
			reason = err
		} else if a == nil || candidate.isEncrypted() && !a.isEncrypted() {
			a, index = candidate, i
		}
	}
	if a == nil {
		if reason == nil {
			reason = errors.New("no audio section")
		}
		return nil, nil, fmt.Errorf("%w: %w", ErrNotAcceptable, reason)
	}
	return n.createAnswer(offer, index, a), a, nil
}

func (n *negotiator) createAnswer(offer *description, index int, a *agreement) *localDescription {
	d := n.answerTransport(&offer.sections[index], a)
	d.formats, d.packetMs = selectAnswerFormats(a.audio, a.formats), a.packetMs
	d.before, d.after = rejectOtherSections(offer, index)
	return d
}

// answerTransport returns an answer without formats, and chooses the local keys of the agreement.
func (n *negotiator) answerTransport(s *section, a *agreement) *localDescription {
	d := &localDescription{protocol: s.protocol, direction: a.direction, rtcpMux: a.rtcpMux}
	if mid := s.findValue("mid"); !strings.ContainsFunc(mid, func(r rune) bool { return r <= ' ' || r > '~' }) {
		d.mid = mid
	}
	if a.usesSDES() {
		if !a.hasMovedFrom(n.current) && n.current.localKey.suite == a.remoteKey.suite {
			a.localKey = n.current.localKey
		} else { // RFC 4568 §7.1.4
			a.localKey = generateMasterKey(a.remoteKey.suite)
		}
		a.localKey.plainRTCP = a.remoteKey.plainRTCP // RFC 4568 §6.3.2
		d.cryptos = []cryptoAttribute{{a.cryptoTag, a.localKey}}
	}
	if a.usesDTLS() {
		d.setup = "passive"
		if a.dtls.isClient {
			d.setup = "active"
		}
		if a.dtls.tlsID != "" {
			if d.tlsID = rand.Text(); n.current != nil && a.dtls == n.current.dtls && n.local.tlsID != "" {
				d.tlsID = n.local.tlsID
			}
		}
	}
	return d
}

func rejectOtherSections(d *description, index int) (before, after []string) {
	var lines []string
	for i := range d.sections {
		lines = append(lines, d.sections[i].formatRejected())
	}
	return lines[:index], lines[index+1:]
}

// evaluateAnswer returns the agreement that results from an answer, without changing n.
func (n *negotiator) evaluateAnswer(answer *description) (*agreement, error) {
	if n.pending == nil {
		return nil, errors.New("rtpleg: SDP answer without an offer")
	}
	// The search tolerates peers that omit rejected sections.
	i := slices.IndexFunc(answer.sections, func(s section) bool { return s.media == "audio" && s.port != 0 })
	if i < 0 {
		return nil, fmt.Errorf("%w: the answer rejects the audio", ErrNotAcceptable)
	}
	a, err := n.evaluateSection(&answer.sections[i], n.pending)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotAcceptable, err)
	}
	a.formats = mergeReceiveFormats(n.pending.formats, a.formats)
	a.rtcpMux = a.rtcpMux && n.pending.rtcpMux
	return a, nil
}

// evaluateSection interprets the peer's audio section. offer is the local offer that it answers, or
// nil if it is part of an offer itself.
func (n *negotiator) evaluateSection(s *section, offer *localDescription) (*agreement, error) {
	a := &agreement{formats: parseFormats(s, n.cfg.Codecs), rtcpMux: s.findValues("rtcp-mux") != nil}
	i := slices.IndexFunc(a.formats, format.isAudio)
	if i < 0 {
		return nil, fmt.Errorf("no common codec; supported are %v", n.cfg.Codecs)
	}
	if a.audio, a.packetMs = a.formats[i], s.selectPacketMs(); offer == nil && n.cfg.PreferCodecOrder {
		a.audio = selectPreferredFormat(a.formats, n.cfg.Codecs)
	}
	if selected := selectAnswerFormats(a.audio, a.formats); len(selected) > 1 {
		a.event = selected[1]
	}
	if err := a.parseAddresses(s); err != nil {
		return nil, err
	}
	remote := s.findDirection()
	a.direction = direction{send: remote.receive && !a.rtp.Addr().IsUnspecified(), receive: remote.send}
	return a, n.selectEncryption(a, s, offer)
}

func (a *agreement) parseAddresses(s *section) error {
	host, _ := netip.ParseAddr(s.connection)
	host = host.Unmap().WithZone("")
	if s.connection == "" || host.IsMulticast() {
		return errors.New("no unicast connection address")
	}
	a.rtp, a.rtcp = netip.AddrPortFrom(host, s.port), netip.AddrPortFrom(host, s.port+1)
	// RFC 3605 §2.1. Its optional address is ignored, so that a call names only one host.
	portText, _, _ := strings.Cut(s.findValue("rtcp"), " ")
	if port, err := strconv.ParseUint(portText, 10, 16); err == nil {
		a.rtcp = netip.AddrPortFrom(host, uint16(port))
	}
	return nil
}

// selectEncryption applies the SRTP policy. Keys in an RTP/AVP section are optional (RFC 8643).
func (n *negotiator) selectEncryption(a *agreement, s *section, offer *localDescription) error {
	protocol := strings.TrimSuffix(strings.ToUpper(s.protocol), "F")
	if protocol != "RTP/AVP" && protocol != "RTP/SAVP" && protocol != "UDP/TLS/RTP/SAVP" {
		return fmt.Errorf("unsupported protocol %.40q", s.protocol)
	}
	policy := n.cfg.SRTP
	if policy != SRTPOff {
		if n.cfg.SecureSignaling && policy != SRTPDTLS && protocol != "UDP/TLS/RTP/SAVP" && a.selectCrypto(s, offer) {
			return nil
		}
		if (offer == nil || offer.setup != "") && n.selectDTLS(a, s, offer != nil) {
			return nil
		}
	}
	mustEncrypt := protocol != "RTP/AVP" || offer != nil && strings.Contains(strings.ToUpper(offer.protocol), "SAVP")
	wasEncrypted := n.current != nil && n.current.isEncrypted()
	if offer != nil { // the final answer to a first offer may differ from that of early media
		wasEncrypted = offer.wasEncrypted
	}
	switch {
	case wasEncrypted && n.cfg.KeepSRTP:
		return errors.New("an encrypted call cannot continue without SRTP")
	case !mustEncrypt && (policy == SRTPOptional || policy == SRTPOff):
		return nil
	case policy == SRTPOff:
		return errors.New("SRTP is disabled")
	case policy == SRTPDTLS:
		return errors.New("DTLS-SRTP is required")
	case s.findValues("crypto") != nil && !n.cfg.SecureSignaling:
		return errors.New("SDES keys are accepted only over TLS")
	}
	return errors.New("SRTP is required, but there is no supported crypto suite or fingerprint")
}

// selectCrypto takes the first supported a=crypto line; in an answer, it must match an offered one.
func (a *agreement) selectCrypto(s *section, offer *localDescription) bool {
	for _, value := range s.findValues("crypto") {
		remote, ok := parseCrypto(value)
		if !ok {
			continue
		}
		if offer != nil {
			i := slices.IndexFunc(offer.cryptos, func(c cryptoAttribute) bool { return c.tag == remote.tag && c.key.suite == remote.key.suite })
			if i < 0 || offer.cryptos[i].key.material == remote.key.material { // RFC 4568 §7.1.2
				continue
			}
			a.localKey = offer.cryptos[i].key
		}
		a.cryptoTag, a.remoteKey = remote.tag, remote.key
		return true
	}
	return false
}

// selectDTLS prefers the server role: a peer behind a NAT then opens the path with its ClientHello.
func (n *negotiator) selectDTLS(a *agreement, s *section, isAnswer bool) bool {
	p := dtlsParameters{fingerprints: parseFingerprints(s.findValues("fingerprint")), tlsID: s.findValue("tls-id")}
	switch setup := strings.ToLower(s.findValue("setup")); {
	case p.fingerprints == "":
		return false
	case setup == "passive", setup == "" && isAnswer: // RFC 4145 §4.1
		p.isClient = true
	case setup == "actpass" && !isAnswer:
		p.isClient = n.current != nil && n.current.dtls == dtlsParameters{p.fingerprints, p.tlsID, true}
	case setup == "actpass" && n.current != nil && n.current.dtls.fingerprints == p.fingerprints:
		p.isClient = n.current.dtls.isClient // an answer that repeats the attribute of the peer's own first offer
	case setup != "active" && setup != "":
		return false
	}
	a.dtls = p
	return true
}
