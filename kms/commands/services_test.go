package commands

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/servicekey"
	"github.com/sotto-edge/sotto/kms/dlpregistry"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/ops"
	"github.com/sotto-edge/sotto/kms/signin"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func (f *fixture) expectOutput(part, officer, name, input string) string {
	f.t.Helper()
	got := f.run(security, officer, name, input)
	if !strings.Contains(got, part) {
		f.t.Fatalf("%s by %q: got %s, want %s", name, officer, got, part)
	}
	return got
}

// publishKey replaces the local candidates, and returns the input that enables the new one.
func (f *fixture) publishKey(source string, kind keyring.Service, letter byte) string {
	dir, key := f.t.TempDir(), bytes.Repeat([]byte{letter}, 32)
	must.Succeed(f.t, servicekey.Write(dir, servicekey.Key{Name: source + "-" + string(letter), Type: string(kind), Key: key}))
	f.Candidates.Files = map[string]string{source: servicekey.Locate(dir)}
	return string(must.Get(json.Marshal(enableInput{kind, [][]byte{key}}))(f.t))
}

func TestOnlyPublishedKeysAreApproved(t *testing.T) {
	f := newFixture(t)
	f.expectOutput("unknown_key", "olga", "enable-service", f.publishKey("telephone", keyring.Index, 'a'))
	replaced, search := f.publishKey("content", keyring.Index, 'b'), f.publishKey("content", keyring.Index, 'c')
	f.expectOutput("unknown_key", "olga", "enable-service", replaced)
	f.expectOutput("officer_required", "", "enable-service", search)
	f.expectOutput(`"allowed":false`, "olga", "enable-service", search)
	f.expectOutput("same_officer", "olga", "enable-service", search)

	must.Succeed(t, f.Candidates.Share(t.Context()))
	f.Candidates.Files = nil // the second officer reaches another node
	f.expectOutput(`"allowed":true`, "otto", "enable-service", search)
	f.expectOutput(`"allowed":false`, "otto", "enable-service", f.publishKey("content", keyring.Index, 'd'))
}

func TestDLPProviderNeedsTwoOfficers(t *testing.T) {
	f := newFixture(t)
	f.Providers.Prepare = func(p dlpregistry.Provider, _ []dlpregistry.Provider) (dlpregistry.Provider, error) { return p, nil }
	expectSecret := func(service string, want bool) {
		t.Helper()
		got, err := f.RunServiceCommand(t.Context(), wire.Caller{Service: service}, wire.Command{Name: dlpregistry.FetchCommand})
		if strings.Contains(got, "whsec") != want {
			t.Fatalf("%s fetched %s, %v", service, got, err)
		}
	}
	for _, officer := range []string{"olga", "otto"} {
		f.expectOutput("allowed", officer, "give-consent", `{"type":"dlp"}`)
		f.expectOutput("allowed", officer, "give-consent", `{"type":"index"}`)
	}
	request := func() string {
		var added dlpregistry.Entry
		must.Succeed(t, json.Unmarshal([]byte(f.expectOutput("whsec", "olga", "add-provider", `{"name":"scan","secret":"whsec"}`)), &added))
		return `{"id":"` + added.ID + `"}`
	}
	first := request()
	f.expectOutput("{}", "", "remove-provider", first)
	second := request()
	f.expectOutput("not_found", "otto", "approve-provider", first)
	f.expectOutput("same_officer", "olga", "approve-provider", second)
	expectSecret("dlp", false)
	f.expectOutput("{}", "otto", "approve-provider", second)
	expectSecret("dlp", true)
	expectSecret("index", false)
	f.expectOutput(`"secret":""`, "", "list-providers", "")
	f.expectOutput("{}", "", "withdraw-consent", `{"type":"dlp"}`)
	expectSecret("dlp", false)
}

