// Package sipmsg parses and formats SIP messages (RFC 3261 §7, RFC 3261 §25).
//
// Call [Parse] for a datagram or [Read] for a stream. A malformed request is returned together with
// an [*Error], so that the caller can respond to it. Error texts never quote the input, and a
// formatted header never contains a line break.
package sipmsg

import (
	"net/netip"
	"strconv"
	"strings"
)

// MaxSize is the size limit of a message, including its body.
const MaxSize = 16 << 10

// Field is a header field. Compact names are expanded and folded lines are joined.
type Field struct{ Name, Value string }

// Message is a request or a response.
type Message struct {
	Method string // of a response: the method in CSeq
	Target string // the Request-URI
	Status int    // 0 in a request
	Phrase string
	Fields []Field // without Content-Length
	Body   []byte

	// Parse and Read set these from the start line and Fields. Marshal ignores them.
	URI      URI
	Via      Via // the topmost
	From, To Address
	CallID   string
	CSeq     uint32
}

// NewResponse returns a response to req (RFC 3261 §8.2.6), which may be malformed. It records the
// request's source in the topmost Via (RFC 3581 §4) and adds tag to a To header that has none.
func NewResponse(req *Message, source netip.AddrPort, status int, tag string) *Message {
	res := &Message{Method: req.Method, Status: status, Phrase: StatusText(status)}
	for i, value := range req.Values("Via") {
		if i == 0 && req.Via.Host != "" {
			elements := splitUnquoted(value, ',')
			elements[0] = req.Via.withSource(source).String()
			value = strings.Join(elements, ",")
		}
		res.Add("Via", value)
	}
	for _, name := range []string{"From", "To", "Call-ID", "CSeq"} {
		value := req.Get(name)
		if name == "To" && req.To.URI.Scheme != "" && req.To.Tag() == "" && status > 100 {
			value += ";tag=" + tag
		}
		if value != "" {
			res.Add(name, value)
		}
	}
	return res
}

// Add appends a header field.
func (m *Message) Add(name, value string) { m.Fields = append(m.Fields, Field{name, value}) }

// SetBody sets the body and its Content-Type.
func (m *Message) SetBody(contentType string, body []byte) {
	m.Add("Content-Type", contentType)
	m.Body = body
}

// Get returns the value of the first field with a name, or "".
func (m *Message) Get(name string) string {
	for _, f := range m.Fields {
		if strings.EqualFold(f.Name, name) {
			return f.Value
		}
	}
	return ""
}

// Values returns the values of all fields with a name.
func (m *Message) Values(name string) []string {
	var values []string
	for _, f := range m.Fields {
		if strings.EqualFold(f.Name, name) {
			values = append(values, f.Value)
		}
	}
	return values
}

// List returns the comma-separated elements of all fields with a name.
func (m *Message) List(name string) []string {
	var list []string
	for _, value := range m.Values(name) {
		for _, element := range splitUnquoted(value, ',') {
			if element != "" {
				list = append(list, element)
			}
		}
	}
	return list
}

// Contains reports whether a list of tokens, such as Supported, contains one.
func (m *Message) Contains(name, token string) bool {
	for _, element := range m.List(name) {
		if strings.EqualFold(element, token) {
			return true
		}
	}
	return false
}

// Marshal formats the message and adds Content-Length.
func (m *Message) Marshal() []byte {
	b := make([]byte, 0, 512+len(m.Body))
	if m.Status == 0 {
		b = appendLine(b, m.Method, " ", m.Target, " SIP/2.0")
	} else {
		b = appendLine(b, "SIP/2.0 ", strconv.Itoa(m.Status), " ", m.Phrase)
	}
	for _, f := range m.Fields {
		b = appendLine(b, f.Name, ": ", f.Value)
	}
	b = appendLine(b, "Content-Length: ", strconv.Itoa(len(m.Body)))
	return append(appendLine(b), m.Body...)
}

var lineBreaks = strings.NewReplacer("\r", " ", "\n", " ")

func appendLine(b []byte, parts ...string) []byte {
	for _, part := range parts {
		b = append(b, lineBreaks.Replace(part)...)
	}
	return append(b, "\r\n"...)
}

// StatusText returns the reason phrase of a status code (RFC 3261 §21).
func StatusText(status int) string {
	if text, ok := statusTexts[status]; ok {
		return text
	}
	return "Status " + strconv.Itoa(status)
}

var statusTexts = map[int]string{
	100: "Trying", 180: "Ringing", 183: "Session Progress", 200: "OK", 202: "Accepted",
	400: "Bad Request", 401: "Unauthorized", 403: "Forbidden", 404: "Not Found",
	405: "Method Not Allowed", 406: "Not Acceptable", 407: "Proxy Authentication Required",
	408: "Request Timeout", 410: "Gone", 415: "Unsupported Media Type",
	416: "Unsupported URI Scheme", 420: "Bad Extension", 422: "Session Interval Too Small",
	423: "Interval Too Brief", 480: "Temporarily Unavailable",
	481: "Call/Transaction Does Not Exist", 482: "Loop Detected", 484: "Address Incomplete",
	486: "Busy Here", 487: "Request Terminated", 488: "Not Acceptable Here", 489: "Bad Event",
	491: "Request Pending", 500: "Server Internal Error", 501: "Not Implemented",
	502: "Bad Gateway", 503: "Service Unavailable", 504: "Server Time-out",
	505: "Version Not Supported", 513: "Message Too Large", 600: "Busy Everywhere",
	603: "Decline", 604: "Does Not Exist Anywhere", 606: "Not Acceptable",
}
