// Package xmppaddr maps between XMPP addresses (RFC 7622) and accounts (docs/xmpp.md#addresses).
//
// A contact's account spells out its JID, so the KMS's member list alone says where the messages of a
// conversation go. Each JID has exactly one account.
package xmppaddr

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"golang.org/x/net/idna"
	"golang.org/x/text/secure/precis"
)

// Organization is the domain of the accounts of all contacts.
const Organization = "xmpp.invalid"

const (
	prefix, suffix  = "x_", "@" + Organization
	maxAccountBytes = 256 // of an authId at the KMS
	maxJIDBytes     = 3071
	reserved        = `"&'/:<>@` // RFC 7622 §3.3.1
)

// ErrMalformed is the error of an address that is invalid or too long.
var ErrMalformed = errors.New("not an XMPP address of the form NAME@DOMAIN, or too long")

// JID is a normalized bare address. That of a server has no Local.
type JID struct{ Local, Domain string }

func (j JID) String() string {
	if j.Local == "" {
		return j.Domain
	}
	return j.Local + "@" + j.Domain
}

// Parse normalizes an address and drops its resourcepart.
func Parse(text string) (j JID, err error) {
	if len(text) > maxJIDBytes {
		return JID{}, ErrMalformed
	}
	j.Domain, _, _ = strings.Cut(text, "/")
	if local, domain, found := strings.Cut(j.Domain, "@"); found {
		if j.Local, err = precis.UsernameCaseMapped.String(local); err != nil || j.Local == "" || strings.ContainsAny(j.Local, reserved) {
			return JID{}, ErrMalformed
		}
		j.Domain = domain
	}
	j.Domain, err = idna.Lookup.ToUnicode(strings.ToValidUTF8(strings.TrimSuffix(j.Domain, "."), "@"))
	if err != nil || strings.Contains("."+j.Domain+".", "..") {
		return JID{}, ErrMalformed
	}
	return j, nil
}

// IsContact reports whether an account belongs to Organization. It may be malformed.
func IsContact(account string) bool { return strings.HasSuffix(account, suffix) }

// FormatAccount returns the account of a contact. It percent-encodes the JID, with a colon for the
// percent sign, which an account cannot contain.
func FormatAccount(j JID) (string, error) {
	account := []byte(prefix)
	for _, b := range []byte(j.String()) {
		if 'a' <= b && b <= 'z' || '0' <= b && b <= '9' || b == '.' || b == '-' || b == '_' {
			account = append(account, b)
		} else {
			account = fmt.Appendf(account, ":%02x", b)
		}
	}
	if j.Local == "" || len(account)+len(suffix) > maxAccountBytes {
		return "", ErrMalformed
	}
	return string(account) + suffix, nil
}

// ParseAccount is the inverse of FormatAccount.
func ParseAccount(account string) (JID, error) {
	text, err := url.PathUnescape(strings.ReplaceAll(strings.TrimSuffix(strings.TrimPrefix(account, prefix), suffix), ":", "%"))
	if err != nil || !IsContact(account) {
		return JID{}, ErrMalformed
	}
	j, err := Parse(text)
	if canonical, _ := FormatAccount(j); err != nil || canonical != account {
		return JID{}, ErrMalformed
	}
	return j, nil
}
