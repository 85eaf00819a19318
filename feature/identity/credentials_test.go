package identity_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	client "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/oauth"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const allCredentials = "bot-key invitation oauth-client-secret oauth-grant reset-code scim-token"

// issueCredentials has an administrator issue one credential of each kind, and returns a function that
// checks which of them work. It tries the codes with a weak password, which leaves them unspent.
func (r *rig) issueCredentials(admin device, name string) (expectValid func(kinds string)) {
	_, colleague := r.join(admin, name+"-colleague")
	var invitation wire.Invitation
	var reset wire.Reset
	r.do(admin, http.MethodPost, "/v1/invitations", wire.Invite{Email: name + "-invited@" + domain, Roles: []string{"admin"}}, &invitation)
	r.do(admin, http.MethodPost, "/v1/users/"+colleague.User.ID+"/reset", nil, &reset)
	program, bot := r.addBot(admin)
	service, app := r.registerApp(admin, wire.GrantClientCredentials, "profile"), r.registerApp(admin, wire.GrantAuthorizationCode, "profile")
	tokens := app.redeem(app.authorize(admin, ""))
	scim := r.addSCIMDirectory(admin, wire.DirectorySettings{Name: name})
	isWeak := func(err error) bool {
		refusal, ok := errors.AsType[*client.Error](err)
		return ok && refusal.Code == wire.CodeWeak
	}
	return func(kinds string) {
		r.Helper()
		_, signUpErr := r.device().SignUp(r.Context(), wire.SignUp{Email: invitation.Email, Name: "New", Password: "password123", Code: invitation.Code})
		_, botErr := program.SignInWithKey(r.Context(), bot)
		w, request := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/scim/v2/Users", nil)
		request.Header.Set("Authorization", "Bearer "+scim.Token)
		r.ServeHTTP(w, request)
		for kind, valid := range map[grant.Kind]bool{
			grant.Invitation:   isWeak(signUpErr),
			grant.ResetCode:    isWeak(r.device().SetPassword(r.Context(), wire.PasswordReset{Email: colleague.User.Email, Code: reset.Code, NewPassword: "password123"})),
			grant.BotKey:       botErr == nil,
			grant.ClientSecret: service.post(oauth.TokenPath, "grant_type", oauth.GrantClientCredentials).Error == "",
			grant.OAuthGrant:   app.call(tokens, http.MethodGet, "/v1/me") == nil,
			grant.SCIMToken:    w.Code == http.StatusOK,
		} {
			if valid != slices.Contains(strings.Fields(kinds), string(kind)) {
				r.Errorf("%s: %s is valid: %t", name, kind, valid)
			}
		}
	}
}

func (r *rig) listGrants(by device, query string) (all []grant.Grant) {
	r.Helper()
	for after := ""; ; {
		var page struct {
			Grants []grant.Grant
			Next   string
		}
		r.do(by, http.MethodGet, "/v1/grants?limit=3&after="+after+"&"+query, nil, &page)
		if all, after = append(all, page.Grants...), page.Next; after == "" {
			return all
		}
	}
}

