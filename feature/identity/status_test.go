package identity_test

import (
	"bytes"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/tokens"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/net/httptunnel"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// followStatus starts a verifier, which keeps its state in a file if that is named.
func (r *rig) followStatus(file string, service http.Handler) *issuer.Statuses {
	r.Helper()
	f := issuer.Follow(issuer.Config{URL: "http://identity", Client: &http.Client{Transport: way{service}}, Now: r.clock.Now, Keep: file})
	must.Succeed(r, f.Reach(r.Context()))
	return f.Statuses()
}

// execute runs statements, to produce data that the API cannot.
func (r *rig) execute(statements ...string) {
	r.Helper()
	for _, text := range statements {
		must.Succeed(r, r.store.Update(r.Context(), func(tx *store.Tx) error {
			_, err := tx.Exec(new(store.Domain).Query(text))
			return err
		}))
	}
}

func (r *rig) setState(by device, account, state string) {
	r.Helper()
	r.clock.advance(time.Second)
	r.do(by, http.MethodPut, "/v1/users/"+account, wire.UserChange{State: &state}, nil)
}

func (r *rig) addBot(owner device) (program device, id string) {
	program, thumbprint := r.newKeyDevice()
	var bot wire.Bot
	r.do(owner, http.MethodPost, "/v1/bots", wire.NewBot{Name: "Alerts", Thumbprint: thumbprint}, &bot)
	return program, bot.ID
}

type leaverStates map[string]issuer.AccountState

func (r *rig) expectLeavers(s *issuer.Statuses, want leaverStates) {
	r.Helper()
	must.Succeed(r, s.CatchUp(r.Context()))
	got := leaverStates{}
	leavers, current := s.ListLeavers()
	for _, a := range leavers {
		got[a.ID] = a.State
	}
	if !current || !maps.Equal(got, want) {
		r.Fatalf("leavers %v (current: %t), want %v", got, current, want)
	}
}

// I10
func TestStatusOfAccounts(t *testing.T) {
	each(t, func(r *rig) {
		alice, file := r.first(), filepath.Join(r.TempDir(), "issuer")
		owner, session := r.join(alice, "bob", "admin")
		bob := session.User.ID
		_, bot := r.addBot(owner)
		s, issued := r.followStatus("", r.Open()), r.clock.Now()

		r.setState(alice, bob, "disabled")
		r.expectLeavers(s, leaverStates{bob: "disabled", bot: "disabled"})
		r.followStatus(file, r.Open())
		r.setState(alice, bob, "active")
		r.do(alice, http.MethodPut, "/v1/users/"+bob, wire.UserChange{Roles: &[]string{"member"}}, nil)
		r.expectLeavers(s, nil)
		if a := s.Account(bob); !a.WasDisabledSince(issued) || a.WasDisabledSince(r.clock.Now()) || !a.HasLostRoleSince("admin", issued) {
			r.Errorf("after enabling: %+v", a)
		}

		r.do(alice, http.MethodDelete, "/v1/users/"+bob, nil, nil)
		r.do(alice, http.MethodDelete, "/v1/bots/"+bot, nil, nil)
		_, denied := r.addBot(alice)
		r.do(alice, http.MethodPut, "/v1/bots/"+denied, wire.BotChange{Allowed: new(false)}, nil)
		scim := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "IdP"})
		inactive := scim.send("POST", "/Users", `{"userName":"carol@example.org","active":false}`, 201)
		deleted := scim.send("POST", "/Users", `{"userName":"dave@example.org"}`, 201)
		scim.send("DELETE", "/Users/"+deleted, "", 204)
		unused := scim.send("POST", "/Users", `{"userName":"erin@example.org"}`, 201)
		r.operator(http.MethodPut, "/v1/policies/example.org", strings.Replace(supportPolicy, "{", `{"inactiveDays":1,`, 1))
		for range 60 {
			r.clock.advance(30 * time.Minute)
			must.Succeed(r, r.Tidy(r.Context()))
		}

		offline := issuer.Follow(issuer.Config{Keep: file}).Statuses()
		if _, current := offline.ListLeavers(); current || offline.Account(bob).State != issuer.AccountDisabled {
			r.Errorf("the stored copy has %+v, and is current: %t", offline.Account(bob), current)
		}
		r.expectLeavers(r.followStatus(file, r.Open()), leaverStates{bob: "gone", bot: "gone", denied: "disabled", inactive: "disabled", deleted: "deleted", unused: "disabled"})
		found, err := s.LookUp(r.Context(), bob, bot, "u_invented", "bob@example.org")
		if err != nil || !slices.Equal(found[bob].Bots, []string{bot}) || found[bot].Owner != bob || found[bob].Organization != domain ||
			found["u_invented"].State != issuer.AccountUnknown || found["bob@example.org"].State != issuer.AccountUnknown {
			r.Errorf("lookup: %+v, %v", found, err)
		}
	})
}

