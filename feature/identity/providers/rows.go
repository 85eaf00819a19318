package providers

import (
	"crypto/x509"
	"encoding/base64"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/samlpost"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/feature/identity/sso"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	providerColumns       = `id, organisation, issuer, revision, settings, secret, certificate`
	providerSecretPurpose = "provider secret"
)

var (
	selectProvider          = core.Domain.Query(`SELECT ` + providerColumns + ` FROM id_provider WHERE id = ?`)
	selectProviders         = core.Domain.Query(`SELECT ` + providerColumns + ` FROM id_provider WHERE organisation = ? ORDER BY issuer`)
	selectProvidersByIssuer = core.Domain.Query(`SELECT ` + providerColumns + ` FROM id_provider WHERE id = ? OR issuer = ? LIMIT 2`)
	selectProviderByDomain  = core.Domain.Query(`SELECT ` + providerColumns + ` FROM id_provider WHERE id = (SELECT provider FROM id_provider_domain WHERE organisation = ? AND domain = ?)`)
	upsertProvider          = core.Domain.Query(`INSERT INTO id_provider (` + providerColumns + `) VALUES (?, ?, ?, ?, ?, ?, ?)
		ON CONFLICT (id) DO UPDATE SET issuer = excluded.issuer, revision = excluded.revision, settings = excluded.settings, secret = excluded.secret`)
	deleteProvider = core.Domain.Query(`DELETE FROM id_provider WHERE id = ?`)

	insertProviderDomain  = core.Domain.Query(`INSERT INTO id_provider_domain (organisation, domain, provider) VALUES (?, ?, ?)`)
	deleteProviderDomains = core.Domain.Query(`DELETE FROM id_provider_domain WHERE provider = ?`)
)

var (
	getProviderOrganisation = core.Domain.Query(`SELECT organisation FROM id_provider WHERE id = ?`)
	dropAllProviders        = core.Domain.Query(`DELETE FROM id_provider WHERE organisation = ?`)
)

// providerRow is an identity provider.
type providerRow struct {
	confirmationCode, confirmationBasis string // set by the registry only

	id, organisation, issuer string
	revision                 int64
	settings                 wire.ProviderSettings // without the client secret
	secret                   string                // encrypted
	certificate              []byte
}

func scanProvider(r store.Row) (p providerRow, err error) {
	var settings, certificate string
	if err := r.Scan(&p.id, &p.organisation, &p.issuer, &p.revision, &settings, &p.secret, &certificate); err != nil {
		return p, err
	}
	p.certificate, err = base64.StdEncoding.DecodeString(certificate)
	err = errors.Join(err, core.DecodeJSON(settings, &p.settings))
	completeStoredSettings(&p.settings)
	completeTolerances(&p.settings)
	return p, err
}

func (p providerRow) save(tx *store.Tx) error {
	settings, err := core.EncodeJSON(p.settings)
	if err != nil {
		return err
	}
	if _, err := tx.Exec(upsertProvider, p.id, p.organisation, p.issuer, p.revision, settings, p.secret, base64.StdEncoding.EncodeToString(p.certificate)); err != nil {
		return err
	}
	if _, err := tx.Exec(deleteProviderDomains, p.id); err != nil || !p.settings.Enabled {
		return err
	}
	for _, domain := range p.settings.MailDomains {
		if _, err := tx.Exec(insertProviderDomain, p.organisation, domain, p.id); err != nil {
			return err
		}
	}
	return nil
}

// FindOrganisation returns the organisation of a provider, or store.ErrNone.
func FindOrganisation(tx *store.Tx, provider string) (string, error) {
	return core.QueryOne(tx, getProviderOrganisation, core.ScanText, provider)
}

// DeleteOfOrganisation deletes the providers of an organisation.
func DeleteOfOrganisation(tx *store.Tx, organisation string) error {
	_, err := tx.Exec(dropAllProviders, organisation)
	return err
}

// findProviderByDomain returns the enabled provider of a mail domain, or store.ErrNone.
func findProviderByDomain(tx *store.Tx, organisation, domain string) (providerRow, error) {
	return core.QueryOne(tx, selectProviderByDomain, scanProvider, organisation, domain)
}

