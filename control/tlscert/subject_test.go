package tlscert

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestNodeTrustsTwoSelfSignedCertificates(t *testing.T) {
	suite.RequireTool(t, "node")
	var bundle []byte
	args := []string{"--input-type=module", "--eval", "for (const url of process.argv.slice(1)) await fetch(url)"}
	for range 2 {
		dir := t.TempDir()
		server := httptest.NewUnstartedServer(http.NotFoundHandler())
		server.TLS = &tls.Config{Certificates: []tls.Certificate{*open(t, Config{Dir: dir}).current.Load()}}
		server.StartTLS()
		defer server.Close()
		bundle, args = append(bundle, must.Get(os.ReadFile(CertFile(dir)))(t)...), append(args, server.URL)
	}
	roots := filepath.Join(t.TempDir(), "roots.pem")
	must.Succeed(t, os.WriteFile(roots, bundle, 0o600))
	node := exec.CommandContext(t.Context(), "node", args...)
	node.Env = []string{"NODE_EXTRA_CA_CERTS=" + roots}
	if output, err := node.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, output)
	}
}

func TestPinnedCertificatesKeepWorking(t *testing.T) {
	for _, isCA := range []bool{false, true} {
		dir := t.TempDir()
		key := must.Get(loadKey(keyFile(dir)))(t)
		template := &x509.Certificate{
			Subject: pkix.Name{CommonName: "Sotto", Organization: []string{"Sotto, self-signed"}}, DNSNames: []string{"localhost"},
			NotBefore: start, NotAfter: start.Add(lifetime), BasicConstraintsValid: true, IsCA: isCA,
		}
		der := must.Get(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))(t)
		must.Succeed(t, saveCertificate(CertFile(dir), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
		pinned := x509.NewCertPool()
		pinned.AddCert(must.Get(x509.ParseCertificate(der))(t))
		cfg := Config{Dir: dir, Now: at(start)}
		if isCA { // it also vouches for a successor with a further name
			cfg.Names = []string{"meet.example.org"}
		}
		if _, err := open(t, cfg).Leaf().Verify(x509.VerifyOptions{Roots: pinned, CurrentTime: start}); err != nil {
			t.Errorf("CA %t: %v", isCA, err)
		}
	}
}
