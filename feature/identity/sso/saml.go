package sso

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/crewjam/saml"
	dsig "github.com/russellhaering/goxmldsig"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/samlpost"
)

const (
	samlProtocol = "urn:oasis:names:tc:SAML:2.0:protocol"
	// rolloverInterval limits how often an unknown signing certificate causes the metadata to be read.
	rolloverInterval = time.Minute
)

// SAMLConfig configures a service provider.
type SAMLConfig struct {
	wire.SAMLSettings
	Rules
	Audience    string // entity ID of the service provider
	Key         *rsa.PrivateKey
	Certificate *x509.Certificate
	HTTP        *http.Client
	Now         func() time.Time
}

// NewSAML returns a connector for the Web Browser SSO profile. Requests are signed and use the
// HTTP-Redirect binding; responses use HTTP-POST and may be encrypted.
func NewSAML(cfg SAMLConfig) Connector {
	p := &serviceProvider{cfg: cfg}
	p.metadata.value = &Metadata{EntityID: cfg.EntityID, SSOURL: cfg.SSOURL, Certificates: cfg.Certificates}
	return p
}

type serviceProvider struct {
	cfg      SAMLConfig
	metadata cached[Metadata]
	parsing  sync.Mutex // anyone can submit a large response, so only one at a time takes CPU and memory
}

// NewSAMLKey returns a private key (PKCS #1) and a self-signed certificate for signing requests and
// decrypting assertions. It is RSA because providers encrypt to nothing else.
func NewSAMLKey(name string, now time.Time) (key, certificate []byte, err error) {
	private, err := rsa.GenerateKey(rand.Reader, 3072)
	if err != nil {
		return nil, nil, err
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: now.Add(-time.Hour), NotAfter: now.AddDate(20, 0, 0),
		KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment,
	}
	certificate, err = x509.CreateCertificate(rand.Reader, template, template, &private.PublicKey, private)
	return x509.MarshalPKCS1PrivateKey(private), certificate, err
}

func (p *serviceProvider) fetchMetadata(ctx context.Context) (*Metadata, error) {
	return FetchMetadata(ctx, p.cfg.HTTP, p.cfg.MetadataURL, p.cfg.EntityID)
}

func (p *serviceProvider) currentMetadata(ctx context.Context, maxAge time.Duration) *Metadata {
	if p.cfg.MetadataURL == "" {
		return p.metadata.value
	}
	m, _ := p.metadata.get(ctx, p.cfg.Now, maxAge, p.fetchMetadata) // there is always a value
	return m
}

func (p *serviceProvider) configureLibrary(m *Metadata, r Request) *saml.ServiceProvider {
	var role saml.IDPSSODescriptor
	for _, der := range m.Certificates {
		key := saml.KeyDescriptor{Use: "signing"}
		key.KeyInfo.X509Data.X509Certificates = []saml.X509Certificate{{Data: base64.StdEncoding.EncodeToString(der)}}
		role.KeyDescriptors = append(role.KeyDescriptors, key)
	}
	sp := &saml.ServiceProvider{
		EntityID: p.cfg.Audience, Key: p.cfg.Key, Certificate: p.cfg.Certificate, SignatureMethod: dsig.RSASHA256SignatureMethod,
		IDPMetadata:       &saml.EntityDescriptor{EntityID: m.EntityID, IDPSSODescriptors: []saml.IDPSSODescriptor{role}},
		AuthnNameIDFormat: saml.UnspecifiedNameIDFormat, Clock: dsig.NewFakeClockAt(p.cfg.Now()),
		RejectSHA1Signatures: true, RequireSignedResponseForCBC: true, ValidateUnknownConditions: refuseUnknownConditions,
		MaxClockSkew: libraryTolerance, MaxIssueDelay: libraryTolerance,
	}
	if p.cfg.NameIDFormat == FormatPersistent {
		sp.AuthnNameIDFormat = saml.PersistentNameIDFormat
	}
	if consumer, err := url.Parse(r.ReturnURL); err == nil {
		sp.AcsURL = *consumer
	}
	return sp
}

// refuseUnknownConditions takes the place of RejectUnknownConditions, which also refuses OneTimeUse unless
// the library has a replay cache. None is needed, because an assertion answers one request, which ends with it.
func refuseUnknownConditions(a *saml.Assertion) error {
	return fmt.Errorf("the assertion has the unknown condition %q", a.Conditions.UnknownConditions[0].Local)
}

