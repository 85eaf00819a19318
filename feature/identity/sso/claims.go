package sso

import (
	"cmp"
	"slices"
	"strings"
)

const maxSubjectBytes = 512

// User is what a provider asserts about a user.
type User struct {
	Subject, DirectoryID string
	SubjectClaim         string // the claim that Subject is from
	Email                string // empty if absent or not verified
	Name                 string
	Groups               []string
	GroupsOmitted        bool // Entra ID leaves the groups out if there are too many
	Claims               ClaimSet

	GroupSource     GroupSource
	UserInfoFailure *Error // set if claims may be missing because UserInfo gave none
	// ClockWarning is set if the ID token was issued further in the future than the tolerance allows.
	ClockWarning   *Error
	LacksLinkClaim bool // a claim by which accounts are linked is missing

	unverified *Error // why the provider's address was discarded
}

// GroupSource says where an OIDC provider sent the groups. The zero value means that it sent none.
type GroupSource int

// The sources of groups.
const (
	GroupsFromToken GroupSource = iota + 1
	GroupsFromUserInfo
	GroupsUnknown // the ID token has no groups claim, and UserInfo failed
)

// ClaimSet holds OIDC claims or SAML attributes by name.
type ClaimSet map[string][]string

// NameIDClaim is the name of the SAML NameID in a ClaimSet.
const NameIDClaim = "NameID"

const (
	wsClaims = "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/"
	msClaims = "http://schemas.microsoft.com/"
)

// The names that OIDC, LDAP-based SAML providers, Entra ID, AD FS, Keycloak and Okta use by default.
var (
	emailClaims     = []string{"email", "mail", "urn:oid:0.9.2342.19200300.100.1.3", wsClaims + "emailaddress", "urn:oid:1.2.840.113549.1.9.1"}
	nameClaims      = []string{"name", "displayName", "urn:oid:2.16.840.1.113730.3.1.241", msClaims + "identity/claims/displayname", "cn", "urn:oid:2.5.4.3"}
	givenNameClaims = []string{"given_name", "givenName", "firstName", "urn:oid:2.5.4.42", wsClaims + "givenname"}
	surnameClaims   = []string{"family_name", "sn", "lastName", "urn:oid:2.5.4.4", wsClaims + "surname"}
	groupClaims     = []string{"groups", "memberOf", "isMemberOf", "urn:oid:1.3.6.1.4.1.5923.1.5.1.1", msClaims + "ws/2008/06/identity/claims/groups", "http://schemas.xmlsoap.org/claims/Group"}
	overageClaims   = []string{"_claim_names.groups", "hasgroups", msClaims + "claims/groups.link"}
)

// lookUpAll returns the values of the configured claim or, if none is configured, of the first default present.
func (c ClaimSet) lookUpAll(configured string, defaults ...string) []string {
	if configured != "" {
		return c[configured]
	}
	for _, name := range defaults {
		if cmp.Or(c[name]...) != "" {
			return c[name]
		}
	}
	return nil
}

func (c ClaimSet) lookUp(configured string, defaults ...string) string {
	return cmp.Or(c.lookUpAll(configured, defaults...)...)
}

// hasGroupsClaim also reports an empty list.
func (c ClaimSet) hasGroupsClaim(configured string) bool {
	if configured != "" {
		return c[configured] != nil
	}
	return slices.ContainsFunc(groupClaims, func(name string) bool { return c[name] != nil })
}

// readUser extracts a user. subjectClaim is the protocol's default.
func (c ClaimSet) readUser(rules Rules, subjectClaim string) (User, error) {
	names := rules.Claims
	subjectClaim = cmp.Or(names.Subject, subjectClaim)
	subjects := c[subjectClaim]
	if c.ReadSubject(subjectClaim) == "" {
		return User{Claims: c}, newError(Claims, "set --claim subject=NAME (claims.subject) to a claim that has one permanent value",
			"want one value of 1 to %d bytes in %q, got %d values", maxSubjectBytes, subjectClaim, len(subjects))
	}
	u := User{
		Subject: subjects[0], DirectoryID: c.lookUp(names.DirectoryID, subjectClaim), Email: chooseAddress(c.lookUpAll(names.Email, emailClaims...), rules.MailDomains),
		Name: c.lookUp(names.Name, nameClaims...), Groups: c.lookUpAll(names.Groups, groupClaims...), Claims: c, SubjectClaim: subjectClaim,
	}
	if u.Name == "" {
		u.Name = strings.TrimSpace(c.lookUp("", givenNameClaims...) + " " + c.lookUp("", surnameClaims...))
	}
	u.GroupsOmitted = len(u.Groups) == 0 && c.lookUp("", overageClaims...) != "" && !c.hasFlag("hasgroups", false)
	return u, nil
}

// Abridge returns a copy that fits a response of the secure channel.
func (c ClaimSet) Abridge() map[string][]string {
	out, budget := map[string][]string{}, 16<<10
	names := make([]string, 0, len(c))
	for name := range c {
		names = append(names, name)
	}
	slices.Sort(names)
	for _, name := range names {
		values := c[name]
		name = Truncate(name, 256)
		for _, value := range values[:min(len(values), 50)] {
			value = Truncate(value, 256)
			if budget -= len(name) + len(value); budget < 0 {
				return out
			}
			out[name] = append(out[name], value)
		}
	}
	return out
}
