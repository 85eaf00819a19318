package dialplan

import (
	"strings"
	"testing"
)

func TestSplitPostDial(t *testing.T) {
	for input, want := range map[string]string{
		" +1 650 253 0000 ":             "+1 650 253 0000|",
		"tel:+16502530000,,123 456-7#,": "tel:+16502530000|,,1234567#",
		"２０４１、，１＊＃":                     "2041|,,1*#",
		"a@b.example;transport=tls,1":   "a@b.example;transport=tls|,1",
		"2041,,":                        "2041|",
		"2041,12x":                      "2041|error",
		"2041;1234":                     "2041|error",
		"2041,,,,,,,,,,,,,1":            "2041|error",
	} {
		target, keys, err := SplitPostDial(input)
		if err != nil {
			keys += "error"
		}
		if got := target + "|" + keys; got != want {
			t.Errorf("%q: %q, want %q", input, got, want)
		}
	}
}

func TestExtensionPatterns(t *testing.T) {
	for pattern, want := range map[string]bool{
		"2XXX": true, "41X": true, "5000": true, "*97": true, "*9X": true, "*8": true, "44": true, "0": true,
		"X": false, "XXXX": false, "2X4X": false, "9XXXXXX": false, "": false, "*": false, "**1": false, "9*7": false,
	} {
		if IsExtensionPattern(pattern) != want {
			t.Errorf("%q: want %v", pattern, want)
		}
	}
}

// The address that the policy checks must be the one that is dialed.
func FuzzDialString(f *testing.F) {
	for _, seed := range []string{"SIP:Room@Example.COM.:5070;transport=TLS,,1#", "sips:a@[2001:db8::1]", "a@b;maddr=c", "2041,1"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, input string) {
		target, keys, _ := SplitPostDial(input)
		if strings.Contains(target, ",") || strings.Trim(keys, "0123456789*#,") != "" {
			t.Fatalf("target %q, keys %q", target, keys)
		}
		if uri, err := ParseAddress(target, "JP"); err == nil {
			again, err := ParseAddress(uri.String(), "JP")
			if err != nil || again.Host != uri.Host || again.String() != uri.String() || strings.ContainsAny(uri.String(), " \r\n?%") {
				t.Fatalf("%q becomes %q and then %q, %v", target, uri, again, err)
			}
		}
	})
}
