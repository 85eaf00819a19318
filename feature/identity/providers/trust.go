package providers

import (
	"bytes"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// fetchesCertificates reports whether settings, before they are normalized, take the SAML certificates
// from the metadata URL and not from the administrator.
func fetchesCertificates(s wire.ProviderSettings) bool {
	return s.SAML != nil && s.SAML.MetadataURL != "" && len(s.SAML.Metadata)+len(s.SAML.Certificates) == 0
}

// widensTrust reports whether the provider can sign someone in to a linked account whom old would
// have refused. The settings that choose the account of a new link do not count, because such a link
// needs its own confirmation.
func (p providerRow) widensTrust(old providerRow, fetchedCertificates bool) bool {
	now, was := p.settings, old.settings
	switch {
	case old.revision == 0, p.issuer != old.issuer, now.Claims.Subject != was.Claims.Subject,
		now.CACertificates != was.CACertificates, now.TrustSecondFactor && !was.TrustSecondFactor,
		*now.AllowAddressSubject && !*was.AllowAddressSubject:
		return true
	case now.OIDC != nil:
		return now.OIDC.ClientID != was.OIDC.ClientID
	case now.SAML.MetadataURL != was.SAML.MetadataURL, now.SAML.ConsumerBase != was.SAML.ConsumerBase, now.SAML.NameIDFormat != was.SAML.NameIDFormat:
		return true
	case fetchedCertificates:
		return false
	}
	return now.SAML.SSOURL != was.SAML.SSOURL || slices.ContainsFunc(now.SAML.Certificates, func(certificate []byte) bool {
		return !slices.ContainsFunc(was.SAML.Certificates, func(known []byte) bool { return bytes.Equal(known, certificate) })
	})
}

// recordTrustChange gives a provider a new confirmation code if it trusts more or less than old.
func recordTrustChange(tx *store.Tx, p, old providerRow, fetchedCertificates bool, now time.Time) error {
	switch {
	case p.widensTrust(old, fetchedCertificates):
		return provenance.RecordProviderChange(tx, p.id, now)
	case old.widensTrust(p, false):
		return provenance.RecordProviderRestriction(tx, p.id)
	}
	return nil
}

// describeLink returns the link between an account and the authenticated user.
func (m accountMapper) describeLink(account string) provenance.Link {
	return provenance.Link{Account: account, Provider: m.provider.id, Issuer: m.provider.issuer, Subject: m.user.Subject}
}
