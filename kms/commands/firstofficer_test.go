package commands

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/restoremark"
	"github.com/sotto-edge/sotto/kms/setupcode"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const owner = admin + " " + issuer.RolePrefix + "admin"

func newSetupFixture(t *testing.T, issued time.Time) (f *fixture, code string) {
	f = newEmptyFixture(t)
	f.SetupCode = setupcode.Verifier{Dir: t.TempDir(), Store: f.Store}
	return f, must.Get(f.SetupCode.Issue(t.Context(), issued))(t)
}

func (f *fixture) appoint(permissions, code, credential string) string {
	return f.run(permissions, "", "appoint-first-officer", fmt.Sprintf(`{"code":%q,"credential":%q}`, code, credential))
}

func (f *fixture) acceptsCode() bool {
	return strings.Contains(f.run(admin, "", "get-state", ""), "acceptsSetupCode")
}

func TestSetupCodeAppointsOneOfficer(t *testing.T) {
	f, code := newSetupFixture(t, time.Now())
	first, second := "ko_"+strings.Repeat("a", 32), "ko_"+strings.Repeat("b", 32)
	if !f.acceptsCode() {
		t.Error("the state does not offer the code")
	}
	for i, step := range []struct{ permissions, code, credential, want string }{
		{security, code, first, "forbidden"},
		{owner, "", first, "wrong_code"},
		{owner, code[1:], first, "wrong_code"},
		{owner, code, "ko_short", "bad_request"},
		{owner, " " + strings.ToLower(strings.ReplaceAll(code, "-", " ")), first, "{}"},
		{owner, code, first, "{}"},
		{owner, code, second, "wrong_code"},
	} {
		if got := f.appoint(step.permissions, step.code, step.credential); got != step.want {
			t.Errorf("step %d: %s, want %s", i, got, step.want)
		}
	}
	if len(f.refusals) != 4 {
		t.Errorf("audited refusals: %q", f.refusals)
	}
	if got := f.run(admin, first, "give-consent", `{"type":"index"}`); !strings.Contains(got, `"allowed":true`) {
		t.Errorf("consent: %s", got)
	}
	if got := f.run(security, "", "list-audit", `{"search":"setup code"}`); !strings.Contains(got, "u_1@example.org") {
		t.Errorf("the audit log does not name the account: %s", got)
	}
}

func TestSetupCodeEnds(t *testing.T) {
	expectRefusal := func(cause string, f *fixture, code string) {
		if got := f.appoint(owner, code, "ko_"+strings.Repeat("a", 32)); got != "wrong_code" || f.acceptsCode() {
			t.Errorf("%s: %s, offered: %t", cause, got, f.acceptsCode())
		}
	}
	f, code := newSetupFixture(t, time.Now().AddDate(0, 0, -setupcode.LifetimeDays-1))
	expectRefusal("expired", f, code)

	f, code = newSetupFixture(t, time.Now())
	existing := newEmptyFixture(t)
	existing.SetupCode = setupcode.Verifier{Dir: t.TempDir(), Store: existing.Store}
	expectRefusal("never issued", existing, "")
	existing.SetupCode.Dir = f.SetupCode.Dir
	expectRefusal("another database", existing, code)

	must.Succeed(t, f.Keyring.AddOfficer(t.Context(), "", "olga", "olga"))
	expectRefusal("an officer exists", f, code)

	f, code = newSetupFixture(t, time.Now())
	must.Succeed(t, f.Store.Update(t.Context(), func(tx *store.Tx) error { return restoremark.Record(tx, host) }))
	expectRefusal("restored", f, code)
}

func TestChosenServicesNeedNoCredential(t *testing.T) {
	f, code := newSetupFixture(t, time.Now())
	credential, own := "ko_"+strings.Repeat("a", 32), wire.Caller{User: "u_1", Domain: host, Device: "d_1"}
	expect := func(why string, caller wire.Caller, name, input, want string) {
		t.Helper()
		if got := f.runAs(caller, owner, "", name, input); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", why, got, want)
		}
	}
	formatChoice := func(code, services string) string {
		return fmt.Sprintf(`{"code":%q,"credential":%q,"services":[%s]}`, code, credential, services)
	}
	const appoint, enable, refused = "appoint-first-officer", "enable-service", "officer_required"
	search := f.publishKey("content", keyring.Index, 'a')
	expect("an unknown type", own, appoint, formatChoice(code, `"other"`), "bad_request")
	expect("a wrong code", own, appoint, formatChoice("wrong", `"index"`), "wrong_code")
	expect("after a wrong code", own, enable, search, refused)

	expect("the appointment", own, appoint, formatChoice(code, `"index"`), "{}")
	expect("the state", own, "get-state", "", `"chosenServices":["index"]`)
	expect("another device", wire.Caller{User: "u_1", Domain: host, Device: "d_2"}, enable, search, refused)
	expect("another account", wire.Caller{User: "u_2", Domain: host, Device: "d_1"}, enable, search, refused)
	expect("another command", own, "give-consent", `{"type":"index"}`, refused)
	expect("another type", own, enable, `{"type":"dlp"}`, refused)
	expect("the chosen type", own, enable, search, `"allowed":true`)
	if got := f.run(security, "", "list-audit", `{"search":"as chosen at setup"}`); !strings.Contains(got, "u_1@example.org") {
		t.Errorf("the audit log does not name the account: %s", got)
	}
	search = f.publishKey("content", keyring.Index, 'b')
	expect("a second use", own, enable, search, refused)

	must.Succeed(t, f.SetupCode.SaveChoice(own, []keyring.Service{keyring.Index}, time.Now().Add(-setupcode.ChoiceLifetime-time.Second)))
	expect("an expired choice", own, enable, search, refused)
	expect("a repeated appointment", own, appoint, formatChoice("", `"index"`), "{}")
	f.expectOutput("credential", credential, "require-two", `{"name":"otto"}`)
	expect("with two officers", own, enable, search, refused)
}
