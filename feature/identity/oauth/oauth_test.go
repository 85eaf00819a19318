package oauth

import (
	"net/url"
	"strings"
	"testing"
	"time"
)

func TestVerifyChallenge(t *testing.T) {
	const verifier, challenge = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk", "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM" // RFC 7636, appendix B
	if !IsDigest(challenge) || !VerifyChallenge(challenge, verifier) || VerifyChallenge(challenge, challenge) {
		t.Error("the vector does not verify, or the plain method does")
	}
	if VerifyChallenge("47DEQpj8HBSa-_TImW-5JCeuQeRkm5NMpJWZG3hSuFU", "") {
		t.Error("an empty verifier matches its hash")
	}
}

func TestRedirectURIs(t *testing.T) {
	registered := []string{"https://app.example/cb?tenant=1", "http://127.0.0.1/cb", "http://[::1]:80/cb", "org.example.app:/cb"}
	for uri, want := range map[string]bool{
		"https://app.example/cb?tenant=1": true, "http://127.0.0.1:49152/cb": true, "http://[::1]:49152/cb": true, "org.example.app:/cb": true,
		"https://app.example/cb": false, "https://app.example:444/cb?tenant=1": false, "https://app.example/cb?tenant=1&x": false,
		"http://127.0.0.1:1/cb/../x": false, "http://127.0.0.1:1@app.example/cb": false, "http://localhost/cb": false, "": false,
	} {
		if got := MatchRedirectURI(registered, uri); got != want {
			t.Errorf("MatchRedirectURI(%q) = %t", uri, got)
		}
	}
	for _, uri := range []string{
		"javascript:alert(1)", "data:text/html,a.b", "http://app.example/", "https:///cb", "/cb", "https://app.example/#x", "https://*.example/",
		"https://a@app.example/", `https://app.example\.other.example/`, "https://app.example/a b", "https://аpp.example/", "https://app.example/" + strings.Repeat("a", 512),
	} {
		if ValidateRedirectURI(uri) == nil {
			t.Errorf("%q is accepted", uri)
		}
	}
	if got := AppendQuery(registered[0], url.Values{"state": {"a&b"}}); got != "https://app.example/cb?tenant=1&state=a%26b" {
		t.Error(got)
	}
}

func TestParseForm(t *testing.T) {
	for _, text := range []string{"a=1&a=2", "a=%zz", "a=%ff", "a=%00", "a=" + strings.Repeat("x", MaxFormBytes)} {
		if _, err := ParseForm(text); err == nil {
			t.Errorf("%.20q is accepted", text)
		}
	}
}

func TestNormalizeUserCode(t *testing.T) {
	for typed, want := range map[string]string{"wdjb mjht": "WDJB-MJHT", "ＷＤＪＢーＭＪＨＴ": "WDJB-MJHT", "WDJB-MJH": "", "WDJB-MJHTT": ""} {
		if got := NormalizeUserCode(typed); got != want {
			t.Errorf("NormalizeUserCode(%q) = %q", typed, got)
		}
	}
}

func FuzzParsers(f *testing.F) {
	for _, seed := range []string{"scope=profile&state=%E3%81%82", "http://[::1]:80/cb", "wdjb-mjht", "eyJhbGciOiJIUzI1NiJ9.eyJpc3MiOiJpXzEifQ.AAAA"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if form, err := ParseForm(text); err == nil {
			if scope, err := ResolveScope(form.Get("scope"), "profile"); err == nil && scope != "profile" {
				t.Errorf("scope %q", scope)
			}
		}
		if ValidateRedirectURI(text) == nil && (!MatchRedirectURI([]string{text}, text) || DescribeRedirectURI(text) == "") {
			t.Errorf("the valid URI %q does not match itself, or has no host", text)
		}
		if code := DeriveUserCode(text); NormalizeUserCode(code) != code || len(NormalizeUserCode(text))%9 != 0 {
			t.Errorf("user code %q", code)
		}
		if assertion, err := ParseAssertion(text); err == nil {
			if _, err := assertion.Verify(strings.Repeat("k", 43), []string{"a"}, time.Now()); err == nil {
				t.Errorf("%q verifies without the secret", text)
			}
		}
	})
}
