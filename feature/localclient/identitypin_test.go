package localclient

import (
	"net/http"
	"strings"
	"testing"
)

func TestParseIdentityPin(t *testing.T) {
	sum := strings.Repeat("ab", 32)
	for text, want := range map[string]string{
		"Example.org/" + sum: "example.org/" + strings.Repeat("AB:", 31) + "AB",

		sum: "", "/" + sum: "", "example.org/" + sum[2:]: "", "a b/" + sum: "",
	} {
		if got, err := ParseIdentityPin(text); got != want || (err == nil) != (want != "") {
			t.Errorf("%q: %q, %v; want %q", text, got, err, want)
		}
	}
}

func FuzzParseIdentityPin(f *testing.F) {
	f.Add("example.org/" + strings.Repeat("ab:", 32))
	f.Fuzz(func(t *testing.T, text string) {
		pin, _ := ParseIdentityPin(text)
		if again, _ := ParseIdentityPin(pin); again != pin || strings.ContainsAny(pin, " \r\n") {
			t.Errorf("%q yields %q, and then %q", text, pin, again)
		}
	})
}

func TestApplianceCannotSetIdentityPins(t *testing.T) {
	get := startClient(t, func(w http.ResponseWriter, _ *http.Request) { w.Header().Set(identityPinHeader, "example.org/AB") })
	if got := get(identityPath).Header().Values(identityPinHeader); len(got) != 1 || got[0] != "none" {
		t.Errorf("the web client gets the pins %q", got)
	}
}
