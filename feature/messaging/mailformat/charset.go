package mailformat

import (
	"cmp"
	"strings"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const shiftOut, shiftIn = 0x0e, 0x0f

// foreignControls marks what ISO 2022 and UTF-16 leave in text that is read as another charset.
var foreignControls = strings.NewReplacer("\x1b$", "\ufffd$", "\x0e", "\ufffd", "\x00", "\ufffd")

// asciiLabels maps the labels of ASCII, the default of RFC 2045 §5.2, to UTF-8 instead of Windows-1252.
var asciiLabels = map[string]string{"": "utf-8", "us-ascii": "utf-8", "ascii": "utf-8", "ansi_x3.4-1968": "utf-8"}

// decodeText converts text to UTF-8 by its byte order mark, or else by a label of the WHATWG Encoding
// Standard. Text with an unknown label is read as UTF-8. exact is false for that, and for invalid bytes.
func decodeText(raw []byte, label string) (text string, exact bool) {
	e, err := htmlindex.Get(cmp.Or(asciiLabels[strings.ToLower(strings.TrimSpace(label))], label))
	known := err == nil && e != encoding.Replacement
	if !known {
		e = unicode.UTF8
	} else if e == japanese.ISO2022JP {
		raw = rewriteKatakana(raw)
	} else if e == simplifiedchinese.GBK { // the standard gives it the decoder of gb18030
		e = simplifiedchinese.GB18030
	}
	decoded, _, _ := transform.Bytes(unicode.BOMOverride(e.NewDecoder()), raw) // invalid input becomes U+FFFD
	text = foreignControls.Replace(strings.ToValidUTF8(string(decoded), "\ufffd"))
	return text, known && (!isDamaged(text) || text == string(raw))
}

func isDamaged(text string) bool { return strings.Contains(text, "\ufffd") }

// rewriteKatakana gives an escape sequence to the half-width katakana that Windows mailers write in
// ISO-2022-JP with eight bits, or between SO and SI.
func rewriteKatakana(raw []byte) []byte {
	const toKatakana = "\x1b(I"
	out, designation := make([]byte, 0, len(raw)), []byte("\x1b(B")
	for i, c := range raw {
		switch {
		case c == shiftOut:
			out = append(out, toKatakana...)
		case c == shiftIn:
			out = append(out, designation...)
		case c >= 0xa1 && c <= 0xdf:
			out = append(append(append(out, toKatakana...), c&0x7f), designation...)
		default:
			if out = append(out, c); c == 0x1b && i+2 < len(raw) && raw[i+2] != '(' {
				designation = raw[i : i+3]
			}
		}
	}
	return out
}
