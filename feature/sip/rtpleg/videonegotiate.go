package rtpleg

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
)

// VideoPolicy says whether a leg negotiates video.
type VideoPolicy uint8

// The video policies.
const (
	VideoOff VideoPolicy = iota
	VideoAccepted
	VideoOffered // and accepted
)

// Values of VideoTerms.Refusal.
const (
	RefusedDisabled   = "disabled"
	RefusedCodec      = "codec"
	RefusedEncryption = "encryption"
	RefusedTransport  = "transport"
)

// VideoTerms is the outcome of the last offer/answer exchange for the video.
type VideoTerms struct {
	// Formats has one format for each common codec, and is empty without video. It must not be modified.
	Formats []VideoFormat
	// Send and Receive are the leg's directions. Both are false while the audio is on hold.
	Send, Receive bool
	// Bitrate is the most that the peer accepts, in bit/s.
	Bitrate int
	// Refusal says why the leg has declined the peer's video, if it has.
	Refusal string
}

// VideoState is the part of a State that continues the video. It is separate from State.SDP, so that a
// release without video resumes the audio.
type VideoState struct {
	Index    int      `json:"index"`
	Section  string   `json:"section"`
	Rollover Rollover `json:"rollover,omitzero"`
}

// videoNegotiation is the offer/answer state of a leg's video. A failure declines the video and never
// affects the audio. The leg's lock guards it, and is taken before that of the stream.
type videoNegotiation struct {
	leg     *Leg
	stream  *Video // nil until video is first offered or accepted
	changed chan struct{}
	terms   VideoTerms

	index    int // of the m-section
	formats  []VideoFormat
	feedback []string
}

// Video returns the leg's video stream and its terms. The stream is nil until the call has used video,
// and then stays the same.
func (l *Leg) Video() (*Video, VideoTerms) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if v := l.video.stream; len(l.video.terms.Formats) > 0 && v.hasFailedHandshake() {
		return v, VideoTerms{Refusal: RefusedEncryption}
	}
	return l.video.stream, l.video.terms
}

// VideoChanged signals that the terms of the video may have changed.
func (l *Leg) VideoChanged() <-chan struct{} { return l.video.changed }

// isMainVideo excludes presentations and further cameras (RFC 4796 §5).
func (s *section) isMainVideo() bool {
	content := strings.Split(cmp.Or(s.findValue("content"), "main"), ",")
	return s.media == "video" && s.port != 0 && (slices.Contains(content, "main") || slices.Contains(content, "speaker"))
}

// answerOffer accepts the first usable video section of an offer whose audio has been applied.
func (n *videoNegotiation) answerOffer(offer *description) {
	refusal := ""
	for i := range offer.sections {
		if s := &offer.sections[i]; s.isMainVideo() {
			if refusal = n.applySection(s, true); refusal == "" {
				n.index = i
				n.placeSection(n.stream.ports.negotiator.local)
				return
			}
		}
	}
	n.declineVideo(refusal)
}

// acceptAnswer takes an answer whose audio has been applied.
func (n *videoNegotiation) acceptAnswer(answer *description) {
	if n.stream == nil || n.stream.ports.negotiator.pending == nil {
		return
	}
	if i := slices.IndexFunc(answer.sections, func(s section) bool { return s.isMainVideo() }); i < 0 {
		n.declineVideo("")
	} else if refusal := n.applySection(&answer.sections[i], false); refusal != "" {
		n.declineVideo(refusal)
	}
}

