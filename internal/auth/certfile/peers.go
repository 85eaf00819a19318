package certfile

import (
	"crypto/x509"
	"fmt"
	"slices"
)

// applianceOrganization is in the subject of an appliance's self-signed HTTPS certificate.
const applianceOrganization = "Sotto, self-signed"

// LoadPeerPool returns the trust roots for the KMSes and identity services of other installations.
// It omits the self-signed HTTPS certificates of appliances, which the file holds for TLS: those of
// 1.0.0 are CA certificates, so an appliance could otherwise certify a service of any domain.
func LoadPeerPool(file string) (*x509.CertPool, error) {
	all, err := Load(file)
	if err != nil {
		return nil, err
	}
	roots, parsed := x509.NewCertPool(), false
	for _, der := range all {
		certificate, err := x509.ParseCertificate(der)
		if err != nil { // as in LoadPool, one unsupported certificate does not invalidate a bundle
			continue
		}
		if parsed = true; !slices.Contains(certificate.Subject.Organization, applianceOrganization) {
			roots.AddCert(certificate)
		}
	}
	if !parsed {
		return nil, fmt.Errorf("%s: no PEM certificate found", file)
	}
	return roots, nil
}
