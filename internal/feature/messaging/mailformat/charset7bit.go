package mailformat

import (
	"bytes"
	"strings"

	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/unicode"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

const shiftOut, shiftIn = 0x0e, 0x0f

var utf7Sequence = lazyregexp.New(`\+[A-Za-z0-9+/]*-?`)

// decodeUTF7 implements RFC 2152, which golang.org/x/text lacks.
func decodeUTF7(raw []byte) string {
	return utf7Sequence().ReplaceAllStringFunc(strings.ToValidUTF8(string(raw), "\ufffd"), func(sequence string) string {
		units := decodeBase64([]byte(sequence[1:]))
		if len(units) == 0 {
			return strings.TrimSuffix(sequence, "-")
		}
		return convertText(units, unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM))
	})
}

// decodeISO2022KR implements RFC 1557: between SO and SI is EUC-KR without its high bits.
func decodeISO2022KR(raw []byte) string {
	out, shifted := make([]byte, 0, len(raw)), false
	for _, c := range bytes.ReplaceAll(raw, []byte("\x1b$)C"), nil) {
		switch {
		case c == shiftOut, c == shiftIn:
			shifted = c == shiftOut
		case shifted && c > ' ':
			out = append(out, c|0x80)
		default:
			out, shifted = append(out, c), shifted && c != '\n'
		}
	}
	return convertText(out, korean.EUCKR)
}
