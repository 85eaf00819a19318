package sdp

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/sfu"
)

// Foreign is an m-section of an unsupported kind, such as data channels or text. The answer rejects it and accepts the rest of the
// offer (RFC 3264 §6).
type Foreign struct {
	Before             int // sections of the ClientOffer stand before it
	MID, Kind, Formats string
}

const defaultProtocol = "UDP/TLS/RTP/SAVPF"

// offeredProtocol matches the RTP profiles that an answerer must accept (RFC 9429 §5.1.3). The media is DTLS-SRTP with all of them.
var offeredProtocol = regexp.MustCompile(`^(RTP/S?AVPF?|(UDP/TLS|TCP/TLS|TCP/DTLS)/RTP/SAVPF?)$`)

// ParseOffer parses the offer of a WHIP or WHEP client. All its audio and video must share one transport: they are in one BUNDLE
// group, or there is only one m-section. The m-sections of other kinds are returned for WriteAnswer.
func ParseOffer(text string) (sfu.ClientOffer, []Foreign, error) {
	p := parser{offer: true}
	if err := p.read(text); err != nil {
		return sfu.ClientOffer{}, nil, err
	}
	if !p.started {
		return sfu.ClientOffer{}, nil, &Error{0, "the description is empty"}
	}
	if len(p.sections) == 0 {
		return sfu.ClientOffer{}, nil, &Error{0, "no m-line"}
	}
	if err := p.checkMIDs(); err != nil {
		return sfu.ClientOffer{}, nil, err
	}
	var o sfu.ClientOffer
	var foreign []Foreign
	var used []*section
	for _, s := range p.sections {
		if s.foreign != "" {
			foreign = append(foreign, Foreign{len(o.Sections), s.MID, s.kind, s.foreign})
			continue
		}
		if s.Rejected = s.Rejected && !s.bundleOnly; !s.Rejected { // a bundle-only m-section has port 0 (RFC 9143 §6)
			if err := s.finishOffered(&p.defaults); err != nil {
				return sfu.ClientOffer{}, nil, err
			}
			used = append(used, s)
		}
		s.detach()
		cs := sfu.ClientSection{AnswerSection: s.AnswerSection, Kind: sfu.Audio, Limits: s.limits, Protocol: strings.Clone(s.protocol)}
		if s.kind == "video" {
			cs.Kind = sfu.Video
		}
		o.Sections = append(o.Sections, cs)
	}
	if len(used) == 0 {
		return sfu.ClientOffer{}, nil, &Error{0, "no audio or video m-section in use"}
	}
	if err := p.chooseTransport(&o, used); err != nil {
		return sfu.ClientOffer{}, nil, err
	}
	return o, foreign, nil
}

// chooseTransport sets the transport of o to that of the first m-section of the BUNDLE group that the answer accepts (RFC 9143 §7.3.1).
// The others may have credentials of their own, for answerers that do not bundle.
func (p *parser) chooseTransport(o *sfu.ClientOffer, used []*section) error {
	group := p.group
	if o.Unbundled = len(used) == 1 && !slices.Contains(group, used[0].MID); o.Unbundled {
		group = []string{used[0].MID}
	}
	for _, s := range used {
		if !slices.Contains(group, s.MID) {
			return &Error{s.line, fmt.Sprintf("m-section %.20q is not in the BUNDLE group; set the client's bundle policy to max-bundle", s.MID)}
		}
	}
	var members []*section
	for _, mid := range group {
		if i := slices.IndexFunc(p.sections, func(s *section) bool { return s.MID == mid }); i >= 0 {
			members = append(members, p.sections[i])
		}
	}
	tagged := used[0]
	if i := slices.IndexFunc(members, func(s *section) bool { return !s.Rejected && s.Direction != sfu.Inactive }); i >= 0 {
		tagged = members[i]
	}
	if !slices.ContainsFunc(members, func(s *section) bool { return s.rtcpMux }) { // it applies to the whole group (RFC 9143 §9.3)
		return &Error{tagged.line, fmt.Sprintf("m-section %.20q without rtcp-mux", tagged.MID)}
	}
	t := tagged.over(p.session)
	for _, s := range members { // a rejected m-section may be the only one with transport attributes (RFC 9143 §7.1.3)
		t = (&section{transport: t}).over(s.transport)
	}
	t.setup = cmp.Or(t.setup, "active") // RFC 4145 §4.1
	if name := t.missing(); name != "" {
		return &Error{0, "no " + name}
	}
	o.ICE, o.Fingerprint = t.params()
	o.Tagged, o.SetupPassive = tagged.MID, t.setup == "passive"
	return nil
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
func (s *section) finishOffered(defaults *section) error {
	s.direction = cmp.Or(s.direction, defaults.direction)
	s.Extensions = append(s.Extensions, defaults.Extensions...)
	if s.direction == "" || s.direction == "sendrecv" { // RFC 8866 §6.7
		s.Direction = sfu.SendRecv
	} else if err := s.way(); err != nil {
		return err
	}
	if s.simulcast == nil {
		s.RIDs = nil // without it they are not simulcast layers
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
