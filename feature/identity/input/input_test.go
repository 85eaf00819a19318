package input

import (
	"strings"
	"testing"
)

// Parsing the stored form of an address or name does not change it.
func FuzzNames(f *testing.F) {
	f.Add(" Alice@Example.org ", "Al\u00efce")
	f.Add("a@b@c", "\x00")
	f.Fuzz(func(t *testing.T, email, name string) {
		if stored, domain, err := ParseEmail(email); err == nil {
			again, _, err := ParseEmail(stored)
			if err != nil || again != stored || !strings.HasSuffix(stored, "@"+domain) {
				t.Errorf("%q is stored as %q, then as %q: %v", email, stored, again, err)
			}
		}
		if stored, err := ParseName(name); err == nil {
			if again, err := ParseName(stored); err != nil || again != stored {
				t.Errorf("%q is stored as %q, then as %q: %v", name, stored, again, err)
			}
		}
	})
}

func TestInternationalDomains(t *testing.T) {
	for typed, want := range map[string]string{"Ann@Müller.example": "ann@xn--mller-kva.example", "ann@ｅxample.org": "", "ann@exam\u00adple.org": ""} {
		if got, _, err := ParseEmail(typed); got != want {
			t.Errorf("%q is stored as %q: %v", typed, got, err)
		}
	}
}
