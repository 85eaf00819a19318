package known_test

import (
	"crypto/x509"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/kms/known"
)

func TestCertificateOfFirstStartWithWrongClock(t *testing.T) {
	now := time.Date(2027, 3, 1, 0, 0, 0, 0, time.UTC)
	for _, wrong := range []time.Time{now.AddDate(0, 0, 1), now.AddDate(0, 0, 400), time.Unix(0, 0)} {
		cfg := known.Config{Dir: t.TempDir(), Domain: "example.org", Now: func() time.Time { return wrong }}
		chain, _, err := known.Certificate(cfg)
		if err != nil {
			t.Fatal(err)
		}
		if leaf, err := x509.ParseCertificate(chain[0]); err != nil || now.Before(leaf.NotBefore) || now.After(leaf.NotAfter) {
			t.Errorf("the certificate made at %v is not valid at %v: %v", wrong, now, err)
		}
		cfg.Now = func() time.Time { return now }
		if again, _, err := known.Certificate(cfg); err != nil || string(again[0]) != string(chain[0]) {
			t.Errorf("the certificate made at %v was replaced: %v", wrong, err)
		}
	}
}
