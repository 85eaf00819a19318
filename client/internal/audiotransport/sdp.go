package audiotransport

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/pion/sdp/v3"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

const (
	// The server uses these payload types in every offer.
	opusPayloadType = 111
	redPayloadType  = 63

	maxCandidates = 64
)

// offer is what the transport needs of the server's offer. Its strings do not keep the SDP alive.
type offer struct {
	identity
	candidates []netip.AddrPort
	sections   []section
	slots      map[uint32]string // MIDs by SSRC
	levelID    uint8             // of the audio level header extension; 0: not offered
}

// identity is equal in the offers for one shared transport.
type identity struct {
	ufrag, password string
	fingerprint     string // SHA-256
}

type section struct {
	name      sdp.MediaName
	mid       string
	direction string // of the answer; empty: the section is rejected
}

func parseOffer(text string) (*offer, error) {
	var parsed sdp.SessionDescription
	if err := parsed.UnmarshalString(text); err != nil {
		return nil, fmt.Errorf("parse offer: %w", err)
	}
	o := &offer{slots: map[uint32]string{}}
	o.readTransport(parsed.Attributes)
	for _, m := range parsed.MediaDescriptions {
		o.readTransport(m.Attributes)
		mid, _ := m.Attribute("mid")
		s := section{name: m.MediaName, mid: strings.Clone(mid)}
		if m.MediaName.Media == "audio" && m.MediaName.Port.Value != 0 {
			s.direction = o.readAudio(s.mid, m.Attributes)
		}
		o.sections = append(o.sections, s)
	}
	if o.ufrag == "" || o.password == "" || o.fingerprint == "" {
		return nil, errors.New("the offer lacks ICE credentials or a SHA-256 fingerprint")
	}
	if len(o.ufrag) > 256 { // RFC 8839 §5.4
		return nil, errors.New("the offer's ICE username fragment is too long")
	}
	return o, nil
}

func (o *offer) readTransport(attributes []sdp.Attribute) {
	for _, a := range attributes {
		switch a.Key {
		case "ice-ufrag":
			o.ufrag = strings.Clone(a.Value)
		case "ice-pwd":
			o.password = strings.Clone(a.Value)
		case "fingerprint":
			if digest, ok := strings.CutPrefix(a.Value, "sha-256 "); ok {
				o.fingerprint = strings.Clone(digest)
			}
		case "candidate":
			if addr, ok := parseCandidate(a.Value); ok {
				o.addCandidate(addr)
			}
		}
	}
}

func (o *offer) addCandidate(addr netip.AddrPort) {
	if len(o.candidates) < maxCandidates && !slices.Contains(o.candidates, addr) {
		o.candidates = append(o.candidates, addr)
	}
}

// parseCandidate returns the address of a UDP candidate (RFC 8839 §5.1).
func parseCandidate(value string) (netip.AddrPort, bool) {
	fields := strings.Fields(value)
	if len(fields) < 6 || !strings.EqualFold(fields[2], "udp") {
		return netip.AddrPort{}, false
	}
	host, errHost := netip.ParseAddr(fields[4])
	port, errPort := strconv.ParseUint(fields[5], 10, 16)
	return netip.AddrPortFrom(host.Unmap(), uint16(port)), errHost == nil && errPort == nil
}

// readAudio returns the direction with which an audio section is answered.
func (o *offer) readAudio(mid string, attributes []sdp.Attribute) string {
	direction := "inactive"
	for _, a := range attributes {
		first, rest, _ := strings.Cut(a.Value, " ")
		switch a.Key {
		case "sendonly":
			direction = "recvonly"
		case "recvonly":
			direction = "sendonly"
		case "ssrc":
			if ssrc, err := strconv.ParseUint(first, 10, 32); err == nil {
				o.slots[uint32(ssrc)] = mid
			}
		case "extmap":
			if id, err := strconv.ParseUint(first, 10, 8); err == nil && id < 15 && rest == rtp.URIAudioLevel {
				o.levelID = uint8(id)
			}
		}
	}
	return direction
}

// formatAnswer negotiates no feedback, which serves the congestion control and repair of video. It
// has no candidates: the server sends to where authenticated checks come from.
func (o *offer) formatAnswer(version int, local *generation, fingerprint string, ssrc uint32) string {
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\r\n", args...) }
	var bundle []string
	for _, s := range o.sections {
		if s.direction != "" {
			bundle = append(bundle, s.mid)
		}
	}
	line("v=0\r\no=- %d %d IN IP4 0.0.0.0\r\ns=-\r\nc=IN IP4 0.0.0.0\r\nt=0 0", ssrc, version)
	line("a=group:BUNDLE %s", strings.Join(bundle, " "))
	line("a=ice-ufrag:%s\r\na=ice-pwd:%s", local.ufrag, local.password)
	line("a=fingerprint:sha-256 %s\r\na=setup:active", fingerprint)
	for _, s := range o.sections {
		switch s.direction {
		case "":
			s.name.Port = sdp.RangedPort{}
			line("m=%s\r\na=mid:%s", s.name, s.mid)
			continue
		case "sendonly":
			line("m=audio 9 UDP/TLS/RTP/SAVPF %d\r\na=ssrc:%d cname:%[2]d", opusPayloadType, ssrc)
		default:
			line("m=audio 9 UDP/TLS/RTP/SAVPF %d %d\r\na=rtpmap:%[1]d red/48000/2\r\na=fmtp:%[1]d %[2]d/%[2]d", redPayloadType, opusPayloadType)
		}
		line("a=mid:%s\r\na=%s\r\na=rtcp-mux\r\na=rtcp-rsize\r\na=rtpmap:%d opus/48000/2", s.mid, s.direction, opusPayloadType)
		if o.levelID != 0 {
			line("a=extmap:%d %s", o.levelID, rtp.URIAudioLevel)
		}
	}
	return b.String()
}
