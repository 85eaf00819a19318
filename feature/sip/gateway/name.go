package gateway

import (
	"strings"
	"unicode"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
)

const (
	maxNameRunes = 20
	// maxExtensionDigits is the length up to which a number is an extension, and shown in full.
	maxExtensionDigits = 4
)

// displayName returns a caller's name in the participant list. Of a number it shows only the last
// four digits, and at most half of them. user is empty if the caller withholds its identity.
func displayName(user, language string) string {
	digits := strings.Map(func(r rune) rune {
		if r < '0' || r > '9' {
			return -1
		}
		return r
	}, user)
	if len(digits) > maxExtensionDigits {
		return "•••• " + digits[len(digits)-min(4, len(digits)/2):]
	}
	name := []rune(strings.TrimSpace(strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return -1
		}
		return r
	}, user)))
	switch {
	case len(name) > 0:
		return string(name[:min(len(name), maxNameRunes)])
	case language == "ja":
		return "非通知"
	}
	return "Anonymous"
}

// cleanName returns a SIP display name in a form that a meeting accepts. It returns "" if the name has no
// letter, or enough digits to hold a telephone number.
func cleanName(name string) string {
	digits := 0
	name = strings.Map(func(r rune) rune {
		switch {
		case unicode.IsDigit(r):
			digits++
		case unicode.IsSpace(r):
			return ' '
		case !unicode.IsPrint(r), unicode.Is(unicode.Other_Default_Ignorable_Code_Point, r), r == '\ufffc', r == unicode.ReplacementChar:
			return -1
		}
		return r
	}, name)
	if name = e2eeformat.SanitizeName(name); digits > maxExtensionDigits || !strings.ContainsFunc(name, unicode.IsLetter) {
		return ""
	}
	return strings.TrimSpace(name)
}

// isAnonymous reports whether a user part stands for a withheld number (RFC 3323 §4.1.1.3).
func isAnonymous(user string) bool {
	switch strings.ToLower(user) {
	case "", "anonymous", "restricted", "unavailable", "unknown", "private":
		return true
	}
	return false
}
