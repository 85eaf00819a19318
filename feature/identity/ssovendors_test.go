package identity_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	client "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/presets"
	"github.com/sotto-edge/sotto/feature/identity/sso"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// serveUserInfo must first be called before any sign-in, because the discovery document is cached.
func (p *scriptedIDP) serveUserInfo(status int, body string) {
	p.files.Store("/.well-known/openid-configuration", fmt.Sprintf(`{"issuer": "%s", "authorization_endpoint": "%[1]s/authorize", "token_endpoint": "%[1]s/token",
		"jwks_uri": "%[1]s/keys", "userinfo_endpoint": "%[1]s/userinfo", "response_modes_supported": "query"}`, p.server.URL))
	p.files.Store("/userinfo", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, body, status) }))
}

// expectProblem checks the newest problem that an administrator sees.
func (p *scriptedIDP) expectProblem(admin device, refused bool, finding, remedy string) {
	p.Helper()
	var list sso.SignInProblems
	p.do(admin, http.MethodGet, "/v1/providers/"+p.ID+"/problems", nil, &list)
	if len(list.Problems) == 0 {
		p.Fatalf("no problem, want %q", finding)
	}
	if got := list.Problems[0]; got.Refused != refused || !strings.Contains(got.Cause+": "+got.Detail, finding) || !strings.Contains(got.Remedy, remedy) {
		p.Errorf("problem %+v, want %q with the remedy %q", got, finding, remedy)
	}
}

func (p *scriptedIDP) mustRefuse(admin device, claims idClaims, finding, remedy string) {
	p.Helper()
	if _, err := p.signInOIDC(claims); err == nil {
		p.Fatalf("%v was accepted", claims)
	}
	p.expectProblem(admin, true, finding, remedy)
}

// Row I1: the failure of UserInfo neither grants nor wrongly revokes anything.
func TestSSOWithoutUserInfo(t *testing.T) {
	each(t, func(r *rig) {
		admin := r.first()
		p := startOIDC(r, admin)
		p.serveUserInfo(401, "")
		if got := p.mustSignIn(idClaims{"name": nil, "upn": "bob@" + domain, "unique_name": `CORP\bob`}); got.Name != "bob" {
			r.Errorf("name %q, want the local part", got.Name)
		}
		p.expectProblem(admin, false, "status 401", "--skip-userinfo")
		var it wire.Group
		r.do(admin, http.MethodPost, "/v1/groups", wire.NewGroup{Name: "IT"}, &it)
		p.mustConfigure(admin, func(s *wire.ProviderSettings) {
			s.Mappings = []wire.GroupMapping{{Value: "it", Role: "admin", Group: it.ID}}
		})
		const inGroup = `{"sub": "bob-1", "groups": ["it"]}`
		for _, step := range []struct {
			name   string
			token  any
			status int
			body   string
			mapped bool
		}{
			{"no groups anywhere", nil, 401, "", false},
			{"another subject", nil, 200, `{"sub": "eve", "groups": ["it"]}`, false},
			{"groups in the token", "it", 401, "", true},
			{"they leave the token", nil, 401, "", false},
			{"groups in UserInfo", nil, 200, inGroup, true},
			{"empty list in the token", []string{}, 503, "", false},
			{"recovery", nil, 200, inGroup, true},
			{"they leave UserInfo", nil, 200, `{"sub": "bob-1"}`, false},
		} {
			p.serveUserInfo(step.status, step.body)
			roles := p.mustSignIn(idClaims{"groups": step.token}).Roles
			var members wire.Users
			r.do(admin, http.MethodGet, "/v1/groups/"+it.ID+"/members", nil, &members)
			if slices.Contains(roles, "admin") != step.mapped || (len(members.Users) == 1) != step.mapped {
				r.Errorf("%s: roles %v, %d members", step.name, roles, len(members.Users))
			}
		}
		// A failure keeps a group, but opens no session with an unconfirmed role.
		p.serveUserInfo(200, inGroup)
		p.mustSignIn(nil)
		p.serveUserInfo(503, "")
		p.mustRefuse(admin, nil, "status 503", "repair")
		p.mustConfigure(admin, func(s *wire.ProviderSettings) { s.Mappings[0].Role = "member" })
		for _, status := range []int{200, 401, 503} {
			p.serveUserInfo(status, "<html>")
			roles := p.mustSignIn(nil).Roles
			var members wire.Users
			if r.do(admin, http.MethodGet, "/v1/groups/"+it.ID+"/members", nil, &members); len(members.Users) != 1 || !slices.Contains(roles, "admin") {
				r.Errorf("status %d: roles %v, %d members", status, roles, len(members.Users))
			}
		}
		p.mustConfigure(admin, func(s *wire.ProviderSettings) { s.Claims.DirectoryID = "employee" })
		p.mustRefuse(admin, idClaims{"sub": "carol", "email": "carol@" + domain}, "UserInfo request failed", "repair")
		p.mustConfigure(admin, func(s *wire.ProviderSettings) { s.AllowedGroups = []string{"it"} })
		p.mustRefuse(admin, nil, "status 503", "repair")
		p.mustConfigure(admin, func(s *wire.ProviderSettings) { s.OIDC.SkipUserInfo = new(true) })
		p.mustRefuse(admin, nil, "none of the allowed groups", "allowedGroups")
	})
}

