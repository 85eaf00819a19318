package relaycluster

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func issueCertificate(t *testing.T, source, name string, age time.Duration) []byte {
	_, key, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{DNSNames: []string{name}, NotBefore: time.Now().Add(-age), NotAfter: time.Now().Add(time.Hour)}
	return slices.Concat([]byte(sourcePrefix+source+"\n"),
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: must.Get(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))(t)}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must.Get(x509.MarshalPKCS8PrivateKey(key))(t)}))
}

func TestCertificateFollowsItsSource(t *testing.T) {
	file := CertificateFile(t.TempDir())
	for _, c := range []struct {
		source, name string
		age          time.Duration
		isTaken      bool
	}{
		{"first", "a.example", time.Hour, true},
		{"first", "b.example", 2 * time.Hour, true},
		{"second", "c.example", 0, false},
		{"second", "b.example", 3 * time.Hour, false},
		{"second", "b.example", time.Hour, true},
	} {
		text := issueCertificate(t, c.source, c.name, c.age)
		must.Succeed(t, updateCertificate(file, text))
		if bytes.Equal(must.Get(os.ReadFile(file))(t), text) != c.isTaken {
			t.Errorf("%+v", c)
		}
	}
	if updateCertificate(file, []byte(sourcePrefix+"second\ndamaged")) == nil {
		t.Error("a damaged certificate was taken")
	}
}

func TestLeaveDeletesTheSharedKey(t *testing.T) {
	dir := t.TempDir()
	must.Succeed(t, saveCertificate(CertificateFile(dir), issueCertificate(t, "first", "a.example", 0)))
	must.Get(Leave(t.Context(), dir))(t)
	if _, err := os.Stat(CertificateFile(dir)); err == nil {
		t.Error("the key is still there")
	}
}
