package providers

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/sso"
)

// normalizeProviderSettings validates what needs no database, imports SAML metadata, and returns the issuer.
func normalizeProviderSettings(ctx context.Context, s *wire.ProviderSettings, firstOrganisation bool) (issuer string, err error) {
	if s.Name, err = input.ParseName(s.Name); err != nil {
		return "", fmt.Errorf("name: %w", err)
	}
	for i, domain := range s.MailDomains {
		if s.MailDomains[i] = strings.ToLower(strings.TrimPrefix(strings.TrimSpace(domain), "@")); !input.IsDomain(s.MailDomains[i]) {
			return "", fmt.Errorf("mailDomains: %q is not a domain name", domain)
		}
	}
	slices.Sort(s.MailDomains)
	s.MailDomains = slices.Compact(s.MailDomains)
	var origins []string
	for _, origin := range s.Origins {
		if origin, err = normalizeWebOrigin(origin); err != nil {
			return "", fmt.Errorf("origins: %w", err)
		} else if !slices.Contains(origins, origin) {
			origins = append(origins, origin)
		}
	}
	s.Origins = origins
	for _, m := range s.Mappings {
		if m.Group == "" && m.Role == "" {
			return "", fmt.Errorf("mappings: %q maps to neither a group nor a role", m.Value)
		}
		if _, err := policy.ParseRoles([]string{m.Role}); m.Role != "" && err != nil {
			return "", fmt.Errorf("mappings: %w", err)
		}
	}
	client, err := sso.NewHTTPClient(*s, firstOrganisation)
	switch {
	case err != nil:
		return "", err
	case len(s.Origins) == 0 || len(s.MailDomains) == 0:
		return "", errors.New("want at least one origin and one mail domain")
	case (s.OIDC == nil) == (s.SAML == nil):
		return "", errors.New("want either oidc or saml")
	case s.OIDC != nil:
		err = normalizeOIDCSettings(s.OIDC)
		return s.OIDC.Issuer, err
	}
	err = importSAMLMetadata(ctx, client, s.SAML)
	return s.SAML.EntityID, err
}

// normalizeWebOrigin returns an origin as browsers serialize it (RFC 6454 §6.2).
func normalizeWebOrigin(text string) (string, error) {
	origin := strings.ToLower(strings.TrimSuffix(strings.TrimSpace(text), "/"))
	u, err := url.Parse(origin)
	if err != nil || len(origin) > 256 || sso.CheckBrowserURL(origin) != nil || origin != u.Scheme+"://"+u.Host {
		return "", fmt.Errorf("%q: want https://host or https://host:port, without a path", text)
	}
	if u.Scheme == "https" {
		origin = strings.TrimSuffix(origin, ":443")
	}
	return origin, nil
}

func normalizeOIDCSettings(s *wire.OIDCSettings) error {
	s.Issuer = strings.TrimSuffix(strings.TrimSpace(s.Issuer), "/.well-known/openid-configuration")
	s.ClientID, s.ClientSecret = strings.TrimSpace(s.ClientID), strings.TrimSpace(s.ClientSecret)
	if !strings.HasPrefix(s.Issuer, "https://") || strings.Contains(s.Issuer, "?") || sso.CheckBrowserURL(s.Issuer) != nil {
		return errors.New("oidc.issuer: want an https URL without a query")
	}
	s.Scopes = slices.DeleteFunc(strings.Fields(strings.Join(s.Scopes, " ")), func(scope string) bool {
		return scope == "openid" || scope == "email" || scope == "profile"
	})
	return nil
}

func importSAMLMetadata(ctx context.Context, client *http.Client, s *wire.SAMLSettings) (err error) {
	if s.ConsumerBase != "" {
		if s.ConsumerBase, err = normalizeWebOrigin(s.ConsumerBase); err != nil {
			return fmt.Errorf("saml.consumerBase: %w", err)
		}
	}
	if s.MetadataURL != "" && (!strings.HasPrefix(s.MetadataURL, "https://") || sso.CheckBrowserURL(s.MetadataURL) != nil) {
		return errors.New("saml.metadataUrl: want an https URL")
	}
	m := &sso.Metadata{EntityID: s.EntityID, SSOURL: s.SSOURL, Certificates: s.Certificates}
	switch {
	case len(s.Metadata) > 0:
		m, err = sso.ParseMetadata(s.Metadata, s.EntityID)
	case s.MetadataURL != "" && len(s.Certificates) == 0: // with certificates, an update also works during an outage
		m, err = sso.FetchMetadata(ctx, client, s.MetadataURL, s.EntityID)
	default:
		err = m.Check()
	}
	if err != nil {
		return fmt.Errorf("saml: %w", err)
	}
	s.Metadata, s.EntityID, s.SSOURL, s.Certificates = nil, m.EntityID, m.SSOURL, m.Certificates
	return nil
}
