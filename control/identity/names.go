package identity

import (
	"errors"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"
)

// anyDomain is the mail domain that stands for all that no organisation has.
const anyDomain = "*"

var domainName = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?)*$`)

// validDomain says whether a text is a domain name as it is kept: in lower case, with A-labels (RFC 5890 §2.3.2.1).
func validDomain(s string) bool { return len(s) <= 253 && domainName.MatchString(s) }

var (
	errAddress = errors.New("email: want an address such as alice@example.org")
	errName    = errors.New("want 1 to 64 characters, without line breaks or other control characters")
)

// address returns a mail address as it is kept, and its domain. Two that differ in case are one: there is no mail server that minds.
func address(text string) (email, domain string, err error) {
	email = strings.ToLower(norm.NFC.String(strings.TrimSpace(text)))
	at := strings.LastIndexByte(email, '@')
	if at < 1 || len(email) > 254 || !validDomain(email[at+1:]) || !utf8.ValidString(email) {
		return "", "", errAddress
	}
	for _, r := range email[:at] {
		if r == '@' || unicode.IsSpace(r) || !unicode.IsPrint(r) {
			return "", "", errAddress
		}
	}
	return email, email[at+1:], nil
}

// label returns the name of a person, device or organisation as it is kept.
func label(text string) (string, error) {
	text = norm.NFC.String(strings.TrimSpace(text))
	if n := utf8.RuneCountInString(text); n < 1 || n > 64 || !utf8.ValidString(text) {
		return "", errName
	}
	for _, r := range text {
		if !unicode.IsPrint(r) {
			return "", errName
		}
	}
	return text, nil
}