// AuthorizationURL implements Connector.
func (p *serviceProvider) AuthorizationURL(ctx context.Context, r Request) (string, error) {
	m := p.currentMetadata(ctx, refreshInterval)
	sp := p.configureLibrary(m, r)
	request, err := sp.MakeAuthenticationRequest(m.SSOURL, saml.HTTPRedirectBinding, saml.HTTPPostBinding)
	if err != nil {
		return "", fmt.Errorf("sso: create the SAML request: %w", err)
	}
	request.ID = r.Nonce
	target, err := request.Redirect(r.State, sp)
	if err != nil {
		return "", fmt.Errorf("sso: sign the SAML request: %w", err)
	}
	return target.String(), nil
}

// Verify implements Connector.
func (p *serviceProvider) Verify(ctx context.Context, r Request, response url.Values) (User, error) {
	document, err := samlpost.Decode(response.Get("SAMLResponse"))
	if err != nil {
		return User{}, newError(Malformed, "", "%v", err)
	}
	assertion, err := p.parseResponse(p.currentMetadata(ctx, refreshInterval), r, document)
	if errors.Is(err, saml.ErrUntrustedCertificate) || errors.Is(err, saml.ErrInvalidSignature) {
		if p.cfg.MetadataURL != "" {
			assertion, err = p.parseResponse(p.currentMetadata(ctx, rolloverInterval), r, document)
		}
	}
	if err != nil {
		return User{}, p.explainResponseError(err, r)
	}
	if err := (validityCheck{p.cfg.Now(), p.cfg.ClockTolerance}).checkAssertion(assertion); err != nil {
		return User{}, err
	}
	// The NameID is optional (SAML Core §2.4.1), and AD FS omits it.
	claims, nameID := readAttributes(assertion), cmp.Or(assertion.Subject.NameID, &saml.NameID{})
	claims[NameIDClaim] = []string{strings.TrimSpace(nameID.Value)}
	subjectClaim := cmp.Or(p.cfg.Claims.Subject, claims.ChooseSAMLSubject())
	if nameID.Format == string(saml.TransientNameIDFormat) && subjectClaim == NameIDClaim {
		return User{Claims: claims}, newError(Claims, "configure a persistent NameID at the provider, or set --claim subject=NAME (claims.subject) to a permanent attribute",
			"the NameID is transient, so it changes at every sign-in")
	}
	if nameID.Value == "" && subjectClaim == NameIDClaim {
		return User{Claims: claims}, newError(Claims, "configure the provider to send a NameID, or set --claim subject=NAME (claims.subject) to a permanent attribute",
			"the assertion has no NameID")
	}
	u, err := claims.readUser(p.cfg.Rules, subjectClaim)
	if u.Email == "" && p.cfg.Claims.Email == "" && strings.Contains(nameID.Value, "@") {
		u.Email = claims.lookUp(NameIDClaim)
	}
	return u, err
}

func (p *serviceProvider) parseResponse(m *Metadata, r Request, document []byte) (*saml.Assertion, error) {
	p.parsing.Lock()
	defer p.parsing.Unlock()
	sp := p.configureLibrary(m, r)
	assertion, err := sp.ParseXMLResponse(document, []string{r.Nonce}, sp.AcsURL)
	if invalid := new(saml.InvalidResponseError); errors.As(err, &invalid) {
		err = invalid.PrivateErr
	}
	return assertion, err
}

func readAttributes(assertion *saml.Assertion) ClaimSet {
	claims := ClaimSet{}
	for _, statement := range assertion.AttributeStatements {
		for _, attribute := range statement.Attributes {
			for _, value := range attribute.Values {
				if value.NameID != nil { // eduPersonTargetedID
					value.Value = value.NameID.Value
				}
				claims[attribute.Name] = append(claims[attribute.Name], strings.TrimSpace(value.Value))
			}
		}
	}
	return claims
}

