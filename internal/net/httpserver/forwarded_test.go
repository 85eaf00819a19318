package httpserver

import (
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"testing"
)

var testProxies = Networks{netip.MustParsePrefix("10.0.0.0/24"), netip.MustParsePrefix("2001:db8:1::/48")}

func sendForwarded(h http.Handler, peer string, fields ...string) *httptest.ResponseRecorder {
	r, w := httptest.NewRequest("GET", "/", nil), httptest.NewRecorder()
	r.RemoteAddr, r.Header["X-Forwarded-For"] = peer, fields
	h.ServeHTTP(w, r)
	return w
}

func echoRemote(w http.ResponseWriter, r *http.Request) { _, _ = w.Write([]byte(r.RemoteAddr)) }

func TestForwardedClient(t *testing.T) {
	p := &Proxies{Trusted: testProxies, Limiter: NewLimiter(0, slog.New(slog.DiscardHandler))}
	const proxy = "10.0.0.1:5"
	for _, c := range []struct {
		name, peer, want string
		fields           []string
	}{
		{"one proxy", proxy, "192.0.2.1:0", []string{"192.0.2.1"}},
		{"untrusted peer", "192.0.2.9:5", "192.0.2.9:5", []string{"192.0.2.1"}},
		{"claims of the client", proxy, "192.0.2.1:0", []string{"127.0.0.1, junk, 10.0.0.7,192.0.2.1"}},
		{"chain over two fields", proxy, "192.0.2.1:0", []string{"192.0.2.2, 192.0.2.1", "10.0.0.2, ,"}},
		{"mapped addresses", "[::ffff:10.0.0.1]:5", "192.0.2.1:0", []string{"::ffff:192.0.2.1, ::ffff:10.0.0.2"}},
		{"port", proxy, "192.0.2.1:0", []string{"192.0.2.1:4711"}},
		{"brackets", "[2001:db8:1::1]:5", "[2001:db8:2::1]:0", []string{"[2001:db8:2::1]"}},
		{"zone", proxy, "[fe80::1]:0", []string{"fe80::1%<b>"}},
		{"only proxies", proxy, "10.0.0.3:0", []string{"10.0.0.3, 10.0.0.2"}},
		{"malformed last entry", proxy, proxy, []string{"192.0.2.1, unknown"}},
		{"no header", proxy, proxy, nil},
	} {
		if got := sendForwarded(p.Handler(http.HandlerFunc(echoRemote)), c.peer, c.fields...).Body.String(); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
	if got := p.Unattributed(); got != 2 {
		t.Errorf("%d unattributed requests, want 2", got)
	}
}

// Nothing that a client sends changes the address that the proxy appends.
func FuzzFindClient(f *testing.F) {
	f.Add("10.0.0.1, [::1]:80,,")
	f.Fuzz(func(t *testing.T, claim string) {
		if got := findClient([]string{claim}, testProxies); got.Zone() != "" || got.Is4In6() {
			t.Errorf("%q: %s is not canonical", claim, got)
		}
		if got := findClient([]string{claim, claim + ", 192.0.2.1"}, testProxies); got.String() != "192.0.2.1" {
			t.Errorf("%q: got %s", claim, got)
		}
	})
}

func TestForwardedRequestsAreLimitedPerClient(t *testing.T) {
	p := &Proxies{Trusted: testProxies, Limiter: NewLimiter(1, slog.New(slog.DiscardHandler))}
	echo := p.Handler(http.HandlerFunc(echoRemote))
	want := func(client string, status int) {
		if got := sendForwarded(echo, "10.0.0.1:5", client).Code; got != status {
			t.Errorf("%s: status %d, want %d", client, got, status)
		}
	}
	sendForwarded(p.Handler(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		want("192.0.2.1", http.StatusTooManyRequests)
		want("192.0.2.2", http.StatusOK)
	})), "10.0.0.1:5", "192.0.2.1")
	want("192.0.2.1", http.StatusOK)
}

func TestAllowList(t *testing.T) {
	list := NewAllowList(testProxies, slog.New(slog.DiscardHandler))
	local := &net.TCPAddr{IP: net.ParseIP("192.0.2.5"), Port: 8444}
	for remote, want := range map[string]bool{
		"10.0.0.9:1": true, "[::ffff:10.0.0.9]:1": true, "[::1]:1": true, "192.0.2.5:1": true, "10.0.1.9:1": false, "": false,
	} {
		if got := list.admit(remote, local); got != want {
			t.Errorf("%q: admitted %v, want %v", remote, got, want)
		}
	}
}

func TestRedirect(t *testing.T) {
	for _, c := range []struct {
		base         string
		port         uint16
		method, from string
		want         string // empty: status 400
	}{
		{"https://meet.example.org", 8443, "GET", "http://other.test/m/a%20b?x=1", "https://meet.example.org/m/a%20b?x=1"},
		{"https://meet.example.org", 443, "GET", "http://other.test//evil.test/", "https://meet.example.org//evil.test/"},
		{"", 443, "HEAD", "http://[2001:db8::1]/", "https://[2001:db8::1]/"},
		{"", 8443, "GET", "http://host.test:8080", "https://host.test:8443/"},
		{"https://meet.example.org", 443, "POST", "http://meet.example.org/api/v1/meetings", ""},
	} {
		w := httptest.NewRecorder()
		Redirect(c.base, c.port).ServeHTTP(w, httptest.NewRequest(c.method, c.from, nil))
		if got := w.Header().Get("Location"); got != c.want || (w.Code == http.StatusBadRequest) != (c.want == "") {
			t.Errorf("%s %s: got %d %q, want %q", c.method, c.from, w.Code, got, c.want)
		}
	}
}
