package commands

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/decision"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/servicesettings"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const (
	host       = "example.org"
	admin      = issuer.SeesKeys
	security   = issuer.SeesKeys + " " + issuer.ChangesKeys
	compliance = issuer.SeesKeys + " " + issuer.Compliance
)

type fixture struct {
	*Runner
	t        *testing.T
	refusals []string
}

// newFixture has the officers olga and otto, whose credentials are their names.
func newFixture(t *testing.T) *fixture {
	f := newEmptyFixture(t)
	for _, name := range []string{"olga", "otto"} {
		must.Succeed(t, f.Keyring.AddOfficer(t.Context(), "", name, name))
	}
	return f
}

func newEmptyFixture(t *testing.T) *fixture {
	ctx := t.Context()
	s, err := store.Open(ctx, store.Config{Database: filepath.Join(t.TempDir(), "kms.db"), Domains: append(keyring.Domains(), servicesettings.Domain)})
	must.Succeed(t, err)
	keeper, _, err := seal.NewShares(2, 2)
	must.Succeed(t, err)
	barrier := seal.New(time.Now)
	must.Succeed(t, barrier.Init(ctx, s, keeper))
	ring, err := keyring.Open(keyring.Config{Host: host, Store: s, Barrier: barrier, Spool: filepath.Join(t.TempDir(), "spool"), Hurry: time.Minute})
	must.Succeed(t, err)
	t.Cleanup(func() { must.Succeed(t, errors.Join(ring.Close(), barrier.Seal(), s.Close())) })
	if sealed, _ := barrier.Sealed(); sealed {
		must.Succeed(t, barrier.Unseal(ctx, s, keeper))
	}
	f := &fixture{t: t, Runner: &Runner{Host: host, Keyring: ring, Store: s, Barrier: barrier, Lifetime: ctx, ServiceRemoved: func(string) {}}}
	f.Refused = func(_ wire.Caller, reason string) { f.refusals = append(f.refusals, reason) }
	ledger := decision.Ledger{Host: host, Keyring: ring, Store: s}
	f.Candidates.Ledger, f.Providers.Ledger = ledger, ledger
	return f
}

// run returns the output, or the code of a refusal.
func (f *fixture) run(permissions, officer, name, input string) string {
	f.t.Helper()
	return f.runAs(wire.Caller{User: "u_1", Domain: host}, permissions, officer, name, input)
}

func (f *fixture) runAs(caller wire.Caller, permissions, officer, name, input string) string {
	f.t.Helper()
	output, err := f.RunCommand(f.t.Context(), caller, permissions, wire.Command{Name: name, Officer: wire.NewBearer(officer), Input: input})
	if refusal, ok := errors.AsType[*wire.Error](err); ok {
		code, _, _ := strings.Cut(refusal.Reason, ":")
		return code
	}
	must.Succeed(f.t, err)
	if _, err := wire.AppendResponse(nil, &wire.Response{ID: strings.Repeat("i", wire.MaxID), Status: wire.StatusOK, Output: output}); err != nil {
		f.t.Errorf("%s: %v", name, err)
	}
	return output
}

func TestRoles(t *testing.T) {
	f := newFixture(t)
	all := []string{admin, security, compliance}
	for names, allowed := range map[string][]string{
		"get-state list-providers list-resources get-resource":                       all,
		"rotate-kek rotate-resource withdraw-consent remove-service remove-provider": {security},

		"list-audit verify-audit": {security, compliance},
	} {
		for name := range strings.FieldsSeq(names) {
			for _, permissions := range append([]string{"", issuer.Moderator}, all...) {
				f.refusals = nil
				got := f.run(permissions, "olga", name, `{"unknown":1}`)
				if may := slices.Contains(allowed, permissions); may && got != "bad_request" || !may && (got != "forbidden" || len(f.refusals) != 1) {
					t.Errorf("%s with %q: %s, audited %q", name, permissions, got, f.refusals)
				}
			}
		}
	}
	for name := range strings.FieldsSeq("give-consent approve-service add-officer remove-officer request-deletion approve-deletion cancel-deletion") {
		f.refusals = nil
		got := []string{f.run("", "olga", name, "{"), f.run(security, "", name, "{"), f.run(security, "wrong", name, "{"), f.run(admin, "olga", name, "{")}
		if !slices.Equal(got, []string{"forbidden", "officer_required", "officer_required", "bad_request"}) || len(f.refusals) != 3 {
			t.Errorf("%s: %q, audited %q", name, got, f.refusals)
		}
	}
}

func TestConsentNeedsIndependentOfficers(t *testing.T) {
	f := newFixture(t)
	var deputy struct{ Credential string }
	must.Succeed(t, json.Unmarshal([]byte(f.run(admin, "olga", "add-officer", `{"name":"deputy"}`)), &deputy))
	for _, step := range [][2]string{
		{"olga", `{"type":"index","allowed":false}`}, {"olga", "same_officer"}, {deputy.Credential, "same_officer"}, {"otto", `{"type":"index","allowed":true}`},
	} {
		if got := f.run(admin, step[0], "give-consent", `{"type":"index"}`); got != step[1] {
			t.Errorf("%s: %s, want %s", step[0], got, step[1])
		}
	}
	if got := f.run(compliance, "", "list-audit", `{"event":"officer.auth","limit":1}`); !strings.Contains(got, `"actor":"u_1@example.org","object":"otto","reason":"give-consent"`) {
		t.Errorf("the audit log does not link the account to the officer: %s", got)
	}
}

func TestAuditPageCountsArchivedRecords(t *testing.T) {
	f := newFixture(t)
	must.Succeed(t, f.Keyring.Record(t.Context(), audit.Entry{Org: host, Event: "test", Outcome: audit.Done}))
	must.Succeed(t, f.Store.Update(t.Context(), func(tx *store.Tx) error {
		return f.Keyring.Audit().Truncate(tx, host, 1, audit.Anchor{Seq: 1})
	}))
	if got := f.run(security, "", "list-audit", `{"event":"disclosure"}`); !strings.Contains(got, `"archived":1`) {
		t.Errorf("the page does not mention the archived record: %s", got)
	}
}

// TestAuditPages reads records whose escaping is as long as possible.
func TestAuditPages(t *testing.T) {
	f := newFixture(t)
	const count = 1200
	var entries []audit.Entry
	for i := range count {
		entries = append(entries, audit.Entry{Org: host, Event: "test", Outcome: audit.Done, Object: fmt.Sprint(i), Reason: strings.Repeat(`"`, 1024*(i/1000))})
	}
	must.Succeed(t, f.Keyring.Record(t.Context(), entries...))
	want := count
	for before, more := int64(0), true; more; more = before != 0 {
		var page struct {
			Records []struct{ Object string }
			Next    int64
		}
		must.Succeed(t, json.Unmarshal([]byte(f.run(security, "", "list-audit", fmt.Sprintf(`{"event":"te","limit":200,"before":%d}`, before))), &page))
		for _, r := range page.Records {
			if want--; r.Object != fmt.Sprint(want) {
				t.Fatalf("record %s, want %d", r.Object, want)
			}
		}
		before = page.Next
	}
	if got := f.run(security, "", "verify-audit", ""); want != 0 || !strings.HasSuffix(got, `"problems":[]}`) {
		t.Errorf("%d records are missing; verification: %s", want, got)
	}
}
