package tlscert

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// issueChain returns a leaf, its intermediate and its root.
func issueChain(t *testing.T, name string) (chain []*x509.Certificate) {
	var issuerKey ed25519.PrivateKey
	for _, role := range []string{"root", "intermediate", "leaf"} {
		public, key, err := ed25519.GenerateKey(nil)
		must.Succeed(t, err)
		template := &x509.Certificate{
			Subject: pkix.Name{CommonName: name + " " + role}, NotAfter: time.Now().Add(time.Hour), IsCA: role != "leaf", BasicConstraintsValid: true,
		}
		issuer := template
		if chain == nil {
			issuerKey = key
		} else {
			issuer = chain[0]
		}
		der := must.Get(x509.CreateCertificate(rand.Reader, template, issuer, public, issuerKey))(t)
		chain, issuerKey = slices.Insert(chain, 0, must.Get(x509.ParseCertificate(der))(t)), key
	}
	return chain
}

func TestOnlyRootsOfTheSystemCompleteAChain(t *testing.T) {
	dir := os.Getenv("SOTTO_TEST_ROOTS")
	if dir == "" { // a process loads the system's roots only once
		dir = t.TempDir()
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), "SOTTO_TEST_ROOTS="+dir, "SSL_CERT_DIR="+dir)
		if out, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	const leaf, intermediate, root = 0, 1, 2
	installed := map[string][]int{
		"nothing": {}, "root": {root}, "leaf": {leaf}, "intermediate": {intermediate},
		"leaf and root": {leaf, root}, "intermediate and root": {intermediate, root}, "all": {leaf, intermediate, root},
	}
	chains := map[string][]*x509.Certificate{}
	for name, positions := range installed {
		chains[name] = issueChain(t, name)
		for _, i := range positions {
			c := chains[name][i]
			must.Succeed(t, os.WriteFile(filepath.Join(dir, c.Subject.CommonName), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}), 0o600))
		}
	}
	for name, chain := range chains {
		served := &tls.Certificate{Leaf: chain[leaf]}
		for last, c := range chain {
			served.Certificate = append(served.Certificate, c.Raw)
			isComplete := last == root || last == intermediate && slices.Contains(installed[name], root)
			if problem := CheckChain(served, time.Now()); (problem == nil) != isComplete {
				t.Errorf("%s installed, %d served: the problem is %v", name, last+1, problem)
			}
		}
	}
}
