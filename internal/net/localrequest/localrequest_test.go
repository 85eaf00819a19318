package localrequest

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestSignsOfProxy(t *testing.T) {
	const public = "https://meet.example.org"
	for title, c := range map[string]struct {
		edit            func(*http.Request)
		direct, reveals bool
	}{
		"local":             {func(*http.Request) {}, true, false},
		"remote":            {func(r *http.Request) { r.RemoteAddr, r.Host = "198.18.0.1:1", "meet.example.org" }, false, false},
		"HTTP/1.0":          {func(r *http.Request) { r.Proto = "HTTP/1.0" }, false, false},
		"X-Forwarded-Proto": {func(r *http.Request) { r.Header.Set("X-Forwarded-Proto", "https") }, false, false},
		"CDN-Loop":          {func(r *http.Request) { r.Header.Set("CDN-Loop", "example") }, false, false},
		"public Host":       {func(r *http.Request) { r.Host = "meet.example.org" }, false, true},
		"machine's name":    {func(r *http.Request) { r.Host = "laptop:8443" }, true, false},
		"SSH tunnel":        {func(r *http.Request) { r.Host = "[::1]:9000" }, true, false},
		"replaced Host":     {func(r *http.Request) { r.Header = http.Header{"Origin": {public}, "Sec-Fetch-Site": {"same-origin"}} }, false, true},
		"another site":      {func(r *http.Request) { r.Header = http.Header{"Origin": {public}, "Sec-Fetch-Site": {"cross-site"}} }, true, false},
	} {
		var direct bool
		found := 0
		d := Detector{Found: func(*http.Request) { found++ }}
		handler := d.Wrap(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { direct = IsDirect(r) }))
		send := func(edit func(*http.Request)) bool {
			ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.IPv6loopback, Port: 8443})
			r := httptest.NewRequestWithContext(ctx, http.MethodPost, "https://localhost:8443/", nil)
			r.RemoteAddr = "[::1]:1"
			edit(r)
			handler.ServeHTTP(httptest.NewRecorder(), r)
			return direct
		}
		if first, second := send(c.edit), send(c.edit); first != c.direct || second != c.direct {
			t.Errorf("%s: direct = %t", title, direct)
		}
		if send(func(*http.Request) {}) == c.reveals || (found == 1) != c.reveals {
			t.Errorf("%s: the next request is direct = %t, after %d reports", title, direct, found)
		}
	}
}
