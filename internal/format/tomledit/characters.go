package tomledit

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

var stringOrComment = lazyregexp.New(`"(?:\\.|[^"\\])*"|'[^']*'|#.*`)

// ExplainCharacter returns the remedy for a line that is not valid TOML because of its encoding, or
// because a word processor or an input method has replaced a character. Otherwise it returns "". It
// names no letter or digit, because the line may hold a secret.
func ExplainCharacter(line string) string {
	if !utf8.ValidString(line) || strings.ContainsRune(line, 0) {
		return "the line is not UTF-8; save the file as UTF-8"
	}
	if strings.ContainsRune(strings.TrimSuffix(line, "\r"), '\r') {
		return "the line has a carriage return; end lines with LF or CRLF"
	}
	for _, c := range stringOrComment().ReplaceAllString(line, "") {
		switch {
		case c < utf8.RuneSelf:
		case unicode.Is(unicode.Quotation_Mark, c):
			return fmt.Sprintf(`%c is a typographic quote; write " instead`, c)
		case unicode.In(c, unicode.Zs, unicode.Cf):
			return fmt.Sprintf("remove the invisible character %U", c)
		case unicode.In(c, unicode.Punct, unicode.Sm):
			return fmt.Sprintf("%c is not ASCII; type it again in ASCII, or put the value in quotes", c)
		case unicode.IsDigit(c):
			return "write numbers with ASCII digits"
		}
	}
	return ""
}
