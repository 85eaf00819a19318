package identity_test

import (
	"database/sql"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pressly/goose/v3"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func (r *rig) findUser(by device, search string) wire.User {
	r.Helper()
	var found wire.Users
	if r.do(by, http.MethodGet, "/v1/users?search="+search, nil, &found); len(found.Users) != 1 {
		r.Fatalf("%s: found %+v", search, found)
	}
	return found.Users[0]
}

func TestLastActiveIsAnIssueOfTokens(t *testing.T) {
	const versionWithoutLastActive = 30
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		database := newDatabase(t, e)
		r := start(t, database)
		alice := r.first()
		r.join(alice, "bob")
		_, bot := r.addBot(alice)
		r.importUsers(alice, "email\ncarol@example.org", wire.UserImportRequest{})
		signedIn := r.findUser(alice, "bob").Seen
		r.clock.advance(time.Second)
		for _, name := range []string{"bob", "carol"} {
			for _, state := range []string{"disabled", "active"} {
				r.do(alice, http.MethodPut, "/v1/users/"+r.findUser(alice, name).ID, wire.UserChange{State: &state}, nil)
			}
		}
		if got := r.findUser(alice, "bob").Seen; signedIn.IsZero() || !got.Equal(signedIn) {
			t.Errorf("enabling has changed the last activity from %v to %v", signedIn, got)
		}
		expectNeverActive := func(when string) {
			var unused wire.Bot
			r.do(alice, http.MethodGet, "/v1/bots/"+bot, nil, &unused)
			if imported := r.findUser(alice, "carol"); !imported.Seen.IsZero() || !unused.Seen.IsZero() || r.findUser(alice, "bob").Seen.IsZero() {
				t.Errorf("%s: the imported user was active at %v, and the unused bot at %v", when, imported.Seen, unused.Seen)
			}
		}
		expectNeverActive("as created")

		driver, dialect := "pgx", goose.DialectPostgres
		if e == storetest.SQLite {
			driver, dialect, database = "sqlite", goose.DialectSQLite3, (&url.URL{Scheme: "file", Path: database}).String()
		}
		schema := must.Get(goose.NewProvider(dialect, must.Get(sql.Open(driver, database))(t), os.DirFS("core/migrations"), goose.WithTableName("schema_identity")))(t)
		defer schema.Close()
		must.Get(schema.DownTo(t.Context(), versionWithoutLastActive))(t)
		must.Get(schema.Up(t.Context()))(t)
		expectNeverActive("as migrated")
	})
}

func TestImportReportsAndReplacesRevokedCodes(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		listCodes := func(email string) (ids []string) {
			for _, g := range r.listGrants(alice, "all=true&kind=reset-code&subject="+email) {
				ids = append(ids, g.ID)
			}
			return ids
		}
		r.importUsers(alice, "email,name\ncarol@example.org,Carol\ndave@example.org,Dave", wire.UserImportRequest{PasswordCodes: true})
		r.join(alice, "bob")
		carols, daves := listCodes("carol@example.org"), listCodes("dave@example.org")

		const file = "email,name,roles\ncarol@example.org,,モデレーター\ndave@example.org,David,Member\nbob@example.org,,Administrator"
		want := []wire.ProvisioningChange{
			{Action: "update", Subject: "carol@example.org", Name: "Carol", Roles: "moderator", RevokesCode: true},
			{Action: "update", Subject: "dave@example.org", Name: "David"},
			{Action: "update", Subject: "bob@example.org", Name: "Bob", Roles: "admin"},
		}
		for _, dryRun := range []bool{true, false} {
			got := r.importUsers(alice, file, wire.UserImportRequest{DryRun: dryRun, PasswordCodes: true})
			if got.CodesRevoked != 1 || !slices.Equal(got.Changes, want) {
				r.Errorf("dry run %t: %+v", dryRun, got)
			}
			if now := listCodes("carol@example.org"); len(now) != 1 || slices.Equal(now, carols) != dryRun {
				r.Errorf("dry run %t: the codes %q have become %q", dryRun, carols, now)
			}
		}
		if !slices.Equal(listCodes("dave@example.org"), daves) || len(listCodes("bob@example.org")) > 0 {
			r.Error("an account that has lost no code has got one")
		}
	})
}

func TestImportAppliesOnlyItsPlan(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		importDan := func(cells string, request wire.UserImportRequest) wire.UserImportReport {
			return r.importUsers(alice, "email,name,roles,state,groups\ndan@example.org,"+cells, request)
		}
		const checked = "Daniel,member;moderator,active,Sales"
		importDan("Dan,member;moderator,active,", wire.UserImportRequest{})
		plan := importDan(checked, wire.UserImportRequest{DryRun: true}).Plan
		for _, other := range []string{",,disabled,", ",member,,", ",admin,,", "Danny,,,", ",,,Sales"} {
			importDan(other, wire.UserImportRequest{})
			before := r.findUser(alice, "dan@")
			got := importDan(checked, wire.UserImportRequest{Plan: plan})
			if got.Applied || !got.PlanChanged || got.Enabled != 1 {
				r.Fatalf("after %q: %+v", other, got)
			}
			if now := r.findUser(alice, "dan@"); now.Name != before.Name || now.State != "disabled" || !slices.Equal(now.Roles, before.Roles) {
				r.Fatalf("after %q: %+v has become %+v", other, before, now)
			}
			plan = got.Plan
		}
		r.join(alice, "bob") // not in the file
		if got := importDan(checked, wire.UserImportRequest{Plan: plan}); !got.Applied || got.PlanChanged {
			r.Errorf("the current plan: %+v", got)
		}
		if now := r.findUser(alice, "dan@"); now.Name != "Daniel" || now.State != "active" {
			r.Errorf("after the import: %+v", now)
		}
	})
}

