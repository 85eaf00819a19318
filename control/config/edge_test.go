package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestEdgeKeysAreChecked(t *testing.T) {
	const named = "server.url = 'https://meet.sotto.test'\nacme.directory = 'https://ca.test/dir'\n"
	for document, key := range map[string]string{
		"server.trusted_proxies = ['proxy.test']":                       "server.trusted_proxies",
		"server.trusted_proxies = ['0.0.0.0/0']":                        "server.trusted_proxies",
		"server.trusted_proxies = ['::ffff:0:0/96']":                    "server.trusted_proxies",
		"server.admin_allow = ['10.0.0.0/33']":                          "server.admin_allow",
		"server.http_listen = ':8443'":                                  "server.http_listen",
		"acme.mode = 'always'":                                          "acme.mode",
		"acme.mode = 'on'\nserver.url = 'https://192.0.2.1'":            "acme.mode",
		named + "acme.mode = 'on'\ntls = {cert_file='a', key_file='b'}": "acme.mode",
		"acme.directory = 'http://ca.test/dir'":                         "acme.directory",
		"acme.email = 'Ann <ann@example.org>'":                          "acme.email",
		"acme.eab_key_id = 'a'":                                         "acme.eab_key_id",
		"acme = {eab_key_id = 'a', eab_key = 'not base64!'}":            "acme.eab_key",
		"acme.challenges = ['dns-01']":                                  "acme.challenges",
		"acme.challenges = ['http-01']\nserver.http_listen = 'off'":     "acme.challenges",
	} {
		if _, err := Load("f.toml", []byte(document)); err == nil || !strings.Contains(err.Error(), key+":") {
			t.Errorf("%s: got %v, want a problem with %s", document, err, key)
		}
	}
}

func TestTrustedProxies(t *testing.T) {
	var s Server
	s.TrustedProxies = []string{"10.0.0.5", "10.1.2.3/16", "::ffff:10.2.0.0/112", "2001:db8::1"}
	if got, want := fmt.Sprint(s.TrustedProxyNetworks()), "[10.0.0.5/32 10.1.0.0/16 10.2.0.0/16 2001:db8::1/128]"; got != want || !s.LoopbackTrusted() {
		t.Errorf("got %s, want %s and local access", got, want)
	}
	if s.TrustedProxies = []string{"::1"}; s.LoopbackTrusted() {
		t.Error("local access is on behind a proxy on loopback")
	}
}