// I10
func TestCredentialsEndWithTheirIssuer(t *testing.T) {
	suite.SkipIfShort(t)
	eachWithOAuth(t, func(r *rig, alice device) {
		_, successor := r.join(alice, "successor", "admin")
		for _, test := range []struct{ steps, valid string }{
			{"disable-enable", ""},
			{"delete", ""},
			{"demote-promote", "bot-key oauth-client-secret oauth-grant"},
			{"signout", "invitation reset-code bot-key oauth-client-secret scim-token"},
			{"wipe-transfer", "oauth-grant"},
			{"revoke-transfer", ""},
			{"transfer-delete", "invitation scim-token"}, // the bots have another owner
			{"delete-transfer", ""},
			{"disable-transfer-resume", ""},
			{"disable-enable-resume", "bot-key oauth-client-secret"},
			{"demote-transfer", "oauth-grant"},
		} {
			admin, session := r.join(alice, test.steps, "admin")
			expectValid, path := r.issueCredentials(admin, test.steps), "/v1/users/"+session.User.ID
			expectValid(allCredentials)
			steps := map[string]func(){
				"disable": func() { r.setState(alice, session.User.ID, "disabled") },
				"enable":  func() { r.setState(alice, session.User.ID, "active") },
				"delete":  func() { r.do(alice, http.MethodDelete, path, nil, nil) },
				"demote":  func() { r.do(alice, http.MethodPut, path, wire.UserChange{Roles: &[]string{"member"}}, nil) },
				"promote": func() { r.do(alice, http.MethodPut, path, wire.UserChange{Roles: &[]string{"admin"}}, nil) },
				"signout": func() { r.do(alice, http.MethodDelete, path+"/devices", nil, nil) },
				"wipe":    func() { r.do(alice, http.MethodPost, path+"/wipes", wire.NewWipe{}, nil) },
				"transfer": func() {
					r.do(alice, http.MethodPost, path+"/grants/transfer", map[string]any{"to": successor.User.ID}, nil)
				},
				"resume": func() { // transfers each bot to its present owner
					var list wire.Bots
					r.do(alice, http.MethodGet, "/v1/bots", nil, &list)
					for _, bot := range list.Bots {
						if bot.Owner == session.User.ID || bot.Owner == successor.User.ID {
							r.do(alice, http.MethodPost, "/v1/bots/"+bot.ID+"/transfer", map[string]any{"to": bot.Owner}, nil)
						}
					}
				},
				"revoke": func() {
					for _, g := range r.listGrants(admin, "") {
						r.do(alice, http.MethodDelete, "/v1/grants/"+g.ID, nil, nil)
					}
					r.refused(admin.Do(r.Context(), http.MethodGet, "/v1/me", nil, nil), 401, "unauthorized")
				},
			}
			for step := range strings.SplitSeq(test.steps, "-") {
				steps[step]()
			}
			expectValid(test.valid)
		}
	})
}

func TestGrantAuthority(t *testing.T) {
	each(t, func(r *rig) {
		ctx, alice := r.Context(), r.first()
		admin, session := r.join(alice, "bob", "admin")
		member, carol := r.join(alice, "carol")
		var invitation wire.Invitation
		r.do(alice, http.MethodPost, "/v1/invitations", wire.Invite{Email: "officer@" + domain, Roles: []string{"security"}}, &invitation)
		if all := r.listGrants(admin, "all=true"); len(all) != 1 || all[0].Issuer.Name != "alice@"+domain || all[0].Subject != invitation.Email || all[0].Scope != "security" {
			r.Errorf("grants: %+v", all)
		}
		r.refused(member.Do(ctx, http.MethodGet, "/v1/grants?account="+invitation.Issuer, nil, nil), 403, "forbidden")
		r.refused(member.Do(ctx, http.MethodDelete, "/v1/grants/"+invitation.ID, nil, nil), 404, "not_found")
		r.refused(admin.Do(ctx, http.MethodDelete, "/v1/grants/"+r.listGrants(alice, "kind=device")[0].ID, nil, nil), 403, "forbidden")
		r.refused(admin.Do(ctx, http.MethodPost, "/v1/grants/"+invitation.ID+"/transfer", map[string]any{"to": session.User.ID}, nil), 409, "conflict")
		r.refused(admin.Do(ctx, http.MethodPost, "/v1/users/u_invented/bots/transfer", map[string]any{"to": session.User.ID}, nil), 404, "not_found")

		scim := r.addSCIMDirectory(admin, wire.DirectorySettings{Name: "IdP"})
		r.refused(admin.Do(ctx, http.MethodPost, "/v1/grants/"+scim.ID+"/transfer", map[string]any{"to": carol.User.ID}, nil), 409, "conflict")
		r.setState(alice, session.User.ID, "disabled")
		scim.send("GET", "/Users", "", 403, "disabled or deleted")
		r.do(alice, http.MethodPost, "/v1/directories/"+scim.ID+"/token", nil, &scim.DirectoryConnection)
		scim.send("GET", "/Users", "", 200)

		r.operator(http.MethodPut, "/v1/users/"+invitation.Issuer, `{"roles":["admin"]}`)
		if left := r.listGrants(alice, "kind=invitation"); len(left) != 0 {
			r.Errorf("an officer's invitation has outlived the role: %+v", left)
		}
	})
}

