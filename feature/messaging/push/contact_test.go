package push

import "testing"

func TestDeriveContact(t *testing.T) {
	const url = "https://192.0.2.1:8443"
	for want, names := range map[string][]string{
		"https://meet.example.org": {"localhost", "meet.example.org"},
		"https://example.org":      {"*.example.org"},
		url:                        {"localhost"},
	} {
		if got := DeriveContact(names, url); got != want {
			t.Errorf("DeriveContact(%q) = %q, want %q", names, got, want)
		}
	}
}
