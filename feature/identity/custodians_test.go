package identity_test

import (
	"net/http"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

func TestCustodians(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		bob, officer := r.join(alice, "bob")
		_, carol := r.join(alice, "carol")
		r.do(alice, http.MethodPut, "/v1/users/"+officer.User.ID, wire.UserChange{Roles: &[]string{"member", "compliance"}}, nil)
		r.do(alice, http.MethodPut, "/v1/users/"+carol.User.ID, wire.UserChange{State: text("disabled")}, nil)
		var found wire.Directory
		r.do(bob, http.MethodGet, "/v1/custodians?search=CAR", nil, &found)
		if len(found.Entries) != 1 || found.Entries[0].ID != carol.User.ID {
			r.Errorf("found %+v, want the disabled account", found)
		}
		r.refused(alice.Do(r.Context(), http.MethodGet, "/v1/custodians", nil, nil), http.StatusForbidden, "forbidden")
	})
}

func TestUserGroups(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		bob, session := r.join(alice, "bob")
		for _, name := range []string{"c", "a", "other", "b"} {
			var group wire.Group
			if r.do(alice, http.MethodPost, "/v1/groups", wire.NewGroup{Name: name}, &group); name != "other" {
				r.do(alice, http.MethodPut, "/v1/groups/"+group.ID+"/members/"+session.User.ID, nil, nil)
			}
		}
		var page wire.UserGroups
		path := "/v1/users/" + session.User.ID + "/groups"
		r.do(alice, http.MethodGet, path+"?after=a", nil, &page)
		if !slices.EqualFunc(page.Groups, []string{"b", "c"}, func(g wire.Named, name string) bool { return g.Name == name }) {
			r.Errorf("groups after a: %+v", page)
		}
		r.refused(bob.Do(r.Context(), http.MethodGet, path, nil, nil), http.StatusForbidden, "forbidden")
	})
}