func (p providerRow) describeSignIn() wire.SignInProvider {
	out := wire.SignInProvider{Name: p.settings.Name, Protocol: wire.ProtocolOIDC, Issuer: p.issuer, Required: p.settings.Required}
	if p.settings.SAML != nil {
		out.Protocol = wire.ProtocolSAML
	}
	return out
}

// audience is the SAML entity ID of the service provider. It is known before the provider is
// created, because some providers issue their metadata only after they have been given it.
func (p providerRow) audience() string { return "urn:sotto:" + p.organisation }

// returnURL is where the provider sends a browser that came from an origin.
func (p providerRow) returnURL(origin string) string {
	switch saml := p.settings.SAML; {
	case saml == nil:
		return origin + samlpost.CallbackPath
	case saml.ConsumerBase != "":
		return saml.ConsumerBase + samlpost.Path
	}
	return origin + samlpost.Path
}

func (p providerRow) returnURLs() (urls []string) {
	for _, origin := range p.settings.Origins {
		urls = append(urls, p.returnURL(origin))
	}
	return slices.Compact(urls)
}

func (p providerRow) describe() wire.Provider {
	registration := wire.ProviderRegistration{ReturnURLs: p.returnURLs()}
	if p.settings.SAML != nil {
		registration.EntityID = p.audience()
		registration.Metadata = sso.DescribeServiceProvider(p.audience(), p.certificate, registration.ReturnURLs)
	}
	for _, preset := range p.listPresets("en") {
		if preset.ID == p.settings.Preset {
			registration.Steps = preset.Steps
		}
	}
	return wire.Provider{
		ID: p.id, Organisation: p.organisation, Settings: p.settings, Registration: registration,
		ConfirmationCode: p.confirmationCode, ConfirmationBasis: p.confirmationBasis,
	}
}

func (p providerRow) usesGroups() bool {
	return len(p.settings.Mappings) > 0 || len(p.settings.AllowedGroups) > 0
}

var skipRevisions = core.Domain.Query(`UPDATE id_provider SET revision = ?`)

// SkipLostRevisions keeps a connector from before a rewind of the database from matching later settings.
func SkipLostRevisions(tx *store.Tx, now time.Time) error {
	_, err := tx.Exec(skipRevisions, store.Micros(now))
	return err
}

// connectorCache keeps a connector, and with it the provider's published keys, for each provider in
// use.
type connectorCache struct {
	core    *core.Core
	secrets secrets.Wrapper

	entries sync.Map // provider ID to cachedConnector
}

type cachedConnector struct {
	revision int64
	sso.Connector
}

func (c *connectorCache) get(p providerRow) (sso.Connector, error) {
	if entry, ok := c.entries.Load(p.id); ok && entry.(cachedConnector).revision == p.revision {
		return entry.(cachedConnector).Connector, nil
	}
	return c.create(p)
}

// create replaces the connector of a provider.
func (c *connectorCache) create(p providerRow) (sso.Connector, error) {
	secret, err := c.secrets.Unwrap(providerSecretPurpose, p.id, p.secret)
	if err != nil {
		return nil, err
	}
	client, err := sso.NewHTTPClient(p.settings, p.organisation == c.core.Name)
	if err != nil {
		return nil, err
	}
	entry := cachedConnector{revision: p.revision}
	rules := sso.Rules{Claims: p.settings.Claims, MailDomains: p.settings.MailDomains, ClockTolerance: time.Duration(*p.settings.ClockToleranceSeconds) * time.Second}
	if p.settings.OIDC != nil {
		cfg := sso.OIDCConfig{OIDCSettings: *p.settings.OIDC, Rules: rules, Preset: p.settings.Preset, NeedGroups: p.usesGroups(), HTTP: client, Now: c.core.Now}
		cfg.ClientSecret = string(secret)
		entry.Connector = sso.NewOIDC(cfg)
	} else {
		cfg := sso.SAMLConfig{SAMLSettings: *p.settings.SAML, Audience: p.audience(), Rules: rules, HTTP: client, Now: c.core.Now}
		if cfg.Key, err = x509.ParsePKCS1PrivateKey(secret); err != nil {
			return nil, err
		}
		if cfg.Certificate, err = x509.ParseCertificate(p.certificate); err != nil {
			return nil, err
		}
		entry.Connector = sso.NewSAML(cfg)
	}
	c.entries.Store(p.id, entry)
	return entry.Connector, nil
}
