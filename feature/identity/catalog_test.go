package identity_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/catalog"
)

// Row BT7.
func TestCatalog(t *testing.T) {
	each(t, func(r *rig) {
		ctx, admin := r.Context(), r.first()
		owner, session := r.join(admin, "bob")
		other, _ := r.join(admin, "carol")
		expectApps := func(d device, query, want string) {
			r.Helper()
			var page catalog.Apps
			r.do(d, http.MethodGet, "/v1/apps?"+query, nil, &page)
			var names []string
			for _, app := range page.Apps {
				names = append(names, app.Name)
			}
			if got := strings.Join(names, " "); got != want {
				r.Errorf("%s: got %q, want %q", query, got, want)
			}
		}
		var bot, integration struct{ ID string }
		_, thumbprint := r.newKeyDevice()
		r.do(owner, http.MethodPost, "/v1/bots", wire.NewBot{Name: "Draft", Thumbprint: thumbprint}, &bot)
		r.do(admin, http.MethodPut, "/v1/bot-policy", wire.BotPolicy{}, nil)
		r.do(owner, http.MethodPost, "/v1/integrations", wire.NewIntegration{Name: "Draft"}, &integration)
		path, list, unlist := "/v1/apps/"+bot.ID, catalog.AppChange{Listed: new(true)}, catalog.AppChange{Listed: new(false)}
		rename := catalog.AppChange{Name: new("Echo")}
		r.refused(owner.Do(ctx, http.MethodPut, path, rename, nil), 403, "app_reviewed")
		r.do(admin, http.MethodPut, path, rename, nil)
		r.do(owner, http.MethodPut, path, rename, nil) // a form also sends an unchanged name
		r.do(owner, http.MethodPut, "/v1/apps/"+integration.ID, catalog.AppChange{Name: new("Tracker")}, nil)
		expectApps(other, "", "Echo")
		expectApps(other, "view=owned", "")
		expectApps(owner, "view=owned", "Echo Tracker")
		expectApps(admin, "view=all&after="+bot.ID, "Tracker")
		r.refused(other.Do(ctx, http.MethodGet, "/v1/apps?view=all", nil, nil), 403, "forbidden")
		r.refused(other.Do(ctx, http.MethodPut, path, unlist, nil), 404, "not_found")
		r.refused(owner.Do(ctx, http.MethodPut, path, catalog.AppChange{Description: new("a\x00")}, nil), 400, "bad_request")
		r.refused(owner.Do(ctx, http.MethodPut, path, catalog.AppChange{Name: new(" ")}, nil), 400, "bad_request")

		r.do(admin, http.MethodPut, "/v1/integrations/"+integration.ID, wire.IntegrationChange{Allowed: true}, nil)
		r.do(owner, http.MethodPut, path, unlist, nil)
		expectApps(other, "", "Tracker")
		r.do(owner, http.MethodPut, path, list, nil)
		expectApps(other, "", "Echo Tracker")
		r.do(admin, http.MethodPut, path, unlist, nil)
		r.refused(owner.Do(ctx, http.MethodPut, path, list, nil), 403, "forbidden")
		expectApps(other, "", "Tracker")
		r.do(admin, http.MethodPut, path, list, nil)

		// With open sign-up, only an explicit listing counts.
		var rules map[string]any
		r.do(admin, http.MethodGet, "/v1/policies/example.org", nil, &rules)
		rules["signUp"] = "open"
		r.do(admin, http.MethodPut, "/v1/policies/example.org", rules, nil)
		expectApps(other, "", "Echo")
		r.do(admin, http.MethodDelete, "/v1/users/"+session.User.ID, nil, nil)
		expectApps(other, "", "")
	})
}
