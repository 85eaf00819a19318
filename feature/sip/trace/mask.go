package trace

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

const (
	masked     = "[masked]"
	maskedCode = "[meeting-code]"
)

// These lists name what is shown. Everything else is masked, because any extension may carry a secret.
var (
	plainHeaders = strings.Fields(`accept accept-encoding allow allow-events call-id content-disposition
		content-encoding content-length content-type cseq date expires max-forwards min-expires min-se p-early-media priority privacy
		proxy-require rack require retry-after rseq server session-expires subscription-state supported unsupported user-agent`)
	addressHeaders = strings.Fields(`contact diversion event from history-info p-asserted-identity p-associated-uri
		p-called-party-id p-charge-info p-preferred-identity path reason record-route refer-to referred-by remote-party-id
		replaces route service-route to via warning x-twilio-error`)
	digestHeaders = strings.Fields("authorization proxy-authenticate proxy-authorization www-authenticate")
	plainParams   = strings.Fields(`cause counter expires id index lr maddr party phone-context privacy q r2 reason received
		reg-id rport screen text transport user`)
	digestParams  = strings.Fields("algorithm nc qop realm stale username")
	sdpAttributes = strings.Fields(`conf content curr des extmap fingerprint fmtp group maxptime mid ptime rtcp rtcp-fb rtpmap
		setup silenceSupp`)
)

var (
	paramPattern      = lazyregexp.New(`;\s*[^\s;=<>,"]+\s*=\s*("(\\.|[^"\\])*"?|[^\s;<>@?]*[^\s;<>@?,])`)
	uriHeadersPattern = lazyregexp.New(`\?[^\s>]+`)
	passwordPattern   = lazyregexp.New(`(?i)(sips?:[^\s:@<>]*):[^\s@<>]*@`)
	// tokenPattern matches the gateway's tags and branches wherever a peer repeats them.
	tokenPattern = lazyregexp.New(`[a-z2-7]{26,}`)
	// numberPattern matches a dial string with its separators, which may be escaped.
	numberPattern = lazyregexp.New(`\+?([0-9０-９]|%[0-9A-Fa-f]{2})([ 　*#,pwPW‐–ー−-]*([0-9０-９]|%[0-9A-Fa-f]{2}))*`)
)

// formatHead returns the start line and the headers, one to a line.
func formatHead(m *sipmsg.Message) string {
	parts := append(make([]string, 0, 4*len(m.Fields)+8), m.Method, " ", m.Target, " SIP/2.0")
	if m.Status != 0 {
		parts = append(parts[:0], "SIP/2.0 ", strconv.Itoa(m.Status), " ", m.Phrase)
	}
	for _, f := range m.Fields {
		parts = append(parts, "\n", f.Name, ": ", f.Value)
	}
	if m.Method != "INFO" { // the length can tell one key from another
		parts = append(parts, "\nContent-Length: ", strconv.Itoa(len(m.Body)))
	}
	return strings.Join(parts, "")
}

// masker masks headers. It replaces identifiers by pseudonyms, so that equal ones stay equal.
type masker struct {
	key []byte
	// party is the peer's own number. It is shown although one ten-digit number in ten has the form of a code.
	party          string
	isPrefixedCode func(string) bool // may be nil
}

// findParty returns the peer's number in the first message of a trace, unless that is the dialed code too.
func findParty(m *sipmsg.Message, outbound bool) string {
	party, local := m.From.URI.User(), m.To.URI.User()+m.URI.User()
	if outbound {
		party, local = m.To.URI.User(), m.From.URI.User()
	}
	if code, ok := id.ParseCode(party); !ok || strings.Contains(keepDigits(local), keepDigits(code)) {
		return ""
	}
	return clip(party)
}

func keepDigits(text string) string {
	return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r < '0' || r > '9' }), "")
}

func (k masker) derivePseudonym(value string) string {
	mac := hmac.New(sha256.New, k.key)
	mac.Write([]byte(value))
	return fmt.Sprintf("[%x]", mac.Sum(nil)[:3])
}

func (k masker) maskHead(head string) string {
	lines := strings.Split(head, "\n")
	for i, line := range lines {
		line = sipmsg.Printable(strings.ReplaceAll(line, "\t", " "))
		name, value, _ := strings.Cut(line, ": ")
		switch lower := strings.ToLower(name); {
		case i == 0 || slices.Contains(addressHeaders, lower):
			line = k.maskText(line)
		case slices.Contains(digestHeaders, lower):
			line = name + ": " + maskDigest(value)
		case !slices.Contains(plainHeaders, lower):
			line = name + ": " + masked
		}
		lines[i] = line
	}
	return strings.Join(lines, "\n") + "\n"
}