func TestSSOClaimShapes(t *testing.T) {
	r, admin := startWithAdmin(t)
	p := startOIDC(r, admin)
	p.mustRefuse(admin, idClaims{"email": nil, "upn": "bob@" + domain}, "upn has an address", "--claim email=upn")
	for _, value := range []any{false, "False", 0} {
		p.mustRefuse(admin, idClaims{"email_verified": value}, `email_verified is false for "bob@`, "--trust-unverified-email")
	}
	p.mustConfigure(admin, func(s *wire.ProviderSettings) { s.OIDC.TrustUnverifiedEmail = new(true) })
	p.mustConfigure(admin, func(s *wire.ProviderSettings) { // as a released client would
		s.OIDC.TrustUnverifiedEmail, s.Mappings = nil, []wire.GroupMapping{{Value: "it", Role: "admin"}}
	})
	p.mustRefuse(admin, idClaims{"email_verified": false, "email": "bob@other.example"}, "not an address in", "mailDomains")
	for i, claims := range []idClaims{
		{"email": []string{"x@other.example", "user0@" + domain}},
		{"email": "", "mail": "user1@" + domain},
		{"email_verified": false},
		{"name": idClaims{"first": 1}, "groups": []any{1, nil, idClaims{"name": "it"}}},
		{"name": "\x00\u202e" + strings.Repeat("\u0958", 5000)},
		{"iat": "today", "nbf": nil, "at_hash": 7, "_claim_sources": []int{}},
		{"_claim_names": idClaims{"groups": "absent"}},
	} {
		want := fmt.Sprintf("user%d@%s", i, domain)
		if claims["sub"] = i; claims["email"] == nil {
			claims["email"] = want
		}
		if got := p.mustSignIn(claims); got.Email != want || got.Name == "" || !slices.Equal(got.Roles, []string{"member"}) {
			t.Errorf("case %d: %+v", i, got)
		}
	}
	p.expectProblem(admin, false, "too many", "assigned to the application")
	p.mustSignIn(idClaims{"groups": "it"})
	if got := p.mustSignIn(idClaims{"hasgroups": true}); slices.Contains(got.Roles, "admin") {
		t.Error("an overage kept the role")
	}
}

// recreateWithPreset replaces the provider, because a preset cannot change.
func (p *scriptedIDP) recreateWithPreset(admin device, preset string) {
	p.do(admin, http.MethodDelete, "/v1/providers/"+p.ID, nil, nil)
	p.Settings.Preset, p.Settings.Claims.Subject, p.Settings.OIDC.ClientSecret = preset, "sub", "client-secret"
	p.do(admin, http.MethodPost, "/v1/providers", p.Settings, &p.Provider)
}

