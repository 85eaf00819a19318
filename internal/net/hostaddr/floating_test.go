package hostaddr

import "testing"

func TestParseFloating(t *testing.T) {
	for text, want := range map[string]string{
		"198.18.0.7":                          "198.18.0.7",
		"::ffff:198.18.0.7":                   "198.18.0.7",
		" 2001:db8::7  198.19.0.7/198.18.0.7": "198.19.0.7/198.18.0.7 2001:db8::7",
		"":                                    "",
		"198.18.0.7/24":                       "",
		"198.18.0.7:3478":                     "",
		"198.18.0.7 198.18.0.8":               "",
		"198.19.0.7/2001:db8::7":              "",
		"fe80::1":                             "",
		"127.0.0.1":                           "",
	} {
		if f, err := ParseFloating(text); f.String() != want || (err == nil) != (want != "") {
			t.Errorf("%q: got %q, %v; want %q", text, f, err, want)
		}
	}
}

func FuzzParseFloating(f *testing.F) {
	f.Add("198.19.0.7/198.18.0.7 2001:db8::7")
	f.Fuzz(func(t *testing.T, text string) {
		if parsed, err := ParseFloating(text); err == nil {
			if again, err := ParseFloating(parsed.String()); again != parsed {
				t.Errorf("%q became %q, then %q, %v", text, parsed, again, err)
			}
		}
	})
}
