package proxy

import (
	"context"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

var server = url.URL{Scheme: "https", Host: "meet.example.org:8443"}

const macOSOutput = `<dictionary> {
  ExceptionsList : <array> {
    0 : *.local
    1 : 169.254/16
  }
  ExcludeSimpleHostnames : 1
  HTTPSEnable : 1
  HTTPSPort : 8080
  HTTPSProxy : proxy.example.org
  ProxyAutoConfigEnable : 0
  ProxyAutoConfigURLString : http://example.org/old.pac
  ProxyAutoDiscoveryEnable : 1
}`

// Row TR6.
func TestSystemSettings(t *testing.T) {
	for name, c := range map[string]struct{ got, want Settings }{
		"macOS":        {parseMacOS(macOSOutput), Settings{Discover: true, Proxy: "proxy.example.org:8080", Bypass: []string{"*.local", "169.254/16", "<local>"}}},
		"Windows":      {parseWindows(false, "", "p:80", "*.example.org;<local>"), Settings{Proxy: "p:80", Bypass: []string{"*.example.org", "<local>"}}},
		"Windows list": {parseWindows(true, "http://a/b.pac", "http=a:1;https=b:2;ftp=c:3", "x"), Settings{Discover: true, PAC: "http://a/b.pac", Proxy: "b:2", Bypass: []string{"x"}}},
		"KDE":          {parseKDE("[Proxy Settings]\nNoProxyFor=.a.org,b\nProxyType=1\nhttpsProxy=http://p 3128\n"), Settings{Proxy: "http://p:3128", Bypass: []string{".a.org", "b"}}},
		"KDE PAC":      {parseKDE("Proxy Config Script=file:///p.pac\nProxyType=2\n"), Settings{PAC: "file:///p.pac"}},
		"no desktop":   {parseGNOME(""), Settings{}},
	} {
		if !reflect.DeepEqual(c.got, c.want) {
			t.Errorf("%s: got %+v, want %+v", name, c.got, c.want)
		}
	}
}

func TestRoutes(t *testing.T) {
	file := filepath.Join(t.TempDir(), "proxy.pac")
	must.Succeed(t, os.WriteFile(file, []byte(`function FindProxyForURL() { return "QUIC q:1; HTTPS a:443;SOCKS5 b:1080 ; DIRECT" }`), 0o600))
	for _, c := range []struct {
		settings Settings
		want     string
	}{
		{Settings{}, "direct"},
		{Settings{Proxy: "p:1", Bypass: []string{"<local>", "example.org", "10.0.0.0/8", "["}}, "http://p:1"},
		{Settings{Proxy: "p:1", Bypass: []string{".Example.org"}}, "direct"},
		{Settings{Proxy: "p:1", PAC: "file://" + file}, "direct, https://a:443, socks5://b:1080"},
		{Settings{Proxy: "p:1", PAC: "file://" + file + ".missing"}, "http://p:1"},
	} {
		d := &Dialer{Server: server, Log: slog.New(slog.DiscardHandler)}
		if got := describeRoutes(must.Get(d.applySettings(t.Context(), c.settings))(t)); got != c.want {
			t.Errorf("%+v: got %s, want %s", c.settings, got, c.want)
		}
	}
}

// Row TR6.
func TestPACFunctions(t *testing.T) {
	const clock = "const now = new Date(Date.UTC(2030, 0, 15, 23, 30)); Date = function () { return now };" // a Tuesday
	for _, condition := range []string{
		`url == "https://meet.example.org:8443/" && host == "meet.example.org"`,
		`isPlainHostName("meet") && !isPlainHostName(host) && dnsDomainLevels(host) == 2`,
		`dnsDomainIs(host, ".example.org") && !dnsDomainIs(host, ".example.net") && localHostOrDomainIs("meet", host)`,
		`shExpMatch(url, "https://*.example.or?:*") && !shExpMatch("meetXexample.org", "meet.example.*")`,
		`isInNet("198.18.3.4", "198.18.0.0", "255.254.0.0") && !isInNet("198.20.0.1", "198.18.0.0", "255.254.0.0") && isResolvable("127.0.0.1")`,
		`weekdayRange("MON", "FRI", "GMT") && weekdayRange("SAT", "TUE", "GMT") && !weekdayRange("WED", "GMT")`,
		`timeRange(22, 6, "GMT") && timeRange(23, 0, 23, 45, "GMT") && !timeRange(8, 17, "GMT")`,
		`dateRange("DEC", "FEB", "GMT") && dateRange(1, "JAN", 2030, 15, "JAN", 2030, "GMT") && !dateRange(2029, "GMT")`,
	} {
		if got, err := runPAC(t.Context(), clock+"function FindProxyForURL(url, host) { return "+condition+" }", server); got != "true" {
			t.Errorf("%s: %q, %v", condition, got, err)
		}
	}
}

func TestBrokenPACFiles(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for script, ctx := range map[string]context.Context{
		"<html>": t.Context(), "": t.Context(), "function FindProxyForURL() { FindProxyForURL() }": t.Context(), "for (;;);": ended,
	} {
		if got, err := runPAC(ctx, script, server); err == nil {
			t.Errorf("%q returned %q", script, got)
		}
	}
}

func FuzzSettings(f *testing.F) {
	for _, seed := range []string{macOSOutput, "PROXY a:1; DIRECT", "https=a:1", "org.gnome.system.proxy mode 'manual'", "ProxyType=1"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, s := range []Settings{parseMacOS(text), parseGNOME(text), parseKDE(text), parseWindows(false, "", text, text)} {
			if routes, err := new(Dialer).applySettings(t.Context(), Settings{Proxy: s.Proxy, Bypass: s.Bypass}); err == nil && len(routes) != 1 {
				t.Errorf("%d routes", len(routes))
			}
		}
		if routes, err := parseRoutes(text); (err == nil) == (len(routes) == 0) {
			t.Errorf("%d routes and the error %v", len(routes), err)
		}
	})
}
