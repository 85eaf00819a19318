package identity_test

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	client "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/oauth"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// I2: a tampered, replayed, expired or wrong-client code is refused and audited.
func TestAuthorizationCode(t *testing.T) {
	eachWithOAuth(t, func(r *rig, alice device) {
		app, other := r.registerApp(alice, wire.GrantAuthorizationCode, "profile", "directory"), r.registerApp(alice, wire.GrantAuthorizationCode, "profile")
		thumbprint, _ := client.Thumbprint(app.key.Public())
		code := app.authorize(alice, "&scope=profile&dpop_jkt="+thumbprint)
		bearer := app
		bearer.key = nil
		r.expectOAuthRefusal(bearer.redeem(code), oauth.InvalidProof, "DPoP header")
		r.expectOAuthRefusal(app.redeem(code+"A"), oauth.InvalidGrant, "unknown")
		r.expectOAuthRefusal(other.redeem(code), oauth.InvalidGrant, "another client")
		r.expectOAuthRefusal(app.redeem(code, "client_secret", ""), oauth.InvalidClient, "secret")
		r.expectOAuthRefusal(app.redeem(code, "code_verifier", pkceChallenge), oauth.InvalidGrant, "code_verifier")
		r.expectOAuthRefusal(app.redeem(code, "redirect_uri", oauthRedirect+"2"), oauth.InvalidGrant, "redirect_uri")
		r.expectOAuthRefusal(app.withNewKey().redeem(code), oauth.InvalidGrant, "dpop_jkt")
		r.expectOAuthRefusal(app.redeem(code, "grant_type", oauth.GrantClientCredentials), oauth.UnauthorizedClient, "not registered")
		r.expectOAuthRefusal(app.redeem(code, "grant_type", "password"), oauth.UnsupportedGrantType, "grant_types_supported")
		tokens := r.expectGranted(app.redeem(code), "profile")
		if err := app.call(tokens, http.MethodGet, "/v1/me"); err != nil {
			r.Error(err)
		}
		if dump := r.dump(); strings.Contains(dump, code) || strings.Contains(dump, app.Secret) {
			r.Error("the database has the code or the client secret")
		}
		r.expectOAuthRefusal(app.redeem(code), oauth.InvalidGrant, "already used")
		r.refused(app.call(tokens, http.MethodGet, "/v1/me"), 401, wire.CodeStrange)

		code = app.authorize(alice, "")
		r.clock.advance(time.Minute)
		r.expectOAuthRefusal(app.redeem(code), oauth.InvalidGrant, "expired")
		code = app.authorize(alice, "")
		r.do(alice, http.MethodDelete, "/v1/devices?others=true", nil, nil)
		r.expectOAuthRefusal(app.redeem(code), oauth.InvalidGrant, "unknown")
		if app.authorize(alice, "&scope=meetings") != "" {
			r.Error("a code was issued for a scope that is not registered")
		}
	})
}

// Whatever its scopes and its user's roles, a client can call only the listed operations (I2).
func TestScopesDenyByDefault(t *testing.T) {
	suite.SkipIfShort(t)
	eachWithOAuth(t, func(r *rig, alice device) {
		app := r.registerApp(alice, wire.GrantAuthorizationCode, "profile", "directory", "meetings", "messages:read", "messages:write", "webhooks")
		tokens := app.redeem(app.authorize(alice, ""))
		var description struct {
			Paths map[string]map[string]struct {
				OperationID string
				Security    []map[string]any
			}
		}
		if err := json.Unmarshal(r.operator(http.MethodGet, "/v1/openapi.json", "").Body.Bytes(), &description); err != nil {
			r.Fatal(err)
		}
		refused := 0
		for path, operations := range description.Paths {
			for method, op := range operations {
				if len(op.Security) == 1 && len(op.Security[0]) == 2 && !strings.Contains(" me search-directory look-up-directory sign-out ", " "+op.OperationID+" ") {
					r.refused(app.call(tokens, strings.ToUpper(method), strings.NewReplacer("{", "", "}", "").Replace(path)), 403, wire.CodeInsufficientScope)
					refused++
				}
			}
		}
		if refused < 50 {
			r.Errorf("only %d operations were tried", refused)
		}

		// No other route turns the grant into tokens without scopes.
		var list wire.Approvals
		r.do(alice, http.MethodGet, "/v1/approvals", nil, &list)
		r.expectKeySignIn(r.with(app.key), list.Approvals[0].ID, 401, wire.CodeSignIn)
		_, err := r.with(app.key).Resume(r.Context(), wire.Session{RefreshToken: tokens.RefreshToken})
		r.refused(err, 401, wire.CodeStrange)
		r.refused(alice.Do(r.Context(), http.MethodPost, "/v1/approvals", wire.NewApproval{Integration: app.ID, Thumbprint: pkceChallenge}, nil), 409, "conflict")
	})
}

