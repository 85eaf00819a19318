package identity_test

import (
	"net/http"
	"net/url"
	"testing"

	client "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/oauth"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func restrictUnmanaged(r *rig) {
	if w := r.operator(http.MethodPut, "/v1/device-policy", `{"lockSeconds":0,"unmanaged":"restrict"}`); w.Code != http.StatusOK {
		r.Fatalf("restricting unmanaged devices: %d %s", w.Code, w.Body)
	}
}

// The device keeps the token that it had before the policy changed.
func TestRestrictedDeviceIssuesNoCredential(t *testing.T) {
	eachWithOAuth(t, func(r *rig, alice device) {
		app, television := r.registerApp(alice, wire.GrantAuthorizationCode, "messages:read"), r.registerApp(alice, wire.GrantDeviceCode, "messages:read")
		_, bot := r.addBot(alice)
		directory := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "Staff"})
		var integration wire.Integration
		r.do(alice, http.MethodPost, "/v1/integrations", wire.NewIntegration{Name: "Reports"}, &integration)
		enrollment := createEnrollmentToken(r, alice)
		restrictUnmanaged(r)

		query := url.Values{"client_id": {app.ID}, "redirect_uri": {oauthRedirect}, "response_type": {"code"}, "code_challenge": {pkceChallenge}, "code_challenge_method": {"S256"}}
		byCode := wire.ConsentRequest{Query: query.Encode()}
		newKey := func() string {
			_, thumbprint := r.newKeyDevice()
			return thumbprint
		}
		requests := []struct {
			method, path string
			body         any
		}{
			{http.MethodPost, "/v1/oauth/consent", wire.ConsentDecision{ConsentRequest: byCode, Approve: true}},
			{http.MethodPost, "/v1/oauth/consent", wire.ConsentDecision{ConsentRequest: wire.ConsentRequest{UserCode: television.post(oauth.DevicePath).UserCode}, Approve: true}},
			{http.MethodPost, "/v1/approvals", wire.NewApproval{Integration: integration.ID, Thumbprint: newKey()}},
			{http.MethodPost, "/v1/bots", wire.NewBot{Name: "Second", Thumbprint: newKey()}},
			{http.MethodPut, "/v1/bots/" + bot, map[string]string{"thumbprint": newKey()}},
			{http.MethodPost, "/v1/oauth/clients", wire.NewOAuthClient{
				OAuthClientSettings: wire.OAuthClientSettings{Name: "Service", Scopes: []string{"profile"}}, GrantTypes: []string{wire.GrantClientCredentials}, Confidential: true,
			}},
			{http.MethodPost, "/v1/oauth/clients/" + app.ID + "/secret", nil},
			{http.MethodPost, "/v1/directories/" + directory.ID + "/token", nil},
			{http.MethodPost, "/v1/enrollment-tokens", map[string]string{"name": "Private"}},
			{http.MethodPut, "/v1/device-policy", core.DevicePolicy{Unmanaged: core.UnmanagedAllow}},
		}
		for _, request := range requests {
			r.refused(alice.Do(r.Context(), request.method, request.path, request.body, nil), 403, "device_restricted")
			if last := r.last(); last.Reason != string(core.CauseUnmanaged) {
				r.Errorf("%s: audited %+v", request.path, last)
			}
		}
		r.do(alice, http.MethodPost, "/v1/oauth/consent", wire.ConsentDecision{ConsentRequest: byCode}, nil) // it can deny

		must.Succeed(r.T, alice.Enroll(r.Context(), enrollment.Token))
		for _, request := range requests {
			r.do(alice, request.method, request.path, request.body, nil)
		}
	})
}

// A restricted device could not undo the change.
func TestAdministratorCannotRestrictOwnDevice(t *testing.T) {
	each(t, func(r *rig) {
		ctx, alice := r.Context(), r.first()
		own, other := createEnrollmentToken(r, alice), createEnrollmentToken(r, alice)
		restrict := core.DevicePolicy{Unmanaged: core.UnmanagedRestrict}
		r.refused(alice.Do(ctx, http.MethodPut, "/v1/device-policy", restrict, nil), 409, "would_lock_out")

		restrictUnmanaged(r)
		r.do(alice, http.MethodDelete, "/v1/enrollment-tokens/"+other.ID, nil, nil) // it can still revoke a leaked token

		must.Succeed(r.T, alice.Enroll(ctx, own.Token))
		r.do(alice, http.MethodPut, "/v1/device-policy", restrict, nil)
		r.refused(alice.Do(ctx, http.MethodDelete, "/v1/enrollment-tokens/"+own.ID, nil, nil), 409, "would_lock_out")
	})
}

func TestRepeatedRequestGivesRestrictedDeviceNoSecret(t *testing.T) {
	eachWithOAuth(t, func(r *rig, _ device) {
		addKey := http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
			if request.URL.Path == "/v1/oauth/clients" {
				request.Header.Set("Idempotency-Key", "once")
			}
			r.ServeHTTP(w, request)
		})
		alice := device{Client: must.Get(client.New(client.Config{Domain: domain, Key: newKey(r), HTTP: way{addKey}, Now: r.clock.Now}))(r.T)}
		must.Get(alice.SignIn(r.Context(), wire.SignIn{Email: "alice@" + domain, Password: secret}))(r.T)
		first, repeated := r.registerApp(alice, wire.GrantDeviceCode, "profile"), r.registerApp(alice, wire.GrantDeviceCode, "profile")
		if first.Secret == "" || repeated.Secret != first.Secret {
			r.Fatalf("the secrets are %q and %q", first.Secret, repeated.Secret)
		}
		restrictUnmanaged(r)
		r.refused(alice.Do(r.Context(), http.MethodPost, "/v1/oauth/clients", newOAuthRegistration(wire.GrantDeviceCode, "profile"), nil), 403, "device_restricted")
	})
}
