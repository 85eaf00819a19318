package localclient

import (
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// startClient returns a function that sends a request with headers, as name and value, to the handler.
func startClient(t *testing.T, appliance http.HandlerFunc) func(path string, headers ...string) *httptest.ResponseRecorder {
	remote := httptest.NewTLSServer(appliance)
	t.Cleanup(remote.Close)
	handler := NewHandler(Config{
		Port: DefaultPort, Appliance: *must.Get(url.Parse(remote.URL))(t), Transport: remote.Client().Transport, Log: slog.New(slog.DiscardHandler),
		Pages: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "<title>local") }),
	})
	return func(path string, headers ...string) *httptest.ResponseRecorder {
		r, w := httptest.NewRequest(http.MethodGet, FormatOrigin(DefaultPort)+path, nil), httptest.NewRecorder()
		for i := 0; i < len(headers); i += 2 {
			if r.Header.Set(headers[i], headers[i+1]); headers[i] == "Host" {
				r.Host = headers[i+1]
			}
		}
		handler.ServeHTTP(w, r)
		return w
	}
}

func TestRequestChecks(t *testing.T) {
	get := startClient(t, func(w http.ResponseWriter, r *http.Request) {
		if origin := r.Header.Get("Origin"); r.Header.Get("Cookie") != "" || origin != "" && origin != "https://"+r.Host {
			t.Errorf("the appliance received %v", r.Header)
		}
		_, _ = io.WriteString(w, "remote")
	})
	for _, c := range []struct {
		path    string
		headers []string
		status  int
		body    string
	}{
		{"/api/v1/x", []string{"Origin", "http://localhost:8470", "Sec-Fetch-Site", "same-origin", "Cookie", "a=b"}, 200, "remote"},
		{"/m/room", []string{"Sec-Fetch-Site", "cross-site"}, 200, `name="sotto-appliance" content="https://127.0.0.1:`},
		{"/sdk/v1/sotto.js", nil, 200, "local"},
		{"/api/v1/x", []string{"Origin", "http://localhost:8471"}, 403, ""},
		{"/ws", []string{"Origin", "null"}, 403, ""},
		{"/api/v1/x", []string{"Sec-Fetch-Site", "same-site"}, 403, ""},
		{"/api/v1/x", []string{"Sec-Fetch-Dest", "script"}, 403, ""},
		{"/", []string{"Host", "rebound.example.org:8470"}, 421, ""},
		{"//example.org/?a", []string{"Host", "127.0.0.1:8470"}, 303, `"http://localhost:8470/example.org/?a"`},
	} {
		if w := get(c.path, c.headers...); w.Code != c.status || !strings.Contains(w.Body.String(), c.body) {
			t.Errorf("%s %v: %d %q; want %d %q", c.path, c.headers, w.Code, w.Body, c.status, c.body)
		}
	}
}

func TestResponsesAreInert(t *testing.T) {
	var status int
	var kind string
	get := startClient(t, func(w http.ResponseWriter, _ *http.Request) {
		for _, name := range []string{"Link", "Refresh", "Set-Cookie", "Clear-Site-Data", "Service-Worker-Allowed", "Access-Control-Allow-Origin", "WWW-Authenticate"} {
			w.Header().Set(name, "hostile")
		}
		w.WriteHeader(http.StatusEarlyHints)
		w.Header().Set("Location", "https://hostile.example.org/whep/session")
		w.Header().Set("Content-Disposition", `inline; filename="talk.html"`)
		w.Header().Set("Content-Type", kind)
		w.WriteHeader(status)
		_, _ = io.WriteString(w, "<script>")
	})
	for _, c := range []struct {
		status, want   int
		kind, fileName string // the name is empty if the body must not pass
	}{
		{200, 200, "video/mp4", "talk.mp4"},
		{201, 201, "Application/JSON; charset=utf-7", "talk.json"},
		{200, 502, "text/html", ""},
		{200, 502, "text/javascript", ""},
		{200, 200, "text/plain, text/html", ""},
		{200, 200, "", ""},
		{401, 401, "application/json", "talk.json"},
		{503, 503, "text/html", ""},
		{302, 502, "application/json", ""},
	} {
		status, kind = c.status, c.kind
		w := get("/api/v1/x")
		passed := strings.Contains(w.Body.String(), "<script>")
		if w.Code != c.want || passed != (c.fileName != "") || passed && w.Header().Get("Content-Disposition") != "attachment; filename="+c.fileName {
			t.Errorf("%d %s: %d %v %q", c.status, c.kind, w.Code, w.Header(), w.Body)
		}
		for name, values := range w.Header() {
			if strings.Contains(values[0], "hostile") {
				t.Errorf("%d %s: passed %s: %s", c.status, c.kind, name, values)
			}
		}
	}
}

func TestListenNeedsBothAddresses(t *testing.T) {
	listeners := must.Get(Listen(0))(t)
	other := listeners[len(listeners)-1] // IPv6, where there is any
	defer other.Close()
	if len(listeners) > 1 {
		listeners[0].Close()
	}
	if got, err := Listen(other.Addr().(*net.TCPAddr).Port); err == nil {
		t.Errorf("listening on %d addresses beside %s", len(got), other.Addr())
	}
}

func FuzzParseLink(f *testing.F) {
	for _, seed := range []string{"Meet.example.org:443", "https://a.org//b.org/m/x?y=1#e2ee=required&id=a.b", "http://a.org", "https://[::1]:8443/%2f"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, link string) {
		origin, rest, err := ParseLink(link)
		if err != nil {
			return
		}
		if local, err := url.Parse(FormatOrigin(DefaultPort) + rest); err != nil || local.Host != "localhost:8470" || origin.Scheme != "https" || origin.Path != "" {
			t.Errorf("%q: origin %q, rest %q, %v", link, origin.String(), rest, err)
		}
	})
}

func TestParseLink(t *testing.T) {
	origin, rest, err := ParseLink(" Meet.Example.org:443/m/a-b?at=1#host=a.b&e2ee=required ")
	if origin.String() != "https://meet.example.org" || rest != "/m/a-b?at=1#host=a.b&e2ee=required" {
		t.Errorf("%q, %q, %v", origin.String(), rest, err)
	}
}
