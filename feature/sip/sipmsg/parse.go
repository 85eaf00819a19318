package sipmsg

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
)

// Error describes a malformed message.
type Error struct {
	Status int    // of the response to a request with this fault
	Text   string // a fixed phrase
	// Fatal means that the end of the message is unknown, so a stream cannot continue.
	Fatal bool
}

func (e *Error) Error() string { return "sipmsg: " + e.Text }

func malformed(text string) error { return &Error{Status: 400, Text: text} }

var errTooLarge = &Error{Status: 513, Text: "message exceeds 16 KiB", Fatal: true}

// Parse parses a datagram and ignores bytes after the body (RFC 3261 §18.3). It does not retain
// data. The message is never nil; any error is an *Error.
func Parse(data []byte) (*Message, error) {
	data = bytes.TrimLeft(data, "\r\n")
	head, body, complete := cutHead(data[:min(len(data), MaxSize)])
	m, length, err := parseHead(string(head))
	switch {
	case len(data) > MaxSize:
		return m, errTooLarge
	case err != nil:
		return m, err
	case !complete:
		return m, malformed("missing empty line after the headers")
	case length > len(body):
		return m, malformed("body is shorter than Content-Length")
	case length >= 0:
		body = body[:length]
	}
	if len(body) > 0 {
		m.Body = bytes.Clone(body)
	}
	return m, nil
}

// cutHead splits data at the first empty line.
func cutHead(data []byte) (head, body []byte, found bool) {
	end := 0
	for line := range bytes.Lines(data) {
		end += len(line)
		if isEmptyLine(line) {
			return data[:end], data[end:], true
		}
	}
	return data, nil, false
}

func isEmptyLine(line []byte) bool { return string(line) == "\r\n" || string(line) == "\n" }

// Read reads one message from a stream that is positioned at its start line. The message is nil
// only if the error comes from r.
func Read(r *bufio.Reader) (*Message, error) {
	var head []byte
	for lineStart := 0; ; {
		chunk, err := r.ReadSlice('\n')
		head = append(head, chunk...)
		if len(head) > MaxSize {
			m, _, _ := parseHead(string(head[:lineStart]))
			return m, errTooLarge
		}
		if errors.Is(err, bufio.ErrBufferFull) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if isEmptyLine(head[lineStart:]) {
			break
		}
		lineStart = len(head)
	}
	m, length, fault := parseHead(string(head))
	if length < 0 {
		return m, &Error{Status: 400, Text: "missing or invalid Content-Length", Fatal: true}
	}
	if length > MaxSize-len(head) {
		return m, errTooLarge
	}
	if length > 0 {
		m.Body = make([]byte, length)
		if _, err := io.ReadFull(r, m.Body); err != nil {
			return nil, err
		}
	}
	return m, fault
}

// parseHead parses as much as it can and returns the first fault. The length is -1 without a valid
// Content-Length.
func parseHead(head string) (m *Message, length int, err error) {
	m = &Message{}
	startLine, rest, _ := strings.Cut(head, "\n")
	startErr := m.parseStartLine(strings.TrimSuffix(startLine, "\r"))
	fieldsErr := m.parseFields(rest)
	length, lengthErr := m.removeContentLength()
	return m, length, cmp.Or(startErr, fieldsErr, lengthErr, m.parseRequiredFields())
}

func (m *Message) parseStartLine(line string) error {
	first, rest, _ := strings.Cut(line, " ")
	second, third, _ := strings.Cut(rest, " ")
	if strings.EqualFold(first, "SIP/2.0") {
		status, ok := ParseNumber(second)
		if !ok || len(second) != 3 || status < 100 || status > 699 {
			return malformed("invalid status code")
		}
		m.Status, m.Phrase = status, third
		return nil
	}
	if !IsToken(first) {
		return malformed("invalid start line")
	}
	m.Method, m.Target = first, second
	if version := strings.ToUpper(third); version != "SIP/2.0" {
		if strings.HasPrefix(version, "SIP/") && !strings.ContainsAny(version, " \t") {
			return &Error{Status: 505, Text: "unsupported SIP version"}
		}
		return malformed("invalid request line")
	}
	var err error
	if m.URI, err = ParseURI(second); err != nil || m.URI.Headers != "" {
		return malformed("invalid Request-URI")
	}
	return nil
}

var compactNames = map[string]string{
	"b": "Referred-By", "c": "Content-Type", "e": "Content-Encoding", "f": "From", "i": "Call-ID",
	"k": "Supported", "l": "Content-Length", "m": "Contact", "o": "Event", "r": "Refer-To",
	"s": "Subject", "t": "To", "u": "Allow-Events", "v": "Via", "x": "Session-Expires",
}

func (m *Message) parseFields(text string) error {
	var err error
	for text != "" {
		var line string
		line, text = cutFoldedLine(text)
		if line == "" {
			break
		}
		name, value, found := strings.Cut(line, ":")
		name = strings.TrimRight(name, " \t")
		if !found || !IsToken(name) || strings.Contains(value, "\r") {
			err = malformed("invalid header field")
			continue
		}
		if len(name) == 1 {
			name = cmp.Or(compactNames[strings.ToLower(name)], name)
		}
		m.Add(name, trimSpace(value))
	}
	return err
}

// cutFoldedLine returns the first line of text, joined with its continuation lines
// (RFC 3261 §7.3.1).
func cutFoldedLine(text string) (line, rest string) {
	var parts []string
	for {
		line, text, _ = strings.Cut(text, "\n")
		parts = append(parts, trimSpace(strings.TrimSuffix(line, "\r")))
		if text == "" || text[0] != ' ' && text[0] != '\t' {
			return strings.Join(parts, " "), text
		}
	}
}

func (m *Message) removeContentLength() (int, error) {
	values := m.Values("Content-Length")
	m.Fields = slices.DeleteFunc(m.Fields, func(f Field) bool { return strings.EqualFold(f.Name, "Content-Length") })
	if len(values) == 0 {
		return -1, nil
	}
	length, ok := ParseNumber(values[0])
	if !ok || len(values) > 1 {
		return -1, malformed("invalid Content-Length")
	}
	return length, nil
}

func (m *Message) parseRequiredFields() error {
	var err error
	require := func(name string, valid bool) {
		if err == nil && (!valid || name != "Via" && len(m.Values(name)) != 1) {
			err = malformed("missing, repeated or invalid " + name)
		}
	}
	var ok bool
	m.Via, ok = parseVia(splitUnquoted(m.Get("Via"), ',')[0])
	require("Via", ok)
	var addressErr error
	m.From, addressErr = ParseAddress(m.Get("From"))
	require("From", addressErr == nil)
	m.To, addressErr = ParseAddress(m.Get("To"))
	require("To", addressErr == nil)
	m.CallID = m.Get("Call-ID")
	require("Call-ID", isVisibleASCII(m.CallID))

	cseq := strings.Fields(m.Get("CSeq"))
	if len(cseq) != 2 {
		require("CSeq", false)
		return err
	}
	number, numberErr := strconv.ParseUint(cseq[0], 10, 32)
	m.CSeq = uint32(number)
	if m.Status != 0 {
		m.Method = cseq[1]
	}
	require("CSeq", numberErr == nil && cseq[1] == m.Method)
	return err
}

// ParseNumber parses an unsigned decimal number. Values above 2^31-1 yield that value.
func ParseNumber(s string) (int, bool) {
	if s == "" || strings.Trim(s, "0123456789") != "" {
		return 0, false
	}
	n, _ := strconv.ParseUint(s, 10, 31) // saturates
	return int(n), true
}
