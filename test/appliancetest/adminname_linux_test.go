package appliancetest

import (
	"crypto/tls"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The console's host name gets its own certificate, while ctl keeps trusting the self-signed one.
func TestAdminCertificateByName(t *testing.T) {
	suite.Require(t, suite.Appliance)
	t.Parallel()
	const name = "admin.example.org"
	dir := t.TempDir()
	own, err := tlscert.New(tlscert.Config{Dir: dir, Names: []string{name}}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	r := appliancelab.Start(t, lab.Config{TOML: fmt.Sprintf("[server]\nadmin_url = %q\nadmin_cert_file = %q\nadmin_key_file = %q\n",
		"https://"+name, tlscert.CertFile(dir), filepath.Join(dir, "key.pem"))})
	conn, err := tls.Dial("tcp", strings.TrimPrefix(r.AdminURL, "https://"), &tls.Config{ServerName: name, InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if got := conn.ConnectionState().PeerCertificates[0]; !got.Equal(own.Leaf()) {
		t.Errorf("the certificate is for %v", tlscert.Names(got))
	}
	if exit, _, problem := r.RunCtl(t, "admin-tokens"); exit != 0 {
		t.Error(problem)
	}
}
