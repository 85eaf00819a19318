package identity_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity"
	"github.com/sotto-edge/sotto/feature/identity/oauth"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

const (
	oauthIssuer   = "https://id.example.org"
	oauthRedirect = "https://app.example/callback"
	// The example of RFC 7636, appendix B.
	pkceVerifier, pkceChallenge = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk", "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"
)

// eachWithOAuth runs a test on both engines, with the OAuth endpoints and the administrator Alice.
func eachWithOAuth(t *testing.T, test func(r *rig, alice device)) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		r := &rig{T: t, store: storetest.Open(t, newDatabase(t, e), identity.Domain, sharedstate.Domain), clock: &clock{}, seed: token.NewSeed()}
		var err error
		if r.Service, err = identity.Open(t.Context(), identity.Config{
			Name: domain, Store: r.store, Seed: r.seed, Password: quick, Now: r.clock.Now, OAuthIssuer: oauthIssuer, ApplianceURL: "https://meet.example.org",
		}); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = r.Close() })
		r.oauth = identity.WithOAuth(r.Service, r.Service)
		test(r, r.first())
	})
}

// oauthApp is a registered client with a DPoP key.
type oauthApp struct {
	wire.OAuthClient
	r   *rig
	key ed25519.PrivateKey
}

type oauthReply struct {
	oauth.TokenResponse
	oauth.ErrorResponse
	DeviceCode string `json:"device_code"`
	UserCode   string `json:"user_code"`
}

func newOAuthRegistration(grantType string, scopes ...string) wire.NewOAuthClient {
	request := wire.NewOAuthClient{OAuthClientSettings: wire.OAuthClientSettings{Name: "App", Scopes: scopes}, GrantTypes: []string{grantType}, Confidential: true}
	if grantType == wire.GrantAuthorizationCode {
		request.RedirectURIs = []string{oauthRedirect}
	}
	return request
}

func (r *rig) registerApp(owner device, grantType string, scopes ...string) oauthApp {
	r.Helper()
	app := oauthApp{r: r, key: newKey(r)}
	r.do(owner, http.MethodPost, "/v1/oauth/clients", newOAuthRegistration(grantType, scopes...), &app.OAuthClient)
	return app
}

func (a oauthApp) withNewKey() oauthApp {
	a.key = newKey(a.r)
	return a
}

// post sends a form of alternating names and values, with a proof unless the client has no key.
func (a oauthApp) post(path string, pairs ...string) (reply oauthReply) {
	a.r.Helper()
	form := url.Values{"client_id": {a.ID}, "client_secret": {a.Secret}}
	for i := 0; i < len(pairs); i += 2 {
		form.Set(pairs[i], pairs[i+1])
	}
	request, response := httptest.NewRequest(http.MethodPost, oauthIssuer+path, strings.NewReader(form.Encode())), httptest.NewRecorder()
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if a.key != nil {
		proof, err := dpop.Prove(a.key, dpop.Request{Method: http.MethodPost, URL: oauthIssuer + path}, a.r.clock.Now())
		if err != nil {
			a.r.Fatal(err)
		}
		request.Header.Set(dpop.Header, proof)
	}
	a.r.oauth.ServeHTTP(response, request)
	if err := json.Unmarshal(response.Body.Bytes(), &reply); err != nil || (reply.Error == "") != (response.Code == http.StatusOK) {
		a.r.Fatalf("%d %s", response.Code, response.Body)
	}
	return reply
}

// authorize returns a code that the user has approved.
func (a oauthApp) authorize(user device, extraQuery string) string {
	a.r.Helper()
	query := url.Values{"client_id": {a.ID}, "redirect_uri": {oauthRedirect}, "response_type": {"code"}, "code_challenge": {pkceChallenge}, "code_challenge_method": {"S256"}}
	var result wire.ConsentResult
	a.r.do(user, http.MethodPost, "/v1/oauth/consent", wire.ConsentDecision{ConsentRequest: wire.ConsentRequest{Query: query.Encode() + extraQuery}, Approve: true}, &result)
	redirect, err := url.Parse(result.Redirect)
	if err != nil {
		a.r.Fatal(err)
	}
	return redirect.Query().Get("code")
}

func (a oauthApp) redeem(code string, overrides ...string) oauthReply {
	a.r.Helper()
	return a.post(oauth.TokenPath, append([]string{"grant_type", oauth.GrantCode, "code", code, "redirect_uri", oauthRedirect, "code_verifier", pkceVerifier}, overrides...)...)
}

func (a oauthApp) refresh(of oauthReply, scope string) oauthReply {
	a.r.Helper()
	return a.post(oauth.TokenPath, "grant_type", oauth.GrantRefresh, "refresh_token", of.RefreshToken, "scope", scope)
}

// call sends a request without a body to the identity API.
func (a oauthApp) call(tokens oauthReply, method, path string) error {
	d := a.r.with(a.key)
	d.Use(wire.Session{CloudToken: tokens.AccessToken, RefreshToken: rand.Text(), ExpiresIn: 300})
	return d.Do(a.r.Context(), method, path, nil, nil)
}

func (r *rig) expectGranted(reply oauthReply, scope string) oauthReply {
	r.Helper()
	if reply.AccessToken == "" || reply.Scope != scope {
		r.Fatalf("got %+v, want tokens for %q", reply, scope)
	}
	return reply
}

// expectOAuthRefusal checks the error code, and that the newest audit record has the cause.
func (r *rig) expectOAuthRefusal(reply oauthReply, code, cause string) {
	r.Helper()
	if record := r.last(); reply.Error != code || record.Outcome != "refused" || !strings.Contains(record.Reason, cause) {
		r.Errorf("got %+v and the record %+v, want %s because %q", reply.ErrorResponse, record, code, cause)
	}
}
