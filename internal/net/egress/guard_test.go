package egress

import (
	"crypto/x509"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
)

// CheckURL sends nothing (BT8).
func TestCheckURL(t *testing.T) {
	for _, url := range []string{"https://example.org/hook?a=b", "https://example.org:443", "https://1.2.3.4", "https://[2400::1]", "https://[64:ff9b::102:304]"} {
		if err := (Guard{}).CheckURL(url); err != nil {
			t.Errorf("%s: %v", url, err)
		}
	}
	for _, url := range []string{
		"", "http://example.org", "https:///path", "https://user:secret@example.org", "https://example.org:8443", "https://example.org:99999",
		"https://example.org/" + strings.Repeat("a", MaxURLBytes), "https://1.2.3.4:80", "https://127.0.0.1", "https://0.0.0.0", "https://10.0.0.1",
		"https://169.254.0.1", "https://100.64.0.1", "https://224.0.0.1", "https://[::1]", "https://[::]", "https://[::ffff:10.0.0.1]",
		"https://[fe80::1%25eth0]", "https://[fd00::1]", "https://[64:ff9b::a00:1]", "https://[2002:a00:1::]",
	} {
		if (Guard{}).CheckURL(url) == nil {
			t.Errorf("%.60s is allowed", url)
		}
	}
}

func TestTransportChecksTheResolvedAddress(t *testing.T) {
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	roots := x509.NewCertPool()
	roots.AddCert(server.Certificate())
	get := func(network, url string) error {
		client := http.Client{Transport: Guard{Networks: []netip.Prefix{netip.MustParsePrefix(network)}, Roots: roots}.NewTransport()}
		response, err := client.Get(url)
		if err != nil {
			return err
		}
		return response.Body.Close()
	}
	if err := get("127.0.0.1/32", server.URL); err != nil {
		t.Errorf("allowed network: %v", err)
	}
	if err := get("198.18.0.0/15", strings.Replace(server.URL, "127.0.0.1", "localhost", 1)); !errors.Is(err, ErrRefused) {
		t.Errorf("name of a loopback address: %v", err)
	}
}
