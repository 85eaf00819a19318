package identity_test

import (
	"crypto"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func startWithAdmin(t *testing.T) (*rig, device) {
	t.Parallel()
	r := start(t, newDatabase(t, storetest.SQLite))
	return r, r.first()
}

// Rows TD5 and I1: the address selects the provider, and its assertion is exchanged for tokens.
func TestSSOSignIn(t *testing.T) {
	each(t, func(r *rig) {
		admin := r.first()
		p := startOIDC(r, admin)
		var bootstrap wire.Bootstrap
		r.do(admin, http.MethodGet, "/v1/bootstrap?email=x@"+domain, nil, &bootstrap)
		if bootstrap.SSO == nil || bootstrap.SSO.Issuer != p.server.URL || !slices.Equal(bootstrap.Methods, []string{"password", "oidc"}) {
			r.Errorf("bootstrap: %+v", bootstrap)
		}
		var sales wire.Group
		r.do(admin, http.MethodPost, "/v1/groups", wire.NewGroup{Name: "Sales"}, &sales)
		p.mustConfigure(admin, func(s *wire.ProviderSettings) {
			s.Claims.Groups = "realm.roles"
			s.Mappings = []wire.GroupMapping{{Value: "sales", Group: sales.ID}, {Value: "it", Role: "admin"}}
		})
		countMembers := func() int {
			var members wire.Users
			r.do(admin, http.MethodGet, "/v1/groups/"+sales.ID+"/members", nil, &members)
			return len(members.Users)
		}
		bob := p.mustSignIn(idClaims{"realm": idClaims{"roles": []string{"sales", "it"}}, "name": "Bob\n" + strings.Repeat("長", 100)})
		if !slices.Equal(bob.Roles, []string{"admin", "member"}) || countMembers() != 1 || bob.Name != "Bob "+strings.Repeat("長", 60) {
			r.Errorf("new account: %+v", bob)
		}
		renamed := p.mustSignIn(idClaims{"email": "Robert@" + domain})
		if renamed.ID != bob.ID || renamed.Email != "robert@"+domain || !slices.Equal(renamed.Roles, []string{"member"}) || countMembers() != 0 {
			r.Errorf("same subject, new address, no groups: %+v", renamed)
		}

		v := p.visit()
		response := v.issueCode(signWith(trustedIDPKey()), nil)
		if err := r.postUnauthenticated(v.browser, "/v1/sso/parts", wire.SSOResponse{Flow: v.Flow, Response: response[:9]}, nil); err != nil {
			r.Fatal(err)
		}
		var out wire.SSOResult
		if err := r.postUnauthenticated(v.browser, "/v1/sso/responses", wire.SSOResponse{Flow: v.Flow, Part: 1, Response: response[9:]}, &out); err != nil || out.Session.KMSToken == "" {
			r.Errorf("response in two parts: %v", err)
		}
		if p.Settings.OIDC.ClientSecret != "" || strings.Contains(r.dump(), "client-secret") {
			r.Error("the client secret is readable")
		}

		// Links survive their provider.
		r.do(admin, http.MethodDelete, "/v1/providers/"+p.ID, nil, nil)
		p.Settings.OIDC.ClientSecret = "client-secret"
		r.do(admin, http.MethodPost, "/v1/providers", p.Settings, &p.Provider)
		if again := p.mustSignIn(nil); again.ID != bob.ID {
			r.Errorf("another account after the provider was created again: %+v", again)
		}
		r.do(admin, http.MethodDelete, "/v1/users/"+bob.ID, nil, nil)
	})
}

func TestOIDCRefusals(t *testing.T) {
	suite.SkipIfShort(t)
	r, admin := startWithAdmin(t)
	p, key := startOIDC(r, admin), signWith(trustedIDPKey())
	withClaims := func(c idClaims) func(ssoVisit) string { return func(v ssoVisit) string { return v.issueCode(key, c) } }
	for name, c := range map[string]struct {
		respond func(ssoVisit) string
		reason  string
	}{
		"other key": {func(v ssoVisit) string { return v.issueCode(signWith(otherIDPKey()), nil) }, "signature"},
		"symmetric key": {func(v ssoVisit) string {
			return v.issueCode(jose.SigningKey{Algorithm: jose.HS256, Key: trustedIDPKey().N.Bytes()}, nil)
		}, "signature"},
		"expired":        {withClaims(idClaims{"exp": begin.Unix() - 300}), "expired"},
		"no expiry":      {withClaims(idClaims{"exp": nil}), "malformed"},
		"no nonce":       {withClaims(idClaims{"nonce": nil}), "another request"},
		"other audience": {withClaims(idClaims{"aud": "other"}), "audience"},
		"other party":    {withClaims(idClaims{"aud": []string{"sotto", "other"}, "azp": "other"}), "audience"},
		"other issuer":   {withClaims(idClaims{"iss": "https://other.example"}), "issuer"},
		"other nonce":    {withClaims(idClaims{"nonce": "old"}), "another request"},
		"no subject":     {withClaims(idClaims{"sub": ""}), "claims"},
		"mix-up":         {func(v ssoVisit) string { return v.issueCode(key, nil) + "&iss=https://other.example" }, "issuer"},
		"other state":    {func(ssoVisit) string { return p.visit().issueCode(key, nil) }, "another request"},
		"tampered code":  {func(v ssoVisit) string { return "code=x&state=" + v.State }, "code was refused"},
		"injected code": {func(v ssoVisit) string {
			stolen, _ := url.ParseQuery(p.visit().issueCode(key, nil))
			return "code=" + stolen.Get("code") + "&state=" + v.State
		}, "code was refused"},
	} {
		v := p.visit()
		_, err := v.submit(c.respond(v))
		p.expectRefusal(name, err, 403, wire.CodeSSORefused, c.reason)
		_, err = v.submit(v.issueCode(key, nil))
		p.expectRefusal(name+", second attempt", err, 410, wire.CodeFlowExpired, "finished")
		r.clock.advance(10 * time.Second) // below the rate at which refusals are summarized
	}

	keys, _ := p.files.LoadAndDelete("/keys")
	v := p.visit()
	_, err := v.submit(v.issueCode(signWith(otherIDPKey()), nil))
	p.expectRefusal("keys unavailable", err, 502, wire.CodeSSOUnavailable, "unavailable")
	p.files.Store("/keys", keys)

	v = p.visit()
	response, thief := v.issueCode(key, nil), v
	thief.browser = r.device()
	_, err = thief.submit(response)
	p.expectRefusal("other device", err, 410, wire.CodeFlowExpired, "another device key")
	if _, err := v.submit(response); err != nil {
		t.Errorf("the device that began the flow: %v", err)
	}
	_, err = v.submit(response)
	p.expectRefusal("replay", err, 410, wire.CodeFlowExpired, "finished")
	v = p.visit()
	r.clock.advance(11 * time.Minute)
	_, err = v.submit(v.issueCode(key, nil))
	p.expectRefusal("old flow", err, 410, wire.CodeFlowExpired, "expired")
	r.refused(r.postUnauthenticated(r.device(), "/v1/sso/flows", wire.SSOStart{Email: "x@" + domain, Origin: "https://other.example"}, nil), 400, wire.CodeSSOOrigin)
}

// Row I1.
func TestSAMLAssertions(t *testing.T) {
	suite.SkipIfShort(t)
	r, admin := startWithAdmin(t)
	p := startSAML(r, admin)
	first := p.visit()
	accepted := first.signAssertion("</Conditions>", "<OneTimeUse/></Conditions>")
	bob, err := first.submit(first.wrapInResponse(accepted))
	if err != nil || bob.Session.User.Email != "bob@"+domain {
		t.Fatalf("%v: %+v", err, r.last())
	}

	// Mallory has a genuine assertion, and wants Bob's account.
	own := func(v ssoVisit) string { return v.signAssertion("bob", "mallory") }
	forge := func(v ssoVisit, inside string) string { return v.writeAssertion("</Issuer>", "</Issuer>"+inside) }
	signature := func(signed string) string {
		return signed[strings.Index(signed, "<ds:Signature") : len(signed)-len("</Assertion>")]
	}
	signed := func(replaced ...string) func(ssoVisit) string {
		return func(v ssoVisit) string { return v.signAssertion(replaced...) }
	}
	for name, c := range map[string]struct {
		content func(ssoVisit) string
		reason  string
	}{
		"unsigned":         {func(v ssoVisit) string { return v.writeAssertion() }, "signature"},
		"tampered":         {func(v ssoVisit) string { return strings.ReplaceAll(own(v), "mallory", "bob") }, "signature"},
		"other key":        {func(v ssoVisit) string { return signXML(otherIDPKey(), crypto.SHA256, v.writeAssertion()) }, "signature"},
		"SHA-1":            {func(v ssoVisit) string { return signXML(trustedIDPKey(), crypto.SHA1, v.writeAssertion()) }, "signature"},
		"replayed":         {func(ssoVisit) string { return accepted }, ""},
		"other request":    {func(ssoVisit) string { return p.visit().signAssertion() }, "another request"},
		"unsolicited":      {signed("InResponseTo", "Address"), "another request"},
		"expired":          {signed(`NotOnOrAfter="2026`, `NotOnOrAfter="2025`), "expired"},
		"other audience":   {signed("urn:sotto:", "urn:other:"), "audience"},
		"other recipient":  {signed(ssoOrigin, "https://other.example"), "audience"},
		"other issuer":     {signed("urn:idp", "urn:other"), "issuer"},
		"transient NameID": {signed("persistent", "transient"), "claims"},
		"other condition":  {signed("</Conditions>", `<Other xmlns="urn:other"/></Conditions>`), "malformed"},
		"truncated":        {func(v ssoVisit) string { return v.signAssertion()[:500] }, "malformed"},

		"wrapping: forged first":    {func(v ssoVisit) string { return forge(v, "") + own(v) }, ""},
		"wrapping: forged last":     {func(v ssoVisit) string { return own(v) + forge(v, "") }, ""},
		"wrapping: genuine inside":  {func(v ssoVisit) string { return forge(v, own(v)) }, "signature"},
		"wrapping: moved signature": {func(v ssoVisit) string { return forge(v, signature(own(v))) }, "signature"},
		"wrapping: in the extension": {func(v ssoVisit) string {
			return "<p:Extensions>" + own(v) + "</p:Extensions>" + forge(v, signature(own(v)))
		}, ""},
		"wrapping: in the signature": {func(v ssoVisit) string {
			return forge(v, strings.Replace(signature(own(v)), "</ds:Signature>", "<ds:Object>"+own(v)+"</ds:Object></ds:Signature>", 1))
		}, ""},
	} {
		v := p.visit()
		_, err := v.submit(v.wrapInResponse(c.content(v)))
		p.expectRefusal(name, err, 403, wire.CodeSSORefused, c.reason)
		r.clock.advance(5 * time.Second)
	}

	// A comment does not change the signature, and must not cut the NameID or the address short.
	v := p.visit()
	commented := strings.NewReplacer("bob-1", "bob-1<!---->", "bob@example.org", "bob@example.org<!---->").Replace(v.signAssertion("bob-1", "bob-1.evil", "bob@example.org", "bob@example.org.evil.example"))
	_, err = v.submit(v.wrapInResponse(commented))
	p.expectRefusal("comment", err, 403, wire.CodeSSODenied, "no verified address")
	if got := r.last().Object; !strings.Contains(got, `subject "bob-1.evil"`) {
		t.Errorf("comment: read as %s", got)
	}

	p.publishMetadata(otherIDPKey())
	r.clock.advance(time.Minute)
	v = p.visit()
	if out, err := v.submit(v.wrapInResponse(signXML(otherIDPKey(), crypto.SHA256, v.writeAssertion()))); err != nil || out.Session.User.ID != bob.Session.User.ID {
		t.Errorf("after a certificate rollover: %v", err)
	}
}

func TestSSOAdmission(t *testing.T) {
	r, admin := startWithAdmin(t)
	p := startOIDC(r, admin)
	refuse := func(claims idClaims, status int, code, reason string) {
		t.Helper()
		_, err := p.signInOIDC(claims)
		p.expectRefusal(reason, err, status, code, reason)
	}
	refuse(idClaims{"email": "alice@" + domain}, 409, wire.CodeSSONotLinked, "not linked")
	refuse(idClaims{"email": "bob@other.example"}, 403, wire.CodeSSODenied, "no verified address")
	refuse(idClaims{"email_verified": false}, 403, wire.CodeSSODenied, "no verified address")
	bob := p.mustSignIn(nil)
	refuse(idClaims{"sub": "the next Bob"}, 409, wire.CodeSSONotLinked, "not linked")
	if got := p.mustSignIn(idClaims{"email": "alice@" + domain}); got.ID != bob.ID || got.Email != bob.Email {
		t.Errorf("a linked subject with Alice's address: %+v", got)
	}
	p.mustConfigure(admin, func(s *wire.ProviderSettings) { s.CreateAccounts, s.AllowedGroups = false, []string{"staff"} })
	refuse(nil, 403, wire.CodeSSODenied, "allowed groups")
	refuse(idClaims{"_claim_names": idClaims{"groups": "src1"}, "_claim_sources": idClaims{"src1": idClaims{"endpoint": "https://graph.example"}}}, 403, wire.CodeSSODenied, "too many")
	refuse(idClaims{"groups": "staff", "sub": "carol", "email": "carol@" + domain}, 403, wire.CodeSSODenied, "may not create")
	r.do(admin, http.MethodPut, "/v1/users/"+bob.ID, wire.UserChange{State: new("disabled")}, nil)
	refuse(idClaims{"groups": "staff"}, 403, wire.CodeSSODenied, "disabled")
}

func TestSSOSecondFactor(t *testing.T) {
	r, admin := startWithAdmin(t)
	p := startOIDC(r, admin)
	p.mustConfigure(admin, func(s *wire.ProviderSettings) { s.TrustSecondFactor = true })
	p.Settings.TrustSecondFactor = false
	if w := r.operator(http.MethodPut, "/v1/second-factor-policy", `{"required": "everyone"}`); w.Code != http.StatusOK {
		t.Fatal(w.Body)
	}
	p.mustSignIn(nil)
	settings, _ := json.Marshal(p.Settings)
	r.operator(http.MethodPut, "/v1/providers/"+p.ID, string(settings))
	if out, err := p.signInOIDC(nil); err != nil || out.Session != nil || out.SecondFactor == nil {
		t.Errorf("without trustSecondFactor: %+v, %v", out, err)
	}
}

// finishSignedIn runs a flow that a signed-in device begins at path.
func (p *scriptedIDP) finishSignedIn(d device, path string, claims idClaims) (out wire.SSOResult, err error) {
	v := ssoVisit{scriptedIDP: p}
	p.do(d, http.MethodPost, path, wire.SSOOrigin{Origin: ssoOrigin}, &v.SSOFlow)
	err = d.Do(p.Context(), http.MethodPost, "/v1/me/sso/responses", wire.SSOResponse{Flow: v.Flow, Response: v.issueCode(signWith(trustedIDPKey()), claims)}, &out)
	return out, err
}

func TestSSOLinksAndAuthority(t *testing.T) {
	r, alice := startWithAdmin(t)
	p := startOIDC(r, alice)
	admin, _ := r.join(alice, "adam", "admin")
	officer, olga := r.join(alice, "olga", "security")
	member, bob := r.join(alice, "bob")
	r.refused(p.configure(member, func(*wire.ProviderSettings) {}), 403, "forbidden")
	r.refused(p.configure(admin, func(s *wire.ProviderSettings) { s.Mappings = []wire.GroupMapping{{Value: "x", Role: "security"}} }), 403, "forbidden")
	link := func(user, subject string) error {
		return admin.Do(t.Context(), http.MethodPut, "/v1/users/"+user+"/links/"+p.ID, wire.NewLink{Subject: subject}, nil)
	}
	r.refused(link(olga.User.ID, "adam"), 403, "forbidden")
	if err := link(bob.User.ID, "bob-1"); err != nil || p.mustSignIn(nil).ID != bob.User.ID {
		t.Errorf("link by an administrator: %v", err)
	}
	r.refused(link(bob.User.ID, "bob-2"), 409, wire.CodeSSOLinkRefused)
	r.do(admin, http.MethodDelete, "/v1/users/"+bob.User.ID+"/links/"+p.ID, nil, nil)
	_, err := p.signInOIDC(nil)
	r.refused(err, 409, wire.CodeSSONotLinked)

	_, err = p.finishSignedIn(officer, "/v1/me/links", nil)
	p.expectRefusal("link to another address", err, 409, wire.CodeSSOLinkRefused, "not that of the account")
	claims := idClaims{"sub": "olga-1", "email": olga.User.Email}
	if _, err := p.finishSignedIn(officer, "/v1/me/links", claims); err != nil || p.mustSignIn(claims).ID != olga.User.ID {
		t.Errorf("link by the owner: %v", err)
	}
	// The provider now signs in an officer, so an administrator can only disable it.
	r.refused(p.configure(admin, func(s *wire.ProviderSettings) { s.Claims.Subject = "name" }), 403, "forbidden")
	r.refused(p.configure(admin, func(s *wire.ProviderSettings) { s.Claims.Subject, s.Enabled = "name", false }), 403, "forbidden")
	v := p.visit()
	p.mustConfigure(admin, func(s *wire.ProviderSettings) { s.Enabled = false })
	_, err = v.submit(v.issueCode(signWith(trustedIDPKey()), claims))
	p.expectRefusal("disabled meanwhile", err, 410, wire.CodeFlowExpired, "was changed")

	path, dana := "/v1/providers/"+p.ID+"/test-sign-in", idClaims{"sub": "dana", "email": "dana@" + domain}
	for range 2 { // the first creates nothing
		if out, err := p.finishSignedIn(admin, path, dana); err != nil || out.Session != nil || !out.Report.OK || out.Report.Claims["sub"][0] != "dana" || !strings.Contains(out.Report.Checks[1].Detail, "would create") {
			t.Errorf("test sign-in: %+v, %v", out.Report, err)
		}
	}
	if out, err := p.finishSignedIn(admin, path, idClaims{"aud": "other"}); err != nil || out.Report.OK || out.Report.Checks[0].Hint != "check the client ID" {
		t.Errorf("failing test sign-in: %+v, %v", out.Report, err)
	}
}

func TestSSOKeepsTheLocalAdministrator(t *testing.T) {
	r, alice := startWithAdmin(t)
	p := startOIDC(r, alice)
	r.join(alice, "bob")
	p.mustConfigure(alice, func(s *wire.ProviderSettings) {
		s.Required, s.Mappings = true, []wire.GroupMapping{{Value: "it", Role: "admin"}}
	})
	claims := idClaims{"sub": "alice-1", "email": "alice@" + domain}
	if _, err := p.finishSignedIn(alice, "/v1/me/links", claims); err != nil || !slices.Contains(p.mustSignIn(claims).Roles, "admin") {
		t.Errorf("a mapping removed the last local administrator: %v", err)
	}
	p.server.Close()
	_, err := p.signInOIDC(nil)
	p.expectRefusal("outage", err, 502, wire.CodeSSOUnavailable, "unavailable")
	_, err = r.device().SignIn(t.Context(), wire.SignIn{Email: "bob@" + domain, Password: secret})
	p.expectRefusal("member's password", err, 403, wire.CodeSSORequired, "required")
	if _, err := r.device().SignIn(t.Context(), wire.SignIn{Email: "alice@" + domain, Password: secret}); err != nil {
		t.Errorf("administrator's password: %v", err)
	}
}

func TestSSOLinksProvisionedAccounts(t *testing.T) {
	r, alice := startWithAdmin(t)
	p := startOIDC(r, alice)
	p.mustConfigure(alice, func(s *wire.ProviderSettings) { s.CreateAccounts, s.Claims.DirectoryID = false, "oid" })
	var directory wire.DirectoryConnection
	r.do(alice, http.MethodPost, "/v1/directories", wire.DirectorySettings{Name: "HR", Type: wire.DirectorySCIM, SSOProvider: p.ID}, &directory)
	provision := func(name string) string {
		w := r.operator(http.MethodPost, "/scim/v2/Users", `{"schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"], "displayName": "From HR",
			"externalId": "`+name+`-oid", "userName": "`+name+`@example.org"}`, "Authorization", "Bearer "+directory.Token)
		var created struct{ ID string }
		if err := json.Unmarshal(w.Body.Bytes(), &created); err != nil || w.Code != http.StatusCreated {
			t.Fatal(w.Body)
		}
		return created.ID
	}
	bob, olga := provision("bob"), provision("olga")
	r.do(alice, http.MethodPut, "/v1/users/"+olga, wire.UserChange{Roles: &[]string{"security"}}, nil)
	refuse := func(name string, claims idClaims) {
		t.Helper()
		_, err := p.signInOIDC(claims)
		p.expectRefusal(name, err, 409, wire.CodeSSONotLinked, "not linked")
	}
	refuse("address alone", idClaims{"oid": "other"})
	refuse("officer", idClaims{"sub": "olga-1", "oid": "olga-oid"})
	if got := p.mustSignIn(idClaims{"oid": "bob-oid"}); got.ID != bob || got.Name != "From HR" {
		t.Errorf("provisioned account: %+v", got)
	}
	refuse("second subject", idClaims{"sub": "bob-2", "oid": "bob-oid"})
}