// applySection starts or reconfigures the stream, or returns why it cannot.
func (n *videoNegotiation) applySection(s *section, isOffer bool) (refusal string) {
	a, formats := &agreement{rtcpMux: s.findValues("rtcp-mux") != nil}, parseVideoFormats(s)
	switch {
	case n.leg.cfg.Video == VideoOff:
		return RefusedDisabled
	case len(formats) == 0:
		return RefusedCodec
	case a.parseAddresses(s) != nil || !n.openStream():
		return RefusedTransport
	}
	ports, audio, remote := n.stream.ports, n.leg.negotiator.current, s.findDirection()
	ports.mu.Lock()
	defer ports.mu.Unlock()
	own := ports.negotiator
	if isOffer {
		own.pending = nil
	}
	if own.selectEncryption(a, s, own.pending) != nil || audio.isEncrypted() && !a.isEncrypted() {
		return RefusedEncryption
	}
	a.direction = direction{send: remote.receive && !a.rtp.Addr().IsUnspecified(), receive: remote.send}
	terms := VideoTerms{
		Formats: slices.CompactFunc(slices.Clone(formats), func(a, b VideoFormat) bool { return a.Codec == b.Codec }),
		Send:    a.direction.send && !audio.isHeld(), Receive: a.direction.receive && !audio.isHeld(),
		Bitrate: min(s.findVideoBitrate(), formats[0].bitrate),
	}
	local, feedback := own.pending, s.findFeedback(formats[0])
	if isOffer {
		local, n.formats, n.feedback = own.answerTransport(s, a), terms.Formats, feedback
	}
	a.rtcpMux = a.rtcpMux && local.rtcpMux
	ports.forks.prepareTransport(a)
	handshake := ports.rtp.association
	if ports.applyKeys(a, own.current) != nil {
		return RefusedEncryption
	}
	for ports.rtp.association != handshake && len(ports.events) > 0 {
		<-ports.events // the failure of an earlier handshake
	}
	a.applyAddresses(own.current, &ports.rtp, &ports.rtcp, &ports.cfg)
	own.current, own.local = a, local
	n.stream.applyTerms(terms, listAcceptedFormats(n.formats, formats), feedback)
	n.publishTerms(terms)
	return ""
}

// listAcceptedFormats returns the peer's formats under the local payload types, with which it should send
// (RFC 3264 §5.1), and then under its own, with which some do.
func listAcceptedFormats(local, remote []VideoFormat) (accepted []VideoFormat) {
	for _, own := range local {
		if i := slices.IndexFunc(remote, func(f VideoFormat) bool { return f.Codec == own.Codec }); i >= 0 {
			f := remote[max(i, own.findIn(remote))]
			f.payloadType = own.payloadType
			accepted = append(accepted, f)
		}
	}
	return append(accepted, remote...)
}

func (n *videoNegotiation) declineVideo(refusal string) {
	if n.stream != nil {
		n.stream.stopSession()
	}
	n.leg.negotiator.videoSection = ""
	n.publishTerms(VideoTerms{Refusal: refusal})
}

func (n *videoNegotiation) publishTerms(terms VideoTerms) {
	n.terms = terms
	notify(n.changed)
}

