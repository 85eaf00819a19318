package kmsserver

import (
	"crypto/x509"
	"encoding/pem"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/kms/channel"
)

func TestPeerPoolOmitsAppliances(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	_, err := tlscert.New(tlscert.Config{Dir: dir}, slog.New(slog.DiscardHandler))
	check(err)
	appliance, err := os.ReadFile(tlscert.CertFile(dir))
	check(err)
	chain, _, err := channel.SelfSigned("example.org", time.Now(), time.Now().Add(time.Hour))
	check(err)
	service, file := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: chain[0]}), filepath.Join(dir, "peers.pem")
	check(os.WriteFile(file, append(appliance, service...), 0o600))
	got, err := certfile.LoadPeerPool(file)
	check(err)
	if want := x509.NewCertPool(); !want.AppendCertsFromPEM(service) || !got.Equal(want) {
		t.Error("the pool must hold the certificate of the service, and not that of the appliance")
	}
}