func TestSSOGroupOverage(t *testing.T) {
	r, admin := startWithAdmin(t)
	p := startOIDC(r, admin)
	p.serveUserInfo(503, "")
	var it wire.Group
	r.do(admin, http.MethodPost, "/v1/groups", wire.NewGroup{Name: "IT"}, &it)
	p.mustConfigure(admin, func(s *wire.ProviderSettings) {
		s.Mappings = []wire.GroupMapping{{Value: "it", Role: "admin", Group: it.ID}}
	})
	p.mustSignIn(idClaims{"groups": "it"})
	overage := idClaims{"hasgroups": true, "name": nil}
	p.mustRefuse(admin, overage, "too many", "assigned to the application")
	p.recreateWithPreset(admin, "entra")
	roles := p.mustSignIn(overage).Roles
	var members wire.Users
	if r.do(admin, http.MethodGet, "/v1/groups/"+it.ID+"/members", nil, &members); len(members.Users) > 0 || slices.Contains(roles, "admin") {
		t.Errorf("roles %v, %d members", roles, len(members.Users))
	}
	p.expectProblem(admin, false, "are revoked", "assigned to the application")
}

func TestSSOReadsOktaAddressStatusFromUserInfo(t *testing.T) {
	r, admin := startWithAdmin(t)
	p := startOIDC(r, admin)
	p.recreateWithPreset(admin, "okta")
	p.serveUserInfo(200, `{"sub": "bob-1", "email_verified": false}`)
	p.mustRefuse(admin, idClaims{"email_verified": nil}, "email_verified is false", "--trust-unverified-email")
	p.serveUserInfo(200, `{"sub": "bob-1", "email_verified": true}`)
	p.mustSignIn(idClaims{"email_verified": nil})
}

func TestSSOClientAuthentication(t *testing.T) {
	r, admin := startWithAdmin(t)
	p := startOIDC(r, admin)
	const clientSecret = "s3cr+t/x="
	p.files.Store("/token", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, undecoded, _ := r.BasicAuth(); undecoded+r.PostFormValue("client_secret") != clientSecret {
			http.Error(w, `{"error": "invalid_client"}`, http.StatusUnauthorized)
			return
		}
		r.SetBasicAuth("sotto", "client-secret")
		p.redeemCode(w, r)
	}))
	p.mustRefuse(admin, nil, "secret was refused", "expired")
	for _, method := range []string{"auto", "client_secret_post"} {
		p.mustConfigure(admin, func(s *wire.ProviderSettings) {
			s.OIDC.ClientSecret, s.OIDC.ClientAuthentication = clientSecret, method
		})
		p.mustSignIn(nil)
		p.mustSignIn(nil)
	}
	p.mustConfigure(admin, func(s *wire.ProviderSettings) { s.OIDC.ClientAuthentication = "client_secret_basic" })
	p.mustRefuse(admin, nil, "invalid_client", "--client-authentication")
}

func TestSSOClockTolerance(t *testing.T) {
	suite.SkipIfShort(t)
	r, admin := startWithAdmin(t)
	p, now := startOIDC(r, admin), r.clock.Now()
	p.mustSignIn(idClaims{"nbf": now.Unix() + 290})
	p.mustSignIn(idClaims{"exp": now.Unix() - 290})
	p.mustSignIn(idClaims{"iat": now.Unix() + 900, "exp": now.Unix() + 1200})
	p.expectProblem(admin, false, "in the future", "--clock-tolerance")
	p.mustRefuse(admin, idClaims{"nbf": now.Unix() + 400}, "clock is ahead", "--clock-tolerance")
	p.mustConfigure(admin, func(s *wire.ProviderSettings) { s.ClockToleranceSeconds = new(0) })
	p.mustRefuse(admin, idClaims{"exp": now.Unix() - 1}, "clock is behind", "NTP")
	r.do(admin, http.MethodDelete, "/v1/providers/"+p.ID, nil, nil)

	p = startSAML(r, admin)
	at := func(seconds int) string { return now.Add(time.Duration(seconds) * time.Second).Format(time.RFC3339) }
	for _, c := range []struct {
		tolerance int
		old, new  string
		finding   string
	}{
		{300, at(0), at(-100), ""},
		{300, at(0), at(290), ""},
		{300, at(0), at(-400), "was issued 6m40s ago"},
		{300, at(0), at(400), "clock is ahead"},
		{600, at(0), at(400), ""},
		{30, `NotBefore="` + at(0), `NotBefore="` + at(40), "becomes valid in 40s"},
		{30, at(60) + `">`, at(-40) + `">`, "the assertion expired"},
		{30, at(60) + `" Rec`, at(-40) + `" Rec`, "the subject confirmation expired"},
	} {
		p.mustConfigure(admin, func(s *wire.ProviderSettings) { s.ClockToleranceSeconds = &c.tolerance })
		v := p.visit()
		// The address is in Keycloak's built-in attribute.
		_, err := v.submit(v.wrapInResponse(v.signAssertion(c.old, c.new, "bob", "sam", `"mail"`, `"urn:oid:1.2.840.113549.1.9.1"`)))
		if (err == nil) != (c.finding == "") {
			t.Errorf("%+v: %v", c, err)
		} else if err != nil {
			p.expectProblem(admin, true, c.finding, "--clock-tolerance")
		}
	}
}