func TestSCIMRestoresDeletedUser(t *testing.T) {
	r, alice := startWithAdmin(t)
	p := startOIDC(r, alice)
	p.mustConfigure(alice, func(s *wire.ProviderSettings) { s.CreateAccounts = true })
	c, other := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "IdP", AdoptExisting: true}), r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "Other"})
	create := func(in scimCaller, name, externalID string) string {
		return in.send("POST", "/Users", fmt.Sprintf(`{"userName":"%s@example.org","externalId":%q}`, name, externalID), 201)
	}
	const uuid = "6f1d2c3e-0a4b-4c5d-8e9f-a0b1c2d3e4f5"
	bob := p.mustSignIn(nil).ID
	c.send("DELETE", "/Users/"+create(c, "bob", uuid), "", 204)
	if create(other, "bob.other", uuid) == bob || create(c, "bob", "1234") == bob {
		t.Fatal("another person has the account")
	}
	if create(c, "robert", uuid) != bob || p.mustSignIn(nil).ID != bob {
		t.Fatal("the account or its link was not restored")
	}
	r.expectLeavers(r.followStatus("", r.Open()), nil)
	for i, test := range []struct {
		externalID string
		days       time.Duration
		restored   bool
	}{{"e0", 0, false}, {"", 0, false}, {"jsmith2", 0, false}, {"a@example.org", 0, false}, {"00u1a2b3c4D5e6F7g8h9", 29, true}, {"701984", 0, true}, {"701985", 31, false}} {
		name := fmt.Sprint("e", i)
		first := create(c, name, test.externalID)
		c.send("DELETE", "/Users/"+first, "", 204)
		if r.clock.advance(test.days * 24 * time.Hour); (create(c, name, test.externalID) == first) != test.restored {
			t.Errorf("want %+v", test)
		}
	}
}

func TestOfficersSeeRemovedNames(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		officer, _ := r.join(alice, "olga", "compliance")
		_, bot := r.addBot(alice)
		scim := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "IdP"})
		bob := scim.send("POST", "/Users", `{"userName":"bob@example.org","displayName":"Bob"}`, 201)
		scim.send("DELETE", "/Users/"+bob, "", 204)
		scim.send("POST", "/Users", `{"userName":"bob@example.org"}`, 201)
		r.do(alice, http.MethodDelete, "/v1/users/"+bob, nil, nil)
		r.do(alice, http.MethodDelete, "/v1/bots/"+bot, nil, nil)
		lookUp := func(by device) (out wire.Directory) {
			r.do(by, http.MethodPost, "/v1/directory/lookup", wire.DirectoryLookup{IDs: []string{bob, bot}}, &out)
			return out
		}
		want := wire.DirectoryEntry{ID: bob, Name: "Bob", Email: "bob@example.org", Removed: true}
		if got := lookUp(officer).Entries; len(got) != 2 || got[0] != want || got[1].Name != "Alerts" || len(lookUp(alice).Entries) != 0 {
			r.Errorf("the officer sees %+v, the administrator %+v", got, lookUp(alice))
		}
		var found wire.Directory
		if r.do(officer, http.MethodGet, "/v1/custodians?search=bob@example.org", nil, &found); len(found.Entries) != 2 || found.Entries[1] != want {
			r.Errorf("custodians: %+v", found)
		}
		must.Succeed(r, officer.Do(r.Context(), http.MethodDelete, "/v1/custodians/"+bob, nil, nil))
		if got := lookUp(officer).Entries; len(got) != 1 {
			r.Errorf("after the erasure: %+v", got)
		}
	})
}
