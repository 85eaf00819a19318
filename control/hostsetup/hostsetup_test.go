package hostsetup

import (
	"net/netip"
	"os"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestDNSFindings(t *testing.T) {
	local := []netip.Prefix{netip.MustParsePrefix("10.0.0.5/8"), netip.MustParsePrefix("2001:db8::5/64")}
	for address, want := range map[string]bool{"::ffff:10.0.0.5": false, "2001:db8::5": false, "127.0.1.1": false, "203.0.113.10": true} {
		if finding, isForwarded := assessAddresses([]netip.Addr{netip.MustParseAddr(address)}, local); isForwarded != want {
			t.Errorf("%s: %s", address, finding)
		}
	}
	if got := formatRecords("m.example", local); got != "  m.example. A <public address of this machine>\n  m.example. AAAA 2001:db8::5" {
		t.Errorf("records:\n%s", got)
	}
}

// Other tests run the recipes of the manual with nginx and Caddy.
func TestProxyRecipesMatchManual(t *testing.T) {
	printed := formatProxyRecipes(must.Get(ParseHost("meet.example.org"))(t), "127.0.0.1:8443")
	for _, language := range []string{"nginx", "caddyfile"} {
		_, rest, found := strings.Cut(string(must.Get(os.ReadFile("../../docs/operate/tls.md"))(t)), "```"+language+"\n")
		if recipe, _, _ := strings.Cut(rest, "```"); !found || !strings.Contains(printed, recipe) {
			t.Errorf("the %s recipe differs from docs/operate/tls.md:\n%s", language, printed)
		}
	}
}

func FuzzParseHost(f *testing.F) {
	for _, seed := range []string{"https://Meet.example.org/", "straße.example:9443", "[::1]:443", "a@b/c"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, host string) {
		if u, err := ParseHost(host); err == nil && (u.Scheme != "https" || u.Path != "" || u.User != nil) {
			t.Errorf("%q gives %s", host, u)
		}
	})
}
