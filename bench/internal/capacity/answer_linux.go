package capacity

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/pion/sdp/v3"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

// The payload types of the server's offers.
const (
	opusType = 111
	vp8Type  = 96
	rtxType  = 97
)

var (
	formats = []string{strconv.Itoa(opusType), strconv.Itoa(vp8Type), strconv.Itoa(rtxType)}
	// extensionURIs is in the order of the constants below.
	extensionURIs = [...]string{rtp.URIMID, rtp.URIRID, rtp.URITransportCC, rtp.URIAudioLevel}
)

const (
	midExtension = iota
	ridExtension
	transportExtension
	levelExtension
)

// credentials are one side's ICE credentials and SHA-256 certificate fingerprint.
type credentials struct{ ufrag, password, fingerprint string }

// offer is what a participant needs from the server's SDP.
type offer struct {
	credentials
	protocol           string           // of the candidates: "udp" or "tcp"
	candidates         []netip.AddrPort // IPv4
	extensions         [len(extensionURIs)]uint8
	audioMID, videoMID []byte // of the published tracks
	rids               [][]byte
	repairs            map[uint32]uint32 // media SSRC by RTX SSRC
}

// answerOffer accepts every m-section, with Opus or VP8.
func answerOffer(text string, own credentials, protocol string) (_ *offer, answer string, err error) {
	var d sdp.SessionDescription
	if err := d.UnmarshalString(text); err != nil {
		return nil, "", fmt.Errorf("parse the offer: %w", err)
	}
	o := &offer{protocol: protocol, repairs: map[uint32]uint32{}}
	d.Attributes = o.answerAttributes(d.Attributes, own)
	for _, m := range d.MediaDescriptions {
		mid, _ := m.Attribute("mid")
		if _, publishes := m.Attribute("recvonly"); publishes && m.MediaName.Media == "audio" {
			o.audioMID = []byte(mid)
		} else if publishes {
			o.videoMID = []byte(mid)
		}
		m.MediaName.Formats = slices.DeleteFunc(m.MediaName.Formats, func(f string) bool { return !slices.Contains(formats, f) })
		m.Attributes = o.answerAttributes(m.Attributes, own)
	}
	if len(o.rids) != len(videoLayers) {
		return nil, "", fmt.Errorf("the offer has %d simulcast layers instead of %d", len(o.rids), len(videoLayers))
	}
	encoded, err := d.Marshal()
	return o, string(encoded), err
}

func (o *offer) answerAttributes(offered []sdp.Attribute, own credentials) (answered []sdp.Attribute) {
	for _, a := range offered {
		first, rest, _ := strings.Cut(a.Value, " ")
		switch a.Key {
		case "group", "mid", "rtcp-mux", "rtcp-rsize", "inactive":
		case "sendonly":
			a.Key = "recvonly"
		case "recvonly":
			a.Key = "sendonly"
		case "setup":
			a.Value = "active"
		case "ice-ufrag":
			o.ufrag, a.Value = a.Value, own.ufrag
		case "ice-pwd":
			o.password, a.Value = a.Value, own.password
		case "fingerprint":
			o.fingerprint, a.Value = rest, "sha-256 "+own.fingerprint
		case "rid":
			o.rids, a.Value = append(o.rids, []byte(first)), first+" send"
		case "simulcast":
			a.Value = "send " + rest
		case "rtpmap", "fmtp", "rtcp-fb":
			if !slices.Contains(formats, first) {
				continue
			}
		case "extmap":
			id, err := strconv.ParseUint(first, 10, 8)
			i := slices.Index(extensionURIs[:], rest)
			if err != nil || i < 0 {
				continue
			}
			o.extensions[i] = uint8(id)
		default:
			o.noteAttribute(a)
			continue
		}
		answered = append(answered, a)
	}
	return answered
}

// noteAttribute reads an attribute that the answer omits.
func (o *offer) noteAttribute(a sdp.Attribute) {
	switch f := strings.Fields(a.Value); {
	case a.Key == "candidate" && len(f) >= 6 && strings.EqualFold(f[2], o.protocol): // RFC 8839 §5.1
		if at, err := netip.ParseAddrPort(f[4] + ":" + f[5]); err == nil && at.Addr().Is4() && !slices.Contains(o.candidates, at) {
			o.candidates = append(o.candidates, at)
		}
	case a.Key == "ssrc-group":
		var media, rtx uint32
		if _, err := fmt.Sscanf(a.Value, "FID %d %d", &media, &rtx); err == nil {
			o.repairs[rtx] = media
		}
	}
}
