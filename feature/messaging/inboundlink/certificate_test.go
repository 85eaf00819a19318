package inboundlink

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/test/lab/must"
)

type handlerTransport struct{ http.Handler }

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w.Result(), nil
}

// The end-to-end tests cover ECDSA.
func TestOnlyChildPresentsRSACertificate(t *testing.T) {
	key, file := must.Get(rsa.GenerateKey(rand.Reader, 2048))(t), filepath.Join(t.TempDir(), "pem")
	template := &x509.Certificate{DNSNames: []string{"meet.example"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour)}
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: must.Get(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))(t)})
	text = append(text, pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})...)
	must.Succeed(t, os.WriteFile(file, text, 0o600))
	log, roots := slog.New(slog.DiscardHandler), x509.NewCertPool()
	roots.AppendCertsFromPEM(text)
	hub := NewHub(Config{Log: log, Certificate: must.Get(tlscert.New(tlscert.Config{Files: tlscert.Files{Cert: file, Key: file}}, log))(t)})

	certificate := must.Get(FetchCertificate(t.Context(), handlerTransport{&hub.child}))(t)
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		client, server := net.Pipe()
		served := make(chan error, 1)
		go func() {
			served <- tls.Server(server, &tls.Config{Certificates: []tls.Certificate{*certificate}}).HandshakeContext(must.Context(t))
		}()
		err := tls.Client(client, &tls.Config{ServerName: "meet.example", RootCAs: roots, MaxVersion: version}).HandshakeContext(must.Context(t))
		must.Succeed(t, err, <-served)
	}
	sign := func(router http.Handler, role string) error {
		message := strings.Repeat(" ", 64) + "TLS 1.3, " + role + " CertificateVerify\x00" + strings.Repeat("h", 32)
		_, err := SignHandshake.Call(t.Context(), handlerTransport{router}, Handshake{Message: []byte(message), Hash: crypto.SHA256})
		return err
	}
	must.Succeed(t, sign(&hub.child, "server"))
	if sign(&hub.remote, "server") == nil {
		t.Error("the appliance signs for a service on another machine")
	}
	if sign(&hub.child, "client") == nil {
		t.Error("the appliance signs a client's handshake")
	}
	if _, err := x509.CreateCertificate(rand.Reader, template, certificate.Leaf, key.Public(), certificate.PrivateKey); err == nil {
		t.Error("the appliance signs a certificate")
	}
}