func (p *serviceProvider) explainResponseError(err error, r Request) error {
	const reimport = "import the provider's current metadata; it must sign the response or the assertion, with SHA-256 or stronger"
	if errors.As(err, new(saml.ErrBadStatus)) {
		return newError(Denied, "check that the user is assigned to the application, and read the provider's log; if it cannot issue a persistent NameID, set saml.nameIdFormat to unspecified", "status %v", err)
	}
	switch text := err.Error(); { // the library's sentinels for these have other causes too
	case strings.Contains(text, "tripledes"):
		return newError(Malformed, "configure the provider to encrypt with AES, or not to encrypt", "%v", err)
	case strings.Contains(text, "CBC"):
		return newError(Signature, "the provider must sign the response too, or encrypt with AES-GCM", "%v", err)
	}
	for _, kind := range []struct {
		err    error
		reason Reason
		hint   string
	}{
		{saml.ErrDecryptionFailed, Malformed, "give the provider the current service provider metadata"},
		{saml.ErrUntrustedCertificate, Signature, reimport},
		{saml.ErrCertificateNotValidNow, Signature, reimport},
		{saml.ErrInvalidSignature, Signature, reimport},
		{saml.ErrExpired, Expired, clockHint},
		{saml.ErrNotYetValid, Expired, clockHint},
		{saml.ErrIssuerMismatch, Issuer, "import the provider's current metadata"},
		{saml.ErrAudienceMismatch, Audience, "set the audience (entity ID) at the provider to " + p.cfg.Audience},
		{saml.ErrDestinationMismatch, Audience, "set the assertion consumer URL at the provider to " + r.ReturnURL},
		{saml.ErrRequestIDMismatch, Unsolicited, "start the sign-in from Sotto"},
	} {
		if errors.Is(err, kind.err) {
			return newError(kind.reason, kind.hint, "%v", err)
		}
	}
	if strings.Contains(err.Error(), "signature element not present") { // the library exports no sentinel for it
		return newError(Signature, reimport, "neither the response nor the assertion is signed")
	}
	return newError(Malformed, "", "%v", err)
}

// Diagnose implements Connector.
func (p *serviceProvider) Diagnose(ctx context.Context, requests []Request) (checks []wire.ProviderCheck) {
	if p.cfg.MetadataURL != "" {
		if _, err := p.fetchMetadata(ctx); err != nil {
			return []wire.ProviderCheck{Failed("metadata", err)}
		}
	}
	m := p.currentMetadata(ctx, refreshInterval)
	checks = append(checks, Passed("metadata", "%s signs users in at %s", m.EntityID, m.SSOURL), checkCertificates(m.Certificates, p.cfg.Now()))
	return append(checks, probeAuthorization(ctx, p, p.cfg.HTTP, p.cfg.Now, requests, "register the service provider metadata at the provider")...)
}

func checkCertificates(certificates [][]byte, now time.Time) wire.ProviderCheck {
	const hint = "renew the signing certificate at the provider and import its metadata again"
	var expires time.Time
	for _, der := range certificates {
		if c, err := x509.ParseCertificate(der); err == nil && !c.NotBefore.After(now) && c.NotAfter.After(expires) {
			expires = c.NotAfter
		}
	}
	switch {
	case expires.Before(now):
		return Failed("certificate", newError(Signature, hint, "every signing certificate is expired or not yet valid"))
	case expires.Before(now.AddDate(0, 0, 30)):
		return Warning("certificate", hint, "the signing certificate expires on %s", expires.Format(time.DateOnly))
	}
	return Passed("certificate", "the signing certificate is valid until %s", expires.Format(time.DateOnly))
}

// DescribeServiceProvider returns the metadata that a provider's administrator imports.
func DescribeServiceProvider(entityID string, certificate []byte, consumers []string) string {
	escape := func(text string) string {
		var out strings.Builder
		_ = xml.EscapeText(&out, []byte(text)) // a builder accepts everything
		return out.String()
	}
	var out strings.Builder
	fmt.Fprintf(&out, `%s<EntityDescriptor xmlns="%s" entityID="%s">
  <SPSSODescriptor AuthnRequestsSigned="true" WantAssertionsSigned="true" protocolSupportEnumeration="%s">
`, xml.Header, metadataNamespace, escape(entityID), samlProtocol)
	for _, use := range []string{"signing", "encryption"} {
		fmt.Fprintf(&out, `    <KeyDescriptor use="%s">
      <KeyInfo xmlns="http://www.w3.org/2000/09/xmldsig#"><X509Data><X509Certificate>%s</X509Certificate></X509Data></KeyInfo>
    </KeyDescriptor>
`, use, base64.StdEncoding.EncodeToString(certificate))
	}
	fmt.Fprintf(&out, "    <NameIDFormat>%s</NameIDFormat>\n", saml.PersistentNameIDFormat)
	for i, consumer := range consumers {
		fmt.Fprintf(&out, "    <AssertionConsumerService Binding=\"%s\" Location=\"%s\" index=\"%d\"/>\n", saml.HTTPPostBinding, escape(consumer), i)
	}
	return out.String() + "  </SPSSODescriptor>\n</EntityDescriptor>\n"
}
