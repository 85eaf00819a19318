package sdp

import (
	"fmt"
	"strings"

	"github.com/sotto-edge/sotto/sfu"
)

// Foreign is a section of an offer that is of a kind not spoken here: data channels, text, images. Its answer rejects it in its place,
// and the rest of the offer stands (RFC 3264 §6).
type Foreign struct {
	Before             int // sections of the ClientOffer stand before it
	MID, Kind, Formats string
}

// ParseOffer reads the offer of a client, by the rules of ParseAnswer. The client must be ready to begin the DTLS handshake. What it
// offers beside sound and pictures is for WriteAnswer.
func ParseOffer(text string) (sfu.ClientOffer, []Foreign, error) {
	p := parser{offer: true}
	if err := p.read(text); err != nil {
		return sfu.ClientOffer{}, nil, err
	}
	if len(p.sections) == 0 {
		return sfu.ClientOffer{}, nil, &Error{0, "no m-line"}
	}
	for _, s := range p.sections {
		if s.bundleOnly { // its port is 0 only for those who do not know BUNDLE (RFC 9143 §6)
			s.Rejected = false
		}
	}
	used, err := p.bundle((*section).finishOffered)
	if err != nil {
		return sfu.ClientOffer{}, nil, err
	}
	if used.setup == "passive" {
		return sfu.ClientOffer{}, nil, &Error{0, "setup:passive: this server does not initiate the DTLS handshake; offer actpass or active"}
	}
	var o sfu.ClientOffer
	var foreign []Foreign
	o.ICE, o.Fingerprint = used.params()
	for _, s := range p.sections {
		if s.foreign != "" {
			foreign = append(foreign, Foreign{len(o.Sections), s.MID, s.kind, s.foreign})
			continue
		}
		s.detach()
		cs := sfu.ClientSection{AnswerSection: s.AnswerSection, Kind: sfu.Audio, Limits: s.limits}
		if s.kind == "video" {
			cs.Kind = sfu.Video
		}
		o.Sections = append(o.Sections, cs)
	}
	if len(o.Sections) == 0 {
		return o, nil, &Error{0, "no audio or video m-section"}
	}
	return o, foreign, nil
}

// detach copies what the media side keeps of a section, which would keep all of the offer's text.
func (s *section) detach() {
	s.MID = strings.Clone(s.MID)
	for i := range s.RIDs {
		s.RIDs[i] = strings.Clone(s.RIDs[i])
	}
	for i := range s.Codecs {
		s.Codecs[i].FMTP = strings.Clone(s.Codecs[i].FMTP)
	}
}

// finishOffered is finish for a section of an offer. A section without a known format is for the answer to reject.
func (s *section) finishOffered() error {
	if !s.rtcpMux {
		return &Error{s.line, fmt.Sprintf("m-section %.20q without rtcp-mux", s.MID)}
	}
	if s.direction == "" || s.direction == "sendrecv" { // RFC 8866 §6.7
		s.Direction = sfu.SendRecv
	} else if err := s.way(); err != nil {
		return err
	}
	if s.simulcast == nil {
		s.RIDs = nil // without it they are not layers of one picture
	}
	if err := s.layers(); err != nil {
		return err
	}
	if err := s.codecs(); err != nil {
		return err
	}
	s.sources()
	return nil
}
