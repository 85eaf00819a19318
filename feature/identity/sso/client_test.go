package sso

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

func TestHTTPClient(t *testing.T) {
	requests := make(chan string, 4)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests <- r.Method + " " + r.Host
		w.WriteHeader(http.StatusForbidden)
	}))
	defer proxy.Close()
	t.Setenv("HTTPS_PROXY", proxy.URL)
	t.Setenv("NO_PROXY", "unused.invalid")
	for _, firstOrganisation := range []bool{false, true} {
		client, _ := NewHTTPClient(wire.ProviderSettings{}, firstOrganisation)
		for _, target := range []string{proxy.URL, strings.Replace(proxy.URL, "http:", "https:", 1), "https://idp.invalid:8443/"} {
			if _, err := get(t.Context(), client, target, ""); err == nil || len(requests) > 0 {
				t.Fatalf("%s was not refused: %v", target, err)
			}
		}
		if _, err := get(t.Context(), client, "https://idp.invalid/", ""); len(requests) != 1 || <-requests != "CONNECT idp.invalid:443" {
			t.Errorf("the proxy was not used: %v", err)
		}
		// A name that cannot be public.
		_, err := get(t.Context(), client, "https://idp.localhost/", "")
		if proxied := len(requests) == 1 && <-requests == "CONNECT idp.localhost:443"; proxied != firstOrganisation {
			t.Errorf("first organisation %t: proxied %t: %v", firstOrganisation, proxied, err)
		}
	}
}
