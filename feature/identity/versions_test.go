package identity_test

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

func TestStaleChangesAreRefused(t *testing.T) {
	each(t, func(r *rig) {
		admin := r.first()
		_, bob := r.join(admin, "bob")
		create := func(path, body string) string {
			var created struct{ ID string }
			if w := r.operator(http.MethodPost, path, body); json.Unmarshal(w.Body.Bytes(), &created) != nil || created.ID == "" {
				r.Fatalf("POST %s: %s", path, w.Body)
			}
			return created.ID
		}
		const client, off = `"scopes":["profile"],"redirectUris":[]`, `{"switches":{"files":false}}`
		app := create("/v1/oauth/clients", `{"name":"A","grantTypes":["device_code"],`+client+`}`)
		for _, c := range []struct{ path, read, body string }{
			{path: "/v1/policies/" + domain, body: `{"signUp":"invitation","guests":false,"meetings":"everybody","sessionSeconds":2592000,"idleSeconds":0}`},
			{path: "/v1/organisations/" + domain, body: `{"name":"B","mailDomains":["` + domain + `"]}`},
			{path: "/v1/users/" + bob.User.ID, body: `{"name":"B"}`},
			{path: "/v1/features", body: off},
			{path: "/v1/users/" + bob.User.ID + "/features", body: off},
			{path: "/v1/groups/" + create("/v1/groups", `{"name":"A"}`) + "/features", body: off},
			{path: "/v1/feature-limits/bots", read: "/v1/feature-limits", body: `{"users":3}`},
			{path: "/v1/device-policy", body: `{"lockSeconds":60,"unmanaged":"allow"}`},
			{path: "/v1/bot-policy", body: `{"allowNew":false}`},
			{path: "/v1/oauth/clients/" + app, body: `{"name":"B",` + client + `}`},
			{path: "/v1/apps/" + app, body: `{"description":"B"}`},
			{path: "/v1/directories/" + create("/v1/directories", `{"name":"A","type":"csv"}`), body: `{"name":"B","type":"csv"}`},
			{path: "/v1/mail", body: `{"server":{"address":"localhost:587","security":"starttls"},"from":"a@example.org","linkUrl":"https://example.org","language":"en"}`},
			{path: "/v1/second-factor-policy", body: `{"required":"everyone"}`},
		} {
			if c.read == "" {
				c.read = c.path
			}
			version := r.operator(http.MethodGet, c.read, "").Header().Get("ETag")
			if w := r.operator(http.MethodPut, c.path, c.body, "If-Match", version); w.Code >= 300 {
				r.Errorf("%s with the current version: %s", c.path, w.Body)
			}
			if w := r.operator(http.MethodPut, c.path, c.body, "If-Match", version); w.Code != http.StatusPreconditionFailed {
				r.Errorf("%s with a stale version: got %d, want 412", c.path, w.Code)
			}
			if w := r.operator(http.MethodPut, c.path, c.body); w.Code >= 300 {
				r.Errorf("%s without a version: %s", c.path, w.Body)
			}
		}
	})
}

func TestPolicyAuditHasTheChange(t *testing.T) {
	each(t, func(r *rig) {
		admin := r.first()
		var rules map[string]any
		r.do(admin, http.MethodGet, "/v1/policies/"+domain, nil, &rules)
		rules["signUp"] = "open"
		r.do(admin, http.MethodPut, "/v1/policies/"+domain, rules, nil)
		if got, want := r.last(), (wire.Record{Event: "policy.change", Object: `signUp: "invitation" → "open"`}); got.Event != want.Event || got.Object != want.Object {
			r.Errorf("got %+v, want %+v", got, want)
		}
	})
}
