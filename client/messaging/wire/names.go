package wire

import (
	"regexp"
	"strings"
)

const (
	uuidPattern   = `[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`
	domainPattern = `[a-z0-9.-]+`
	maxNameBytes  = 320
)

var (
	spaceSyntax   = regexp.MustCompile(`^` + uuidPattern + `$`)
	accountSyntax = regexp.MustCompile(`^[A-Za-z0-9_.:-]+@` + domainPattern + `$`)
	keySyntax     = regexp.MustCompile(`^kms://` + domainPattern + `/keys/` + uuidPattern + `$`)
)

// AccountName returns the name by which both the messaging API and the KMS know a user.
func AccountName(user, domain string) string { return user + "@" + domain }

// DomainOf returns the organization of an account.
func DomainOf(account string) string { return account[strings.LastIndexByte(account, '@')+1:] }

// IsAccount reports whether s has the form USER@DOMAIN.
func IsAccount(s string) bool { return len(s) <= maxNameBytes && accountSyntax.MatchString(s) }

// IsSpaceID reports whether s is a UUID in the spelling of the KMS.
func IsSpaceID(s string) bool { return spaceSyntax.MatchString(s) }

// IsKeyOf reports whether uri names a key at the KMS of a domain.
func IsKeyOf(uri, domain string) bool {
	return strings.HasPrefix(uri, "kms://"+domain+"/") && keySyntax.MatchString(uri)
}
