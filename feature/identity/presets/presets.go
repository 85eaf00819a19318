// Package presets describes the identity providers of common vendors: safe settings for each, and the
// steps with which an administrator registers Sotto there. Start with [List] or [Apply].
package presets

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// The presets whose vendors need rules besides their settings.
const (
	Entra    = "entra"
	Okta     = "okta"
	Google   = "google"
	ADFS     = "adfs"
	Keycloak = "keycloak"
)

// GoogleIssuer is the issuer of all Google accounts, personal ones included.
const GoogleIssuer = "https://accounts.google.com"

// ProviderPreset describes one vendor with one protocol.
type ProviderPreset struct {
	ID       string `json:"id" doc:"Value of the setting preset."`
	Name     string `json:"name"`
	Protocol string `json:"protocol" enum:"oidc,saml"`
	Location string `json:"location" doc:"The issuer or metadata URL, with placeholders in capitals."`

	Claims               wire.ClaimNames `json:"claims"`
	TrustUnverifiedEmail bool            `json:"trustUnverifiedEmail"`
	SkipUserInfo         bool            `json:"skipUserInfo"`
	NameIDFormat         string          `json:"nameIdFormat,omitempty" enum:"persistent,unspecified"`

	Steps []string `json:"steps" nullable:"false" doc:"What to do at the provider."`
}

// ProviderPresets lists presets.
type ProviderPresets struct {
	Presets []ProviderPreset `json:"presets" nullable:"false"`
}

var vendors = []ProviderPreset{
	// The sub of Entra ID changes with the app registration. oid does not, and SCIM can send it.
	{ID: Entra, Name: "Microsoft Entra ID", Protocol: wire.ProtocolOIDC, Location: "https://login.microsoftonline.com/TENANT-ID/v2.0", Claims: wire.ClaimNames{Subject: "oid"}, SkipUserInfo: true},
	{
		ID: Entra, Name: "Microsoft Entra ID", Protocol: wire.ProtocolSAML,
		Location: "https://login.microsoftonline.com/TENANT-ID/federationmetadata/2007-06/federationmetadata.xml?appid=APP-ID",
		// The attribute "name" has the user principal name, whose domain the tenant has verified.
		Claims: wire.ClaimNames{Subject: "http://schemas.microsoft.com/identity/claims/objectidentifier", Email: "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/name"},
	},
	{ID: Okta, Name: "Okta", Protocol: wire.ProtocolOIDC, Location: "https://COMPANY.okta.com"},
	{ID: Google, Name: "Google Workspace", Protocol: wire.ProtocolOIDC, Location: GoogleIssuer, SkipUserInfo: true},
	{ID: ADFS, Name: "AD FS", Protocol: wire.ProtocolOIDC, Location: "https://HOST/adfs", SkipUserInfo: true},
	{
		ID: ADFS, Name: "AD FS", Protocol: wire.ProtocolSAML, Location: "https://HOST/FederationMetadata/2007-06/FederationMetadata.xml",
		Claims: wire.ClaimNames{Subject: "objectGUID"}, NameIDFormat: "unspecified",
	},
	{ID: Keycloak, Name: "Keycloak", Protocol: wire.ProtocolOIDC, Location: "https://HOST/realms/REALM"},
	// authentik marks every address as unverified.
	{ID: "authentik", Name: "authentik", Protocol: wire.ProtocolOIDC, Location: "https://HOST/application/o/SLUG/", TrustUnverifiedEmail: true},
}

// List returns the presets of a protocol, with steps in a language ("en" or "ja") that name the values
// of a registration.
func List(protocol, language string, r wire.ProviderRegistration) (list []ProviderPreset) {
	fill := strings.NewReplacer("{urls}", strings.Join(r.ReturnURLs, " "), "{audience}", r.EntityID)
	for _, p := range vendors {
		if p.Protocol != protocol {
			continue
		}
		for _, s := range steps[p.ID+" "+protocol] {
			text := s.english
			if language == "ja" {
				text = s.japanese
			}
			p.Steps = append(p.Steps, fill.Replace(text))
		}
		list = append(list, p)
	}
	return list
}

