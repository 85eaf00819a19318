package channel_test

import (
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/kms/channel"
)

var writeChains = flag.Bool("write-chains", false, "generate the browser's certificate chains again; needs openssl")

const browserTestData = "../../web/src/lib/account/testing"

type chainCase struct {
	Name    string   `json:"name"`
	Trusted bool     `json:"trusted"`
	Chain   [][]byte `json:"chain"`
	Roots   [][]byte `json:"roots"`
}

type chainFile struct {
	Now   time.Time   `json:"now"`
	Cases []chainCase `json:"cases"`
}

func (c chainCase) verify(now time.Time) error {
	roots := x509.NewCertPool()
	for _, der := range c.Roots {
		roots.AppendCertsFromPEM(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	}
	_, err := channel.Trust{Domain: "example.org", Roots: roots}.Certified(c.Chain, now)
	return err
}

// This is one half of a differential test: web/src/lib/account/chains.test.ts holds the browser's
// verifier to the same verdicts.
func TestBrowserChains(t *testing.T) {
	name := filepath.Join(browserTestData, "chains.json")
	if *writeChains {
		generateChains(t, name)
	}
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	var file chainFile
	if err := json.Unmarshal(text, &file); err != nil || len(file.Cases) == 0 {
		t.Fatalf("%d cases: %v", len(file.Cases), err)
	}
	for _, c := range file.Cases {
		err := c.verify(file.Now)
		t.Logf("%s: %v", c.Name, err)
		if (err == nil) != c.Trusted {
			t.Errorf("%s: the file says that trusted is %t", c.Name, c.Trusted)
		}
	}
}

func generateChains(t *testing.T, name string) {
	dir := t.TempDir()
	if err := exec.Command(filepath.Join(browserTestData, "chains.sh"), dir).Run(); err != nil {
		t.Fatal(err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	file := chainFile{Now: time.Now().UTC().Add(time.Hour).Truncate(time.Second)}
	for _, e := range entries {
		c := chainCase{Name: e.Name(), Chain: readPEM(t, dir, e.Name(), "chain.pem"), Roots: readPEM(t, dir, e.Name(), "root.pem")}
		if len(c.Chain) < 2 || len(c.Roots) == 0 {
			t.Fatalf("%s: openssl did not create all certificates", c.Name)
		}
		c.Trusted = c.verify(file.Now) == nil
		file.Cases = append(file.Cases, c)
	}
	text, err := json.MarshalIndent(file, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, append(text, '\n'), 0o644); err != nil {
		t.Fatal(err)
	}
}

func readPEM(t *testing.T, path ...string) (blocks [][]byte) {
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		blocks = append(blocks, block.Bytes)
	}
	return blocks
}
