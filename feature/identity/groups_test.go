package identity_test

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

func TestGroups(t *testing.T) {
	each(t, func(r *rig) {
		ctx, alice := r.Context(), r.first()
		bob, session := r.join(alice, "bob")
		r.do(bob, http.MethodPut, "/v1/me", wire.Rename{Name: strings.Repeat("<", 64)}, nil) // the longest in JSON
		readClaim := func() []string {
			fresh, err := r.device().SignIn(ctx, wire.SignIn{Email: session.User.Email, Password: secret})
			if err != nil {
				r.Fatal(err)
			}
			var claims struct{ Grp string }
			payload, _ := base64.RawURLEncoding.DecodeString(strings.Split(fresh.CloudToken, ".")[1])
			_ = json.Unmarshal(payload, &claims)
			return strings.Fields(claims.Grp)
		}
		created := make([]wire.Group, 49)
		member := func(i int) string { return "/v1/groups/" + created[i].ID + "/members/" + session.User.ID }
		for i := range created {
			r.do(alice, http.MethodPost, "/v1/groups", wire.NewGroup{Name: fmt.Sprintf("Team %02d", i)}, &created[i])
		}
		r.refused(alice.Do(ctx, http.MethodPost, "/v1/groups", wire.NewGroup{Name: "team 00"}, nil), http.StatusConflict, "conflict")
		r.refused(bob.Do(ctx, http.MethodPut, member(0), nil, nil), http.StatusForbidden, "forbidden")
		for range 2 {
			r.do(alice, http.MethodPut, member(0), nil, nil)
		}
		if got := readClaim(); len(got) != 1 || got[0] != created[0].ID {
			r.Errorf("groups in the token: %q", got)
		}
		for i := range 48 {
			r.do(alice, http.MethodPut, member(i), nil, nil)
		}
		if got := readClaim(); len(got) != 48 {
			r.Errorf("%d groups in the token", len(got))
		}
		r.do(alice, http.MethodDelete, member(1), nil, nil)
		r.do(alice, http.MethodDelete, "/v1/groups/"+created[2].ID, nil, nil)
		if last := r.last(); last.Event != "group.delete" || len(readClaim()) != 46 {
			r.Errorf("after two removals: %+v", last)
		}

		var members wire.Users
		if r.do(alice, http.MethodGet, "/v1/groups/"+created[0].ID+"/members", nil, &members); len(members.Users) != 1 || members.Users[0].ID != session.User.ID {
			r.Errorf("members %+v", members)
		}
		r.do(alice, http.MethodDelete, "/v1/users/"+session.User.ID, nil, nil)
		var all wire.Groups
		if r.do(alice, http.MethodGet, "/v1/groups", nil, &all); len(all.Groups) != 48 || all.Groups[0] != created[0] {
			r.Errorf("%d groups, the first %+v", len(all.Groups), all.Groups[0])
		}
	})
}
