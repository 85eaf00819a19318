// Package mailaddress defines the secret address of a space and its list of allowed senders
// (docs/reference/kms-protocol.md#sources).
package mailaddress

import (
	"encoding/base32"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

const (
	// MaxSendersBytes limits a list of senders.
	MaxSendersBytes = 4096

	anyone        = "*"
	domainPattern = `[a-z0-9](?:[a-z0-9-]*[a-z0-9])?(?:\.[a-z0-9](?:[a-z0-9-]*[a-z0-9])?)*`
)

var (
	addressSyntax = lazyregexp.New(`^([a-z2-7]{26})\.([a-z2-7]{26})(?:\+[^@]*)?@[^@]+$`)
	domainSyntax  = lazyregexp.New(`^` + domainPattern + `$`)
	senderSyntax  = lazyregexp.New("^[a-z0-9.!#$%&'+/=?^_`{|}~-]*@" + domainPattern + `$`)
)

// Format returns the address of a space with a secret of 26 lower-case base32 characters. Its local part
// stays below 64 characters (RFC 5321 §4.5.3.1.1).
func Format(space [16]byte, secret, domain string) string {
	return strings.ToLower(base32.StdEncoding.EncodeToString(space[:])[:26]) + "." + secret + "@" + domain
}

// Parse ignores case, a subaddress (RFC 5233 §1), and the domain, which a mail server may have rewritten.
func Parse(address string) (space [16]byte, secret string, ok bool) {
	parts := addressSyntax().FindStringSubmatch(foldCase(address))
	if parts == nil {
		return space, "", false
	}
	id, _ := base32.StdEncoding.DecodeString(strings.ToUpper(parts[1]) + "======") // it has matched
	return [16]byte(id), parts[2], true
}

// foldCase changes only ASCII, so that the Kelvin sign does not match a k.
func foldCase(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'A' && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}, text)
}

// ValidateDomain checks the domain of addresses.
func ValidateDomain(domain string) error {
	if len(domain) > 200 || !domainSyntax().MatchString(foldCase(domain)) {
		return errors.New("domain must be a DNS name in ASCII, such as spaces.example.org")
	}
	return nil
}

// ValidateSenders checks a list whose entries are separated by single spaces.
func ValidateSenders(list string) error {
	for i, entry := range strings.Split(foldCase(list), " ") {
		if entry != anyone && !senderSyntax().MatchString(entry) {
			return fmt.Errorf("senders: entry %d must be an address, @DOMAIN or *", i+1)
		}
	}
	return nil
}

// AllowsSender reports whether a list has the address, its exact domain, or "*".
func AllowsSender(list, address string) bool {
	address = foldCase(address)
	return slices.ContainsFunc(strings.Fields(foldCase(list)), func(entry string) bool {
		return entry == anyone || entry == address || entry[0] == '@' && strings.HasSuffix(address, entry)
	})
}

// KeySuffix follows the name of a mail source in the client ID of its keys. No name ends with a space,
// so it tells readers, on the KMS's authority, that the source is no webhook. A field of its own would
// be dropped by a federated KMS of version 0.5.
const KeySuffix = " "