var tenantID = lazyregexp.New(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)

// Apply checks settings against their preset, if they have one, and completes the issuer. For a new
// provider it also fills in the settings that are empty.
func Apply(s *wire.ProviderSettings, isNew bool) error {
	if s.Preset == "" || (s.OIDC == nil) == (s.SAML == nil) {
		return nil
	}
	i := slices.IndexFunc(vendors, func(p ProviderPreset) bool {
		return p.ID == s.Preset && (p.Protocol == wire.ProtocolOIDC) == (s.OIDC != nil)
	})
	if i < 0 {
		return fmt.Errorf("preset: %s is for OIDC; for SAML, add the provider without a preset", s.Preset)
	}
	if isNew {
		vendors[i].fillDefaults(s)
	}
	if s.OIDC == nil {
		return nil
	}
	issuer := strings.ToLower(strings.TrimSpace(s.OIDC.Issuer))
	isShared := func(segment string) bool {
		return segment == "common" || segment == "organizations" || segment == "consumers"
	}
	switch {
	case s.Preset == Google && issuer == "":
		s.OIDC.Issuer = GoogleIssuer
	case s.Preset == Entra && tenantID().MatchString(issuer):
		s.OIDC.Issuer = strings.Replace(vendors[i].Location, "TENANT-ID", issuer, 1)
	case s.Preset == Entra && slices.ContainsFunc(strings.Split(issuer, "/"), isShared):
		return errors.New("oidc.issuer: this endpoint serves other organizations too; use your tenant ID")
	case issuer == "":
		return fmt.Errorf("oidc.issuer: want a URL of the form %s", vendors[i].Location)
	}
	return nil
}

func (p ProviderPreset) fillDefaults(s *wire.ProviderSettings) {
	s.Claims.Subject, s.Claims.Email = cmp.Or(s.Claims.Subject, p.Claims.Subject), cmp.Or(s.Claims.Email, p.Claims.Email)
	if s.SAML != nil {
		s.SAML.NameIDFormat = cmp.Or(s.SAML.NameIDFormat, p.NameIDFormat)
		return
	}
	o := s.OIDC
	o.TrustUnverifiedEmail, o.SkipUserInfo = cmp.Or(o.TrustUnverifiedEmail, &p.TrustUnverifiedEmail), cmp.Or(o.SkipUserInfo, &p.SkipUserInfo)
	switch {
	case len(o.Scopes) > 0:
	case p.ID == ADFS:
		o.Scopes = []string{"allatclaims"}
	case p.ID == Okta && !strings.Contains(o.Issuer, "/oauth2/"): // a custom authorization server has no such scope
		o.Scopes = []string{"groups"}
	}
}

// WriteGuide prints the steps and the command for one vendor or, if id is empty, a table of all.
func (all ProviderPresets) WriteGuide(w io.Writer, id string) {
	if id == "" {
		fmt.Fprintln(w, "PRESET\tNAME\tPROTOCOL")
	}
	for _, p := range all.Presets {
		switch id {
		case "":
			fmt.Fprintf(w, "%s\t%s\t%s\n", p.ID, p.Name, p.Protocol)
		case p.ID:
			source := "--issuer " + p.Location + " --client-id ID --client-secret-file FILE"
			if p.Protocol == wire.ProtocolSAML {
				source = "--metadata '" + p.Location + "'"
			}
			WriteSteps(w, p.Name+" with "+strings.ToUpper(p.Protocol), p.Steps)
			fmt.Fprintf(w, "Then run:\n  sotto ctl sso add %q --preset %s %s --mail-domain DOMAIN --create-accounts\n", p.Name, p.ID, source)
		}
	}
}

// WriteSteps prints a numbered list under a title, unless the list is empty.
func WriteSteps(w io.Writer, title string, steps []string) {
	for i, step := range steps {
		if i == 0 {
			fmt.Fprintf(w, "\n%s:\n", title)
		}
		fmt.Fprintf(w, "  %d. %s\n", i+1, step)
	}
}
