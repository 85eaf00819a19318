package identityctl

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/presets"
	"github.com/sotto-edge/sotto/feature/identity/sso"
	"github.com/sotto-edge/sotto/internal/format/textfile"
)

type ssoCommands struct {
	List     ssoList     `cmd:"" default:"withargs" help:"List identity providers."`
	Presets  ssoPresets  `cmd:"" help:"List the presets for vendors, or print the steps at one provider."`
	Add      ssoAdd      `cmd:"" help:"Add an identity provider, and print what to register at it. It starts disabled."`
	Set      ssoSet      `cmd:"" help:"Change an identity provider. Settings without a flag are kept."`
	Show     ssoShow     `cmd:"" help:"Show an identity provider."`
	Metadata ssoMetadata `cmd:"" help:"Print the SAML metadata of the service provider."`
	Test     ssoTest     `cmd:"" help:"Check an identity provider and explain what is wrong."`
	Problems ssoProblems `cmd:"" help:"List the last sign-ins that were refused or lacked a detail, with cause and remedy."`
	Map      ssoMap      `cmd:"" help:"Set the groups and roles of the members of a provider group. Without flags, remove its mappings."`
	Delete   ssoDelete   `cmd:"" help:"Delete an identity provider. Accounts and their links remain."`
	Links    ssoLinks    `cmd:"" help:"List a user's links to identity providers."`
	Link     ssoLink     `cmd:"" help:"Link an account to a subject of an identity provider."`
	Unlink   ssoUnlink   `cmd:"" help:"Remove a link and sign out the user's devices."`
}

// providerFlags are the settings of a provider. A nil or empty one is not changed.
type providerFlags struct {
	MailDomain []string `help:"Email domain whose users sign in here. Repeatable." placeholder:"DOMAIN"`
	Origin     []string `help:"Origin of a page that signs in: the web client's and the console's (default: the appliance's URL). Repeatable." placeholder:"URL"`

	Issuer           string   `help:"OIDC: issuer URL, or the tenant ID with the preset entra." placeholder:"URL"`
	ClientID         string   `help:"OIDC: client ID." placeholder:"ID"`
	ClientSecretFile string   `help:"OIDC: file with the client secret." placeholder:"FILE"`
	Scope            []string `help:"OIDC: scope in addition to openid, email and profile. Repeatable." placeholder:"SCOPE"`

	ClientAuthentication string         `enum:",auto,client_secret_basic,client_secret_post" default:"" help:"OIDC: how the secret is sent: auto (the default), client_secret_basic or client_secret_post." placeholder:"METHOD"`
	TrustUnverifiedEmail *bool          `negatable:"" help:"OIDC: accept addresses in the email domains although email_verified is false."`
	SkipUserinfo         *bool          `negatable:"" help:"OIDC: read claims only from the ID token."`
	ClockTolerance       *time.Duration `help:"How far the provider's clock may differ, at most 1h (default: 5m)." placeholder:"DURATION"`

	Metadata     string  `help:"SAML: file or https URL with the provider's metadata. A URL is read again every hour." placeholder:"FILE"`
	EntityID     string  `help:"SAML: entity ID, if the metadata describes several providers." placeholder:"ID"`
	ConsumerBase *string `help:"SAML: origin of the identity service's own listener, to receive assertions there." placeholder:"URL"`
	NameIDFormat string  `name:"name-id-format" enum:",persistent,unspecified" default:"" help:"SAML: NameID format to request: persistent (the default of a new provider) or unspecified." placeholder:"FORMAT"`

	Enabled           *bool `negatable:"" help:"Offer the provider to users."`
	Required          *bool `negatable:"" help:"Refuse passwords, except those of administrators, officers and operators."`
	CreateAccounts    *bool `negatable:"" help:"Create an account at a user's first sign-in."`
	TrustSecondFactor *bool `negatable:"" help:"The provider enforces a second factor, so ask for none."`
	PrivateNetwork    *bool `negatable:"" help:"Allow requests to private addresses and to ports other than 443."`

	AllowAddressSubject *bool `negatable:"" help:"Identify users by a subject that is an email address. The next holder of an address then gets its account."`

	CAFile     *string           `name:"ca-file" help:"CA certificates (PEM) for HTTPS requests to the provider; empty for the system's." placeholder:"FILE"`
	Claim      map[string]string `help:"Claim or attribute for subject, email, name, groups or directoryId, such as subject=oid. Repeatable." placeholder:"USE=NAME"`
	AllowGroup []string          `sep:"none" help:"Admit only the members of this provider group; empty for everyone. Repeatable." placeholder:"VALUE"`
}

