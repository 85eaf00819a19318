// Package ldapdir reads the users and groups of an LDAP directory (RFC 4511), such as OpenLDAP or
// Active Directory, and checks their passwords.
//
// Check settings with [Validate], then use a [Pool].
//
// Guarantees:
//   - A [Snapshot] is complete and from one server: a search that the server cuts short is an error.
//   - The bind password is sent only over verified TLS, unless the settings ask for plaintext.
//     A user's password is never sent without it.
//   - The directory is never modified, and referrals are not followed.
package ldapdir

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/go-ldap/ldap/v3"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/optional"
)

const maxServers = 8

// User is a user entry.
type User struct {
	DN, ID                string
	UserName, Email, Name string
	Disabled              bool
	// StatusUnknown means that the server withheld whether the user is disabled.
	StatusUnknown bool
}

// Group is a group entry.
type Group struct {
	DN, ID, Name string
	Members      []string // IDs of users, including those of nested groups
}

// Snapshot is the content of a directory.
type Snapshot struct {
	Users   []User
	Groups  []Group
	Skipped []SkippedEntry
	// UnknownStatus is not nil if a user has StatusUnknown.
	UnknownStatus *Error
}

// SkippedEntry is a user or group without an identifier.
type SkippedEntry struct{ DN, Detail, Hint string }

// Error is a failure of one step of reading a directory, with advice for the administrator.
type Error struct{ Step, Detail, Hint string }

// Error implements error.
func (e *Error) Error() string { return e.Step + ": " + e.Detail }

func splitList(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }

// ListServers returns the URLs of a directory in their configured order.
func ListServers(s wire.LDAPSettings) []string {
	return append([]string{s.URL}, splitList(optional.Get(s.FallbackURLs))...)
}

// Normalize returns settings whose lists have one form, so that they can be compared.
func Normalize(s wire.LDAPSettings) wire.LDAPSettings {
	s.FallbackURLs = optional.OmitZero(strings.Join(splitList(optional.Get(s.FallbackURLs)), " "))
	if pins, err := parsePins(optional.Get(s.PinnedCertificates)); err == nil {
		s.PinnedCertificates = optional.OmitZero(strings.Join(pins, " "))
	}
	s.ClientCertificate = optional.OmitZero(optional.Get(s.ClientCertificate))
	s.PasswordSignIn = optional.OmitZero(optional.Get(s.PasswordSignIn))
	return s
}

func validateServers(s wire.LDAPSettings) error {
	field := "url"
	for i, server := range ListServers(s) {
		u, err := url.Parse(server)
		switch {
		case i >= maxServers:
			return fmt.Errorf("fallbackUrls: a directory can have %d servers", maxServers)
		case err != nil || u.Scheme != "ldap" && u.Scheme != "ldaps" || u.Hostname() == "" || u.User != nil || strings.Trim(u.Path, "/") != "" || u.RawQuery != "":
			return fmt.Errorf("%s: want ldaps://HOST[:PORT] or ldap://HOST[:PORT]", field)
		case s.Plaintext && u.Scheme == "ldaps":
			return errors.New("plaintext: requires an ldap:// URL")
		}
		field = "fallbackUrls"
	}
	return validateCertificates(s)
}

// Validate checks the syntax of settings without connecting.
func Validate(s wire.LDAPSettings) error {
	switch err := validateServers(s); {
	case err != nil:
		return err
	case s.Plaintext && (optional.Get(s.PasswordSignIn) || optional.Get(s.PinnedCertificates) != "" || optional.Get(s.ClientCertificate) != ""):
		return errors.New("plaintext: passwordSignIn, pinnedCertificates and clientCertificate require TLS")
	case (s.BindDN == "") != (s.BindPassword == ""): // a bind without a password succeeds as anonymous (RFC 4513 §5.1.2)
		return errors.New("bindDn and bindPassword: give both or neither")
	case s.BaseDN == "":
		return errors.New("baseDn: want a DN such as dc=example,dc=org")
	}
	for _, dn := range [][2]string{{"baseDn", s.BaseDN}, {"groupBaseDn", s.GroupBaseDN}} {
		if _, err := ldap.ParseDN(dn[1]); err != nil {
			return fmt.Errorf("%s: want a DN such as dc=example,dc=org: %w", dn[0], err)
		}
	}
	for _, filter := range [][2]string{{"userFilter", s.UserFilter}, {"groupFilter", s.GroupFilter}} {
		if _, err := ldap.CompileFilter(filter[1]); err != nil && filter[1] != "" {
			return fmt.Errorf("%s: want a filter such as (objectClass=person): %w", filter[0], err)
		}
	}
	for _, name := range []string{s.IDAttribute, s.UserNameAttribute, s.EmailAttribute, s.NameAttribute} {
		if strings.Trim(strings.ToLower(name), "abcdefghijklmnopqrstuvwxyz0123456789-;.") != "" {
			return fmt.Errorf("%q is not an attribute name", name)
		}
	}
	return nil
}
