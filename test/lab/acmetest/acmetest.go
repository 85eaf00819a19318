// Package acmetest runs Pebble, the test CA of Let's Encrypt, inside a test process.
//
// Call [Start] and append [CA.TOML] to the server's configuration. Pebble validates challenges for
// real, but asks only this package's DNS server, so no packet leaves the machine.
package acmetest

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/letsencrypt/pebble/v2/ca"
	"github.com/letsencrypt/pebble/v2/db"
	"github.com/letsencrypt/pebble/v2/va"
	"github.com/letsencrypt/pebble/v2/wfe"
	"github.com/miekg/dns"
)

// Config says where the CA validates challenges and what it issues.
type Config struct {
	// Address is the IPv4 address of every name; the default is 127.0.0.1.
	Address netip.Addr
	// TLSPort and HTTPPort replace ports 443 and 80 in validations. With 0, that challenge fails.
	TLSPort, HTTPPort int
	// Lifetime is the validity of certificates; the default is 90 days.
	Lifetime time.Duration
	// EABKeys maps key IDs to base64url MAC keys. If there are any, accounts need one of them.
	EABKeys map[string]string
}

// CA is a running ACME server.
type CA struct {
	// Directory is the URL of the ACME directory.
	Directory string
	// DirectoryRootFile verifies the directory's own HTTPS certificate, which is also valid for
	// example.com.
	DirectoryRootFile string
	// Roots verifies issued certificates. RootFile holds the same root as PEM.
	Roots    *x509.CertPool
	RootFile string
	// Unavailable makes the CA answer every request with status 503.
	Unavailable atomic.Bool
	// RenewNow makes the renewal information (RFC 9773) of every certificate name a past window.
	RenewNow atomic.Bool

	requests, orders atomic.Int64
}

// Pebble reads these settings only from the environment.
var configurePebble = sync.OnceFunc(func() {
	for name, value := range map[string]string{"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_AUTHZREUSE": "0", "PEBBLE_WFE_NONCEREJECT": "0"} {
		_ = os.Setenv(name, value) // fails only for an invalid name
	}
})

// Start runs a CA on loopback until the test ends. Users other than the test's can read its files.
func Start(t testing.TB, cfg Config) *CA {
	t.Helper()
	configurePebble()
	logger, store := log.New(io.Discard, "", 0), db.NewMemoryStore()
	for id, key := range cfg.EABKeys {
		if err := store.AddExternalAccountKeyByID(id, key); err != nil {
			t.Fatal(err)
		}
	}
	authority := ca.New(logger, store, "", "ecdsa", 0, 1, map[string]ca.Profile{"default": {ValidityPeriod: uint64(cfg.Lifetime.Seconds())}})
	resolver := startResolver(t, cmp.Or(cfg.Address, netip.AddrFrom4([4]byte{127, 0, 0, 1})))
	validator := va.New(logger, cfg.HTTPPort, cfg.TLSPort, false, resolver, store)
	frontend := wfe.New(logger, store, validator, authority, []string{"pebble.test"}, false, len(cfg.EABKeys) > 0, 0, 0)
	c, handler := &CA{Roots: x509.NewCertPool()}, frontend.Handler()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c.requests.Add(1)
		if c.Unavailable.Load() {
			http.Error(w, "unavailable", http.StatusServiceUnavailable)
			return
		}
		if c.RenewNow.Load() && strings.Contains(r.URL.Path, "/renewalInfo/") {
			w.Header().Set("Content-Type", "application/json")
			_, _ = io.WriteString(w, `{"suggestedWindow":{"start":"2020-01-01T00:00:00Z","end":"2020-01-02T00:00:00Z"}}`)
			return
		}
		if r.URL.Path == "/order-plz" {
			c.orders.Add(1)
		}
		handler.ServeHTTP(w, r)
	}))
	server.Config.ErrorLog = logger
	server.StartTLS()
	t.Cleanup(server.Close)

	root := authority.GetRootCert(0).Cert
	c.Roots.AddCert(root)
	c.Directory = server.URL + wfe.DirectoryPath
	c.DirectoryRootFile, c.RootFile = writeCertificate(t, server.Certificate()), writeCertificate(t, root)
	return c
}

// TOML returns the [acme] table that selects this CA. More keys of the table may follow it.
func (c *CA) TOML() string {
	return fmt.Sprintf("\n[acme]\ndirectory = %q\nca_file = %q\n", c.Directory, c.DirectoryRootFile)
}

// Requests returns the number of HTTP requests that the CA has received.
func (c *CA) Requests() int { return int(c.requests.Load()) }

// Orders returns the number of orders that clients have placed.
func (c *CA) Orders() int { return int(c.orders.Load()) }

// FetchCertificate connects to an address and returns its certificate if this CA issued it for name.
func (c *CA) FetchCertificate(ctx context.Context, address, name string) (*x509.Certificate, error) {
	dialer := tls.Dialer{Config: &tls.Config{RootCAs: c.Roots, ServerName: name}}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return conn.(*tls.Conn).ConnectionState().PeerCertificates[0], nil
}

// startResolver answers every A query with one address, over TCP as Pebble asks.
func startResolver(t testing.TB, address netip.Addr) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	started := make(chan struct{})
	server := &dns.Server{Listener: l, NotifyStartedFunc: func() { close(started) }}
	server.Handler = dns.HandlerFunc(func(w dns.ResponseWriter, query *dns.Msg) {
		reply := new(dns.Msg).SetReply(query)
		if q := query.Question[0]; q.Qtype == dns.TypeA {
			reply.Answer = []dns.RR{&dns.A{Hdr: dns.RR_Header{Name: q.Name, Rrtype: dns.TypeA, Class: dns.ClassINET}, A: address.AsSlice()}}
		}
		_ = w.WriteMsg(reply) // Pebble reports a missing reply
	})
	go func() { _ = server.ActivateAndServe() }()
	<-started
	t.Cleanup(func() { _ = server.Shutdown() })
	return l.Addr().String()
}

// writeCertificate avoids t.TempDir, whose parent only the test's user can enter.
func writeCertificate(t testing.TB, cert *x509.Certificate) string {
	dir, err := os.MkdirTemp("", "acmetest")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	name := filepath.Join(dir, "root.pem")
	text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw})
	if err := cmp.Or(os.WriteFile(name, text, 0o644), os.Chmod(name, 0o644), os.Chmod(dir, 0o755)); err != nil {
		t.Fatal(err)
	}
	return name
}
