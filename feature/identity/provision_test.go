package identity_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/test/lab/slapdtest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// scimCaller sends SCIM requests with the token of a directory.
type scimCaller struct {
	*rig
	wire.DirectoryConnection
	handler http.Handler
}

func (r *rig) addSCIMDirectory(by device, settings wire.DirectorySettings) scimCaller {
	c := scimCaller{rig: r, handler: r.Service}
	if settings.Type = wire.DirectorySCIM; settings.ViaAppliance {
		c.handler = r.Open()
	}
	r.do(by, http.MethodPost, "/v1/directories", settings, &c.DirectoryConnection)
	return c
}

// send checks the status and parts of the response, and returns the ID in it.
func (c scimCaller) send(method, path, body string, status int, parts ...string) string {
	c.Helper()
	w, request := httptest.NewRecorder(), httptest.NewRequest(method, "/scim/v2"+path, strings.NewReader(body))
	request.Header.Set("Authorization", "Bearer "+c.Token)
	c.handler.ServeHTTP(w, request)
	for _, part := range append(parts, "") {
		if w.Code != status || !strings.Contains(w.Body.String(), part) {
			c.Fatalf("%s %s: %d %s; want %d with %s", method, path, w.Code, w.Body, status, part)
		}
	}
	var resource struct{ ID string }
	_ = json.Unmarshal(w.Body.Bytes(), &resource)
	return resource.ID
}

func (c scimCaller) patch(path, operations string, status int, parts ...string) {
	c.Helper()
	c.send("PATCH", path, `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[`+operations+`]}`, status, parts...)
}

func (c scimCaller) filter(path, filter string, total int) {
	c.Helper()
	c.send("GET", path+"?filter="+url.QueryEscape(filter), "", 200, fmt.Sprintf(`"totalResults":%d}`, total))
}

// expectAccounts compares "local part:name:state" of all accounts but Alice's.
func (r *rig) expectAccounts(by device, want string) {
	r.Helper()
	var all wire.Users
	r.do(by, http.MethodGet, "/v1/users", nil, &all)
	var got []string
	for _, u := range all.Users {
		if local, ok := strings.CutSuffix(u.Email, "@"+domain); ok && local != "alice" {
			got = append(got, local+":"+u.Name+":"+u.State)
		}
	}
	if strings.Join(got, ", ") != want {
		r.Fatalf("accounts %q, want %q", strings.Join(got, ", "), want)
	}
}

func (r *rig) expectGroupSizes(by device, want string) {
	r.Helper()
	var all wire.Groups
	r.do(by, http.MethodGet, "/v1/groups", nil, &all)
	var got []string
	for _, g := range all.Groups {
		got = append(got, fmt.Sprint(g.Name, ":", g.Members))
	}
	if strings.Join(got, ", ") != want {
		r.Fatalf("groups %q, want %q", strings.Join(got, ", "), want)
	}
}

