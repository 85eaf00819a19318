package identity_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/switches"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// importAccounts creates accounts without passwords in the group Sales, as a directory does.
func importAccounts(r *rig, admin device, names ...string) {
	rows := "email,name,groups\n"
	for _, name := range names {
		rows += name + "@example.org," + name + ",Sales\n"
	}
	if report := r.importUsers(admin, rows, wire.UserImportRequest{}); report.Created != len(names) {
		r.Fatalf("import: %+v", report)
	}
}

// AD7: sign-ups, switches, groups, imports and directories never give a feature to more users than its limit.
func TestFeatureLimits(t *testing.T) {
	t.Parallel()
	each(t, func(r *rig) {
		admin, ids := r.first(), map[string]string{}
		expectHolders := func(want string) {
			r.Helper()
			r.clock.advance(time.Second)
			var all wire.Users
			var holders []string
			r.do(admin, http.MethodGet, "/v1/users", nil, &all)
			for _, u := range all.Users {
				var features wire.Features
				name := strings.ToLower(u.Name)
				ids[name] = u.ID
				if r.do(admin, http.MethodGet, "/v1/users/"+u.ID+"/features", nil, &features); features.Effective["recording"] {
					holders = append(holders, name)
				}
			}
			if slices.Sort(holders); strings.Join(holders, " ") != want {
				r.Fatalf("%v can record, want %s", holders, want)
			}
		}
		setLimit := func(users int64) {
			r.do(admin, http.MethodPut, "/v1/feature-limits/recording", switches.FeatureLimit{Users: users}, nil)
		}
		setSwitch := func(subject string, on bool) error {
			return admin.Do(r.Context(), http.MethodPut, "/v1"+subject+"/features", wire.FeatureChange{Switches: map[string]bool{"recording": on}}, nil)
		}

		setLimit(2)
		expectHolders("alice")
		_, bob := r.join(admin, "bob")
		_, carol := r.join(admin, "carol")
		if len(bob.DisabledFeatures) != 0 || !slices.Equal(carol.DisabledFeatures, []string{"recording"}) {
			r.Errorf("first tokens: %v and %v", bob.DisabledFeatures, carol.DisabledFeatures)
		}
		expectHolders("alice bob")
		r.refused(setSwitch("/users/"+ids["carol"], true), http.StatusConflict, "feature_limit")
		must.Succeed(r, setSwitch("/users/"+ids["alice"], false))
		expectHolders("bob carol")

		var group struct{ ID string }
		r.do(admin, http.MethodPost, "/v1/groups", map[string]string{"name": "Sales"}, &group)
		must.Succeed(r, setSwitch("/users/"+ids["carol"], true), setSwitch("/groups/"+group.ID, true), setSwitch("", false))
		for _, name := range []string{"dave", "erin"} {
			importAccounts(r, admin, name)
			must.Succeed(r, r.Tidy(r.Context()))
			expectHolders("carol dave")
		}
		r.do(admin, http.MethodPut, "/v1/groups/"+group.ID+"/members/"+ids["bob"], nil, nil)
		must.Succeed(r, r.Tidy(r.Context()))
		expectHolders("carol dave") // the older account displaces nobody
		scim := r.addSCIMDirectory(admin, wire.DirectorySettings{Name: "IdP"})
		frank := scim.send("POST", "/Users", `{"userName":"frank@example.org","displayName":"Frank"}`, 201)
		must.Succeed(r, setSwitch("/groups/"+scim.send("POST", "/Groups", `{"displayName":"Staff","members":[{"value":"`+frank+`"}]}`, 201), true))
		expectHolders("carol dave")
		var usage switches.FeatureLimits
		if r.do(admin, http.MethodGet, "/v1/feature-limits", nil, &usage); usage.Limits["recording"].Assigned != 2 || usage.Limits["recording"].Waiting != 3 {
			r.Errorf("%+v", usage)
		}

		r.do(admin, http.MethodPut, "/v1/users/"+ids["dave"], wire.UserChange{State: new("disabled")}, nil)
		must.Succeed(r, r.Tidy(r.Context()))
		expectHolders("bob carol")
		setLimit(1)
		expectHolders("carol")
		r.do(admin, http.MethodDelete, "/v1/users/"+ids["carol"], nil, nil)
		r.do(admin, http.MethodDelete, "/v1/feature-limits/recording", nil, nil)
		expectHolders("bob dave erin frank")
	})
}