func TestClaimInAnotherDomain(t *testing.T) {
	each(t, func(r *rig) {
		request := wire.SignUp{Email: "alice@elsewhere.example", Name: "Alice", Password: secret, Code: "aaaaa-aaaaa-aaaaa-aaaaa"}
		_, err := r.device().SignUp(r.Context(), request)
		r.refused(err, http.StatusGone, wire.CodeSpent)
		request.Code = must.Get(r.Claim(r.Context()))(r)
		_, err = r.device().SignUp(r.Context(), request)
		if r.refused(err, http.StatusBadRequest, wire.CodeDomain); !strings.Contains(err.Error(), "at "+domain) {
			r.Errorf("%v does not name the domain", err)
		}
		r.first()
	})
}

func TestNamesOfDeletedAccountsAndGroups(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		_, bob := r.join(alice, "bob")
		_, bobby := r.join(alice, "bobby")
		r.do(alice, http.MethodDelete, "/v1/users/"+bob.User.ID, nil, nil)
		expectFound := func(want ...wire.DirectoryEntry) {
			r.Helper()
			for _, query := range []string{"search=BOB", "search=bob@example.org", "ids=" + bobby.User.ID + "," + bob.User.ID} {
				var found wire.Directory
				if r.do(alice, http.MethodGet, "/v1/deleted-users?"+query, nil, &found); !slices.Equal(found.Entries, want) {
					r.Errorf("%s: %+v, want %+v", query, found.Entries, want)
				}
			}
		}
		expectFound(wire.DirectoryEntry{ID: bob.User.ID, Name: "Bob", Email: "bob@example.org", Removed: true})
		r.operator(http.MethodDelete, "/v1/custodians/"+bob.User.ID+"?force=true", "")
		expectFound()

		var deleted, successor wire.Group
		r.do(alice, http.MethodPost, "/v1/groups", wire.NewGroup{Name: "Sales"}, &deleted)
		r.do(alice, http.MethodDelete, "/v1/groups/"+deleted.ID, nil, nil)
		r.do(alice, http.MethodPost, "/v1/groups", wire.NewGroup{Name: "Sales"}, &successor)
		type name struct {
			ID, Name string
			Deleted  bool
		}
		var names struct{ Groups []name }
		r.do(alice, http.MethodGet, "/v1/group-names?ids="+deleted.ID+",g_unknown,"+successor.ID, nil, &names)
		if !slices.Equal(names.Groups, []name{{deleted.ID, "Sales", true}, {successor.ID, "Sales", false}}) {
			r.Errorf("names of groups: %+v", names)
		}
	})
}

func TestWipeScopeHasEarlierSignIns(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		laptop, earlier := r.join(alice, "bob")
		credentials := wire.SignIn{Email: "bob@" + domain, Password: secret}
		current, phone := must.Get(laptop.SignIn(r.Context(), credentials))(r), must.Get(r.device().SignIn(r.Context(), credentials))(r)
		for device, want := range map[string][]string{
			current.Device.ID: {earlier.Device.ID, current.Device.ID},
			"":                {earlier.Device.ID, current.Device.ID, phone.Device.ID},
		} {
			var scope struct{ Devices []string }
			r.do(alice, http.MethodGet, "/v1/users/"+earlier.User.ID+"/wipe-scope?device="+device, nil, &scope)
			if !slices.Equal(slices.Sorted(slices.Values(scope.Devices)), slices.Sorted(slices.Values(want))) {
				r.Errorf("wiping %q covers %q, want %q", device, scope.Devices, want)
			}
		}
	})
}

func TestRevokingAllGrantsOfAClient(t *testing.T) {
	eachWithOAuth(t, func(r *rig, alice device) {
		bob, _ := r.join(alice, "bob")
		app, other := r.registerApp(alice, wire.GrantAuthorizationCode, "profile"), r.registerApp(alice, wire.GrantAuthorizationCode, "profile")
		authorize := func(client oauthApp, user device) (call func() error) {
			client = client.withNewKey()
			tokens := r.expectGranted(client.redeem(client.authorize(user, "&scope=profile")), "profile")
			return func() error { return client.call(tokens, http.MethodGet, "/v1/me") }
		}
		first, second, ofOtherClient, ofOtherUser := authorize(app, bob), authorize(app, bob), authorize(other, bob), authorize(app, alice)
		var list wire.Approvals
		r.do(bob, http.MethodGet, "/v1/approvals", nil, &list)
		i := slices.IndexFunc(list.Approvals, func(a wire.Approval) bool { return a.Integration == app.ID })
		r.do(bob, http.MethodDelete, "/v1/approvals/"+list.Approvals[i].ID+"?all=true", nil, nil)
		if first() == nil || second() == nil {
			r.Error("a grant of the revoked client still works")
		}
		must.Succeed(r, ofOtherClient(), ofOtherUser())
	})
}
