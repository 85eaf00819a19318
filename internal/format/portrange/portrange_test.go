package portrange

import (
	"fmt"
	"strings"
	"testing"
)

var cases = map[string]string{
	"203.0.113.5:10000":       "{203.0.113.5 10000 10000} <nil>",
	"[::ffff:10.0.0.1]:1-2":   "{10.0.0.1 1 2} <nil>",
	"[2001:db8::5]:1-65535":   "{2001:db8::5 1 65535} <nil>",
	"self:20000-40000":        "{invalid IP 20000 40000} <nil>",
	"self":                    "want a network",
	"2001:db8::5:10000":       "want a network",
	":10000":                  "want a unicast",
	"0.0.0.0:10000":           "want a unicast",
	"10.0.0.0/8:10000":        "want a unicast",
	"media.example.org:10000": "want a unicast",
	"self:0":                  "want a port",
	"self:65536":              "want a port",
	"self:2-1":                "want a port",
}

func TestParse(t *testing.T) {
	for text, want := range cases {
		if got := fmt.Sprintln(Parse(text)); !strings.Contains(got, want) {
			t.Errorf("%s: got %swant %s", text, got, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	for text := range cases {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		r, err := Parse(text)
		if err == nil && (r.First == 0 || r.Last < r.First || !r.Addr.IsValid() && !strings.Contains(text, "self")) {
			t.Errorf("%q: %v", text, r)
		}
	})
}
