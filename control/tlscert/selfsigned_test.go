package tlscert

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"log/slog"
	"net/netip"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func verifyUnder(root, leaf *x509.Certificate, name string) error {
	roots := x509.NewCertPool()
	roots.AddCert(root)
	_, err := leaf.Verify(x509.VerifyOptions{Roots: roots, DNSName: name})
	return err
}

func TestSelfSignedCertifiesNoOtherHost(t *testing.T) {
	dir := t.TempDir()
	source := must.Get(New(Config{Dir: dir}, slog.New(slog.DiscardHandler)))(t)
	key := must.Get(loadKey(keyFile(dir)))(t)
	for _, own := range []*x509.Certificate{source.Leaf(), must.Get(source.findCertificate(netip.MustParseAddr("198.18.77.5")))(t).Leaf} {
		must.Succeed(t, verifyUnder(own, own, "localhost"))
		other := &x509.Certificate{Subject: pkix.Name{CommonName: "other"}, DNSNames: []string{"other.example"}, NotAfter: own.NotAfter}
		der := must.Get(x509.CreateCertificate(rand.Reader, other, own, key.Public(), key))(t)
		if verifyUnder(own, must.Get(x509.ParseCertificate(der))(t), "other.example") == nil {
			t.Errorf("%s certifies another host", own.Subject)
		}
	}
}

func TestUpgradeKeepsCACertificate(t *testing.T) {
	cfg, log := Config{Dir: t.TempDir()}, slog.New(slog.DiscardHandler)
	template := must.Get(New(cfg, log))(t).Leaf()
	template.IsCA, template.KeyUsage = true, template.KeyUsage|x509.KeyUsageCertSign
	key := must.Get(loadKey(keyFile(cfg.Dir)))(t)
	der := must.Get(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))(t)
	must.Succeed(t, writeFile(CertFile(cfg.Dir), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o644))

	source, copied := must.Get(New(cfg, log))(t), must.Get(x509.ParseCertificate(der))(t)
	if !source.Leaf().Equal(copied) {
		t.Error("the certificate was replaced")
	}
	must.Succeed(t, verifyUnder(copied, must.Get(source.findCertificate(netip.MustParseAddr("198.18.77.5")))(t).Leaf, "198.18.77.5"))
}
