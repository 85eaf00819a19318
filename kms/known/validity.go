package known

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/secretfile"
)

var (
	// validFrom is the start of every self-signed certificate. It does not depend on the clock of the
	// first start, which may be ahead.
	validFrom = time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC)
	// plausibleFrom is a time before which a clock is certainly wrong.
	plausibleFrom = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
)

// chooseValidity returns the validity period of a new self-signed certificate. It includes both the
// given time and, if the clock is behind, the real one.
func chooseValidity(now time.Time) (from, until time.Time) {
	from, until = validFrom, now.Add(selfSigned)
	if now.Add(-skew).Before(from) {
		from = now.Add(-skew)
	}
	if now.Before(plausibleFrom) {
		until = plausibleFrom.Add(selfSigned)
	}
	return from, until
}

// backdateCertificate reissues a generated certificate that is not valid yet, because an earlier
// version dated it by a clock that was ahead. The key stays, and the old file is kept as NAME.replaced.
func backdateCertificate(cfg Config, now time.Time) error {
	pair, err := secretfile.LoadKeyPair(cfg.CertFile, cfg.KeyFile)
	if err != nil {
		return fmt.Errorf("server identity: %w", err)
	}
	old := pair.Leaf
	signer, ok := pair.PrivateKey.(crypto.Signer)
	if !ok || !now.Before(old.NotBefore) || now.Before(plausibleFrom) ||
		old.CheckSignature(old.SignatureAlgorithm, old.RawTBSCertificate, old.Signature) != nil {
		return nil
	}
	template := *old
	template.SerialNumber, template.NotBefore = nil, validFrom // a random serial number
	der, err := x509.CreateCertificate(rand.Reader, &template, &template, signer.Public(), signer)
	if err != nil {
		return fmt.Errorf("server identity: %w", err)
	}
	if err := write(cfg.CertFile+".replaced", "CERTIFICATE", old.Raw); err != nil {
		return err
	}
	return write(cfg.CertFile, "CERTIFICATE", der)
}
