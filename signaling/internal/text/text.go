// Package text validates user text that is shown to other participants. It rejects control
// characters, bidirectional overrides, excessive combining marks and invisible names.
//
// Accepted text is valid UTF-8, and an accepted name is a single line. The package does not escape
// anything: clients must render the result as plain text.
package text

import (
	"errors"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Why text is refused.
var (
	ErrEmpty     = errors.New("must not be empty")
	ErrInvisible = errors.New("must contain a visible character")
	ErrControl   = errors.New("must not contain control characters")
	ErrMarks     = errors.New("has too many combining marks on one character")
)

// mostMarks is how many marks one letter may carry: more than any script needs, and too few to reach the line above.
const mostMarks = 8

// Name returns a name with the space around it cut off.
func Name(s string) (string, error) {
	s = strings.TrimSpace(s)
	if s == "" {
		return "", ErrEmpty
	}
	if strings.ContainsAny(s, "\n\t\u200e\u200f\u061c") { // marks of direction, too: other text stands beside a name
		return "", ErrControl
	}
	return s, Lines(s)
}

// Flatten returns a text as one line, with a space in place of each run of control characters.
func Flatten(s string) string {
	return strings.TrimSpace(strings.Join(strings.FieldsFunc(s, func(r rune) bool { return r == '\n' || r == '\t' || control(r) }), " "))
}

// Lines checks a text that may have line breaks and tabs.
func Lines(s string) error {
	if strings.TrimSpace(s) == "" {
		return ErrEmpty
	}
	if !utf8.ValidString(s) {
		return ErrControl
	}
	marks, seen := 0, false
	for _, r := range s {
		switch {
		case control(r):
			return ErrControl
		case unicode.In(r, unicode.Mn, unicode.Me):
			if marks++; marks > mostMarks {
				return ErrMarks
			}
		default:
			marks = 0
			seen = seen || visible(r)
		}
	}
	if !seen {
		return ErrInvisible
	}
	return nil
}

// control finds what could make a line look like something else. Joiners, selectors and tags stay: many scripts and emoji need them.
func control(r rune) bool {
	switch {
	case r == '\n', r == '\t':
		return false
	case r < ' ', r >= 0x7f && r < 0xa0:
		return true
	case r == 0x2028, r == 0x2029, r >= 0x202a && r <= 0x202e, r >= 0x2066 && r <= 0x206f, r == 0xfeff, r >= 0xfff9 && r <= 0xfffd:
		return true
	}
	return false
}

// blank are characters that count as letters or symbols, and show nothing.
const blank = "\u115f\u1160\u2800\u3164\uffa0\U0001d159"

// visible goes by the tables of this program, which are older than some pictures that phones have already.
func visible(r rune) bool {
	return unicode.In(r, unicode.L, unicode.N, unicode.P, unicode.S) && !strings.ContainsRune(blank, r) || pictographic(r)
}
