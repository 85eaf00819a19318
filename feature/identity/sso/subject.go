package sso

import (
	"slices"
	"strings"
)

// The NameID formats that a service provider can request.
const (
	FormatPersistent  = "persistent"
	FormatUnspecified = "unspecified"
)

// scopedAttributes have the form ID@SCOPE, but are never reassigned: subject-id and pairwise-id of
// the SAML V2.0 Subject Identifier Attributes Profile, and eduPersonUniqueId.
var scopedAttributes = []string{
	"urn:oasis:names:tc:SAML:attribute:subject-id", "urn:oasis:names:tc:SAML:attribute:pairwise-id", "urn:oid:1.3.6.1.4.1.5923.1.1.1.13",
}

// immutableAttributes identify a user permanently, in order of preference: the object ID of Entra
// ID, the scoped attributes, objectGUID of Active Directory, and entryUUID (RFC 4530).
var immutableAttributes = slices.Concat(
	[]string{msClaims + "identity/claims/objectidentifier", "objectidentifier"}, scopedAttributes,
	[]string{"objectGUID", "entryUUID", "urn:oid:1.3.6.1.1.16.4"},
)

var principalNameClaims = []string{"upn", "userPrincipalName", wsClaims + "upn", "eduPersonPrincipalName", "urn:oid:1.3.6.1.4.1.5923.1.1.1.6"}

// IsAddressClaim reports whether a claim is known to hold an email address or a user principal name.
func IsAddressClaim(name string) bool {
	return slices.Contains(emailClaims, name) || slices.Contains(principalNameClaims, name)
}

// IsAddress reports whether the value of a claim is, or contains, an address that can pass to
// another person.
func IsAddress(claim, value string) bool {
	return strings.Contains(value, "@") && !slices.Contains(scopedAttributes, claim)
}

// ReadSubject returns the value of a claim if it can identify a user, and "" otherwise.
func (c ClaimSet) ReadSubject(claim string) string {
	if values := c[claim]; len(values) == 1 && len(values[0]) <= maxSubjectBytes && !strings.ContainsRune(values[0], 0) {
		return values[0]
	}
	return ""
}

// ChooseSAMLSubject returns the name of the first immutable attribute present, or else NameIDClaim.
func (c ClaimSet) ChooseSAMLSubject() string {
	for _, name := range immutableAttributes {
		if c.ReadSubject(name) != "" {
			return name
		}
	}
	return NameIDClaim
}
