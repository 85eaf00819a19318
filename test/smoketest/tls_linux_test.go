package smoketest

import (
	"bytes"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// expectModernTLS checks that an HTTP port accepts TLS 1.2 and 1.3, only with AEAD suites, and serves
// nothing without TLS.
func expectModernTLS(t *testing.T, address string) {
	t.Helper()
	var aead, others []uint16
	for _, s := range slices.Concat(tls.CipherSuites(), tls.InsecureCipherSuites()) {
		if strings.HasPrefix(s.Name, "TLS_ECDHE") && (strings.Contains(s.Name, "GCM") || strings.Contains(s.Name, "POLY1305")) {
			aead = append(aead, s.ID)
		} else {
			others = append(others, s.ID)
		}
	}
	for _, c := range []struct {
		name       string
		version    uint16
		suites     []uint16
		isAccepted bool
	}{
		{"TLS 1.3", tls.VersionTLS13, nil, true},
		{"TLS 1.2 with AEAD", tls.VersionTLS12, aead, true},
		{"TLS 1.2 with other suites", tls.VersionTLS12, others, false},
		{"TLS 1.1", tls.VersionTLS11, others, false},
		{"TLS 1.0", tls.VersionTLS10, others, false},
	} {
		conn, err := tls.Dial("tcp", address, &tls.Config{InsecureSkipVerify: true, MinVersion: c.version, MaxVersion: c.version, CipherSuites: c.suites})
		if err == nil {
			_ = conn.Close()
		}
		if (err == nil) != c.isAccepted || err != nil && !strings.Contains(err.Error(), "remote error") {
			t.Errorf("%s, %s: got error %v, want acceptance %t", address, c.name, err, c.isAccepted)
		}
	}
	if response, err := new(http.Transport).RoundTrip(must.Get(http.NewRequest(http.MethodGet, "http://"+address+"/", nil))(t)); err == nil {
		defer response.Body.Close()
		if response.StatusCode != http.StatusBadRequest {
			t.Errorf("%s answers plain HTTP with %s", address, response.Status)
		}
	}
}

// With sslmode=verify-full, a server that refuses TLS is sent nothing else. With prefer it gets the
// startup message in plaintext.
func TestDatabaseTLSDoesNotFallBack(t *testing.T) {
	t.Parallel()
	const sslRequest, user = "\x00\x00\x00\x08\x04\xd2\x16\x2f", "sotto_core"
	for mode, wantsPlaintext := range map[string]bool{"verify-full": false, "prefer": true} {
		listener := must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
		defer listener.Close()
		cluster := lab.Start(t, lab.Config{Manual: true, TOML: baseTOML + fmt.Sprintf("store.database = 'postgres://%s@%s/sotto?sslmode=%s'", user, listener.Addr(), mode)})
		server := lab.StartProcess(t, nil, lab.Command(t, "serve", "--config", cluster.Nodes[0].ConfigFile))
		var received []byte
		for range 2 { // a client falls back on its second connection
			must.Succeed(t, listener.(*net.TCPListener).SetDeadline(time.Now().Add(must.Timeout)))
			conn := must.Get(listener.Accept())(t)
			message := make([]byte, 1024)
			n := must.Get(io.ReadAtLeast(conn, message, len(sslRequest)))(t)
			if received = append(received, message[:n]...); string(message[:n]) == sslRequest {
				must.Get(io.WriteString(conn, "N"))(t)
				rest, _ := io.ReadAll(conn) // the client may reset the connection
				received = append(received, rest...)
			}
			must.Succeed(t, conn.Close())
		}
		server.Kill()
		if !bytes.HasPrefix(received, []byte(sslRequest)) || bytes.Contains(received, []byte(user)) != wantsPlaintext {
			t.Errorf("sslmode=%s: the server has received %q", mode, received)
		}
	}
}
