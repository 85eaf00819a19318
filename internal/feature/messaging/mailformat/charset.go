package mailformat

import (
	"bytes"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/traditionalchinese"
	"golang.org/x/text/encoding/unicode"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

var (
	japaneseWord = lazyregexp.New(`[ぁ-ー一-龠]{2}`)
	// misreadWord matches another script that was decoded as Windows-1252.
	misreadWord    = lazyregexp.New(`[¡-ÿ]{4}`)
	codePagePrefix = lazyregexp.New(`^(?:cp|ibm|windows|win|dos)(?:codepage)?0*`)
)

func normalizeLabel(label string) string {
	return strings.Map(func(r rune) rune {
		if r == '-' || r == '_' || r == ' ' {
			return -1
		}
		return r
	}, strings.TrimPrefix(strings.ToLower(label), "x-"))
}

// findEncoding returns the superset that mailers mean by a label. It is nil for the labels whose text
// decodeUnlabeled recognizes.
func findEncoding(label string) (_ encoding.Encoding, known bool) {
	switch label = normalizeLabel(label); label {
	case "", "usascii", "ascii", "ansix3.41968", "unknown", "unknown8bit", "utf8", "cp50220", "cp50221", "cp50222", "csiso2022jp":
		return nil, true
	case "shiftjis", "sjis", "sjiswin", "cp932", "ms932", "mskanji", "windows31j":
		return japanese.ShiftJIS, true
	case "eucjp", "eucjpms", "cp51932":
		return japanese.EUCJP, true
	case "gb2312", "gbk", "gb18030", "cp936":
		return simplifiedchinese.GB18030, true
	case "hzgb2312":
		return simplifiedchinese.HZGB2312, true
	case "big5", "big5hkscs", "cnbig5", "csbig5", "cp950":
		return traditionalchinese.Big5, true
	case "latin2":
		return charmap.ISO8859_2, true
	case "latin9":
		return charmap.ISO8859_15, true
	case "macroman":
		return charmap.Macintosh, true
	case "euckr", "ksc56011987", "cp949":
		return korean.EUCKR, true
	case "iso88591", "latin1":
		return charmap.Windows1252, true
	case "iso88598i":
		return charmap.ISO8859_8, true
	case "tis620", "iso885911":
		return charmap.Windows874, true
	case "utf16", "utf16be":
		return unicode.UTF16(unicode.BigEndian, unicode.UseBOM), true
	case "utf16le":
		return unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), true
	}
	e := indexCharmaps()[codePagePrefix().ReplaceAllString(label, "cp")]
	return e, e != nil || strings.HasPrefix(label, "iso2022jp")
}

var indexCharmaps = sync.OnceValue(func() map[string]encoding.Encoding {
	index := map[string]encoding.Encoding{}
	for _, e := range charmap.All {
		if table, ok := e.(*charmap.Charmap); ok {
			index[codePagePrefix().ReplaceAllString(normalizeLabel(table.String()), "cp")] = e
		}
	}
	return index
})

// decodeText converts text to UTF-8. exact is false if characters may have been lost.
func decodeText(raw []byte, label string) (text string, exact bool) {
	e, known := findEncoding(label)
	switch name := normalizeLabel(label); {
	case strings.HasSuffix(name, "utf7"):
		text = decodeUTF7(raw)
	case strings.HasSuffix(name, "iso2022kr"):
		text = decodeISO2022KR(raw)
	case !known: // escapes, shifts and NULs show that valid UTF-8 is something else
		text = strings.Map(func(r rune) rune {
			if r == 0 || r == shiftOut || r == '\x1b' {
				return utf8.RuneError
			}
			return r
		}, string(raw))
	case e == nil, e == charmap.Windows1252, e == japanese.ShiftJIS: // the usual defaults, so often wrong
		if text = decodeUnlabeled(raw, label); text != string(raw) && misreadWord().MatchString(text) {
			return text, false
		}
	default:
		text = convertText(raw, e)
	}
	return text, !isDamaged(text) || text == string(raw)
}

// decodeUnlabeled recognizes ISO-2022-JP and UTF-8, then trusts the hint, and then guesses.
func decodeUnlabeled(raw []byte, hint string) string {
	if slices.ContainsFunc([]string{"\x1b$B", "\x1b$@", "\x1b$(D", "\x1b(I", "\x1b(J"}, func(escape string) bool { return bytes.Contains(raw, []byte(escape)) }) {
		return convertText(rewriteKatakana(raw), japanese.ISO2022JP)
	} else if utf8.Valid(raw) {
		return string(raw)
	} else if e, _ := findEncoding(hint); e != nil {
		return convertText(raw, e)
	}
	valid := bytes.ToValidUTF8(raw, nil)
	if continuations := len(valid) - utf8.RuneCount(valid); continuations > 2*(len(raw)-len(valid)) {
		return strings.ToValidUTF8(string(raw), "\ufffd") // UTF-8 with a truncated character
	}
	guess := japanese.EUCJP
	if slices.ContainsFunc(raw, func(c byte) bool { return c > 0x80 && c < 0xa0 }) {
		guess = japanese.ShiftJIS
	}
	if text := convertText(raw, guess); !isDamaged(text) && japaneseWord().MatchString(text) {
		return text
	}
	return convertText(raw, charmap.Windows1252)
}

func isDamaged(text string) bool { return strings.Contains(text, "\ufffd") }

func convertText(raw []byte, e encoding.Encoding) string {
	text, _ := e.NewDecoder().Bytes(raw) // these decoders replace invalid input
	return string(text)
}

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
