package xmppaddr

import (
	"fmt"
	"slices"
	"strings"
)

// AnyDomain is the entry of Gateway.Allowed for all domains.
const AnyDomain = "*"

// Gateway holds the settings that determine the addresses on both sides.
type Gateway struct {
	Domain     string   // of the component
	MailDomain string   // omitted from the addresses of users
	Allowed    []string // domains of contacts
}

// Allows reports whether a JID can be a contact.
func (g Gateway) Allows(j JID) bool {
	return j.Local != "" && j.Domain != g.Domain && (slices.Contains(g.Allowed, j.Domain) || slices.Contains(g.Allowed, AnyDomain))
}

// listEscapes returns the characters that XEP-0106 escapes, each followed by its escape sequence.
func listEscapes() (pairs []string) {
	for _, c := range reserved + ` \` {
		pairs = append(pairs, string(c), fmt.Sprintf(`\%02x`, c))
	}
	return pairs
}

// MapEmail returns the address of the user with an email address.
func (g Gateway) MapEmail(email string) JID {
	return JID{strings.NewReplacer(listEscapes()...).Replace(strings.TrimSuffix(email, "@"+g.MailDomain)), g.Domain}
}

// FindEmail is the inverse of MapEmail. It returns "" for an address that no user can have.
func (g Gateway) FindEmail(j JID) string {
	pairs := listEscapes()
	slices.Reverse(pairs)
	email := strings.NewReplacer(pairs...).Replace(j.Local)
	if !strings.Contains(email, "@") {
		email += "@" + g.MailDomain
	}
	if j.Local == "" || len(email) > 254 || g.MapEmail(email) != j {
		return ""
	}
	return email
}
