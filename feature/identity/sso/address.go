package sso

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/feature/identity/presets"
)

const trustHint = "if users cannot choose their own address there, set --trust-unverified-email (oidc.trustUnverifiedEmail)"

// chooseAddress returns the first address in one of the domains, or else the first.
func chooseAddress(addresses, domains []string) string {
	for _, address := range addresses {
		if _, domain, _ := strings.Cut(strings.TrimSpace(address), "@"); slices.Contains(domains, strings.ToLower(domain)) {
			return address
		}
	}
	return cmp.Or(addresses...)
}

// hasFlag reports whether a claim is present and has a Boolean value, also as a string or a number.
func (c ClaimSet) hasFlag(name string, value bool) bool {
	spellings := []string{"false", "0", "no"}
	if value {
		spellings = []string{"true", "1", "yes"}
	}
	return slices.Contains(spellings, strings.ToLower(c.lookUp(name)))
}

// checkOrganization refuses a user of another customer of the vendor.
func (p *relyingParty) checkOrganization(c ClaimSet) error {
	switch domain := strings.ToLower(c.lookUp("hd")); {
	case p.cfg.Preset == presets.Google && !slices.Contains(p.cfg.MailDomains, domain):
		return newError(Claims, "the user must choose the organization's account, and its domain must be in mailDomains",
			"the Google account %q is personal or of another organization (hd %q)", c.lookUp("email"), domain)
	case p.cfg.Preset == presets.Entra && !strings.Contains(p.cfg.Issuer+"/", "/"+c.lookUp("tid")+"/") && len(c["tid"]) > 0:
		return newError(Issuer, "use the issuer with your tenant ID", "the ID token is for the tenant %q", c.lookUp("tid"))
	}
	return nil
}

// verifyAddress keeps a user's address only if the provider vouches for it.
func (p *relyingParty) verifyAddress(u *User) {
	c, trusted := u.Claims, p.cfg.TrustUnverifiedEmail != nil && *p.cfg.TrustUnverifiedEmail
	isEntra := p.cfg.Preset == presets.Entra && p.cfg.Claims.Email == ""
	switch {
	case u.Email == "":
	case p.cfg.Issuer == presets.GoogleIssuer && c.lookUp("hd") == "": // Google verifies it, but the domain's owner does not control it
		u.unverified = newError(Claims, "the user must choose the organization's account", "%q is a personal Google account", u.Email)
	case trusted:
	case c.hasFlag("email_verified", false):
		u.unverified = newError(Claims, "have the provider set email_verified; or, "+trustHint, "email_verified is false for %q", u.Email)
	case p.cfg.Preset == presets.Keycloak && !c.hasFlag("email_verified", true):
		u.unverified = newError(Claims, "have the provider send email_verified; or, "+trustHint, "email_verified does not confirm %q", u.Email)
	case isEntra && !c.hasFlag("xms_edov", true):
		u.unverified = newError(Claims, "add the optional claim xms_edov; or, "+trustHint, "xms_edov does not confirm %q", u.Email)
	}
	if u.unverified != nil {
		u.Email = ""
	}
	// Administrators assign principal names, except that of a guest, whose idp is not this tenant.
	switch isGuest := cmp.Or(c.lookUp("idp"), p.cfg.Issuer) != p.cfg.Issuer && !strings.HasSuffix(c.lookUp("idp"), "/"+c.lookUp("tid")+"/"); {
	case isEntra && !isGuest:
		u.Email = chooseAddress([]string{u.Email, c.lookUp("upn"), c.lookUp("preferred_username")}, p.cfg.MailDomains)
	case p.cfg.Preset == presets.ADFS && p.cfg.Claims.Email == "":
		u.Email = chooseAddress([]string{u.Email, c.lookUp("upn")}, p.cfg.MailDomains)
	}
}

// ExplainAddress says why a user has no usable address.
func (u User) ExplainAddress() *Error {
	if u.Email != "" {
		return newError(Claims, "add its domain with --mail-domain (mailDomains), or select another claim with --claim email=NAME", "%q is not an address in the provider's email domains", u.Email)
	} else if u.unverified != nil {
		return u.unverified
	}
	for _, name := range slices.Sorted(maps.Keys(u.Claims)) {
		if IsAddress(name, u.Claims.lookUp(name)) {
			return newError(Claims, "if users cannot change that claim, set --claim email="+name, "no email claim was received, but %s has an address", name)
		}
	}
	return newError(Claims, "configure the provider to send the address, and check --claim email=NAME (claims.email)", "no claim has an address")
}
