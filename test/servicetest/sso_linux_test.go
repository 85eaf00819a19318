package servicetest

import (
	"net/url"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

// Row I1: a provider that ctl imports is offered for its mail domain. web/e2e/identity/sso.test.mjs signs in.
func TestSSOCommands(t *testing.T) {
	t.Parallel()
	l := startIdentity(t)
	run := func(args ...string) string {
		t.Helper()
		code, out, errs := l.RunCtl(t, append([]string{"sso"}, args...)...)
		if code != 0 {
			t.Fatalf("%v: %s", args, errs)
		}
		return out
	}
	run("add", "Example", "--metadata", "../../feature/identity/sso/testdata/idp.xml", "--mail-domain", "example.org", "--origin", "https://Meet.example.org:443/")
	run("set", "example", "--enabled", "--claim", "subject=uid")
	if out := run("map", "example", "cn=it,dc=example", "--role", "admin"); !strings.Contains(out, `"cn=it,dc=example": admin`) {
		t.Errorf("map: %s", out)
	}
	if out := run("metadata", "example"); !strings.Contains(out, `Location="https://meet.example.org/sign-in/saml"`) {
		t.Errorf("metadata: %s", out)
	}
	want := wire.SignInProvider{Name: "Example", Protocol: wire.ProtocolSAML, Issuer: "https://idp.example.org/saml"}
	if got, err := l.newDevice(t).Bootstrap(t.Context(), "bob@example.org"); err != nil || got.SSO == nil || *got.SSO != want {
		t.Errorf("bootstrap: %+v, %v", got, err)
	}
	response, err := l.HTTP.PostForm(l.URL+"/sign-in/saml", url.Values{"SAMLResponse": {"PFJlc3BvbnNlLz4="}})
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != 200 {
		t.Errorf("assertion consumer: %s", response.Status)
	}
	run("delete", "example")
	if out := run("list"); strings.Contains(out, "Example") {
		t.Errorf("list after delete: %s", out)
	}
}