func TestSCIMDialects(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		c := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "IdP"})
		c.send("GET", "/ServiceProviderConfig", "", 200, `"patch":{"supported":true}`)
		c.send("GET", "/Schemas", "", 200, `"userName"`)

		// Entra ID
		c.filter("/Users", `userName eq "Bob@tenant.example"`, 0)
		bob := c.send("POST", "/Users", `{"externalId":"b-1","userName":"Bob@tenant.example","active":"True","roles":[{"value":"admin"}],"displayName":"山田　太郎",
			"emails":[{"primary":true,"type":"work","value":"Bob@example.org"}],"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User":{"manager":"x"}}`, 201, `"userName":"Bob@tenant.example"`)
		c.send("POST", "/Users", `{"userName":"BOB@tenant.example"}`, 409, "uniqueness")
		for _, filter := range []string{`userName eq "bob@TENANT.example"`, `externalId eq "b-1"`, `emails[type eq "work"].value eq "bob@example.org"`} {
			c.filter("/Users", filter, 1)
		}
		c.send("GET", "/Users?filter=userName+like+%22b%22", "", 400, "invalidFilter")
		c.patch("/Users/"+bob, `{"op":"Replace","path":"emails[type eq \"work\"].value","value":"robert@example.org"},{"op":"Add","path":"phoneNumbers[type eq \"work\"].value","value":"1"},
			{"op":"Add","path":"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:manager","value":"x"},{"op":"replace","value":{"name.familyName":"Yamada"}}`, 200, `"familyName":"Yamada"`)
		c.patch("/Users/"+bob, `{"op":"Replace","path":"active","value":"False"},{"op":"Replace","path":"active","value":"maybe"}`, 400)
		r.expectAccounts(alice, "robert:山田 太郎:active")

		// Okta
		carol := c.send("POST", "/Users", `{"userName":"carol@example.org","name":{"givenName":"Carol","familyName":"Ng"},"password":"from okta 123","groups":[],"active":true}`, 201)
		c.send("GET", "/Users?startIndex=2&count=100", "", 200, `"itemsPerPage":1`, `"totalResults":2`)
		c.patch("/Users/"+carol, `{"op":"replace","value":{"active":false}}`, 200)
		c.send("PUT", "/Users/"+carol, `{"userName":"carol@example.org","displayName":"Carol Wu"}`, 200, `"active":false`)
		r.expectAccounts(alice, "carol:Carol Wu:disabled, robert:山田 太郎:active")
		c.patch("/Users/"+carol, `{"op":"replace","value":{"active":true}}`, 200)

		group := "/Groups/" + c.send("POST", "/Groups", `{"displayName":"Sales \"EU\"","members":[]}`, 201)
		c.send("POST", "/Groups", `{"displayName":"sales \"eu\""}`, 409)
		c.filter("/Groups", `displayName eq "Sales \"EU\""`, 1)
		c.patch(group, `{"op":"Add","path":"members","value":[{"$ref":null,"value":"`+bob+`"},{"value":"`+carol+`"},{"value":"unknown"}]},{"op":"replace","value":{"id":"x","displayName":"Sales"}}`, 204)
		r.expectGroupSizes(alice, "Sales:2")
		c.patch(group, `{"op":"Remove","path":"members","value":[{"value":"`+bob+`"}]}`, 204)
		c.filter("/Groups", `displayName eq "Sales" and members[value eq "`+carol+`"]`, 1)
		c.patch(group, `{"op":"remove","path":"members[value eq \"`+carol+`\"]"}`, 204)
		c.send("GET", group, "", 200, `"members":[]`)
		c.send("DELETE", group, "", 204)

		// A new user with a leaver's identifiers gets another account.
		c.send("DELETE", "/Users/"+carol, "", 204)
		c.send("GET", "/Users/"+carol, "", 404)
		if c.send("POST", "/Users", `{"userName":"carol@example.org"}`, 201) == carol {
			r.Error("the leaver's account was reused")
		}
		// A bad address does not keep a leaver active.
		c.patch("/Users/"+bob, `{"op":"replace","value":{"active":false,"emails":[{"value":"x@elsewhere.example"}]}}`, 200)
		r.expectAccounts(alice, "carol:carol:active, robert:山田 太郎:disabled")
		if dump := r.dump(); strings.Contains(dump, c.Token) || strings.Contains(dump, "from okta") {
			r.Error("the database holds a secret")
		}
	})
}

