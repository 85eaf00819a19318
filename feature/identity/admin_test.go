package identity_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

var update = flag.Bool("update", false, "write docs/identity-openapi.json anew")

func text(s string) *string { return &s }

// What each role may (rows I10, AD2, AD5, AD6), and that each change and each refusal is in the audit (row AU2). Nobody gives himself
// more, and who watches is not chosen by whom he watches.
func TestRoles(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	ctx := t.Context()
	alice := r.first() // member, admin, security
	dave, daves := r.join(alice, "dave", "member", "admin")
	erin, erins := r.join(alice, "erin", "member", "compliance")
	sam, sams := r.join(alice, "sam", "member", "security")
	mia, mias := r.join(alice, "mia")
	people := map[string]device{"alice": alice, "dave": dave, "erin": erin, "sam": sam, "mia": mia}
	user := func(s wire.Session) string { return "/v1/users/" + s.User.ID }
	roles := func(names ...string) wire.UserChange { return wire.UserChange{Roles: &names} }
	for _, c := range []struct {
		who, method, path string
		body              any
		status            int // 0: allowed
	}{
		{"mia", "GET", "/v1/organisations", nil, 0},
		{"mia", "GET", "/v1/policies/" + domain, nil, 0},
		{"mia", "GET", "/v1/users", nil, 403},
		{"mia", "GET", "/v1/audit", nil, 403},
		{"mia", "PUT", user(mias), roles("member", "admin"), 403},
		{"mia", "POST", "/v1/invitations", wire.Invite{Email: "x@" + domain}, 403},
		{"mia", "DELETE", user(daves) + "/devices", nil, 403},

		{"dave", "GET", "/v1/users", nil, 0},
		{"dave", "GET", "/v1/audit", nil, 403},
		{"dave", "PUT", user(mias), roles("member", "moderator"), 0},
		{"dave", "PUT", user(mias), roles("member", "compliance"), 403},
		{"dave", "PUT", user(mias), roles("member", "operator"), 403},
		{"dave", "PUT", user(mias), roles("member", "king"), 400},
		{"dave", "PUT", user(daves), roles("member"), 403},
		{"dave", "PUT", user(sams), wire.UserChange{State: text("disabled")}, 403},
		{"dave", "DELETE", user(sams) + "/devices", nil, 403},
		{"dave", "DELETE", user(sams) + "/devices/" + sams.Device.ID, nil, 403},
		{"dave", "POST", user(sams) + "/reset", nil, 403},
		{"dave", "POST", user(mias) + "/reset", nil, 0},
		{"dave", "DELETE", user(erins), nil, 403},
		{"dave", "POST", "/v1/invitations", wire.Invite{Email: "x@" + domain, Roles: []string{"security"}}, 403},
		{"dave", "POST", "/v1/organisations", wire.NewOrganisation{Domain: "other.example", Name: "Other"}, 403},
		{"dave", "GET", "/v1/organisations/other.example", nil, 404},

		{"erin", "GET", "/v1/audit", nil, 0},
		{"erin", "GET", "/v1/users", nil, 403},
		{"erin", "PUT", user(mias), wire.UserChange{Name: text("Em")}, 403},

		{"sam", "GET", "/v1/audit", nil, 0},
		{"sam", "GET", "/v1/users", nil, 0},
		{"sam", "PUT", user(mias), wire.UserChange{Name: text("Em")}, 403},
		{"sam", "PUT", user(mias), roles("member", "moderator", "compliance"), 0},
		{"sam", "PUT", user(sams), roles("member", "security", "compliance"), 403},
		{"sam", "POST", user(daves) + "/reset", nil, 403},
		{"sam", "PUT", user(daves), wire.UserChange{State: text("disabled")}, 0},
		{"sam", "PUT", user(daves), wire.UserChange{State: text("active")}, 0},

		{"dave", "GET", "/v1/me", nil, 401}, // he was signed out meanwhile
		{"alice", "DELETE", user(mias), nil, 0},
		{"mia", "GET", "/v1/me", nil, 401},
	} {
		before := len(r.rows())
		err := people[c.who].Do(ctx, c.method, c.path, c.body, nil)
		switch {
		case c.status == 0 && err != nil:
			t.Errorf("%s %s %s: %v", c.who, c.method, c.path, err)
		case c.status != 0:
			code := map[int]string{400: "bad_request", 401: wire.CodeStrange, 403: wire.CodeForbidden, 404: "not_found"}[c.status]
			r.refused(err, c.status, code)
		}
		rows := r.rows()[before:]
		if wrote := len(rows) > 0; wrote != (c.status == 401 || c.status == 403 || c.status == 0 && c.method != "GET") {
			t.Errorf("%s %s %s: %d new rows in the audit", c.who, c.method, c.path, len(rows))
		}
		for _, row := range rows {
			gone := row.Event == "session.refresh" // her client tries that, too, and nobody knows any more whose device it was
			if (row.Outcome == "refused") != (c.status != 0) || row.Actor == "" && !gone {
				t.Errorf("%s %s %s: %+v", c.who, c.method, c.path, row)
			}
		}
	}
}

