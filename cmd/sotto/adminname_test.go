package main

import (
	"crypto/tls"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/tlscert"
)

// The console's host name gets its own certificate, while ctl keeps trusting the self-signed one.
func TestAdminCertificateByName(t *testing.T) {
	const name = "admin.example.org"
	dir := t.TempDir()
	own, err := tlscert.New(tlscert.Config{Dir: dir, Names: []string{name}}, discard())
	if err != nil {
		t.Fatal(err)
	}
	r := start(t, t.TempDir(), strings.Replace(anyPorts, "[server]\n", fmt.Sprintf("[server]\nadmin_url = %q\nadmin_cert_file = %q\nadmin_key_file = %q\n",
		"https://"+name, tlscert.CertFile(dir), filepath.Join(dir, "key.pem")), 1))
	conn, err := tls.Dial("tcp", strings.TrimPrefix(r.Admin, "https://"), &tls.Config{ServerName: name, InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if got := conn.ConnectionState().PeerCertificates[0]; !got.Equal(own.Leaf()) {
		t.Errorf("the certificate is for %v", tlscert.Names(got))
	}
	if exit, _, problem := r.ctl(t, "admin-tokens"); exit != 0 {
		t.Error(problem)
	}
}
