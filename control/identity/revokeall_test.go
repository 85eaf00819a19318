package identity_test

import (
	"net/http"
	"testing"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/lab/must"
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