type (
	providerArg struct {
		organisationFlag
		Provider string `arg:"" help:"Provider ID or name."`
	}

	ssoList struct{ organisationFlag }
	ssoAdd  struct {
		organisationFlag
		Name   string `arg:"" help:"Name on the sign-in page."`
		Preset string `enum:",entra,okta,google,adfs,keycloak,authentik" default:"" help:"Safe settings for a vendor: entra, okta, google, adfs, keycloak or authentik." placeholder:"VENDOR"`
		providerFlags
	}
	ssoPresets struct {
		organisationFlag
		Preset string   `arg:"" optional:"" enum:",entra,okta,google,adfs,keycloak,authentik" default:"" help:"entra, okta, google, adfs, keycloak or authentik."`
		Origin []string `help:"Origin of a page that signs in (default: the appliance's URL). Repeatable." placeholder:"URL"`
	}
	ssoSet struct {
		providerArg
		Name string `help:"Name on the sign-in page."`
		providerFlags
	}
	ssoShow     struct{ providerArg }
	ssoMetadata struct{ providerArg }
	ssoProblems struct{ providerArg }
	ssoTest     struct{ providerArg }
	ssoMap      struct {
		providerArg
		Value string   `arg:"" help:"Value of the groups claim."`
		Group []string `sep:"none" help:"Group ID or name. Repeatable."`
		Role  []string `help:"Role. Repeatable."`
	}
	ssoDelete struct{ providerArg }
	ssoLinks  struct{ userArg }
	ssoLink   struct {
		providerArg
		userArg
		Subject string `arg:"" help:"Subject at the provider. The audit record of a refused sign-in shows it."`
	}
	ssoUnlink struct {
		providerArg
		userArg
	}
)

func assignIfSet[T any](setting, flag *T) {
	if flag != nil {
		*setting = *flag
	}
}

func assignNonEmpty(setting *[]string, flag []string) {
	if len(flag) == 1 && flag[0] == "" {
		*setting = nil
	} else if len(flag) > 0 {
		*setting = flag
	}
}

func (f providerFlags) apply(s *wire.ProviderSettings) error {
	assignNonEmpty(&s.MailDomains, f.MailDomain)
	assignNonEmpty(&s.Origins, f.Origin)
	assignNonEmpty(&s.AllowedGroups, f.AllowGroup)
	assignIfSet(&s.Enabled, f.Enabled)
	assignIfSet(&s.Required, f.Required)
	assignIfSet(&s.CreateAccounts, f.CreateAccounts)
	assignIfSet(&s.TrustSecondFactor, f.TrustSecondFactor)
	assignIfSet(&s.PrivateNetwork, f.PrivateNetwork)
	s.AllowAddressSubject = cmp.Or(f.AllowAddressSubject, s.AllowAddressSubject)
	if f.ClockTolerance != nil {
		s.ClockToleranceSeconds = new(int(f.ClockTolerance.Seconds()))
	}
	claims := map[string]*string{"subject": &s.Claims.Subject, "email": &s.Claims.Email, "name": &s.Claims.Name, "groups": &s.Claims.Groups, "directoryId": &s.Claims.DirectoryID}
	for use, name := range f.Claim {
		if claims[use] == nil {
			return fmt.Errorf("ctl: --claim %s: want subject, email, name, groups or directoryId", use)
		}
		*claims[use] = name
	}
	if f.CAFile != nil {
		pem, err := textfile.Read(*f.CAFile)
		if err != nil && *f.CAFile != "" {
			return fmt.Errorf("ctl: --ca-file: %w", err)
		}
		s.CACertificates = string(pem)
	}
	if err := errors.Join(f.applyOIDC(s), f.applySAML(s)); err != nil {
		return err
	}
	switch {
	case (s.OIDC == nil) == (s.SAML == nil):
		return errors.New("ctl: a provider has either --issuer and --client-id (OIDC) or --metadata (SAML)")
	case len(s.MailDomains) == 0 || len(s.Origins) == 0:
		return errors.New("ctl: a provider needs --mail-domain and --origin")
	}
	return nil
}