func TestOAuthRefreshAndRevocation(t *testing.T) {
	eachWithOAuth(t, func(r *rig, alice device) {
		app, other := r.registerApp(alice, wire.GrantAuthorizationCode, "profile", "directory", "meetings"), r.registerApp(alice, wire.GrantAuthorizationCode, "profile")
		obtain := func() oauthReply {
			return r.expectGranted(app.redeem(app.authorize(alice, "&scope=directory+profile")), "profile directory")
		}
		first := obtain()
		other.key = app.key
		r.expectOAuthRefusal(other.refresh(first, ""), oauth.InvalidGrant, "another client")
		r.expectOAuthRefusal(other.redeem(other.authorize(alice, "")), oauth.InvalidGrant, "in use")
		r.expectOAuthRefusal(other.post(oauth.RevocationPath, "token", first.AccessToken), oauth.InvalidGrant, "another client")
		r.expectOAuthRefusal(app.withNewKey().refresh(first, ""), oauth.InvalidGrant, "another key")
		r.expectOAuthRefusal(app.refresh(first, "meetings"), oauth.InvalidScope, "subset")
		narrow := r.expectGranted(app.refresh(first, "directory"), "directory")
		r.refused(app.call(narrow, http.MethodGet, "/v1/me"), 403, wire.CodeInsufficientScope)
		latest := r.expectGranted(app.refresh(narrow, ""), "profile directory")
		r.expectOAuthRefusal(app.refresh(first, ""), oauth.InvalidGrant, "spent")
		r.expectOAuthRefusal(app.refresh(latest, ""), oauth.InvalidGrant, "signed out")

		for name, revoke := range map[string]func(oauthReply){
			"access token":  func(tokens oauthReply) { app.post(oauth.RevocationPath, "token", tokens.AccessToken) },
			"refresh token": func(tokens oauthReply) { app.post(oauth.RevocationPath, "token", tokens.RefreshToken) },
			"second grant":  func(oauthReply) { app.post(oauth.RevocationPath, "token", obtain().RefreshToken) },
			"fewer scopes": func(oauthReply) {
				settings := wire.OAuthClientSettings{Name: "App", Scopes: []string{"profile", "directory"}, RedirectURIs: app.RedirectURIs}
				r.do(alice, http.MethodPut, "/v1/oauth/clients/"+app.ID, settings, nil)
			},
		} {
			tokens := obtain()
			revoke(tokens)
			var list wire.Approvals
			if r.do(alice, http.MethodGet, "/v1/approvals", nil, &list); len(list.Approvals) != 0 || app.refresh(tokens, "").Error != oauth.InvalidGrant {
				r.Errorf("%s: the grant remains: %+v", name, list)
			}
		}
		if reply := app.post(oauth.RevocationPath, "token", "unknown"); reply.Error != "" {
			r.Errorf("revoking an unknown token: %+v", reply)
		}
	})
}

