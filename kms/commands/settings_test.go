package commands

import (
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/servicesettings"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestServiceSettingsNeedTwoOfficers(t *testing.T) {
	f := newFixture(t)
	f.Settings = servicesettings.Registry{Ledger: f.Providers.Ledger, Barrier: f.Barrier, Schemas: []servicesettings.Schema{{
		Service: "chat", Type: keyring.Interop, Fields: []servicesettings.Field{
			{Name: "url", Kind: servicesettings.URL, Required: true},
			{Name: "key", Kind: servicesettings.Secret},
			{Name: "limit", Kind: servicesettings.Number, Default: "5", Min: 1, Max: 9},
			{Name: "peer", Kind: servicesettings.Address},
			{Name: "roots", Kind: servicesettings.Roots},
			{Name: servicesettings.AllowHTTP, Kind: servicesettings.Flag},
		},
	}}}
	expectFetched := func(service, want string) {
		t.Helper()
		if got, err := f.RunServiceCommand(t.Context(), wire.Caller{Service: service}, wire.Command{Name: servicesettings.FetchCommand}); got != want {
			t.Fatalf("%s fetched %s, %v; want %s", service, got, err, want)
		}
	}
	set := func(want, officer, values string) string {
		t.Helper()
		return f.expectOutput(want, officer, "set-settings", `{"service":"chat","values":{`+values+`}}`)
	}
	selectPending := func() string {
		return `{"service":"chat","id":"` + must.Get(f.Settings.List(t.Context()))(t)[0].Pending.ID + `"}`
	}
	for _, officer := range []string{"olga", "otto"} {
		f.expectOutput("allowed", officer, "give-consent", `{"type":"interop"}`)
		f.expectOutput("allowed", officer, "give-consent", `{"type":"index"}`)
	}
	const first = `"key":"hunter2","limit":"5","url":"https://a.example"`
	set("officer_required", "", first)
	shown := set("pending", "olga", first)
	set("same_officer", "olga", first)
	expectFetched("interop", "null")
	shown += set("active", "otto", first)
	expectFetched("index", "null")

	for _, values := range []string{
		`"url":""`, `"url":"https://b.example"`, `"url":"http://b.example","key":""`, `"url":"https://a.example@b.example","key":""`,
		`"limit":"10"`, `"peer":"host","key":""`, `"roots":"x"`, `"allow-http":"yes"`, `"key":"a\nb"`, `"typo":"1"`,
	} {
		set("bad_settings", "olga", values)
	}
	set("pending", "olga", `"url":"http://b.example","key":"","allow-http":"true"`)
	f.expectOutput("active", "", "remove-settings", selectPending())
	change := `{"service":"chat","values":{"limit":"6"},"version":"` + must.Get(f.Settings.List(t.Context()))(t)[0].Version + `"}`
	f.expectOutput("pending", "olga", "set-settings", change)
	f.expectOutput("precondition_failed", "otto", "set-settings", change)
	replaced := selectPending()
	set("pending", "olga", `"limit":"7"`)
	f.expectOutput("not_found", "otto", "approve-settings", replaced)
	expectFetched("interop", "{"+first+"}")
	shown += f.expectOutput("active", "otto", "approve-settings", selectPending())
	expectFetched("interop", `{"key":"hunter2","limit":"7","url":"https://a.example"}`)

	shown += f.expectOutput("a.example", "", "list-settings", "") + f.expectOutput("a.example", "", "list-audit", `{"event":"settings.set"}`)
	if strings.Contains(shown, "hunter2") {
		t.Errorf("an output has the secret: %s", shown)
	}
	f.expectOutput("chat", "", "remove-settings", `{"service":"chat"}`)
	expectFetched("interop", "null")
	f.expectOutput("{}", "", "withdraw-consent", `{"type":"interop"}`)
	expectFetched("interop", "")
}