func TestStatusOfDevices(t *testing.T) {
	each(t, func(r *rig) {
		alice, file := r.first(), filepath.Join(r.TempDir(), "issuer")
		bob, earlier := r.join(alice, "bob")
		s, issued := r.followStatus(file, r.Open()), r.clock.Now()
		later, err := bob.SignIn(r.Context(), wire.SignIn{Email: "bob@" + domain, Password: secret})
		must.Succeed(r, err)
		r.clock.advance(time.Second)
		r.do(bob, http.MethodDelete, "/v1/devices?others=true", nil, nil)
		r.expectLeavers(s, nil)
		if a := s.Account(later.User.ID); !a.WasSignedOutSince(issued, earlier.Device.ID) || a.WasSignedOutSince(issued, later.Device.ID) ||
			s.Device(earlier.Device.ID) != issuer.DeviceEnded || s.Device(later.Device.ID) != issuer.DeviceActive {
			r.Errorf("after signing out the others: %+v", a)
		}
		r.do(alice, http.MethodPost, "/v1/users/"+later.User.ID+"/wipes", wire.NewWipe{Device: later.Device.ID}, nil)
		r.expectLeavers(s, nil)

		stored, err := os.ReadFile(file + issuer.StatusFileSuffix)
		if err != nil || bytes.Contains(stored, []byte(later.User.ID)) {
			r.Errorf("the list discloses an active account: %s, %v", stored, err)
		}
		offline := issuer.Follow(issuer.Config{Keep: file}).Statuses()
		must.Succeed(r, os.WriteFile(file+issuer.StatusFileSuffix, stored[:len(stored)-9], 0o600))
		for name, s := range map[string]*issuer.Statuses{"running": s, "offline": offline, "truncated": r.followStatus(file, r.Open())} {
			if s.Device(earlier.Device.ID) != issuer.DeviceWiped || s.Device(later.Device.ID) != issuer.DeviceWiped {
				r.Errorf("the %s copy lacks a session of the wiped device", name)
			}
		}
	})
}

// Incoming webhooks and mail addresses never expire, so neither may the records that end them.
func TestEndedGrantsStayEnded(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		_, wiped := r.join(alice, "bob")
		_, disabled := r.join(alice, "carol")
		issued := r.clock.Now().UnixMilli()
		r.do(alice, http.MethodPost, "/v1/users/"+wiped.User.ID+"/wipes", wire.NewWipe{}, nil)
		r.setState(alice, disabled.User.ID, "disabled")
		r.setState(alice, disabled.User.ID, "active")
		r.execute(`INSERT INTO id_device_status VALUES ('` + grant.FormatRevocationID("d_integration") + `', 1, FALSE, 1)`)

		r.clock.advance(10 * 365 * 24 * time.Hour)
		must.Succeed(r, r.Tidy(r.Context()))
		fresh := r.followStatus("", r.Open())
		if fresh.Device(disabled.Device.ID) != issuer.DeviceActive {
			r.Error("the record of a sign-out has not expired")
		}
		for want, l := range map[grant.Cause]grant.Lineage{
			grant.DeviceWiped:  {Account: wiped.User.ID, Device: wiped.Device.ID},
			grant.AccountEnded: {Account: disabled.User.ID, Device: disabled.Device.ID},
			grant.Revoked:      {Account: wiped.User.ID, Device: "d_integration"},
		} {
			l.IssuedAt, l.Binding = issued, grant.BindAccount
			if got := fresh.FindEnd(r.Context(), l); got != want {
				r.Errorf("cause %q, want %q", got, want)
			}
		}
	})
}

