package sfu

import (
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

// Payload types and extension ids are the same in every offer, so that a packet's bytes mean the same in every session.
var (
	videoFeedback = []string{"nack", "nack pli", "ccm fir", "transport-cc"}

	// usedtx asks the publisher to pause in silence (RFC 7587 §3.1.3). Screen audio cannot be exempted, because a payload type
	// has one configuration in a BUNDLE group (RFC 8843 §9.1.1).
	opus = Codec{PayloadType: 111, Name: "opus", ClockRate: 48000, Channels: 2, FMTP: "minptime=10;useinbandfec=1;usedtx=1", Feedback: []string{"transport-cc"}}
	// What was said is said again in the next packet, or the next two. Before Opus: Chromium sends what comes first. Where it is not
	// needed, the node takes it off again (sfu/forward).
	red  = Codec{PayloadType: 63, Name: "red", ClockRate: 48000, Channels: 2, FMTP: "111/111", Feedback: []string{"transport-cc"}}
	vp8  = Codec{PayloadType: 96, Name: "VP8", ClockRate: 90000, RTX: 97, Feedback: videoFeedback}
	vp9  = Codec{PayloadType: 98, Name: "VP9", ClockRate: 90000, FMTP: "profile-id=0", RTX: 99, Feedback: videoFeedback}
	h264 = Codec{
		PayloadType: 102, Name: "H264", ClockRate: 90000, RTX: 103, Feedback: videoFeedback,
		FMTP: "level-asymmetry-allowed=1;packetization-mode=1;profile-level-id=42e01f",
	}
	av1 = Codec{PayloadType: 45, Name: "AV1", ClockRate: 90000, FMTP: "level-idx=5;profile=0;tier=0", RTX: 46, Feedback: videoFeedback}
	// Parity that the node makes for receivers (sfu/flexfec). The window, in microseconds, is the one that Chromium names.
	flexFEC = Codec{PayloadType: 49, Name: "flexfec-03", ClockRate: 90000, FMTP: "repair-window=10000000"}

	audioCodecs     = []Codec{red, opus}
	videoCodecs     = []Codec{vp8, vp9, h264, av1}
	videoSlotCodecs = slices.Concat(videoCodecs, []Codec{flexFEC})
)

// Extension ids.
const (
	extMID = iota + 1
	extRID
	extRepairedRID
	extTransportCC
	extAbsSendTime
	extAudioLevel
	extOrientation
	extDependency
)

var (
	audioExtensions = []Extension{
		{extMID, rtp.URIMID},
		{extTransportCC, rtp.URITransportCC},
		{extAbsSendTime, rtp.URIAbsSendTime},
		{extAudioLevel, rtp.URIAudioLevel},
	}
	videoExtensions = []Extension{
		{extMID, rtp.URIMID},
		{extTransportCC, rtp.URITransportCC},
		{extAbsSendTime, rtp.URIAbsSendTime},
		{extOrientation, rtp.URIVideoOrientation},
		{extDependency, rtp.URIDependencyDescriptor},
	}
	videoInExtensions = append([]Extension{{extRID, rtp.URIRID}, {extRepairedRID, rtp.URIRepairedRID}}, videoExtensions...)
)

// simulcastRIDs are the layers of a simulcast publication, lowest resolution first.
var simulcastRIDs = []string{"q", "h", "f"}

// flexFECOf finds FlexFEC among the formats of a client; the payload type is 0 if it is not there.
func flexFECOf(codecs []Codec) Codec {
	for _, c := range codecs {
		if strings.EqualFold(c.Name, flexFEC.Name) && c.ClockRate == flexFEC.ClockRate {
			c.RTX, c.Feedback = 0, nil
			return c
		}
	}
	return Codec{}
}

// publishCodecs returns the codecs to offer a publisher: the one it prefers, then the one that every browser has.
func publishCodecs(p *Publish) ([]Codec, error) {
	preferred := p.Codec
	if p.Source.Kind() == Audio {
		switch {
		case preferred != "" && !strings.EqualFold(preferred, opus.Name):
			return nil, ErrUnsupportedCodec
		case p.Encrypted:
			return []Codec{opus}, nil
		}
		return audioCodecs, nil
	}
	if preferred == "" {
		return []Codec{vp8}, nil
	}
	for _, c := range videoCodecs {
		if !strings.EqualFold(c.Name, preferred) {
			continue
		}
		if c.PayloadType == vp8.PayloadType {
			return []Codec{vp8}, nil
		}
		return []Codec{c, vp8}, nil
	}
	return nil, ErrUnsupportedCodec
}