func notify(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// openStream reports whether the video has ports.
func (n *videoNegotiation) openStream() bool {
	if n.stream == nil {
		n.stream, _ = n.openVideo() // the engine counts a lack of ports
	}
	return n.stream != nil
}

// prepareOffer adds the video to the leg's next offer. Video that has been removed is offered again only
// with allCodecs, which is how a PBX ends a hold.
func (n *videoNegotiation) prepareOffer(allCodecs bool) {
	audio, cfg := n.leg.negotiator, &n.leg.cfg
	var local *localDescription
	switch {
	case cfg.Video == VideoOff:
	case audio.local == nil:
		if cfg.Video == VideoOffered && n.openStream() {
			audio.local, local = audio.newInitialOffer(), n.stream.ports.negotiator.newInitialOffer()
			audio.local.after = []string{"m=video 0 " + local.protocol + " 96\r\n"}
			n.index, n.formats, n.feedback = 1, offeredVideoFormats, supportedFeedback
		}
	case n.stream == nil:
		if audio.current == nil && cfg.Resume != nil && cfg.Resume.Video != nil {
			local = n.resumeSection(cfg.Resume.Video)
		}
	case audio.current == nil || len(n.terms.Formats) > 0 || allCodecs:
		local = n.stream.ports.negotiator.local
	}
	if audio.videoSection = ""; n.stream == nil {
		return
	}
	own := n.stream.ports.negotiator
	if own.pending = nil; local == nil || audio.local.findRejectedVideo(n.index) == nil {
		return
	}
	d := *local
	if d.direction = (direction{true, true}); d.setup != "" {
		d.setup = "actpass"
	}
	own.local, own.pending = local, &d
	n.placeSection(&d)
}

// findRejectedVideo returns the line of the m-section with an index, or nil unless that is video.
func (d *localDescription) findRejectedVideo(index int) *string {
	lines := d.before
	if index >= len(lines) {
		lines, index = d.after, index-len(lines)-1
	}
	if index < 0 || index >= len(lines) || !strings.HasPrefix(lines[index], "m=video ") {
		return nil
	}
	return &lines[index]
}

// insertVideo returns d with the video section, if there is one, in place of its rejection.
func (n *negotiator) insertVideo(d localDescription) *localDescription {
	d.before, d.after = slices.Clone(d.before), slices.Clone(d.after)
	if line := d.findRejectedVideo(n.videoIndex); line != nil && n.videoSection != "" {
		*line = n.videoSection
	}
	return &d
}

func (n *videoNegotiation) placeSection(d *localDescription) {
	n.leg.negotiator.videoIndex, n.leg.negotiator.videoSection = n.index, n.formatSection(d)
}

func (n *videoNegotiation) formatSection(d *localDescription) string {
	var b strings.Builder
	fmt.Fprintf(&b, "m=video %d %s", n.stream.ports.bound.Port(), d.protocol)
	for _, f := range n.formats {
		fmt.Fprintf(&b, " %d", f.payloadType)
	}
	fmt.Fprintf(&b, "\r\nb=AS:%d\r\nb=TIAS:%d\r\n", requestedVideoBitrate/1000, requestedVideoBitrate)
	for _, f := range n.formats {
		b.WriteString(f.formatAttributes())
	}
	for _, kind := range n.feedback {
		fmt.Fprintf(&b, "a=rtcp-fb:* %s\r\n", kind)
	}
	b.WriteString("a=content:main\r\n")
	d.writeTransport(&b, n.leg.negotiator.fingerprint)
	return b.String()
}

// exportState returns nil without video.
func (n *videoNegotiation) exportState() *VideoState {
	if len(n.terms.Formats) == 0 || n.leg.closed {
		return nil
	}
	ports := n.stream.ports
	ports.mu.Lock()
	defer ports.mu.Unlock()
	d, a := *ports.negotiator.local, ports.negotiator.current
	if d.cryptos = nil; a.usesSDES() {
		d.cryptos = []cryptoAttribute{{a.cryptoTag, a.localKey}}
	}
	state := &VideoState{Index: n.index, Section: n.formatSection(&d)}
	if ports.rtp.srtp != nil {
		state.Rollover = ports.rtp.srtp.exportRollover()
	}
	return state
}

// resumeSection is negotiator.resumeSession for the video. It returns nil if the video cannot continue.
func (n *videoNegotiation) resumeSection(state *VideoState) *localDescription {
	previous, err := parseDescription([]byte("v=0\r\n" + state.Section))
	if err != nil || len(previous.sections) != 1 {
		return nil
	}
	s := &previous.sections[0]
	d := &localDescription{protocol: s.protocol, rtcpMux: s.findValues("rtcp-mux") != nil, mid: s.findValue("mid"), setup: s.findValue("setup")}
	if c, ok := parseCrypto(s.findValue("crypto")); ok {
		d.cryptos = []cryptoAttribute{c}
	}
	if d.setup != "" {
		d.tlsID = rand.Text()
	}
	formats := parseVideoFormats(s)
	if len(formats) == 0 || d.cryptos != nil && !n.leg.cfg.SecureSignaling || !n.openStream() {
		return nil
	}
	n.index, n.formats, n.feedback = state.Index, formats, s.findFeedback(formats[0])
	return d
}
