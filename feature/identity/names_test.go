package identity_test

import (
	"net/http"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
)

func TestNamesAreVisibleMarkedAndFixed(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		bob, ofBob := r.join(alice, "bob")
		carol, ofCarol := r.join(alice, "carol")
		rename := func(d device, name string) error {
			return d.Do(r.Context(), http.MethodPut, "/v1/me", wire.Rename{Name: name}, nil)
		}
		for _, name := range []string{"\u3164", "\u2800 \uffa0", "\u115f\u1160", "\ufe0f", "\U0001d159"} {
			r.refused(rename(bob, name), http.StatusBadRequest, "bad_request")
		}
		for name, want := range map[string]bool{"CAROL": true, "Robert": false} {
			var found wire.Directory
			r.do(bob, http.MethodPut, "/v1/me", wire.Rename{Name: name}, nil)
			r.do(alice, http.MethodPost, "/v1/directory/lookup", wire.DirectoryLookup{IDs: []string{ofBob.User.ID}}, &found)
			if found.Entries[0].SharedName != want {
				r.Errorf("entry %+v", found.Entries[0])
			}
		}

		directory := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "IdP", AdoptExisting: true})
		directory.send("POST", "/Users", `{"userName":"carol@example.org","displayName":"\u3164"}`, 201)
		r.refused(rename(carol, "Alice"), http.StatusForbidden, wire.CodeNameFixed)
		var adopted wire.User
		if r.do(alice, http.MethodGet, "/v1/users/"+ofCarol.User.ID, nil, &adopted); adopted.Name != "carol" {
			r.Errorf("the directory has set the name %+q", adopted.Name)
		}

		fixed := policy.Default()
		fixed.FixedNames = true
		r.do(alice, http.MethodPut, "/v1/policies/"+ofBob.Domain, fixed, nil)
		r.refused(rename(bob, "Alice"), http.StatusForbidden, wire.CodeNameFixed)
		r.do(alice, http.MethodPut, "/v1/users/"+ofBob.User.ID, wire.UserChange{Name: new("Bob Ito")}, nil)
	})
}
