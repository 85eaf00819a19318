package identity_test

import (
	"fmt"
	"net/http"
	"net/url"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

const deactivate = `{"op":"replace","path":"active","value":false}`

func TestSCIMDisablesLeaversAfterItsIssuerHasLeft(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		admin, session := r.join(alice, "bob", "admin")
		c := r.addSCIMDirectory(admin, wire.DirectorySettings{Name: "IdP", AdoptExisting: true})
		create := func(name string, status int) string {
			return "/Users/" + c.send("POST", "/Users", fmt.Sprintf(`{"userName":"%s@%s","displayName":%[1]q}`, name, domain), status)
		}
		var users []string
		for i := range 7 {
			users = append(users, create(fmt.Sprint("u", i), 201))
		}
		c.send("DELETE", create("bob", 201), "", 204) // the directory removes its own administrator
		r.do(alice, http.MethodPost, "/v1/users/"+session.User.ID+"/grants/transfer", map[string]any{"to": r.listGrants(alice, "kind=device")[0].Issuer.Account}, nil)

		c.filter("/Users", `userName eq "u0@`+domain+`"`, 1)
		c.patch(users[0], deactivate+`,{"op":"replace","path":"displayName","value":"Mallory"}`, 200, `"active":false`)
		c.patch(users[0], deactivate, 200) // a repetition does not count
		c.send("PUT", users[1], `{"userName":"mallory@`+domain+`","active":false}`, 200, `"userName":"u1@`)
		c.send("DELETE", users[2], "", 204)

		create("mallory", 403)
		c.patch(users[0], `{"op":"replace","path":"active","value":true}`, 403, "can only disable users")
		c.patch(users[3], `{"op":"replace","path":"displayName","value":"Mallory"}`, 403)
		c.send("GET", "/Users", "", 403)
		c.send("GET", "/Users?filter="+url.QueryEscape(`userName sw "u"`), "", 403)
		c.send("POST", "/Groups", `{"displayName":"Mallory"}`, 403)

		c.patch(users[3], deactivate, 200)
		c.patch(users[4], deactivate, 200)
		c.patch(users[5], deactivate, 401, "removal limit")
		c.send("GET", users[5], "", 401, "revoked")
		r.expectAccounts(alice, "bob:bob:disabled, u0:u0:disabled, u1:u1:disabled, u2:u2:disabled, u3:u3:disabled, u4:u4:disabled, u5:u5:active, u6:u6:active")

		// A new token has all rights, and its own limit.
		successor, session := r.join(alice, "carol", "admin")
		r.do(successor, http.MethodPost, "/v1/directories/"+c.ID+"/token", nil, &c.DirectoryConnection)
		c.patch(users[0], `{"op":"replace","path":"active","value":true}`, 200)
		r.do(alice, http.MethodPut, "/v1/users/"+session.User.ID, wire.UserChange{Roles: &[]string{"member"}}, nil)
		c.patch(users[5], deactivate, 200)
		r.do(alice, http.MethodDelete, "/v1/grants/"+c.ID, nil, nil)
		c.patch(users[6], deactivate, 401)
	})
}