func TestSCIMAuthority(t *testing.T) {
	r := start(t, t.TempDir()+"/identity.db")
	alice := r.first()
	bob, session := r.join(alice, "bob")
	r.refused(bob.Do(r.Context(), http.MethodPost, "/v1/directories", wire.DirectorySettings{Name: "x", Type: "scim"}, nil), 403, "forbidden")
	proxied := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "proxied", ViaAppliance: true})
	direct := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "direct", AdoptExisting: true})
	r.refused(alice.Do(r.Context(), http.MethodPut, "/v1/directories/"+proxied.ID, wire.DirectorySettings{Name: "x", Type: "scim"}, nil), 409, "conflict")
	proxied.send("POST", "/Users", `{"userName":"bob@example.org"}`, 409, "does not take over")
	direct.send("POST", "/Users", `{"userName":"alice@example.org"}`, 409, "officer")
	direct.send("POST", "/Users", `{"userName":"x@elsewhere.example"}`, 400, "not a mail domain")
	path := "/Users/" + direct.send("POST", "/Users", `{"userName":"bob@example.org"}`, 201, session.User.ID)
	proxied.send("DELETE", path, "", 404)

	state := "disabled"
	r.do(alice, http.MethodPut, "/v1/users/"+session.User.ID, wire.UserChange{State: &state}, nil)
	direct.patch(path, `{"op":"replace","path":"active","value":false}`, 200)
	direct.patch(path, `{"op":"replace","path":"active","value":true}`, 200)
	r.expectAccounts(alice, "bob:Bob:disabled") // the administrator's decision stands

	r.do(alice, http.MethodPost, "/v1/directories/"+direct.ID+"/token", nil, nil)
	if direct.send("GET", "/Users", "", 401); r.last().Event != "scim.authenticate" {
		t.Errorf("last audit record: %+v", r.last())
	}
}

func TestRestrictedSCIMCannotRelink(t *testing.T) {
	r, alice := startWithAdmin(t)
	p := startOIDC(r, alice)
	p.mustConfigure(alice, func(s *wire.ProviderSettings) { s.CreateAccounts = true })
	c := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "Okta", ViaAppliance: true, SSOProvider: p.ID})
	bob := p.mustSignIn(nil) // just in time, with the subject bob-1
	c.send("POST", "/Users", `{"userName":"bob@example.org","externalId":"other"}`, 409)
	c.send("POST", "/Users", `{"userName":"bob@example.org","externalId":"bob-1"}`, 201, bob.ID)

	carol := c.send("POST", "/Users", `{"userName":"carol@example.org","externalId":"carol-1"}`, 201)
	c.patch("/Users/"+carol, `{"op":"replace","path":"externalId","value":"mallory-1"}`, 200)
	if p.mustSignIn(idClaims{"sub": "mallory-1", "email": "mallory@" + domain}).ID == carol {
		t.Error("another subject was linked to the account")
	}
}

