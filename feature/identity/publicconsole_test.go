package identity_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
)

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
		key, _ := r.addTOTP(r.acceptCode("alice", ""))

		r.clock.advance(25 * time.Hour)
		r.acceptCode("alice", key.Code(r.clock.Now()))
		r.acceptCode("carol", "")
		refuse("bob")
		for range 2 {
			if w := r.operator(http.MethodDelete, "/v1/users/"+bob.User.ID+"/factors", ""); w.Code != http.StatusNoContent {
				r.Fatalf("%d %s", w.Code, w.Body)
			}
			r.acceptCode("bob", "")
		}

		r.clock.advance(25 * time.Hour)
		r.requireFactor(wire.RequiredForAdministrators) // it would offer an enrollment
		refuse("bob")
		r.publicConsole = false
		r.open()
		r.beginSecondStep("bob")
	})
}