// An administrator lets somebody set a new password, and never sees one.
// Row I5.
func TestReset(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		bob, s := r.join(alice, "bob")
		var reset wire.Reset
		r.do(alice, http.MethodPost, "/v1/users/"+s.User.ID+"/reset", nil, &reset)
		d := r.device()
		set := func(code, password string) error {
			return d.SetPassword(r.Context(), wire.PasswordReset{Email: "bob@" + domain, Code: code, NewPassword: password})
		}
		r.refused(set("aaaaa-aaaaa-aaaaa-aaaaa", "copper teapot walks home"), 410, wire.CodeSpent)
		r.refused(set(reset.Code, "password1234"), 400, wire.CodeWeak)
		if err := set(strings.ToUpper(reset.Code), "copper teapot walks home"); err != nil {
			r.Fatal(err)
		}
		r.refused(set(reset.Code, "copper teapot walks away"), 410, wire.CodeSpent)
		r.refused(bob.Do(r.Context(), http.MethodGet, "/v1/me", nil, nil), 401, wire.CodeStrange)
		_, err := d.SignIn(r.Context(), wire.SignIn{Email: "bob@" + domain, Password: secret})
		r.refused(err, 401, wire.CodeSignIn)
		if _, err := d.SignIn(r.Context(), wire.SignIn{Email: "bob@" + domain, Password: "copper teapot walks home"}); err != nil {
			r.Error(err)
		}
		other := r.device()
		if _, err := other.SignIn(r.Context(), wire.SignIn{Email: "bob@" + domain, Password: "copper teapot walks home"}); err != nil {
			r.Fatal(err)
		}
		r.refused(d.Do(r.Context(), http.MethodPut, "/v1/me/password", wire.PasswordChange{Password: secret, NewPassword: "seven umbrellas in march"}, nil), 403, wire.CodePassword)
		r.do(d, http.MethodPut, "/v1/me/password", wire.PasswordChange{Password: "copper teapot walks home", NewPassword: "seven umbrellas in march"}, nil)
		r.refused(other.Do(r.Context(), http.MethodGet, "/v1/me", nil, nil), 401, wire.CodeStrange)
		r.do(d, http.MethodGet, "/v1/me", nil, nil)
	})
}

// A reset code is for the account as it was: it gives an administrator neither that of an officer nor that of whoever has the address next.
func TestResetIsForWhoOneWas(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	alice := r.first()
	dave, _ := r.join(alice, "dave", "member", "admin")
	_, s := r.join(alice, "bob")
	user := "/v1/users/" + s.User.ID
	spent := func(reset wire.Reset) {
		t.Helper()
		err := r.device().SetPassword(t.Context(), wire.PasswordReset{Email: "bob@" + domain, Code: reset.Code, NewPassword: "copper teapot walks home"})
		r.refused(err, 410, wire.CodeSpent)
	}
	var reset wire.Reset
	r.do(dave, http.MethodPost, user+"/reset", nil, &reset)
	r.do(alice, http.MethodPut, user, wire.UserChange{Roles: &[]string{"member", "security"}}, nil)
	spent(reset)
	r.do(alice, http.MethodPut, user, wire.UserChange{Roles: &[]string{"member"}}, nil)
	r.do(dave, http.MethodPost, user+"/reset", nil, &reset)
	r.do(dave, http.MethodDelete, user, nil, nil)
	r.join(alice, "bob", "member", "security")
	spent(reset)
}

