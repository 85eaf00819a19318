package wire

import "time"

// Protocols of identity providers. They also appear in [Bootstrap.Methods].
const (
	ProtocolOIDC = "oidc"
	ProtocolSAML = "saml"
)

// Error codes of single sign-on.
const (
	CodeSSORequired    = "sso_required"     // the account cannot use a password
	CodeSSOUnavailable = "sso_unavailable"  // the provider cannot be reached
	CodeSSORefused     = "sso_refused"      // the provider's response is not valid
	CodeSSODenied      = "sso_denied"       // the provider or its settings do not admit the user
	CodeSSOOrigin      = "sso_origin"       // the page's origin is not one of the provider's
	CodeSSONotLinked   = "sso_not_linked"   // an account has the address but is not linked to the subject
	CodeSSORenewal     = "sso_renewal"      // the session must return to its provider before the next refresh
	CodeSSOOtherUser   = "sso_other_user"   // the provider has authenticated another user than that of the session
	CodeSSOLinkRefused = "sso_link_refused" // the subject cannot be linked to the signed-in account
)

// SignInProvider is the identity provider of an email domain.
type SignInProvider struct {
	Name     string `json:"name"`
	Protocol string `json:"protocol" enum:"oidc,saml"`
	Issuer   string `json:"issuer" doc:"OIDC issuer or SAML entity ID."`
	Required bool   `json:"required" doc:"Only administrators, officers and operators can use a password."`
}

// ProviderSettings configures an identity provider.
type ProviderSettings struct {
	Name        string   `json:"name" maxLength:"256" doc:"Shown on the sign-in page."`
	Enabled     bool     `json:"enabled,omitempty" doc:"Offer the provider to users. A disabled provider can be tested."`
	MailDomains []string `json:"mailDomains" nullable:"false" minItems:"1" maxItems:"50" doc:"Users with an address in these domains sign in here."`
	Origins     []string `json:"origins" nullable:"false" minItems:"1" maxItems:"8" doc:"Origins of the pages that sign in, such as https://meet.example.org and the console's."`

	Preset string `json:"preset,omitempty" enum:"entra,okta,google,adfs,keycloak,authentik" doc:"The vendor. It fills in the empty settings of a new provider, adds the vendor's checks, and cannot change."`

	ClockToleranceSeconds *int `json:"clockToleranceSeconds,omitempty" minimum:"0" maximum:"3600" doc:"How far the provider's clock may differ (default: 300). An update without it keeps the stored value."`

	OIDC *OIDCSettings `json:"oidc,omitempty" doc:"Set either this or saml."`
	SAML *SAMLSettings `json:"saml,omitempty"`

	Required          bool `json:"required,omitempty" doc:"Refuse passwords in these domains, except those of administrators, officers and operators."`
	CreateAccounts    bool `json:"createAccounts,omitempty" doc:"Create an account at a user's first sign-in."`
	TrustSecondFactor bool `json:"trustSecondFactor,omitempty" doc:"The provider enforces a second factor, so Sotto asks for none."`

	AllowAddressSubject *bool `json:"allowAddressSubject,omitempty" doc:"Identify users by a subject that is an email address, although a later holder of the address then gets the account. An update without it keeps the stored value."`

	Claims        ClaimNames     `json:"claims,omitzero" required:"false"`
	AllowedGroups []string       `json:"allowedGroups,omitempty" maxItems:"50" doc:"If set, only members of one of these provider groups can sign in."`
	Mappings      []GroupMapping `json:"mappings,omitempty" maxItems:"200" doc:"The groups and roles named here are granted and revoked at each sign-in."`

	PrivateNetwork bool   `json:"privateNetwork,omitempty" doc:"Allow requests to private addresses and to ports other than 443. Only operators and administrators of the first organisation can set it."`
	CACertificates string `json:"caCertificates,omitempty" maxLength:"16384" doc:"CA certificates (PEM) trusted for HTTPS requests to the provider, instead of the system's."`
}

