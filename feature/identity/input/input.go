// Package input validates and normalizes the addresses and names that the identity service stores.
package input

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/net/idna"
	"golang.org/x/text/unicode/norm"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

var domainName = lazyregexp.New(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$`)

// IsDomain reports whether s is a domain name in its stored form: lower case, with A-labels (RFC
// 5890 §2.3.2.1).
func IsDomain(s string) bool { return len(s) <= 253 && domainName().MatchString(s) }

var (
	ErrEmail = errors.New("email: want an address such as alice@example.org")
	errName  = errors.New("want 1 to 64 characters, without line breaks or other control characters")
)

// ParseEmail returns the stored form of an email address, and its domain. Addresses that differ
// only in case are the same.
func ParseEmail(text string) (email, domain string, err error) {
	email = strings.ToLower(norm.NFC.String(strings.TrimSpace(text)))
	at := strings.LastIndexByte(email, '@')
	// This profile maps nothing, so that no other spelling becomes the address of an existing account.
	if ascii, err := idna.Registration.ToASCII(email[at+1:]); err == nil && !IsDomain(email[at+1:]) {
		email = email[:at+1] + ascii
	}
	if at < 1 || len(email) > 254 || !IsDomain(email[at+1:]) || !utf8.ValidString(email) {
		return "", "", ErrEmail
	}
	for _, r := range email[:at] {
		if r == '@' || unicode.IsSpace(r) || !unicode.IsPrint(r) {
			return "", "", ErrEmail
		}
	}
	return email, email[at+1:], nil
}

// ParseName returns the stored form of the name of a person, device, group or organisation.
func ParseName(text string) (string, error) {
	text = norm.NFC.String(strings.TrimSpace(text))
	if n := utf8.RuneCountInString(text); n < 1 || n > 64 || !utf8.ValidString(text) {
		return "", errName
	}
	runes := []rune(text)
	for i, r := range runes {
		if !unicode.IsPrint(r) && !isJoinerInContext(runes, i) {
			return "", fmt.Errorf("%w; character %d is %U", errName, i+1, r)
		}
	}
	if !strings.ContainsFunc(text, IsVisible) {
		return "", errors.New("want at least one visible character")
	}
	return text, nil
}

// IsVisible reports whether a rune shows something by itself. The Hangul fillers, the blank Braille
// pattern and the null notehead count as letters or symbols, but do not.
func IsVisible(r rune) bool {
	return unicode.In(r, unicode.L, unicode.N, unicode.P, unicode.S) && !unicode.Is(unicode.Other_Default_Ignorable_Code_Point, r) &&
		r != '\u2800' && r != '\U0001d159'
}

// isJoinerInContext reports whether a rune is a zero-width joiner or non-joiner where it affects the
// rendering: in an emoji sequence, after a virama or another mark, or in the Arabic script. Elsewhere
// it would only make two names look the same.
func isJoinerInContext(runes []rune, i int) bool {
	return i > 0 && unicode.Is(unicode.Join_Control, runes[i]) && runes[i-1] > unicode.MaxLatin1 &&
		unicode.In(runes[i-1], unicode.So, unicode.Sk, unicode.M, unicode.Arabic)
}

// ParseDeviceName is ParseName, with a default for an empty name.
func ParseDeviceName(text string) (string, error) {
	if text == "" {
		return "unnamed", nil
	}
	name, err := ParseName(text)
	if err != nil {
		return "", errors.New("deviceName: " + err.Error())
	}
	return name, nil
}

// IsStorable reports whether PostgreSQL accepts s as text.
func IsStorable(s string) bool {
	return s == strings.ToValidUTF8(s, "") && !strings.Contains(s, "\x00")
}