// The operator, who has a way of his own, needs no account and has no rights over others' secrets.
func TestOperator(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	if w := r.operator("GET", "/v1/organisations/"+domain, ""); w.Code != 200 || !strings.Contains(w.Body.String(), `"claim"`) {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	r.first()
	if w := r.operator("GET", "/v1/organisations/"+domain, ""); w.Code != 200 || strings.Contains(w.Body.String(), `"claim"`) {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	if w := r.operator("POST", "/v1/organisations", `{"domain":"other.example","name":"Other"}`); w.Code != 201 || !strings.Contains(w.Body.String(), `"claim"`) {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	if w := r.operator("POST", "/v1/organisations", `{"domain":"third.example","name":"Third","mailDomains":["other.example"]}`); w.Code != 409 {
		t.Errorf("two have one mail domain: %d %s", w.Code, w.Body)
	}
	if w := r.operator("GET", "/v1/users?organisation=other.example", ""); w.Code != 200 || strings.TrimSpace(w.Body.String()) != `{"users":[]}` {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	if w := r.operator("GET", "/v1/me", ""); w.Code != 401 {
		t.Errorf("the operator is somebody: %d", w.Code)
	}
	// The same request without the operator's way.
	if err := r.device().Do(t.Context(), "GET", "/v1/users", nil, nil); err == nil {
		t.Error("a stranger sees users")
	}
}

// What is asked for twice under one key is done once.
func TestInviteTwice(t *testing.T) {
	each(t, func(r *rig) {
		r.first()
		var first, again wire.Invitation
		for _, i := range []*wire.Invitation{&first, &again} {
			w := r.operator("POST", "/v1/invitations", `{"email":"bob@example.org"}`, "Idempotency-Key", "once")
			if err := json.Unmarshal(w.Body.Bytes(), i); err != nil || w.Code != 201 || i.Code == "" {
				r.Fatalf("%d %s", w.Code, w.Body)
			}
		}
		if first.ID != again.ID || first.Code != again.Code {
			r.Errorf("%+v, then %+v", first, again)
		}
		if w := r.operator("POST", "/v1/invitations", `{"email":"carol@example.org"}`, "Idempotency-Key", "once"); w.Code != 409 {
			r.Errorf("one key for two requests: %d %s", w.Code, w.Body)
		}
		list := r.operator("GET", "/v1/invitations", "").Body.String()
		if !strings.Contains(list, first.ID) || strings.Contains(list, first.Code) {
			r.Errorf("invitations %s", list)
		}
		if w := r.operator("DELETE", "/v1/invitations/"+first.ID, ""); w.Code != 204 {
			r.Errorf("%d %s", w.Code, w.Body)
		}
		_, err := r.device().SignUp(r.Context(), wire.SignUp{Email: "bob@" + domain, Name: "Bob", Password: secret, Code: first.Code})
		r.refused(err, 410, wire.CodeSpent)
	})
}

// An invitation is into the organisation that made it (row I10): when the mail domain of the address belongs to another one meanwhile, it gives
// nothing there.
func TestInvitationElsewhere(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	r.first()
	ask := func(method, path, body string, want int) string {
		t.Helper()
		w := r.operator(method, path, body)
		if w.Code != want {
			t.Fatalf("%s %s: %d %s", method, path, w.Code, w.Body)
		}
		return w.Body.String()
	}
	ask("POST", "/v1/organisations", `{"domain":"other.example","name":"Other","mailDomains":["mail.example"]}`, 201)
	var i wire.Invitation
	if err := json.Unmarshal([]byte(ask("POST", "/v1/invitations?organisation=other.example", `{"email":"mallory@mail.example","roles":["admin"]}`, 201)), &i); err != nil {
		t.Fatal(err)
	}
	ask("PUT", "/v1/organisations/other.example", `{"name":"Other","mailDomains":["other.example"]}`, 200)
	ask("PUT", "/v1/organisations/"+domain, `{"name":"Example","mailDomains":["example.org","mail.example"]}`, 200)
	_, err := r.device().SignUp(t.Context(), wire.SignUp{Email: "mallory@mail.example", Name: "Mallory", Password: secret, Code: i.Code})
	r.refused(err, 410, wire.CodeSpent)
}

// Row C18: the description in docs is that of the API.
func TestDescription(t *testing.T) {
	const golden = "../../docs/identity-openapi.json"
	r := start(t, newDatabase(t, storetest.SQLite))
	got := r.operator("GET", "/v1/openapi.json", "").Body.Bytes()
	if *update {
		if err := os.WriteFile(golden, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), string(got)); diff != "" {
		t.Errorf("description (-docs +got), -update writes it anew:\n%s", diff)
	}
}

// No password, code or token is in the database (rows I5, I6).
func TestNothingToSteal(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	claim, err := r.Claim(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	alice := r.first()
	s, err := alice.Session(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	w := r.operator("POST", "/v1/invitations", `{"email":"bob@example.org"}`)
	var i wire.Invitation
	if err := json.Unmarshal(w.Body.Bytes(), &i); err != nil {
		t.Fatal(err)
	}
	if dump := r.dump(); !strings.Contains(dump, "alice@"+domain) {
		t.Error("the search finds nothing")
	} else {
		for _, secret := range []string{secret, claim, strings.ReplaceAll(claim, "-", ""), s.KMSToken, s.CloudToken, s.RefreshToken, i.Code, strings.ReplaceAll(i.Code, "-", "")} {
			if strings.Contains(dump, secret) {
				t.Errorf("%q is in the database", secret)
			}
		}
	}
}

var addUnused = identity.Domain.Query(`INSERT INTO id_account (id, organisation, email, name, roles, state, created, seen) VALUES (?, ?, ?, 'Officer', ' member security ', 'active', 1, 1)`)

// However many officers have been away for longest: they do not keep others in.
func TestInactiveBesideOfficers(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		r.join(alice, "bob")
		if err := r.store.Update(r.Context(), func(tx *store.Tx) error {
			for i := range 101 {
				id := fmt.Sprintf("u_%d", i)
				if _, err := tx.Exec(addUnused, id, domain, id+"@"+domain); err != nil {
					return err
				}
			}
			return nil
		}); err != nil {
			r.Fatal(err)
		}
		p := map[string]any{"signUp": "invitation", "guests": true, "meetings": "everybody", "sessionSeconds": 8640000, "idleSeconds": 0, "inactiveDays": 30}
		r.do(alice, http.MethodPut, "/v1/policies/"+domain, p, nil)
		r.clock.advance(31 * 24 * time.Hour)
		if err := r.Tidy(r.Context()); err != nil {
			r.Fatal(err)
		}
		var found wire.Users
		if err := json.Unmarshal(r.operator("GET", "/v1/users?search=bob", "").Body.Bytes(), &found); err != nil {
			r.Fatal(err)
		}
		if len(found.Users) != 1 || found.Users[0].State != "disabled" {
			r.Errorf("after a month: %+v", found.Users)
		}
	})
}

// Accounts that nobody uses are disabled, if the organisation says so; one administrator stays, and officers do, whom he does not choose (row I10).
func TestInactive(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		r.join(alice, "dave", "member", "admin")
		_, bobs := r.join(alice, "bob")
		r.join(alice, "sam", "member", "security")
		s, err := alice.Session(r.Context())
		if err != nil {
			r.Fatal(err)
		}
		if w := r.operator("PUT", "/v1/users/"+s.User.ID, `{"roles":["admin","member"]}`); w.Code != 200 {
			r.Fatalf("%d %s", w.Code, w.Body)
		}
		p := map[string]any{"signUp": "invitation", "guests": true, "meetings": "everybody", "sessionSeconds": 86400, "idleSeconds": 0, "inactiveDays": 30}
		r.do(alice, http.MethodPut, "/v1/policies/"+domain, p, nil)
		r.clock.advance(29 * 24 * time.Hour)
		phone := r.device()
		if _, err := phone.SignIn(r.Context(), wire.SignIn{Email: "dave@" + domain, Password: secret}); err != nil {
			r.Fatal(err)
		}
		r.clock.advance(2 * 24 * time.Hour)
		states := func() map[string]string {
			if err := r.Tidy(r.Context()); err != nil {
				r.Fatal(err)
			}
			var all wire.Users
			if err := json.Unmarshal(r.operator("GET", "/v1/users", "").Body.Bytes(), &all); err != nil {
				r.Fatal(err)
			}
			out := map[string]string{}
			for _, u := range all.Users {
				out[u.Name] = u.State
			}
			return out
		}
		if diff := cmp.Diff(map[string]string{"Alice": "disabled", "Bob": "disabled", "Dave": "active", "Sam": "active"}, states()); diff != "" {
			r.Errorf("after a month (-want +got):\n%s", diff)
		}
		r.clock.advance(60 * 24 * time.Hour)
		if w := r.operator("PUT", "/v1/users/"+bobs.User.ID, `{"state":"active"}`); w.Code != 200 {
			r.Errorf("%d %s", w.Code, w.Body)
		}
		if diff := cmp.Diff(map[string]string{"Alice": "disabled", "Bob": "active", "Dave": "active", "Sam": "active"}, states()); diff != "" {
			r.Errorf("the last administrator, and who was let in again (-want +got):\n%s", diff)
		}
	})
}