// OIDCSettings configures an OpenID Connect provider.
type OIDCSettings struct {
	Issuer       string   `json:"issuer" maxLength:"1024"`
	ClientID     string   `json:"clientId" minLength:"1" maxLength:"256"`
	ClientSecret string   `json:"clientSecret,omitempty" maxLength:"1024" doc:"Never returned. An update without it keeps the stored secret, unless the issuer or client ID changes."`
	Scopes       []string `json:"scopes,omitempty" maxItems:"20" doc:"Requested in addition to openid, email and profile."`

	ClientAuthentication string `json:"clientAuthentication,omitempty" enum:"auto,client_secret_basic,client_secret_post" doc:"How the secret is sent. The default, auto, tries the other method if one is refused. An update without it keeps the stored value."`
	TrustUnverifiedEmail *bool  `json:"trustUnverifiedEmail,omitempty" doc:"Accept addresses in mailDomains that the provider marks as unverified. An update without it keeps the stored value."`
	SkipUserInfo         *bool  `json:"skipUserInfo,omitempty" doc:"Read claims only from the ID token. An update without it keeps the stored value."`
}

// SAMLSettings configures a SAML 2.0 identity provider.
type SAMLSettings struct {
	Metadata     []byte   `json:"metadata,omitempty" doc:"Metadata file of the provider, which may be compressed with gzip. It sets entityId, ssoUrl and certificates, and is never returned."`
	MetadataURL  string   `json:"metadataUrl,omitempty" maxLength:"2048" doc:"URL of the metadata. It is read again every hour, so new certificates are picked up."`
	EntityID     string   `json:"entityId,omitempty" maxLength:"1024" doc:"Entity ID of the provider. It also selects one in metadata that describes several."`
	SSOURL       string   `json:"ssoUrl,omitempty" maxLength:"2048" doc:"Single sign-on service with the HTTP-Redirect binding."`
	Certificates [][]byte `json:"certificates,omitempty" maxItems:"8" doc:"Signing certificates (DER)."`
	ConsumerBase string   `json:"consumerBase,omitempty" maxLength:"256" doc:"Origin of the identity service's own HTTPS listener. If set, the provider posts its responses there and not to the appliance. Only for the first organisation."`
	NameIDFormat string   `json:"nameIdFormat,omitempty" enum:"persistent,unspecified" doc:"NameID format to request (default: persistent). An update without it keeps the stored value."`
}

// ClaimNames names the OIDC claims or SAML attributes to read. An empty name selects the usual ones.
type ClaimNames struct {
	Subject     string `json:"subject,omitempty" maxLength:"256" doc:"Permanent identifier of the user (default: sub; with SAML a known immutable attribute, or else the NameID). After a change, each link is migrated at the next sign-in."`
	Email       string `json:"email,omitempty" maxLength:"256"`
	Name        string `json:"name,omitempty" maxLength:"256"`
	Groups      string `json:"groups,omitempty" maxLength:"256"`
	DirectoryID string `json:"directoryId,omitempty" maxLength:"256" doc:"The user's identifier in a directory that names this provider (default: the subject)."`
}

// GroupMapping gives the members of a provider group a group, a role or both.
type GroupMapping struct {
	Value string `json:"value" minLength:"1" maxLength:"256" doc:"Value of the groups claim."`
	Group string `json:"group,omitempty" maxLength:"64" doc:"Group ID."`
	Role  string `json:"role,omitempty" maxLength:"32"`
}

// ProviderSummary is an identity provider in a list.
type ProviderSummary struct {
	ID string `json:"id"`
	SignInProvider
	Enabled     bool     `json:"enabled"`
	MailDomains []string `json:"mailDomains" nullable:"false"`

	SubjectWarning *ProviderCheck `json:"subjectWarning,omitempty" doc:"Set if the provider identifies users by their addresses."`
}

// Providers lists the identity providers of an organisation, which has at most 16.
type Providers struct {
	Providers []ProviderSummary `json:"providers" nullable:"false"`
}

// Provider is an identity provider.
type Provider struct {
	ID           string               `json:"id"`
	Organisation string               `json:"organisation"`
	Settings     ProviderSettings     `json:"settings"`
	Registration ProviderRegistration `json:"registration"`

	ConfirmationCode  string `json:"confirmationCode,omitempty" doc:"With this code, KMS officers confirm these settings for all users. Routine edits keep it."`
	ConfirmationBasis string `json:"confirmationBasis,omitempty" doc:"Opaque. From it, the KMS tells whether these settings await confirmation."`
}

