package pgconfig

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestBuiltinNamesFollowTheFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "hosts")
	for content, want := range map[string]string{
		"198.18.0.1\n198.18.0.2\n": "[198.18.0.2] <nil>",
		"198.18.0.1\n2001:db8::2":  "[2001:db8::2] <nil>",
		"198.18.0.1\n":             "no node runs this server yet",
		"198.18.0.1\nsecret":       "want at most 3 IP addresses",
	} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprintln(lookUpHost(t.Context(), file, BuiltinNames[1])); !strings.Contains(got, want) || strings.Contains(got, "secret") {
			t.Errorf("%q: got %q, want %q", content, got, want)
		}
	}
}

func FuzzParseBuiltinHosts(f *testing.F) {
	for _, seed := range []string{"", "198.18.0.1\n::1\n", "fe80::1%eth0", "::1 ::2 ::3 ::4"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		hosts, ok := parseBuiltinHosts(text)
		again, _ := parseBuiltinHosts([]byte(strings.Trim(fmt.Sprint(hosts), "[]")))
		if ok && (len(hosts) > len(BuiltinNames) || !slices.Equal(hosts, again)) {
			t.Errorf("%q: got %v, and then %v", text, hosts, again)
		}
	})
}