func TestLDAPSync(t *testing.T) {
	suite.Require(t, suite.Identity)
	each(t, func(r *rig) {
		user := func(uid string, attributes ...string) string {
			return slapdtest.User(uid, uid+"@"+domain, attributes...)
		}
		dn := slapdtest.UserDN
		server := slapdtest.Start(r.T, user("bob")+user("carol")+user("dave")+user("gone", "userAccountControl: 514")+slapdtest.User("printer", "")+
			slapdtest.Group("eng", dn("bob"), slapdtest.GroupDN("ops"))+slapdtest.Group("ops", dn("Carol"), slapdtest.GroupDN("eng")))
		alice := r.first()
		settings := wire.DirectorySettings{Name: "corp", Type: "ldap", Paused: true, LDAP: &wire.LDAPSettings{
			URL: server.SecureURL, CACertificates: server.CA, BindDN: slapdtest.Reader, BindPassword: slapdtest.Password, BaseDN: slapdtest.Suffix,
		}}
		var d wire.DirectoryConnection
		r.do(alice, http.MethodPost, "/v1/directories", settings, &d)
		path := "/v1/directories/" + d.ID
		sync := func(request wire.SyncRequest, outcome string) wire.SyncReport {
			r.Helper()
			var status wire.DirectoryConnection
			r.do(alice, http.MethodPost, path+"/sync", request, &status)
			if request.DryRun {
				status.LastSync = status.LastDryRun
			}
			if status.Running || status.LastSync.Outcome != outcome {
				r.Fatalf("running %t, %+v", status.Running, status.LastSync)
			}
			return *status.LastSync
		}
		for _, dryRun := range []bool{true, false} {
			r.expectAccounts(alice, "")
			if got := sync(wire.SyncRequest{DryRun: dryRun}, "succeeded"); got.Created != 3 || got.MembershipsAdded != 4 || got.ProblemCount != 1 || got.Problems[0].Subject != dn("printer") {
				r.Fatalf("dry run %t: %+v", dryRun, got)
			}
		}
		if got := sync(wire.SyncRequest{}, "succeeded"); len(got.Changes) != 0 {
			r.Errorf("a second run changed %+v", got.Changes)
		}

		// A renamed entry keeps its account, and a new entry does not inherit a leaver's.
		server.Modify(r.T, "dn: "+dn("bob")+"\nchangetype: modify\nreplace: mail\nmail: robert@example.org\n\ndn: "+dn("dave")+"\nchangetype: delete\n\n"+user("dave"))
		if got := sync(wire.SyncRequest{}, "succeeded"); got.ProblemCount != 2 {
			r.Errorf("%+v", got)
		}
		r.expectAccounts(alice, "carol:carol:active, dave:dave:disabled, robert:bob:active")

		settings.LDAP.BindPassword, settings.LDAP.GroupFilter = "", "(cn=typo)"
		r.do(alice, http.MethodPut, path, settings, nil)
		sync(wire.SyncRequest{}, "blocked")
		r.expectGroupSizes(alice, "eng:2, ops:2")
		settings.LDAP.GroupFilter, settings.LDAP.UserFilter = "", "(uid=typo)"
		r.do(alice, http.MethodPut, path, settings, nil)
		blocked := sync(wire.SyncRequest{AllowRemovals: 1}, "blocked")
		r.expectAccounts(alice, "carol:carol:active, dave:dave:disabled, robert:bob:active")
		sync(wire.SyncRequest{AllowRemovals: blocked.Removals}, "succeeded")
		r.expectAccounts(alice, "carol:carol:disabled, dave:dave:disabled, robert:bob:disabled")

		settings.LDAP.UserFilter = ""
		r.do(alice, http.MethodPut, path, settings, nil)
		server.Modify(r.T, "dn: "+dn("carol")+"\nchangetype: modify\nadd: userAccountControl\nuserAccountControl: 514\n")
		sync(wire.SyncRequest{}, "succeeded")
		r.expectAccounts(alice, "carol:carol:disabled, dave:dave:disabled, robert:bob:active")
		r.expectGroupSizes(alice, "eng:2, ops:2")

		// Another instance that shares the database takes turns.
		first, done := r.Service, make(chan int)
		r.open()
		server.Modify(r.T, user("erin"))
		for _, instance := range []http.Handler{first.Operator(), r.Operator()} {
			go func() {
				w, request := httptest.NewRecorder(), httptest.NewRequest("POST", path+"/sync", strings.NewReader("{}"))
				instance.ServeHTTP(w, request)
				done <- w.Code
			}()
		}
		if a, b := <-done, <-done; a != 200 || b != 200 {
			r.Errorf("concurrent requests: %d, %d", a, b)
		}
		r.expectAccounts(alice, "carol:carol:disabled, dave:dave:disabled, erin:erin:active, robert:bob:active")

		settings.LDAP.BaseDN = "ou=typo," + slapdtest.Suffix
		r.do(alice, http.MethodPut, path, settings, nil)
		sync(wire.SyncRequest{}, "failed")
		settings.LDAP.URL = server.URL // the stored password must not go to another server
		r.refused(alice.Do(r.Context(), http.MethodPut, path, settings, nil), 400, "bad_request")
		if strings.Contains(r.dump(), slapdtest.Password) {
			r.Error("the database holds the bind password")
		}
	})
}

