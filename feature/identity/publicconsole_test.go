package identity_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/totp"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func (r *rig) enrollAtSignIn(name string) (device, totp.Key) {
	r.Helper()
	d, step := r.beginSecondStep(name)
	key := r.parseTOTPKey(must.Get(d.EnrollTOTP(r.Context(), step.Flow))(r))
	must.Get(d.SubmitFactor(r.Context(), wire.FactorResponse{Flow: step.Flow, Code: key.Code(r.clock.Now())}))(r)
	return d, key
}

func TestOnlyAdministratorEnrollsAtTheFirstSignIn(t *testing.T) {
	each(t, func(r *rig) {
		r.publicConsole = true
		r.open()
		ctx := r.Context()
		_, err := r.device().SignUp(ctx, wire.SignUp{Email: "alice@" + domain, Name: "Alice", Password: secret, Code: must.Get(r.Claim(ctx))(r)})
		r.refused(err, http.StatusForbidden, wire.CodeSecondFactorRequired)

		r.clock.advance(72 * time.Hour)
		alice, _ := r.enrollAtSignIn("alice")
		var own wire.Factors
		r.do(alice, http.MethodGet, "/v1/me/factors", nil, &own)
		r.refused(alice.Do(ctx, http.MethodDelete, "/v1/me/factors/"+own.Factors[0].ID, nil, nil), http.StatusConflict, wire.CodeLastFactor)
	})
}

func TestPublicConsoleLimitsSignInWithoutAFactor(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		_, bob := r.join(alice, "bob", "admin")
		r.join(alice, "carol")
		refuse := func(name string) {
			r.Helper()
			_, err := r.device().BeginSignIn(r.Context(), wire.SignIn{Email: name + "@" + domain, Password: secret})
			r.refused(err, http.StatusForbidden, "enrollment_expired")
		}
		r.publicConsole = true
		r.open()
		_, key := r.enrollAtSignIn("alice")

		r.clock.advance(25 * time.Hour)
		r.acceptCode("alice", key.Code(r.clock.Now()))
		r.acceptCode("carol", "")
		refuse("bob")
		for range 2 {
			if w := r.operator(http.MethodDelete, "/v1/users/"+bob.User.ID+"/factors", ""); w.Code != http.StatusNoContent {
				r.Fatalf("%d %s", w.Code, w.Body)
			}
			if _, step := r.beginSecondStep("bob"); !step.Enroll {
				r.Errorf("after a reset: %+v", step)
			}
		}

		r.clock.advance(25 * time.Hour)
		r.requireFactor(wire.RequiredForAdministrators) // it would offer an enrollment
		refuse("bob")
		r.publicConsole = false
		r.open()
		r.beginSecondStep("bob")
	})
}
