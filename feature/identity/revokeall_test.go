package identity_test

import (
	"net/http"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestRevokeAllEndsPasswordAndFactors(t *testing.T) {
	each(t, func(r *rig) {
		ctx, alice := r.Context(), r.first()
		bob, session := r.join(alice, "bob")
		path, email := "/v1/users/"+session.User.ID, session.User.Email
		intruderKey, _ := r.addTOTP(bob)
		var earlier, later wire.Reset
		r.do(alice, http.MethodPost, path+"/reset", nil, &earlier)

		r.do(alice, http.MethodDelete, path+"/grants", nil, nil)
		if _, err := r.signInWithCode("bob", intruderKey.Code(r.clock.Now())); err == nil {
			r.Error("the old password and factor sign in")
		}
		const chosen = "otter cabbage monday flint"
		if r.device().SetPassword(ctx, wire.PasswordReset{Email: email, Code: earlier.Code, NewPassword: chosen}) == nil {
			r.Error("an earlier reset code sets the password")
		}
		var factors wire.Factors
		if r.do(alice, http.MethodGet, path+"/factors", nil, &factors); len(factors.Factors) != 0 || factors.RecoveryCodes != 0 {
			r.Errorf("factors: %+v", factors)
		}

		r.do(alice, http.MethodPost, path+"/reset", nil, &later)
		must.Succeed(r.T, r.device().SetPassword(ctx, wire.PasswordReset{Email: email, Code: later.Code, NewPassword: chosen}))
		must.Get(r.device().SignIn(ctx, wire.SignIn{Email: email, Password: chosen}))(r.T)
	})
}

func TestRevokeAllWithoutAuthorityToReset(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		officer, _ := r.join(alice, "olga", "security")
		bob, session := r.join(alice, "bob")
		key, _ := r.addTOTP(bob)

		// The officer cannot remove factors, so the account is disabled.
		r.do(officer, http.MethodDelete, "/v1/users/"+session.User.ID+"/grants", nil, nil)
		if _, err := r.signInWithCode("bob", key.Code(r.clock.Now())); err == nil {
			r.Error("the old password and factor sign in")
		}
		r.setState(alice, session.User.ID, "active")
		r.beginSecondStep("bob")

		// Nobody might be left to issue a reset code for the caller's own account.
		self := must.Get(alice.Session(r.Context()))(r.T).User.ID
		r.do(alice, http.MethodDelete, "/v1/users/"+self+"/grants", nil, nil)
		r.acceptCode("alice", "not asked for")
	})
}

func TestRevokeAllDisablesAnAccountWithExternalSignIn(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		revokeAll := func(account string) (state string) {
			var user wire.User
			r.do(alice, http.MethodDelete, "/v1/users/"+account+"/grants", nil, nil)
			r.do(alice, http.MethodGet, "/v1/users/"+account, nil, &user)
			return user.State
		}
		p := startOIDC(r, alice)
		bob := p.openSession()
		must.Succeed(r.T, bob.refresh())
		r.addTOTP(bob.browser)
		revokeAll(bob.session.User.ID)
		_, err := p.visit().respond(nil)
		r.refused(err, 403, wire.CodeSSODenied)
		r.setState(alice, bob.session.User.ID, "active")
		if result := must.Get(p.visit().respond(nil))(r.T); result.Session == nil {
			r.Error("the enabled account still has the intruder's factor")
		}

		unlinked := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "HR", SSOProvider: p.ID}).send("POST", "/Users", `{"userName":"carol@example.org"}`, 201)
		if state := revokeAll(unlinked); state != "disabled" {
			r.Errorf("an account that its first single sign-on would link is %s", state)
		}

		ldap := r.addSCIMDirectory(alice, wire.DirectorySettings{Name: "Staff"})
		dave, erin := ldap.send("POST", "/Users", `{"userName":"dave@example.org"}`, 201), ldap.send("POST", "/Users", `{"userName":"erin@example.org"}`, 201)
		if state := revokeAll(dave); state != "active" {
			r.Errorf("an account whose directory signs nobody in is %s", state)
		}
		r.execute(`UPDATE id_directory SET settings = '{"name":"Staff","type":"ldap","paused":true,"ldap":{"passwordSignIn":true}}' WHERE id = '` + ldap.ID + `'`)
		if state := revokeAll(erin); state != "disabled" {
			r.Errorf("an account with a directory password is %s", state)
		}
	})
}