func (r *rig) importUsers(by device, file string, request wire.UserImportRequest) (report wire.UserImportReport) {
	r.Helper()
	var upload wire.UserImport
	r.do(by, http.MethodPost, "/v1/user-imports", nil, &upload)
	r.do(by, http.MethodPut, "/v1/user-imports/"+upload.ID+"/chunks/0", wire.UserImportChunk{Data: base64.StdEncoding.EncodeToString([]byte(file))}, nil)
	r.refused(by.Do(r.Context(), http.MethodPost, "/v1/user-imports/"+upload.ID+"/run", wire.UserImportRequest{Chunks: 2}, nil), 409, "conflict")
	request.Chunks = 1
	r.do(by, http.MethodPost, "/v1/user-imports/"+upload.ID+"/run", request, &report)
	return report
}

func TestUserImport(t *testing.T) {
	each(t, func(r *rig) {
		admin, _ := r.join(r.first(), "bob", "admin")
		const file = "email,name,roles,groups,state\ncarol@example.org,Carol,Moderator,Sales;sales;Ops,\nbob@example.org,Robert,,Sales,\ndave@example.org,,,,disabled\n"
		for _, row := range []string{"x@elsewhere.example", "CAROL@example.org", "x@example.org,,security", "x@example.org,,king", "alice@example.org,,,,disabled", "x@example.org,a,,,,b", `"x`} {
			if got := r.importUsers(admin, file+row, wire.UserImportRequest{}); got.Applied || got.ProblemCount != 1 || got.Problems[0].Row != 5 {
				r.Errorf("%s: %+v", row, got)
			}
		}
		var d wire.DirectoryConnection
		r.do(admin, http.MethodPost, "/v1/directories", wire.DirectorySettings{Name: "HR", Type: "csv", LinkBy: "userName", AdoptExisting: true}, &d)
		for _, dryRun := range []bool{true, false} {
			r.expectAccounts(admin, "bob:Bob:active")
			r.expectGroupSizes(admin, "")
			if got := r.importUsers(admin, file, wire.UserImportRequest{DryRun: dryRun, Directory: d.ID, PasswordCodes: true}); got.Applied == dryRun || got.Created != 2 {
				r.Errorf("dry run %t: %+v", dryRun, got)
			}
		}
		r.expectAccounts(admin, "bob:Robert:active, carol:Carol:active, dave:dave:disabled")
		r.expectGroupSizes(admin, "Ops:1, Sales:2")
		if got := r.importUsers(admin, file, wire.UserImportRequest{Directory: d.ID}); !got.Applied || len(got.Changes) != 0 {
			r.Errorf("the second import: %+v", got)
		}
	})
}

func TestGroupsBeyondToken(t *testing.T) {
	r := start(t, t.TempDir()+"/identity.db")
	alice, file := r.first(), "email,groups\nalice@example.org,"
	for i := range 49 {
		file += fmt.Sprint(i, ";")
	}
	r.importUsers(alice, file, wire.UserImportRequest{})
	session, err := r.device().SignIn(r.Context(), wire.SignIn{Email: "alice@" + domain, Password: secret})
	if err != nil {
		t.Fatal(err)
	}
	follower := issuer.Follow(issuer.Config{URL: "http://identity", Client: &http.Client{Transport: way{r.Open()}}, Now: r.clock.Now})
	if err := follower.Reach(r.Context()); err != nil {
		t.Fatal(err)
	}
	claims, err := follower.Verify(session.CloudToken, token.Cloud, r.clock.Now())
	resolver := issuer.GroupResolver{Follower: follower}
	if err != nil || claims.Groups != "" || resolver.Resolve(r.Context(), session.KMSToken, &claims) == nil || !claims.GroupsOmitted {
		t.Fatalf("%+v, %v", claims, err)
	}
	if err := resolver.Resolve(r.Context(), session.CloudToken, &claims); err != nil || len(strings.Fields(claims.Groups)) != 49 {
		t.Errorf("%+v, %v", claims, err)
	}
}
