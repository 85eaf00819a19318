package usercsv

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"

	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

const encodingHint = `save the file as CSV UTF-8, or set the option "encoding" to its encoding, such as shift_jis, euc-kr or windows-1252`

// decode returns the text of a file, with LF line ends and without byte order marks, and the name of its
// encoding. label is one of the WHATWG Encoding Standard, or "" for UTF-8. A byte order mark overrides it.
func decode(data []byte, label string) (text, name string, _ error) {
	if bytes.HasPrefix(data, []byte("PK\x03\x04")) || bytes.HasPrefix(data, []byte("\xd0\xcf\x11\xe0")) {
		return "", "", &Error{Message: "this is a spreadsheet or an archive; save it as CSV"}
	}
	e, err := htmlindex.Get(cmp.Or(label, "utf-8"))
	if err != nil {
		return "", "", &Error{Message: fmt.Sprintf("the encoding %q is unknown; %s", label, encodingHint), NeedsEncoding: true}
	}
	name, _ = htmlindex.Name(e) // it is from that index
	for mark, marked := range map[string]string{"\xef\xbb\xbf": "utf-8", "\xff\xfe": "utf-16le", "\xfe\xff": "utf-16be"} {
		if bytes.HasPrefix(data, []byte(mark)) {
			name = marked
		}
	}
	decoded, _, _ := transform.Bytes(unicode.BOMOverride(e.NewDecoder()), data) // invalid input becomes U+FFFD
	text = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n", "\ufeff", "").Replace(strings.TrimRight(string(decoded), "\x1a\x00"))
	if i := strings.IndexAny(text, "\ufffd\x00"); i >= 0 {
		return "", "", &Error{Line: 1 + strings.Count(text[:i], "\n"), Message: "the text is not valid " + name + "; " + encodingHint, NeedsEncoding: true}
	}
	return text, name, nil
}