// I2
func TestDeviceAuthorization(t *testing.T) {
	eachWithOAuth(t, func(r *rig, alice device) {
		app, other := r.registerApp(alice, wire.GrantDeviceCode, "profile"), r.registerApp(alice, wire.GrantDeviceCode, "profile")
		poll := func(a oauthApp, code string) oauthReply {
			return a.post(oauth.TokenPath, "grant_type", oauth.GrantDevice, "device_code", code)
		}
		decide := func(userCode string, approve bool) error {
			return alice.Do(r.Context(), http.MethodPost, "/v1/oauth/consent", wire.ConsentDecision{ConsentRequest: wire.ConsentRequest{UserCode: userCode}, Approve: approve}, nil)
		}
		approved, denied, late := app.post(oauth.DevicePath), app.post(oauth.DevicePath), app.post(oauth.DevicePath)
		for _, want := range []string{oauth.AuthorizationPending, oauth.SlowDown} {
			if got := poll(app, approved.DeviceCode); got.Error != want {
				r.Errorf("got %+v, want %s", got, want)
			}
		}
		if decide(approved.UserCode, true) != nil || decide(denied.UserCode, false) != nil || poll(app, denied.DeviceCode).Error != oauth.AccessDenied {
			r.Fatal("a decision has failed")
		}
		r.refused(decide(denied.UserCode, true), 404, wire.CodeUserCode)
		r.expectOAuthRefusal(poll(app, approved.UserCode), oauth.InvalidGrant, "unknown")
		r.expectOAuthRefusal(poll(other, approved.DeviceCode), oauth.InvalidGrant, "another client")
		r.expectGranted(poll(app, approved.DeviceCode), "profile")
		r.expectOAuthRefusal(poll(app, approved.DeviceCode), oauth.InvalidGrant, "already used")
		r.clock.advance(10 * time.Minute)
		r.expectOAuthRefusal(poll(app, late.DeviceCode), oauth.ExpiredToken, "expired")
		r.refused(decide(late.UserCode, true), 404, wire.CodeUserCode)
		for range 10 {
			_ = decide(app.post(oauth.DevicePath).UserCode, false) // a valid code does not clear the count
			_ = decide("AAAA-AAAA", true)
		}
		r.refused(decide(app.post(oauth.DevicePath).UserCode, true), 429, "rate_limited")
	})
}

func TestDeviceAuthorizationRate(t *testing.T) {
	eachWithOAuth(t, func(r *rig, alice device) {
		app := r.registerApp(alice, wire.GrantDeviceCode, "profile")
		for range 100 {
			if got := app.post(oauth.DevicePath); got.UserCode == "" {
				r.Fatalf("within the burst: %+v", got)
			}
		}
		r.expectOAuthRefusal(app.post(oauth.DevicePath), oauth.SlowDown, "too many")
		if got := r.registerApp(alice, wire.GrantDeviceCode, "profile").post(oauth.DevicePath); got.UserCode == "" {
			r.Errorf("another client: %+v", got)
		}
		r.clock.advance(time.Second)
		if got := app.post(oauth.DevicePath); got.UserCode == "" {
			r.Errorf("a second later: %+v", got)
		}
	})
}