// ProviderRegistration is what an administrator enters at the identity provider.
type ProviderRegistration struct {
	ReturnURLs []string `json:"returnUrls" nullable:"false" doc:"OIDC redirect URIs, or URLs of the SAML assertion consumer service."`
	EntityID   string   `json:"entityId,omitempty" doc:"SAML entity ID of the service provider, which is the audience."`
	Metadata   string   `json:"metadata,omitempty" doc:"SAML metadata of the service provider (XML)."`
	Steps      []string `json:"steps,omitempty" doc:"What to do at the provider, if it has a preset."`
}

// Statuses of a ProviderCheck.
const (
	CheckOK      = "ok"
	CheckWarning = "warning"
	CheckFailed  = "failed"
)

// ProviderCheck is one finding of a provider test.
type ProviderCheck struct {
	Name   string `json:"name" enum:"discovery,keys,client,authorization,metadata,certificate,clock,mappings,administrator,response,account,subject"`
	Status string `json:"status" enum:"ok,warning,failed"`
	Detail string `json:"detail"`
	Hint   string `json:"hint,omitempty" doc:"What to change."`
}

// ProviderReport is the result of a provider test or a test sign-in.
type ProviderReport struct {
	Provider string              `json:"provider"`
	OK       bool                `json:"ok" doc:"No check has failed."`
	Checks   []ProviderCheck     `json:"checks" nullable:"false"`
	Claims   map[string][]string `json:"claims,omitempty" doc:"After a test sign-in: the claims or attributes received. Long lists and values are truncated."`
}

// SSOStart begins a sign-in at the identity provider of an email address.
type SSOStart struct {
	Email      string `json:"email,omitempty" maxLength:"254"`
	Provider   string `json:"provider,omitempty" maxLength:"1024" doc:"Instead of email, when the provider initiates the sign-in: its ID or issuer."`
	Renew      string `json:"renew,omitempty" maxLength:"64" doc:"Instead of email: the ID of the signed-in device whose key signs this request. The flow renews its session, and opens none."`
	Origin     string `json:"origin" maxLength:"256" doc:"Origin of the page, which must be one of the provider's."`
	DeviceName string `json:"deviceName,omitempty" maxLength:"256"`

	LoopbackPort int `json:"loopbackPort,omitempty" minimum:"1024" maximum:"65535" doc:"For a native program: if the user agrees, the page posts the response to this port of 127.0.0.1."`
}

// SSOOrigin begins a test sign-in or the linking of an account.
type SSOOrigin struct {
	Origin string `json:"origin" maxLength:"256" doc:"Origin of the page, which must be one of the provider's."`
}

// SSOFlow is a sign-in that continues at the identity provider.
type SSOFlow struct {
	Flow  string `json:"flow" doc:"Valid once, for ten minutes, with the same device key."`
	URL   string `json:"url" doc:"Where the browser goes."`
	State string `json:"state" doc:"Returned to /sign-in/callback as state or RelayState."`
}

// SSOResponse is the provider's response, or a part of it.
type SSOResponse struct {
	Flow     string `json:"flow" maxLength:"64"`
	Part     int    `json:"part,omitempty" minimum:"0" maximum:"11" doc:"Number of parts that precede this one."`
	Response string `json:"response" maxLength:"48000" doc:"Fragment or query of /sign-in/callback."`
}

// SSOResult is the result of a flow: a step of a sign-in, a link or a test report.
type SSOResult struct {
	SignInStep
	Link   *Link           `json:"link,omitempty"`
	Report *ProviderReport `json:"report,omitempty"`
}

// Link ties an account to a user of an identity provider.
type Link struct {
	Provider string    `json:"provider" doc:"Empty if no provider has the issuer any more."`
	Issuer   string    `json:"issuer"`
	Subject  string    `json:"subject"`
	Created  time.Time `json:"created"`
}

// Links lists the links of an account.
type Links struct {
	Links       []Link `json:"links" nullable:"false"`
	HasPassword bool   `json:"hasPassword" doc:"The account also has a password."`

	DirectoryPassword bool `json:"directoryPassword,omitempty" doc:"The account signs in with the password of its LDAP directory."`
}

// NewLink names the subject of a link.
type NewLink struct {
	Subject string `json:"subject" minLength:"1" maxLength:"512"`
}
