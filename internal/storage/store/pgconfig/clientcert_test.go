package pgconfig

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// serveHandshakes answers each SSLRequest, and reports how many certificates the client has sent.
func serveHandshakes(t *testing.T, cert tls.Certificate, counts chan<- int) string {
	l := must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			_, _ = io.ReadFull(c, make([]byte, 8))
			_, _ = io.WriteString(c, "S")
			secure := tls.Server(c, &tls.Config{Certificates: []tls.Certificate{cert}, ClientAuth: tls.RequestClientCert})
			_ = secure.Handshake()
			counts <- len(secure.ConnectionState().PeerCertificates)
			_ = c.Close()
		}
	}()
	return l.Addr().String()
}

func TestEveryHostGetsTheClientCertificate(t *testing.T) {
	template := httptest.NewTLSServer(nil)
	template.Close()
	cert, file := template.TLS.Certificates[0], filepath.Join(t.TempDir(), "client.pem")
	must.Succeed(t, os.WriteFile(file, slices.Concat(
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must.Get(x509.MarshalPKCS8PrivateKey(cert.PrivateKey))(t)}),
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Certificate[0]}),
	), 0o600))
	counts := make(chan int, 10)
	url := fmt.Sprintf("postgres://u@%s,%s/d?sslmode=require&sslcert=%s&sslkey=%[3]s", serveHandshakes(t, cert, counts), serveHandshakes(t, cert, counts), file)
	cfg := must.Get(Parse(url, "test"))(t)
	hosts := cfg.SplitHosts()
	RecordSuccessor(hosts[1])
	defer successor.Store("")
	cfg.PreferSuccessor()

	for name, c := range map[string]*pgx.ConnConfig{"first": hosts[0], "second": hosts[1], "successor": cfg.ConnConfig} {
		if _, err := pgx.ConnectConfig(t.Context(), c); err == nil || len(counts) == 0 {
			t.Fatalf("%s: %d handshakes: %v", name, len(counts), err)
		}
		for len(counts) > 0 {
			if <-counts != 1 {
				t.Errorf("%s: no client certificate", name)
			}
		}
	}
}