func TestClientCredentials(t *testing.T) {
	eachWithOAuth(t, func(r *rig, alice device) {
		bob, session := r.join(alice, "bob")
		app := r.registerApp(bob, wire.GrantClientCredentials, "profile", "messages:read")
		obtain := func(a oauthApp, scope string) oauthReply {
			return a.post(oauth.TokenPath, "grant_type", oauth.GrantClientCredentials, "scope", scope)
		}
		first, second := r.expectGranted(obtain(app, "profile"), "profile"), r.expectGranted(obtain(app, ""), "profile messages:read")
		if first.Account != app.Bot+"@"+domain || first.KMSToken != "" || second.KMSToken == "" || app.call(first, http.MethodGet, "/v1/me") != nil {
			r.Errorf("%+v\n%+v", first, second)
		}
		r.expectOAuthRefusal(obtain(app, "meetings"), oauth.InvalidScope, "subset")
		r.clock.advance(time.Second)
		for range 20 { // an account has 20 approvals
			second = r.expectGranted(obtain(app.withNewKey(), "profile"), "profile")
		}
		r.refused(app.call(first, http.MethodGet, "/v1/me"), 401, wire.CodeStrange)

		path, old := "/v1/oauth/clients/"+app.ID+"/secret", app
		first = obtain(app, "")
		r.refused(alice.Do(r.Context(), http.MethodPost, path, nil, nil), 403, "forbidden")
		r.do(bob, http.MethodPost, path, nil, &app.OAuthClient)
		r.refused(app.call(first, http.MethodGet, "/v1/me"), 401, wire.CodeStrange)
		r.expectOAuthRefusal(obtain(old, ""), oauth.InvalidClient, "secret")
		r.expectGranted(obtain(app, "profile"), "profile")
		r.do(alice, http.MethodPut, "/v1/users/"+session.User.ID, wire.UserChange{State: new("disabled")}, nil)
		r.expectOAuthRefusal(obtain(app, ""), oauth.InvalidClient, "secret has ended")
	})
}

func TestOAuthRegistration(t *testing.T) {
	eachWithOAuth(t, func(r *rig, alice device) {
		bob, _ := r.join(alice, "bob")
		register := func(request wire.NewOAuthClient) error {
			return bob.Do(r.Context(), http.MethodPost, "/v1/oauth/clients", request, nil)
		}
		public, script := newOAuthRegistration(wire.GrantClientCredentials, "profile"), newOAuthRegistration(wire.GrantAuthorizationCode, "profile")
		public.Confidential, script.RedirectURIs = false, []string{"javascript:alert(1)"}
		r.refused(register(public), 400, "bad_request")
		r.refused(register(script), 400, "bad_request")
		r.refused(register(newOAuthRegistration(wire.GrantDeviceCode, "admin")), 422, "bad_request")
		r.refused(register(newOAuthRegistration(wire.GrantSignedSignIn, "profile")), 403, "forbidden")
		app := r.registerApp(alice, wire.GrantDeviceCode, "profile")
		path := "/v1/oauth/clients/" + app.ID
		r.refused(bob.Do(r.Context(), http.MethodPost, path+"/secret", nil, nil), 403, "forbidden")
		r.refused(bob.Do(r.Context(), http.MethodDelete, path, nil, nil), 403, "forbidden")
		var list wire.OAuthClients
		if r.do(bob, http.MethodGet, "/v1/oauth/clients", nil, &list); len(list.Clients) != 1 || list.Clients[0].Secret != "" || list.Issuer != oauthIssuer {
			r.Errorf("%+v", list)
		}
		r.do(alice, http.MethodDelete, path, nil, nil)
		r.expectOAuthRefusal(app.post(oauth.DevicePath), oauth.InvalidClient, "unknown")
	})
}

func (a oauthApp) signAssertion(algorithm string, overrides map[string]any) string {
	now := a.r.clock.Now().Unix()
	claims := map[string]any{"iss": a.ID, "aud": "identity://" + domain, "sub": "7", "name": "Kenji", "iat": now, "exp": now + 3600, "jti": rand.Text()}
	maps.Copy(claims, overrides)
	payload, _ := json.Marshal(claims)
	encode := base64.RawURLEncoding.EncodeToString
	signed, mac := encode([]byte(`{"alg":"`+algorithm+`"}`))+"."+encode(payload), hmac.New(sha256.New, []byte(a.Secret))
	mac.Write([]byte(signed))
	return signed + "." + encode(mac.Sum(nil))
}