// Row I1: each vendor is simulated by the claims that it documents.
func TestSSOPresets(t *testing.T) {
	suite.SkipIfShort(t)
	r, admin := startWithAdmin(t)
	p := startOIDC(r, admin)
	const tenant = "0a1b2c3d-1111-2222-3333-444455556666"
	create := func(preset, issuer string) (out wire.Provider, err error) {
		s := p.Settings
		s.Preset, s.Claims, s.OIDC = preset, wire.ClaimNames{}, &wire.OIDCSettings{Issuer: issuer, ClientID: "sotto", ClientSecret: "client-secret"}
		s.Enabled = strings.HasPrefix(issuer, p.server.URL)
		err = admin.Do(t.Context(), http.MethodPost, "/v1/providers", s, &out)
		return out, err
	}
	issuer := p.server.URL + "/" + tenant + "/v2.0"
	p.files.Store("/"+tenant+"/v2.0/.well-known/openid-configuration", fmt.Sprintf(
		`{"issuer": %q, "authorization_endpoint": "%s/authorize", "token_endpoint": "%[2]s/token", "jwks_uri": "%[2]s/keys"}`, issuer, p.server.URL))
	for _, c := range []struct {
		preset        string
		claims        idClaims
		user, finding string
	}{
		{"entra", idClaims{"oid": "1", "tid": tenant, "email": "ceo@" + domain, "preferred_username": "erin@" + domain}, "erin", ""},
		{"entra", idClaims{"oid": "1", "tid": tenant, "email": "erin@" + domain, "xms_edov": true, "preferred_username": "e1@" + domain}, "erin", ""},
		{"entra", idClaims{"oid": "2", "tid": tenant, "idp": "https://sts.example/other/", "preferred_username": "bob@" + domain}, "", "xms_edov"},
		{"entra", idClaims{"oid": "1", "tid": "other"}, "", `tenant "other"`},
		{"google", idClaims{"email": "gus@" + domain, "hd": domain}, "gus", ""},
		{"google", idClaims{"email_verified": true}, "", `hd ""`},
		{"google", idClaims{"hd": "other.example"}, "", `hd "other.example"`},
		{"adfs", idClaims{"email": nil, "name": nil, "upn": "ada@" + domain}, "ada", ""},
		{"okta", idClaims{"email": "oki@" + domain}, "oki", ""},
		{"keycloak", idClaims{"email_verified": false, "preferred_username": "bob@" + domain}, "", "email_verified"},
		{"keycloak", idClaims{"email_verified": nil}, "", "does not confirm"},
		{"keycloak", idClaims{"email_verified": true, "email": "kim@" + domain}, "kim", ""},
		{"keycloak", idClaims{"email_verified": true, "email": "kim@" + domain}, "", "linked to another subject"},
		{"authentik", idClaims{"email_verified": false}, "bob", ""},
	} {
		r.do(admin, http.MethodDelete, "/v1/providers/"+p.ID, nil, nil)
		p.Provider = must.Get(create(c.preset, issuer))(t)
		if c.claims["iss"], c.claims["sub"] = issuer, rand.Text(); c.finding != "" {
			p.mustRefuse(admin, c.claims, c.finding, "")
		} else if got := p.mustSignIn(c.claims); got.Email != c.user+"@"+domain {
			t.Errorf("%+v: signed in as %s", c, got.Email)
		}
	}
	r.refused(p.configure(admin, func(s *wire.ProviderSettings) { s.Preset = "okta" }), 400, "bad_request")
	_, err := create("entra", p.server.URL+"/common/v2.0")
	r.refused(err, 400, "bad_request")
	if got := must.Get(create("entra", tenant))(t); !strings.HasSuffix(got.Settings.OIDC.Issuer, ".com/"+tenant+"/v2.0") || len(got.Registration.Steps) == 0 {
		t.Errorf("from a tenant ID: %+v", got)
	}
	for _, language := range []string{"en", "ja"} {
		var list presets.ProviderPresets
		if r.do(admin, http.MethodGet, "/v1/provider-presets?language="+language+"&origins="+ssoOrigin, nil, &list); len(list.Presets) != 8 {
			t.Errorf("%d presets", len(list.Presets))
		}
		for _, preset := range list.Presets {
			want := ssoOrigin + map[string]string{"oidc": "/sign-in/callback", "saml": "/sign-in/saml"}[preset.Protocol]
			if steps := strings.Join(preset.Steps, "\n"); !strings.Contains(steps, want) || strings.Contains(steps, "{") {
				t.Errorf("steps of %s in %s: %s", preset.ID, language, steps)
			}
		}
	}
}

