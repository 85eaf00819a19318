package auditlog

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/feature/identity/input"
)

func TestFindNames(t *testing.T) {
	for text, want := range map[string]string{
		"bob@example.org: member":                         "bob@example.org",
		`p_1: subject "7", address "Bob@Example.ORG"`:     "bob@example.org",
		"550 <bob@example.org>: unknown":                  "bob@example.org",
		"ann@example.org,bob@example.org.":                "bob@example.org",
		`address "o'brien+x@example.org"`:                 "o'brien+x@example.org",
		"Mu\u0308ller@bücher.example":                     "müller@xn--bcher-kva.example",
		"g_1: u_abc u_def@example.org":                    "u_def",
		"u_abc: ann@example.org to u_abc@removed.invalid": "ann@example.org",
	} {
		if got := findNames(text); !slices.Contains(got, want) {
			t.Errorf("%q has the names %q, want %q", text, got, want)
		}
	}
	if got := findNames("jimbob@example.org bob@example.org.uk menu_abc"); len(got) != 2 || slices.Contains(got, "bob@example.org") {
		t.Errorf("similar names: %q", got)
	}
}

func FuzzFindNames(f *testing.F) {
	f.Add(`address "`, "bob@example.org")
	f.Fuzz(func(t *testing.T, before, text string) {
		address, _, err := input.ParseEmail(text)
		if names := findNames(before + " <" + address + ">"); err == nil && !slices.Contains(names, address) {
			t.Errorf("%q is not among %q", address, names)
		}
	})
}