func (f providerFlags) applyOIDC(s *wire.ProviderSettings) error {
	if f.Issuer == "" && f.ClientID == "" && f.ClientSecretFile == "" && len(f.Scope) == 0 && f.ClientAuthentication == "" && cmp.Or(f.TrustUnverifiedEmail, f.SkipUserinfo) == nil {
		return nil
	}
	s.OIDC = cmp.Or(s.OIDC, &wire.OIDCSettings{})
	s.OIDC.Issuer, s.OIDC.ClientID = cmp.Or(f.Issuer, s.OIDC.Issuer), cmp.Or(f.ClientID, s.OIDC.ClientID)
	// The service keeps the values of those that are empty.
	s.OIDC.ClientAuthentication, s.OIDC.TrustUnverifiedEmail, s.OIDC.SkipUserInfo = f.ClientAuthentication, f.TrustUnverifiedEmail, f.SkipUserinfo
	assignNonEmpty(&s.OIDC.Scopes, f.Scope)
	if f.ClientSecretFile != "" {
		secret, err := textfile.ReadSecret(f.ClientSecretFile)
		if err != nil {
			return fmt.Errorf("ctl: --client-secret-file: %w", err)
		}
		s.OIDC.ClientSecret = secret
	}
	return nil
}

func (f providerFlags) applySAML(s *wire.ProviderSettings) error {
	if f.Metadata == "" && f.ConsumerBase == nil && f.EntityID == "" && f.NameIDFormat == "" {
		return nil
	}
	s.SAML = cmp.Or(s.SAML, &wire.SAMLSettings{})
	assignIfSet(&s.SAML.ConsumerBase, f.ConsumerBase)
	// A new entity ID orphans the links, so it must be asked for.
	entityID := cmp.Or(f.EntityID, s.SAML.EntityID)
	switch {
	case f.Metadata == "":
		s.SAML.EntityID = entityID
	case strings.Contains(f.Metadata, "://"):
		*s.SAML = wire.SAMLSettings{MetadataURL: f.Metadata, EntityID: entityID, ConsumerBase: s.SAML.ConsumerBase}
	default:
		file, err := os.ReadFile(f.Metadata)
		if err != nil {
			return fmt.Errorf("ctl: --metadata: %w", err)
		}
		m, err := sso.ParseMetadata(file, entityID) // here, because the file may exceed a request
		if err != nil {
			return fmt.Errorf("ctl: %s: %w", f.Metadata, err)
		}
		*s.SAML = wire.SAMLSettings{EntityID: m.EntityID, SSOURL: m.SSOURL, Certificates: m.Certificates, ConsumerBase: s.SAML.ConsumerBase}
	}
	s.SAML.NameIDFormat = f.NameIDFormat // the service keeps its value if this is empty
	return nil
}

// fetchProvider returns the provider with an ID or name.
func (a providerArg) fetchProvider(c *Client) (out wire.Provider, err error) {
	service, err := c.Connect()
	if err != nil {
		return out, err
	}
	var all wire.Providers
	if err := service.Get("/v1/providers"+a.query(), &all); err != nil {
		return out, err
	}
	var ids []string
	for _, p := range all.Providers {
		if p.ID == a.Provider || strings.EqualFold(p.Name, a.Provider) {
			ids = append(ids, p.ID)
		}
	}
	if len(ids) != 1 {
		return out, fmt.Errorf("ctl: %d identity providers have the ID or name %q: see `sotto ctl sso list`", len(ids), a.Provider)
	}
	err = service.Get("/v1/providers/"+ids[0], &out)
	return out, err
}

