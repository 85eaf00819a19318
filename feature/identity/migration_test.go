package identity_test

import (
	"database/sql"
	"net/http"
	"net/url"
	"os"
	"testing"
	"time"

	"github.com/pressly/goose/v3"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The migrations recover leavers and issuers from the audit log, and tell who has never signed in.
func TestMigrationFindsLeaversAndIssuers(t *testing.T) {
	suite.SkipIfShort(t)
	const versionWithoutStatus = 10
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		database := newDatabase(t, e)
		r := start(t, database)
		alice := r.first()
		leaver, bob := r.join(alice, "bob", "admin")
		_, carol := r.join(alice, "carol")
		_, dave := r.join(alice, "dave")
		r.do(alice, http.MethodDelete, "/v1/users/"+dave.User.ID, nil, nil)
		_, bot := r.addBot(leaver)
		var directories []scimCaller
		for name, admin := range map[string]device{"kept": alice, "left": leaver} {
			r.clock.advance(time.Second)
			r.do(admin, http.MethodPost, "/v1/invitations", wire.Invite{Email: "new@" + domain}, nil)
			r.do(admin, http.MethodPost, "/v1/users/"+carol.User.ID+"/reset", nil, nil)
			r.registerApp(admin, wire.GrantSignedSignIn, "profile")
			directories = append(directories, r.addSCIMDirectory(admin, wire.DirectorySettings{Name: name}))
		}

		driver, dialect := "pgx", goose.DialectPostgres
		if e == storetest.SQLite {
			driver, dialect, database = "sqlite", goose.DialectSQLite3, (&url.URL{Scheme: "file", Path: database}).String()
		}
		migrations := os.DirFS("../../feature/identity/core/migrations")
		schema := must.Get(goose.NewProvider(dialect, must.Get(sql.Open(driver, database))(t), migrations, goose.WithTableName("schema_identity")))(t)
		defer schema.Close()
		must.Get(schema.DownTo(t.Context(), versionWithoutStatus))(t)
		r.execute(`UPDATE id_account SET state = 'disabled' WHERE name = 'Bob'`)
		must.Get(schema.Up(t.Context()))(t)

		r.expectLeavers(r.followStatus("", r.Open()), leaverStates{bob.User.ID: "disabled", bot: "disabled", dave.User.ID: "gone"})
		for id, hasSignedIn := range map[string]bool{carol.User.ID: true, bot: false} {
			var user wire.User
			if r.do(alice, http.MethodGet, "/v1/users/"+id, nil, &user); user.Seen.IsZero() == hasSignedIn {
				t.Errorf("%s was last active at %v", user.Name, user.Seen)
			}
		}
		counts := map[string]int{}
		for _, g := range r.listGrants(alice, "all=true") {
			counts[g.Issuer.Name+" "+string(g.Ended)]++
		}
		if len(counts) != 3 || counts["alice@example.org "] != 4 || counts["bob@example.org account-ended"] != 1 || counts[" "] != 2 {
			t.Errorf("grants by issuer and end: %v", counts)
		}
		for _, directory := range directories {
			directory.send("GET", "/Users", "", 200)
		}
	})
}
