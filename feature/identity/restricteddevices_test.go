package identity_test

import (
	"net/http"
	"net/url"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/oauth"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// The device keeps the token that it had before the policy changed.
func TestRestrictedDeviceIssuesNoCredential(t *testing.T) {
	eachWithOAuth(t, func(r *rig, alice device) {
		app, television := r.registerApp(alice, wire.GrantAuthorizationCode, "messages:read"), r.registerApp(alice, wire.GrantDeviceCode, "messages:read")
		_, bot := r.addBot(alice)
		directory := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "Staff"})
		var integration wire.Integration
		r.do(alice, http.MethodPost, "/v1/integrations", wire.NewIntegration{Name: "Reports"}, &integration)
		enrollment := createEnrollmentToken(r, alice)
		r.do(alice, http.MethodPut, "/v1/device-policy", core.DevicePolicy{Unmanaged: core.UnmanagedRestrict}, nil)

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