// callProvider sends a request whose response is a provider, and prints that.
func (c *Client) callProvider(method, path string, body any) error {
	var p wire.Provider
	return c.callIdentity(method, path, body, &p, func(w io.Writer) {
		s := p.Settings
		fmt.Fprintf(w, "id\t%s\nname\t%q\nmail domains\t%s\n", p.ID, s.Name, strings.Join(s.MailDomains, ", "))
		fmt.Fprintf(w, "enabled\t%t\nrequired\t%t\ncreate accounts\t%t\ntrust second factor\t%t\n", s.Enabled, s.Required, s.CreateAccounts, s.TrustSecondFactor)
		fmt.Fprintf(w, "subject claim\t%q\nallow address subject\t%t\n", s.Claims.Subject, s.AllowAddressSubject == nil || *s.AllowAddressSubject)
		printTolerances(w, s)
		returnLabel := "redirect URI"
		if s.OIDC != nil {
			fmt.Fprintf(w, "issuer\t%s\nclient ID\t%q\n", s.OIDC.Issuer, s.OIDC.ClientID)
		} else {
			returnLabel = "assertion consumer URL"
			fmt.Fprintf(w, "NameID format\t%s\n", s.SAML.NameIDFormat)
			fmt.Fprintf(w, "issuer\t%s\nsign-in URL\t%s\naudience (entity ID)\t%s\n", s.SAML.EntityID, s.SAML.SSOURL, p.Registration.EntityID)
		}
		printTrustedKeys(w, s)
		printConfirmationCode(w, p.ConfirmationCode)
		for _, u := range p.Registration.ReturnURLs {
			fmt.Fprintf(w, "%s\t%s\n", returnLabel, u)
		}
		for _, group := range s.AllowedGroups {
			fmt.Fprintf(w, "allowed group\t%q\n", group)
		}
		for _, m := range s.Mappings {
			fmt.Fprintf(w, "mapping\t%q: %s\n", m.Value, strings.TrimSpace(m.Group+" "+m.Role))
		}
		if method != http.MethodPut {
			presets.WriteSteps(w, "At the provider", p.Registration.Steps)
		}
	})
}

func printTolerances(w io.Writer, s wire.ProviderSettings) {
	if s.ClockToleranceSeconds == nil { // the API makes it optional
		return
	}
	fmt.Fprintf(w, "preset\t%s\nclock tolerance\t%ds\n", cmp.Or(s.Preset, "none"), *s.ClockToleranceSeconds)
	if o := s.OIDC; o != nil {
		fmt.Fprintf(w, "client authentication\t%s\ntrust unverified email\t%t\nskip UserInfo\t%t\n", o.ClientAuthentication, *o.TrustUnverifiedEmail, *o.SkipUserInfo)
	}
}

// resolveOrigins returns the origins of a flag, or else the URL of the appliance.
func resolveOrigins(flag []string, c *Client) ([]string, error) {
	if len(flag) > 0 {
		return flag, nil
	}
	var session struct{ URL string }
	admin, err := c.ConnectAdmin()
	if err == nil {
		err = admin.Get("/admin/v1/session", &session)
	}
	if err != nil {
		return nil, fmt.Errorf("ctl: add --origin, because the appliance's URL is unknown: %w", err)
	}
	return []string{session.URL}, nil
}

// Run prints the presets.
func (v ssoPresets) Run(c *Client) error {
	origins, err := resolveOrigins(v.Origin, c)
	if err != nil {
		return err
	}
	var out presets.ProviderPresets
	return c.callIdentity(http.MethodGet, "/provider-presets"+v.query("origins", strings.Join(origins, ",")), nil, &out, func(w io.Writer) { out.WriteGuide(w, v.Preset) })
}

// Run lists the recent problems of a provider.
func (v ssoProblems) Run(c *Client) error {
	p, err := v.fetchProvider(c)
	if err != nil {
		return err
	}
	out := new(sso.SignInProblems)
	return c.callIdentity(http.MethodGet, "/providers/"+p.ID+"/problems", nil, out, out.WriteTable)
}

// Run lists the providers.
func (v ssoList) Run(c *Client) error {
	var out wire.Providers
	return c.callIdentity(http.MethodGet, "/providers"+v.query(), nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "ID\tNAME\tPROTOCOL\tENABLED\tREQUIRED\tEMAIL DOMAINS\tISSUER")
		for _, p := range out.Providers {
			fmt.Fprintf(w, "%s\t%q\t%s\t%t\t%t\t%s\t%s\n", p.ID, p.Name, p.Protocol, p.Enabled, p.Required, strings.Join(p.MailDomains, ", "), p.Issuer)
		}
	})
}

// Run adds a provider.
func (v ssoAdd) Run(c *Client) (err error) {
	settings := wire.ProviderSettings{Name: v.Name, Preset: v.Preset}
	if v.Origin, err = resolveOrigins(v.Origin, c); err != nil {
		return err
	}
	if err := v.apply(&settings); err != nil {
		return err
	}
	return c.callProvider(http.MethodPost, "/providers"+v.query(), settings)
}

