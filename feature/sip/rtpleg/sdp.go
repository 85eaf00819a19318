package rtpleg

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

const (
	maxSDPBytes = 16 << 10
	maxSections = 16

	defaultPacketMs = 20
	shortPacketMs   = 10
)

// description is a parsed session description (RFC 8866). The parser accepts what telephones send:
// any order of lines, bare line feeds, and unknown lines, media types and protocols.
type description struct {
	sessionID, version uint64     // zero unless numeric
	origin             netip.Addr // invalid for a host name
	sections           []section
}

// section is an m-section. It inherits the connection address and attributes of the session level.
type section struct {
	media, protocol string
	port            uint16
	formats         []string
	connection      string
	attributes      []attribute
	inherited       []attribute
}

type attribute struct{ name, value string }

func parseDescription(data []byte) (*description, error) {
	if len(data) > maxSDPBytes {
		return nil, fmt.Errorf("%w: longer than %d bytes", ErrMalformed, maxSDPBytes)
	}
	text := strings.Trim(string(data), " \t\r\n\x00")
	if !strings.HasPrefix(text, "v=0") {
		return nil, fmt.Errorf("%w: it does not start with v=0", ErrMalformed)
	}
	var d description
	var session section
	current := &session
	for line := range strings.Lines(text) {
		kind, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		switch kind {
		case "o":
			if fields := strings.Fields(value); len(fields) >= 3 {
				d.sessionID, _ = strconv.ParseUint(fields[1], 10, 64)
				d.version, _ = strconv.ParseUint(fields[2], 10, 64)
				d.origin, _ = netip.ParseAddr(fields[len(fields)-1])
			}
		case "c":
			fields := strings.Fields(value)
			if len(fields) != 3 {
				return nil, fmt.Errorf("%w: invalid c= line", ErrMalformed)
			}
			current.connection, _, _ = strings.Cut(fields[2], "/")
		case "a":
			name, value, _ := strings.Cut(value, ":")
			current.attributes = append(current.attributes, attribute{strings.ToLower(name), strings.TrimSpace(value)})
		case "b": // kept as an attribute such as "b=as"
			name, value, _ := strings.Cut(value, ":")
			current.attributes = append(current.attributes, attribute{"b=" + strings.ToLower(name), strings.TrimSpace(value)})
		case "m":
			if len(d.sections) == maxSections {
				return nil, fmt.Errorf("%w: more than %d m-sections", ErrMalformed, maxSections)
			}
			s, ok := parseMediaLine(value)
			if !ok {
				return nil, fmt.Errorf("%w: invalid m= line", ErrMalformed)
			}
			s.connection, s.inherited = session.connection, session.attributes
			d.sections = append(d.sections, s)
			current = &d.sections[len(d.sections)-1]
		}
	}
	return &d, nil
}

// parseMediaLine accepts only printable ASCII, because an answer repeats the line's tokens.
func parseMediaLine(value string) (section, bool) {
	fields := strings.Fields(value)
	if len(fields) < 3 || strings.ContainsFunc(value, func(r rune) bool { return r < ' ' || r > '~' }) {
		return section{}, false
	}
	portText, _, _ := strings.Cut(fields[1], "/")
	port, err := strconv.ParseUint(portText, 10, 16)
	return section{media: fields[0], port: uint16(port), protocol: fields[2], formats: fields[3:]}, err == nil
}

// findValues returns the values of an attribute at the media level, or else at the session level.
func (s *section) findValues(name string) (values []string) {
	for _, level := range [...][]attribute{s.attributes, s.inherited} {
		for _, a := range level {
			if a.name == name {
				values = append(values, a.value)
			}
		}
		if values != nil {
			break
		}
	}
	return values
}

// findValue returns the first value of an attribute, or "".
func (s *section) findValue(name string) string {
	if values := s.findValues(name); values != nil {
		return values[0]
	}
	return ""
}

// direction says whether the author of a section sends and receives media (RFC 3264 §5.1).
type direction struct{ send, receive bool }

var directions = []direction{{true, true}, {true, false}, {false, true}, {false, false}}

func (d direction) String() string {
	return [...]string{"sendrecv", "sendonly", "recvonly", "inactive"}[slices.Index(directions, d)]
}

func (s *section) findDirection() direction {
	for _, level := range [...][]attribute{s.attributes, s.inherited} {
		for _, d := range directions {
			if slices.Contains(level, attribute{name: d.String()}) {
				return d
			}
		}
	}
	return direction{true, true}
}

// selectPacketMs applies a=maxptime (RFC 8866 §6.5).
func (s *section) selectPacketMs() int {
	if limit, err := strconv.ParseFloat(s.findValue("maxptime"), 64); err == nil && limit > 0 && limit < defaultPacketMs {
		return shortPacketMs
	}
	return defaultPacketMs
}

// formatRejected returns the m= line that declines the section (RFC 3264 §6).
func (s *section) formatRejected() string {
	format := "0"
	if len(s.formats) > 0 {
		format = s.formats[0]
	}
	return fmt.Sprintf("m=%s 0 %s %s\r\n", s.media, s.protocol, format)
}

// localDescription is the content of a session description that the leg sends.
type localDescription struct {
	// before and after are the rejected m-sections around the audio, each as its m= line.
	before, after []string

	protocol  string
	formats   []format
	direction direction
	rtcpMux   bool
	mid       string
	cryptos   []cryptoAttribute
	setup     string // DTLS role; empty without DTLS
	tlsID     string
	packetMs  int // 0 means defaultPacketMs

	wasEncrypted bool // in an offer: the session that it modifies uses SRTP
}

// formatBody returns the description from the s= line on.
func (d *localDescription) formatBody(addr netip.AddrPort, fingerprint string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "s=-\r\nc=%s\r\nt=0 0\r\n%sm=audio %d %s", formatConnection(addr.Addr()), strings.Join(d.before, ""), addr.Port(), d.protocol)
	for _, f := range d.formats {
		fmt.Fprintf(&b, " %d", f.payloadType)
	}
	b.WriteString("\r\n")
	for _, f := range d.formats {
		b.WriteString(f.formatAttributes())
	}
	fmt.Fprintf(&b, "a=ptime:%d\r\n", cmp.Or(d.packetMs, defaultPacketMs))
	d.writeTransport(&b, fingerprint)
	return b.String() + strings.Join(d.after, "")
}

// writeTransport writes the attributes that do not depend on the kind of media.
func (d *localDescription) writeTransport(b *strings.Builder, fingerprint string) {
	fmt.Fprintf(b, "a=%s\r\n", d.direction)
	if d.rtcpMux {
		b.WriteString("a=rtcp-mux\r\n")
	}
	if d.mid != "" {
		fmt.Fprintf(b, "a=mid:%s\r\n", d.mid)
	}
	for _, c := range d.cryptos {
		b.WriteString(c.formatAttribute())
	}
	if d.setup != "" {
		fmt.Fprintf(b, "a=setup:%s\r\na=fingerprint:%s\r\n", d.setup, fingerprint)
	}
	if d.tlsID != "" {
		fmt.Fprintf(b, "a=tls-id:%s\r\n", d.tlsID)
	}
}

func formatConnection(addr netip.Addr) string {
	if addr.Is4() {
		return "IN IP4 " + addr.String()
	}
	return "IN IP6 " + addr.String()
}