// maskText masks a value that may contain URIs, parameters and dial strings.
func (k masker) maskText(text string) string {
	text = paramPattern().ReplaceAllStringFunc(text, func(param string) string {
		name, value, _ := strings.Cut(param, "=")
		switch lower := strings.ToLower(strings.Trim(name, "; ")); {
		case slices.Contains(plainParams, lower):
			return param
		case strings.HasSuffix(lower, "tag") || lower == "branch":
			return name + "=" + k.derivePseudonym(value)
		}
		// A pseudonym of a short secret could be found by sending candidates to the gateway.
		return name + "=" + masked
	})
	text = uriHeadersPattern().ReplaceAllString(text, "?"+masked)
	text = passwordPattern().ReplaceAllString(text, "${1}:"+masked+"@")
	text = tokenPattern().ReplaceAllStringFunc(text, k.derivePseudonym)
	return numberPattern().ReplaceAllStringFunc(text, k.maskNumber)
}

// maskNumber masks a meeting code, and the keys that follow a number, such as a PIN.
func (k masker) maskNumber(escaped string) string {
	text, _ := url.PathUnescape(escaped) // numberPattern admits only valid escapes
	number, keys := text, ""
	if i := strings.IndexAny(text, "*#,pwPW"); i > 0 {
		number, keys = text[:i], text[i:]
	}
	isCode := func(s string) bool {
		_, ok := id.ParseCode(s)
		return (ok || k.isPrefixedCode != nil && k.isPrefixedCode(s)) && s != k.party
	}
	switch {
	case isCode(number) || slices.ContainsFunc(strings.FieldsFunc(number, func(r rune) bool { return r != '+' && (r < '0' || r > '9') }), isCode):
		return maskedCode
	case len(keys) > 2: // shorter ones are part of a name, as in 1234567p0
		return sipmsg.EscapeUser(number) + masked
	}
	return escaped
}

func maskDigest(value string) string {
	params, ok := sipmsg.ParseDigest(value)
	if !ok {
		return masked
	}
	parts := make([]string, len(params))
	for i, p := range params {
		if !slices.Contains(digestParams, p.Name) {
			p.Value = masked
		}
		parts[i] = p.Name + "=" + p.Value
	}
	return "Digest " + strings.Join(parts, ", ")
}

// maskBody returns the session description in a body without its keys, or the status of a sipfrag.
func maskBody(m *sipmsg.Message) string {
	if len(m.Body) == 0 {
		return ""
	}
	contentType, body := strings.ToLower(m.Get("Content-Type")), string(m.Body)
	switch {
	case m.Method == "INFO":
	case strings.HasPrefix(contentType, "application/sdp"):
		return maskSDP(body)
	case strings.HasPrefix(contentType, "multipart/"):
		if _, sdp, found := strings.Cut(body, "\nv=0"); found {
			sdp, _, _ = strings.Cut(sdp, "\n--")
			return masked + "\n" + maskSDP("v=0"+sdp)
		}
	case strings.HasPrefix(contentType, "message/sipfrag"):
		if fragment, _ := sipmsg.Parse(m.Body); fragment.Status != 0 {
			return "SIP/2.0 " + strconv.Itoa(fragment.Status)
		}
	}
	return masked
}

func maskSDP(sdp string) string {
	lines := strings.FieldsFunc(sdp, func(r rune) bool { return r == '\r' || r == '\n' })
	for i, line := range lines {
		lines[i] = maskSDPLine(sipmsg.Printable(line))
	}
	return strings.Join(slices.Compact(lines), "\n") + "\n"
}

func maskSDPLine(line string) string {
	kind, value, _ := strings.Cut(line, "=")
	name, content, hasContent := strings.Cut(value, ":")
	const maxName = 24 // shorter than any key
	switch {
	case len(kind) != 1:
		return masked
	case kind == "a" && name == "crypto":
		return "a=crypto:" + maskCrypto(content)
	case strings.Contains(value, "inline:"):
	case strings.Contains("vcbtm", kind), line == "s=-":
		return line
	case kind == "o": // the user name may be the dialed meeting code
		if user, rest, _ := strings.Cut(value, " "); user != "-" {
			return "o=" + masked + " " + rest
		}
		return line
	case kind == "a" && sipmsg.IsToken(name) && len(name) <= maxName:
		if !hasContent || slices.Contains(sdpAttributes, name) {
			return line
		}
		return "a=" + name + ":" + masked
	}
	return kind + "=" + masked
}

// maskCrypto keeps the tag, the suite and the flags of an SDES attribute (RFC 4568 §4).
func maskCrypto(value string) string {
	fields := strings.Fields(value)
	for i, field := range fields {
		isTag := i == 0 && len(field) <= 9
		isName := strings.Contains(field, "_") && strings.Trim(field, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_=") == "" // base64 has no underscore
		if !isTag && !isName {
			fields[i] = masked
		}
	}
	return strings.Join(fields, " ")
}
