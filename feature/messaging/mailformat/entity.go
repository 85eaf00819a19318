package mailformat

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"strings"

	"github.com/emersion/go-message/textproto"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// entity is a message or a body part (RFC 2045 §2.4). Unlike go-message's, it converts the charset of no
// attachment, tolerates the faults of common mailers, and shares the memory of its parent.
type entity struct {
	header      textproto.Header
	headerBytes int
	body        []byte // still in its transfer encoding
}

var headerLine = lazyregexp.New(`^(?:[ \t]|[!-9;-~]+[ \t]*:|\r?\n)`)

// readEntity also ends the header at a line that is no field, as Postfix does: scripts omit the empty line.
func readEntity(raw []byte) (e entity, err error) {
	size := 0
	for line := range bytes.Lines(raw) {
		if size > maxHeaderBytes || !headerLine().Match(line) {
			break
		}
		if size += len(line); len(bytes.TrimRight(line, "\r\n")) == 0 {
			break
		}
	}
	if size > maxHeaderBytes {
		return e, newError("a header exceeds %d KiB", maxHeaderBytes>>10)
	}
	if e.header, err = textproto.ReadHeader(bufio.NewReader(strings.NewReader(string(raw[:size]) + "\r\n\r\n"))); err != nil {
		return e, newError("a header starts with white space")
	}
	e.headerBytes, e.body = size, raw[size:]
	return e, nil
}

// splitParts returns the body parts of a multipart body (RFC 2046 §5.1.1), but at most one more than
// maxParts. The close delimiter may be missing.
func splitParts(body []byte, boundary string) (parts [][]byte) {
	delimiter, start, offset := []byte("--"+boundary), -1, 0
	for line := range bytes.Lines(body) {
		offset += len(line)
		suffix, matches := bytes.CutPrefix(line, delimiter)
		if suffix = bytes.TrimSpace(suffix); !matches || len(suffix) > 0 && string(suffix) != "--" {
			continue
		}
		if start >= 0 {
			parts = append(parts, bytes.TrimSuffix(bytes.TrimSuffix(body[start:offset-len(line)], []byte("\n")), []byte("\r")))
		}
		if start = offset; len(suffix) > 0 || len(parts) > maxParts {
			return parts
		}
	}
	if start >= 0 {
		parts = append(parts, body[start:])
	}
	return parts
}

// decodeBody removes the transfer encoding. Unknown ones are usually misspellings of 7bit and 8bit.
func (e entity) decodeBody() (content []byte, isCopy bool) {
	switch encoding, _ := parseParameters(e.header.Get("Content-Transfer-Encoding")); encoding {
	case "base64":
		encoded, footer := e.body, []byte(nil)
		if mediaType := readToken(e.header.Get("Content-Type")); mediaType == "" || strings.HasPrefix(mediaType, "text/") {
			encoded, footer = cutFooter(encoded)
		}
		return append(decodeBase64(encoded), footer...), true
	case "x-uuencode", "uuencode", "x-uue":
		return decodeUU(e.body), true
	case "quoted-printable":
		return decodeQuotedPrintable(e.body), true
	}
	return e.body, false
}

// cutFooter separates the plain text that some mailing lists append to base64. It follows an empty
// line, or starts with a rule.
func cutFooter(body []byte) (encoded, footer []byte) {
	offset, followsEmptyLine := 0, false
	for line := range bytes.Lines(body) {
		text := bytes.TrimSpace(line)
		if offset > 0 && (followsEmptyLine && bytes.ContainsAny(text, " .:") || bytes.HasPrefix(text, []byte("--")) || bytes.HasPrefix(text, []byte("__"))) {
			return body[:offset], body[offset-1:]
		}
		offset, followsEmptyLine = offset+len(line), len(text) == 0
	}
	return body, nil
}

// decodeBase64 ignores characters outside the alphabet (RFC 2045 §6.8), and continues after padding.
func decodeBase64(encoded []byte) []byte {
	out, pending := make([]byte, 0, len(encoded)*3/4), make([]byte, 0, 256)
	for i, c := range encoded {
		if isLetter(c) || c >= '0' && c <= '9' || c == '+' || c == '/' {
			pending = append(pending, c)
		}
		if c == '=' || len(pending) == cap(pending) || i == len(encoded)-1 {
			out, _ = base64.RawStdEncoding.AppendDecode(out, pending) // a single last character encodes no byte
			pending = pending[:0]
		}
	}
	return out
}

// decodeUU decodes the lines between "begin" and "end". Each starts with its number of bytes.
func decodeUU(encoded []byte) (out []byte) {
	for line := range bytes.Lines(encoded) {
		if line = bytes.TrimRight(line, "\r\n"); len(line) == 0 || line[0] > 'M' {
			continue
		}
		end, bits, count := len(out)+int((line[0]-' ')&63), uint(0), 0
		for i := 1; len(out) < end && end <= MaxBytes; i++ {
			if bits, count = bits<<6, count+6; i < len(line) { // trailing spaces may have been removed
				bits |= uint((line[i] - ' ') & 63)
			}
			if count >= 8 {
				count -= 8
				out = append(out, byte(bits>>count))
			}
		}
	}
	return out
}

func isLetter(c byte) bool { return c|0x20 >= 'a' && c|0x20 <= 'z' }

// decodeQuotedPrintable accepts long lines and the bare escapes of ISO-2022-JP, which package
// mime/quotedprintable refuses.
func decodeQuotedPrintable(encoded []byte) []byte {
	out := make([]byte, 0, len(encoded))
	for line := range bytes.Lines(encoded) {
		text, isSoftBreak := bytes.CutSuffix(bytes.TrimRight(line, " \t\r\n"), []byte("="))
		if out = appendUnescaped(out, text, '='); !isSoftBreak {
			out = append(out, line[len(bytes.TrimRight(line, "\r\n")):]...)
		}
	}
	return out
}

// appendUnescaped decodes each marker that two hexadecimal digits follow.
func appendUnescaped(out, text []byte, marker byte) []byte {
	for i := 0; i < len(text); i++ {
		if text[i] == marker && i+2 < len(text) {
			if decoded, err := hex.AppendDecode(out, text[i+1:i+3]); err == nil {
				out, i = decoded, i+2
				continue
			}
		}
		out = append(out, text[i])
	}
	return out
}

// extractSignedContent returns the encapsulated content of a SignedData (RFC 5652 §5.2), or nil. Mailers
// write it in BER, often in segments. The signature is not verified.
func extractSignedContent(ber []byte) (content []byte) {
	const (
		oidPrefix                        = "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07"
		signedDataOID, dataOID           = oidPrefix + "\x02", oidPrefix + "\x01"
		octetString, segmented, explicit = 0x04, 0x24, 0xa0
	)
	before, rest, _ := bytes.Cut(ber, []byte(dataOID))
	if !bytes.Contains(before, []byte(signedDataOID)) {
		return nil
	}
	for len(rest) >= 2 && (rest[0] == octetString || content == nil && (rest[0] == segmented || rest[0] == explicit)) {
		tag, length := rest[0], int64(rest[1])
		if rest = rest[2:]; length >= 0x80 {
			octets := int(length & 0x7f)
			if length = 0; octets > min(4, len(rest)) {
				return nil
			}
			for range octets {
				length, rest = length<<8|int64(rest[0]), rest[1:]
			}
		}
		if length > int64(len(rest)) {
			return nil
		} else if tag == octetString {
			content, rest = append(content, rest[:length]...), rest[length:]
		}
	}
	return content
}