func TestStatusRefusesReplayAndForgery(t *testing.T) {
	r, other := start(t, newDatabase(t, storetest.SQLite)), start(t, newDatabase(t, storetest.SQLite))
	service := r.Open()
	s := r.followStatus("", http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) { service.ServeHTTP(w, q) }))
	alter := func(pairs ...string) http.HandlerFunc {
		return func(w http.ResponseWriter, q *http.Request) {
			q.URL.RawQuery = strings.NewReplacer(pairs...).Replace(q.URL.RawQuery)
			r.ServeHTTP(w, q)
		}
	}
	for name, handler := range map[string]http.Handler{"key": other, "nonce": alter("nonce=", "nonce=x"), "question": alter("after=", "after=9", "u_a", "u_b")} {
		service = handler
		if _, err := s.LookUp(t.Context(), "u_a"); err == nil || s.CatchUp(t.Context()) == nil {
			t.Errorf("accepted a document with another %s", name)
		}
	}
}

func TestStatusAfterRestoreOfTheService(t *testing.T) {
	r, alice := startWithAdmin(t)
	_, bob := r.join(alice, "bob")
	_, carol := r.join(alice, "carol")
	s := r.followStatus("", r.Open())
	r.setState(alice, bob.User.ID, "disabled")
	r.expectLeavers(s, leaverStates{bob.User.ID: "disabled"})
	r.execute(`UPDATE id_account SET state = 'active'`, `DELETE FROM id_account_status`, `DELETE FROM id_counter WHERE name LIKE 'status%'`)
	r.setState(alice, carol.User.ID, "disabled")
	r.expectLeavers(s, leaverStates{carol.User.ID: "disabled"})

	// An instance without a status list disables Bob again.
	r.execute(`UPDATE id_account SET state = 'disabled' WHERE name = 'Bob'`)
	must.Succeed(t, r.Tidy(t.Context()))
	r.expectLeavers(s, leaverStates{bob.User.ID: "disabled", carol.User.ID: "disabled"})
}

func TestStatusOfLargeOrganization(t *testing.T) {
	n := 1500
	if suite.Selected(suite.Access) {
		n = 100_000
	}
	r := start(t, newDatabase(t, storetest.SQLite))
	numbers := fmt.Sprintf(`WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < %d) `, n)
	r.execute(numbers+`INSERT INTO id_account_status (account, number, organisation, state, disabled, signed_out) SELECT 'u_' || i, 20 * i, 'example.org', 'gone', i, i FROM n`,
		numbers+`INSERT INTO id_device_status SELECT 'd_' || i, 2 * i + 1, TRUE, 4000000000000000 FROM n`,
		`UPDATE id_counter SET last = (SELECT CASE name WHEN 'status' THEN max(number) ELSE sum(number) END FROM id_account_status) WHERE name LIKE 'status%'`)
	s := r.followStatus(filepath.Join(t.TempDir(), "issuer"), http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		if r.ServeHTTP(w, q); w.(*httptest.ResponseRecorder).Body.Len() > httptunnel.MaxResponse {
			t.Errorf("%s exceeds the secure channel", q.URL)
		}
	}))
	for i := 1; i <= n; i++ {
		if s.Account(fmt.Sprint("u_", i)).IsActive() || s.Device(fmt.Sprint("d_", i)) != issuer.DeviceWiped {
			t.Fatalf("record %d is missing", i)
		}
	}
}

func TestStatusIsWithheldFromStrangers(t *testing.T) {
	each(t, func(r *rig) {
		admin := must.Get(r.first().Session(r.Context()))(r).User.ID
		for _, c := range []struct {
			configured, presented string
			want                  int
		}{{"", "", 403}, {"secret", "", 403}, {"secret", "other", 403}, {"secret", "secret", 200}} {
			for _, path := range []string{issuer.StatusPath, issuer.LookupPath + "?ids=" + admin} {
				response, request := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, path, nil)
				request.Header.Set("Authorization", "Bearer "+c.presented)
				if tokens.RestrictStatus(r.Service, c.configured).ServeHTTP(response, request); response.Code != c.want {
					r.Errorf("%s, %+v: status %d", path, c, response.Code)
				}
			}
		}
		full := must.Get(r.followStatus("", r.Open()).LookUp(r.Context(), admin))(r)[admin]
		redacted := must.Get(r.followStatus("", tokens.OmitRoles(r.Service)).LookUp(r.Context(), admin))(r)[admin]
		if len(full.Roles) == 0 || len(redacted.Roles) != 0 || !redacted.IsActive() {
			r.Errorf("the appliance gets %+v, and a remote KMS %+v", full, redacted)
		}
	})
}