func TestSSOPresetsForSAML(t *testing.T) {
	suite.SkipIfShort(t)
	r, admin := startWithAdmin(t)
	p := startSAML(r, admin)
	const claims = "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/"
	for preset, names := range map[string][2]string{
		"entra": {"http://schemas.microsoft.com/identity/claims/objectidentifier", claims + "name"},
		"adfs":  {"objectGUID", claims + "emailaddress"},
	} {
		r.do(admin, http.MethodDelete, "/v1/providers/"+p.ID, nil, nil)
		p.Settings.Preset, p.Settings.Claims = preset, wire.ClaimNames{}
		r.do(admin, http.MethodPost, "/v1/providers", p.Settings, &p.Provider)
		v := p.visit()
		_, err := v.submit(v.wrapInResponse(v.signAssertion()))
		p.expectRefusal("only a NameID", err, 403, wire.CodeSSORefused, "claims")
		v = p.visit()
		attributes := fmt.Sprintf(`%q><AttributeValue>%s-id</AttributeValue></Attribute><Attribute Name=%q`, names[0], preset, names[1])
		if out, err := v.submit(v.wrapInResponse(v.signAssertion(`"mail"`, attributes, "bob", preset))); err != nil || out.Session.User.Email != preset+"@"+domain {
			t.Errorf("%s: %v: %+v", preset, err, r.last())
		}
	}
}

// Row I2: a program gets a session without a password.
func TestSignInWithProvider(t *testing.T) {
	r, admin := startWithAdmin(t)
	p := startOIDC(r, admin)
	signIn := func(d device, user, extra string) (wire.Session, error) {
		return d.SignInWithProvider(t.Context(), client.ProviderSignIn{Email: user + "@" + domain, Origin: ssoOrigin + "/", Visit: func(_ context.Context, target string) error {
			v := ssoVisit{scriptedIDP: p, SSOFlow: wire.SSOFlow{URL: target}}
			v.State = v.parameter("state")
			_, port, _ := strings.Cut(v.State, ".loopback-")
			post := func(form string) int {
				response := must.Get(http.PostForm("http://127.0.0.1:"+port, must.Get(url.ParseQuery(form))(t)))(t)
				defer response.Body.Close()
				return response.StatusCode
			}
			if other, own := post("state=other&code=x"), post(v.issueCode(signWith(trustedIDPKey()), nil)+extra); other != 400 || own != 204 {
				t.Errorf("status %d for another state, and %d for the response", other, own)
			}
			return nil
		}})
	}
	if session, err := signIn(r.device(), "Bob", "&padding="+strings.Repeat("x", 100_000)); err != nil || session.KMSToken == "" {
		t.Errorf("a response in three parts: %v", err)
	}
	if _, err := signIn(r.device(), "bob", "&canceled=1"); err == nil || !strings.Contains(err.Error(), "canceled") {
		t.Errorf("canceled: %v", err)
	}
	d := r.device()
	if _, err := signIn(d, "carol", ""); err == nil || !strings.Contains(err.Error(), "signed in as bob@") {
		t.Errorf("another user in the browser: %v", err)
	}
	if _, err := d.Session(t.Context()); err == nil {
		t.Error("the other user stays signed in")
	}
	r.operator(http.MethodPut, "/v1/second-factor-policy", `{"required": "everyone"}`)
	_, err := signIn(r.device(), "bob", "")
	r.refused(err, 403, wire.CodeSecondFactorRequired)
}