// I7: stale, replayed and forged signatures are refused, and a client reaches only its own accounts.
func TestSignedSignIn(t *testing.T) {
	eachWithOAuth(t, func(r *rig, alice device) {
		app, other := r.registerApp(alice, wire.GrantSignedSignIn, "profile"), r.registerApp(alice, wire.GrantSignedSignIn, "profile")
		redeem := func(a oauthApp, assertion string) oauthReply {
			return a.withNewKey().post(oauth.TokenPath, "grant_type", oauth.GrantAssertion, "assertion", assertion)
		}
		type claims = map[string]any
		now, forged := r.clock.Now().Unix(), app
		forged.Secret = other.Secret
		for cause, assertion := range map[string]string{
			"not signed":       forged.signAssertion("HS256", nil),
			"HS256":            app.signAssertion("none", nil),
			"older than":       app.signAssertion("HS256", claims{"iat": now - 300}),
			"expired":          app.signAssertion("HS256", claims{"exp": now}),
			"not valid yet":    app.signAssertion("HS256", claims{"iat": now + 61}),
			"another audience": app.signAssertion("HS256", claims{"aud": "https://other.example"}),
			"needs iat":        app.signAssertion("HS256", claims{"jti": nil}),
			"iss of":           other.signAssertion("HS256", nil),
			"name of":          app.signAssertion("HS256", claims{"name": "a\nb"}),
		} {
			r.expectOAuthRefusal(redeem(app, assertion), oauth.InvalidGrant, cause)
		}
		r.expectOAuthRefusal(redeem(app, app.signAssertion("HS256", claims{"scope": "directory"})), oauth.InvalidScope, "subset")
		device := r.registerApp(alice, wire.GrantDeviceCode, "profile")
		r.expectOAuthRefusal(redeem(device, device.signAssertion("HS256", nil)), oauth.UnauthorizedClient, "not registered")

		assertion := app.signAssertion("HS256", nil)
		kenji := r.expectGranted(redeem(app, assertion), "profile").Account
		user, _, _ := strings.Cut(kenji, "@")
		r.do(alice, http.MethodDelete, "/v1/users/"+user+"/devices", nil, nil)
		r.expectOAuthRefusal(redeem(app, assertion), oauth.InvalidGrant, "already used")
		if redeem(app, app.signAssertion("HS256", nil)).Account != kenji || redeem(other, other.signAssertion("HS256", nil)).Account == kenji {
			r.Error("the account does not follow the client and the subject")
		}
		var admin wire.Person
		r.do(alice, http.MethodGet, "/v1/me", nil, &admin)
		for _, subject := range []string{admin.ID, admin.Email} {
			reply := redeem(app, app.signAssertion("HS256", claims{"sub": subject, "email": admin.Email, "roles": admin.Roles}))
			var created wire.User
			id, _, _ := strings.Cut(r.expectGranted(reply, "profile").Account, "@")
			if r.do(alice, http.MethodGet, "/v1/users/"+id, nil, &created); id == admin.ID || !strings.HasSuffix(created.Email, ".app.invalid") || strings.Join(created.Roles, " ") != "member" {
				r.Errorf("the subject %s has become %+v", subject, created)
			}
		}
		r.do(alice, http.MethodPut, "/v1/users/"+user, wire.UserChange{Roles: &[]string{"admin"}}, nil)
		r.expectOAuthRefusal(redeem(app, app.signAssertion("HS256", nil)), oauth.InvalidGrant, "administrative role")

		// A browser has no client secret, so it refreshes as a first-party device does.
		browser := r.with(app.key)
		session, err := browser.Resume(r.Context(), wire.Session{RefreshToken: app.post(oauth.TokenPath, "grant_type", oauth.GrantAssertion, "assertion", app.signAssertion("HS256", claims{"sub": "8"})).RefreshToken})
		if err != nil || session.Attestation != "" || session.KMSToken != "" {
			r.Errorf("%+v, %v", session, err)
		}
		r.refused(browser.Do(r.Context(), http.MethodGet, "/v1/devices", nil, nil), 403, wire.CodeInsufficientScope)
	})
}