func TestSingleAdministrator(t *testing.T) {
	f, ctx := newEmptyFixture(t), t.Context()
	f.SignIns = signin.New(signin.Config{Host: host, Keyring: f.Keyring, Store: f.Store})
	quorum := keyring.Quorum{Keyring: f.Keyring}
	must.Succeed(t, quorum.AppointSingleAdministrator(ctx, "ada", "ada"))
	if err := f.Keyring.AddOfficer(ctx, "", "eve", "eve"); !errors.Is(err, keyring.ErrOfficer) {
		t.Fatalf("the operator appointed an officer: %v", err)
	}
	f.expectOutput("last_officers", "ada", "remove-officer", `{"name":"ada"}`)
	f.expectOutput(`"allowed":true`, "ada", "enable-service", f.publishKey("recorder", keyring.Recorder, 'a'))
	f.expectOutput(`"confirmed":true`, "ada", "confirm-sign-in", `{"code":"7GQ2M-XK94D-7GQ2M"}`)
	space := must.Get(f.Keyring.CreateResource(ctx, wire.Caller{User: "u_1", Domain: host}, wire.NewResource{Count: 1}))(t)
	f.expectOutput("{}", "ada", "request-deletion", `{"days":7,"resource":"`+space.URI.String()+`"}`)
	f.expectOutput(`"agreed":"ada"`, "ada", "approve-deletion", `{"resource":"`+space.URI.String()+`"}`)

	must.Succeed(t, f.Keyring.AddOfficer(ctx, "ada", "deputy", "deputy"))
	f.expectOutput("bad_name", "ada", "require-two", `{"name":"deputy"}`)
	f.expectOutput(`"singleAdministrator":true`, "", "get-state", "")
	var second ops.Named
	must.Succeed(t, json.Unmarshal([]byte(f.expectOutput("ko_", "ada", "require-two", `{"name":"otto"}`)), &second))
	f.expectOutput("conflict", "ada", "require-two", `{"name":"third"}`)
	if err := quorum.AppointSingleAdministrator(ctx, "eve", "eve"); !errors.Is(err, keyring.ErrHasOfficers) {
		t.Fatalf("the quorum was lowered: %v", err)
	}
	f.expectOutput(`"allowed":false`, "ada", "give-consent", `{"type":"index"}`)
	f.expectOutput("same_officer", "deputy", "give-consent", `{"type":"index"}`)
	f.expectOutput(`"allowed":true`, second.Credential, "give-consent", `{"type":"index"}`)
	if records := f.run(security, "", "list-audit", `{"event":"quorum"}`); strings.Count(records, "quorum.set") != 2 {
		t.Errorf("audit records: %s", records)
	}
}

func TestRefusedDecisionsAreAudited(t *testing.T) {
	f := newFixture(t)
	expectRecord := func(actor, operation string) {
		t.Helper()
		f.expectOutput(`"outcome":"refused","actor":"`+actor+`","object":"`+operation+`"`, "", "list-audit", `{"event":"officer.decide","limit":1}`)
	}
	f.expectOutput(`"allowed":false`, "olga", "give-consent", `{"type":"index"}`)
	f.expectOutput("same_officer", "olga", "give-consent", `{"type":"index"}`)
	expectRecord("olga", "give-consent")

	socket := f.WithOperatorCommands(ops.New(ops.Config{Keyring: f.Keyring}))
	for _, c := range []struct{ credential, path, body, actor, operation string }{
		{"olga", "/v1/consents", `{"type":"index","allowed":true}`, "olga", "POST /v1/consents"},
		{"unknown", "/v1/consents", `{}`, ops.Operator, "POST /v1/consents"},
		{"", "/v1/officers", `{"name":"eve"}`, ops.Operator, "POST /v1/officers"},
		{"olga", "/v1/officers/remove", `{"name":"otto"}`, "olga", "POST /v1/officers/remove"},
		{"unknown", "/v1/set-settings", `{}`, ops.Operator, "set-settings"},
	} {
		request := httptest.NewRequest(http.MethodPost, c.path, strings.NewReader(c.body))
		request.Header.Set("Authorization", c.credential)
		socket.ServeHTTP(httptest.NewRecorder(), request)
		expectRecord(c.actor, c.operation)
	}
}