// Run changes a provider.
func (v ssoSet) Run(c *Client) error {
	p, err := v.fetchProvider(c)
	if err != nil {
		return err
	}
	p.Settings.Name = cmp.Or(v.Name, p.Settings.Name)
	if err := v.apply(&p.Settings); err != nil {
		return err
	}
	return c.callProvider(http.MethodPut, "/providers/"+p.ID, p.Settings)
}

// Run shows a provider.
func (v ssoShow) Run(c *Client) error {
	p, err := v.fetchProvider(c)
	if err != nil {
		return err
	}
	return c.callProvider(http.MethodGet, "/providers/"+p.ID, nil)
}

// Run prints the service provider's metadata.
func (v ssoMetadata) Run(c *Client) error {
	p, err := v.fetchProvider(c)
	if err != nil {
		return err
	}
	if p.Settings.SAML == nil {
		return errors.New("ctl: only SAML providers have metadata; `sotto ctl sso show` prints the redirect URIs")
	}
	_, err = io.WriteString(c.Stdout, p.Registration.Metadata)
	return err
}

// Run tests a provider, and fails if a check does.
func (v ssoTest) Run(c *Client) error {
	p, err := v.fetchProvider(c)
	if err != nil {
		return err
	}
	var report wire.ProviderReport
	err = c.callIdentity(http.MethodPost, "/providers/"+p.ID+"/test", nil, &report, func(w io.Writer) {
		for _, check := range report.Checks {
			fmt.Fprintf(w, "%s\t%s\t%s\n", check.Status, check.Name, check.Detail)
			if check.Hint != "" {
				fmt.Fprintf(w, "\t\thint: %s\n", check.Hint)
			}
		}
		printConfirmationCheck(w, c.Client, p.ConfirmationCode, p.ConfirmationBasis)
	})
	if err == nil && !report.OK {
		return errors.New("ctl: the identity provider failed the test")
	}
	return err
}

// Run replaces the mappings of one provider group.
func (v ssoMap) Run(c *Client) error {
	p, err := v.fetchProvider(c)
	if err != nil {
		return err
	}
	mappings := slices.DeleteFunc(p.Settings.Mappings, func(m wire.GroupMapping) bool { return m.Value == v.Value })
	for _, name := range v.Group {
		group, err := groupArg{v.organisationFlag, name}.resolveGroupID(c)
		if err != nil {
			return err
		}
		mappings = append(mappings, wire.GroupMapping{Value: v.Value, Group: group})
	}
	for _, role := range v.Role {
		mappings = append(mappings, wire.GroupMapping{Value: v.Value, Role: role})
	}
	p.Settings.Mappings = mappings
	return c.callProvider(http.MethodPut, "/providers/"+p.ID, p.Settings)
}

// Run deletes a provider.
func (v ssoDelete) Run(c *Client) error {
	p, err := v.fetchProvider(c)
	if err != nil {
		return err
	}
	return c.callIdentity(http.MethodDelete, "/providers/"+p.ID, nil, nil, ctl.PrintLine("deleted"))
}

// Run lists a user's links.
func (v ssoLinks) Run(c *Client) error {
	id, err := v.resolveID(c)
	if err != nil {
		return err
	}
	var out wire.Links
	return c.callIdentity(http.MethodGet, "/users/"+id+"/links", nil, &out, func(w io.Writer) {
		fmt.Fprintln(w, "PROVIDER\tISSUER\tSUBJECT")
		for _, l := range out.Links {
			fmt.Fprintf(w, "%s\t%s\t%q\n", l.Provider, l.Issuer, l.Subject)
		}
	})
}

func resolveLinkPath(c *Client, provider providerArg, user userArg) (string, error) {
	p, err := provider.fetchProvider(c)
	if err != nil {
		return "", err
	}
	id, err := user.resolveID(c)
	return "/users/" + id + "/links/" + p.ID, err
}

// Run links an account.
func (v ssoLink) Run(c *Client) error {
	path, err := resolveLinkPath(c, v.providerArg, v.userArg)
	if err != nil {
		return err
	}
	return c.callIdentity(http.MethodPut, path, wire.NewLink{Subject: v.Subject}, new(wire.Link), ctl.PrintLine("linked\n"+confirmationNote))
}

// Run removes a link.
func (v ssoUnlink) Run(c *Client) error {
	path, err := resolveLinkPath(c, v.providerArg, v.userArg)
	if err != nil {
		return err
	}
	return c.callIdentity(http.MethodDelete, path, nil, nil, ctl.PrintLine("unlinked"))
}
