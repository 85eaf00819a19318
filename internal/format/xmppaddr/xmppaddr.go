// Package xmppaddr maps between XMPP addresses (RFC 7622) and accounts (docs/reference/xmpp.md#addresses).
//
// A contact's account spells out its JID, so the KMS's member list alone says where the messages of a
// conversation go. Each JID has exactly one account.
//
// Package mellium.im/xmpp/jid prepares addresses. Its JID is not comparable, so this package has its own
// for map keys. Its XEP-0106 transformers are not used: in v0.22.0, Unescape reads the digits of
// `alice\40example.com` at the wrong offset, and returns another address.
package xmppaddr

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"mellium.im/xmpp/jid"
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

// Parse normalizes an address. It drops the resourcepart unchecked, because servers that use stringprep
// (RFC 6122) accept some that RFC 7622 does not. It refuses an IPv6 literal, which has many spellings,
// and a domain with an empty label.
func Parse(text string) (JID, error) {
	if len(text) > maxJIDBytes {
		return JID{}, ErrMalformed
	}
	bare, _, _ := strings.Cut(text, "/")
	prepared, err := jid.Parse(bare)
	j := JID{prepared.Localpart(), prepared.Domainpart()}
	if err != nil || strings.Contains(j.Domain, ":") || strings.Contains("."+j.Domain+".", "..") {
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
