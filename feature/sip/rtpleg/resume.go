package rtpleg

import (
	"cmp"
	"crypto/rand"
	"errors"
	"slices"
)

// exportSession returns State.SDP: the local description with the codec and the SDES key in use.
func (n *negotiator) exportSession() string {
	if n.current == nil {
		return ""
	}
	d := *n.local
	d.formats = slices.Clone(d.formats)
	if i := slices.IndexFunc(d.formats, func(f format) bool { return f.codec == n.current.audio.codec }); i > 0 {
		d.formats[0], d.formats[i] = d.formats[i], d.formats[0]
	}
	d.cryptos = nil
	if n.current.usesSDES() {
		d.cryptos = []cryptoAttribute{{n.current.cryptoTag, n.current.localKey}}
	}
	return n.formatOrigin() + d.formatBody(n.addr, n.fingerprint)
}

// resumeSession prepares an offer that continues an exported session.
//
// It keeps the SDES key, although RFC 4568 §7.1.4 asks for a new one with a new address, because some
// peers ignore a change of key. The leg's new SSRC gives it a keystream and a rollover counter of its own.
func (n *negotiator) resumeSession(exported string) error {
	previous, err := parseDescription([]byte(exported))
	if err != nil {
		return err
	}
	i := slices.IndexFunc(previous.sections, func(s section) bool { return s.port != 0 })
	if i < 0 {
		return errors.New("no audio section")
	}
	s := &previous.sections[i]
	d := &localDescription{
		protocol: s.protocol, formats: parseFormats(s, n.cfg.Codecs), rtcpMux: s.findValues("rtcp-mux") != nil,
		mid: s.findValue("mid"), setup: s.findValue("setup"),
	}
	if !slices.ContainsFunc(d.formats, format.isAudio) {
		d.formats = completeFormats(d.formats, n.cfg.Codecs)
	}
	d.before, d.after = rejectOtherSections(previous, i)
	if c, ok := parseCrypto(s.findValue("crypto")); ok {
		if !n.cfg.SecureSignaling {
			return errors.New("SDES keys are sent only over TLS")
		}
		d.cryptos = []cryptoAttribute{c}
	}
	if d.setup != "" {
		d.tlsID = rand.Text()
	}
	d.wasEncrypted = d.cryptos != nil || d.setup != ""
	n.origin = cmp.Or(previous.origin, n.origin)
	n.sessionID, n.version, n.local = previous.sessionID, previous.version, d
	return nil
}
