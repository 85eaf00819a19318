package identity_test

import (
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devicepolicy"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func createEnrollmentToken(r *rig, admin device) (token devicepolicy.EnrollmentToken) {
	r.do(admin, http.MethodPost, "/v1/enrollment-tokens", devicepolicy.NewEnrollmentToken{Name: "Laptops"}, &token)
	return token
}

// Rows DV5 and DV7.
func TestOnlyManagedDevicesAreAdmitted(t *testing.T) {
	each(t, func(r *rig) {
		ctx, alice := r.Context(), r.first()
		bob, session := r.join(alice, "bob")
		token := createEnrollmentToken(r, alice)
		setPolicy := func(unmanaged, query string) error {
			return alice.Do(ctx, http.MethodPut, "/v1/device-policy"+query, core.DevicePolicy{LockSeconds: 60, Unmanaged: unmanaged}, nil)
		}
		signIn := func(token string) (device, wire.Session, error) {
			d := r.device()
			must.Succeed(r.T, d.Enroll(ctx, token))
			s, err := d.SignIn(ctx, wire.SignIn{Email: "bob@" + domain, Password: secret})
			return d, s, err
		}

		r.refused(setPolicy("block", "?signOut=true"), 409, "would_lock_out")
		r.operator(http.MethodPut, "/v1/device-policy", `{"lockSeconds":60,"unmanaged":"restrict"}`)
		session = must.Get(bob.Resume(ctx, session))(r.T)
		laptop, managed, err := signIn(token.Token)
		if err != nil || managed.Restricted || !session.Restricted || managed.LockSeconds != 60 {
			r.Fatalf("managed %+v, unmanaged %+v, %v", managed, session, err)
		}

		if w := r.operator(http.MethodPut, "/v1/device-policy?signOut=true", `{"lockSeconds":0,"unmanaged":"block"}`); w.Code != 409 {
			r.Errorf("the operator blocked every administrator: %d", w.Code)
		}
		must.Succeed(r.T, alice.Enroll(ctx, token.Token))
		r.refused(setPolicy("block", ""), 409, "would_sign_out")
		r.do(bob, http.MethodGet, "/v1/me", nil, nil)
		must.Succeed(r.T, setPolicy("block", "?signOut=true"))
		must.Succeed(r.T, setPolicy("block", "")) // blocks no further device
		_, err = bob.Resume(ctx, session)
		r.refused(err, 401, "unauthorized")
		r.refused(bob.Enroll(ctx, token.Token+"A"), 403, "forbidden")

		r.operator(http.MethodPost, "/v1/organisations", `{"domain":"other.example","name":"Other"}`)
		var foreign devicepolicy.EnrollmentToken
		must.Succeed(r.T, core.DecodeJSON(r.operator(http.MethodPost, "/v1/enrollment-tokens?organisation=other.example", `{"name":"Other"}`).Body.String(), &foreign))
		_, _, err = signIn(foreign.Token)
		r.refused(err, 403, "device_unmanaged")
		if reason := r.last().Reason; reason != string(core.CauseUnmanaged) {
			r.Errorf("audited as %q", reason)
		}

		r.clock.advance(2 * time.Hour)
		must.Succeed(r.T, r.Tidy(ctx))
		r.do(laptop, http.MethodGet, "/v1/me", nil, nil)
		if strings.Contains(r.dump(), token.Token) {
			r.Error("the database has the token")
		}

		revoke := "/v1/enrollment-tokens/" + token.ID
		r.refused(alice.Do(ctx, http.MethodDelete, revoke+"?signOut=true", nil, nil), 409, "would_lock_out")
		must.Succeed(r.T, alice.Enroll(ctx, createEnrollmentToken(r, alice).Token))
		r.refused(alice.Do(ctx, http.MethodDelete, revoke, nil, nil), 409, "would_sign_out")
		r.do(alice, http.MethodDelete, revoke+"?signOut=true", nil, nil)
		r.refused(laptop.Do(ctx, http.MethodGet, "/v1/me", nil, nil), 401, "unauthorized")
		var list wire.UserDevices
		r.do(alice, http.MethodGet, "/v1/signed-in-devices", nil, &list)
		if len(list.Devices) != 3 || !list.Devices[0].Managed || list.Devices[1].Managed || list.Devices[2].Managed {
			r.Errorf("only Alice's device is managed: %+v", list)
		}
	})
}

func TestRevokeAllEndsEnrollmentTokens(t *testing.T) {
	each(t, func(r *rig) {
		ctx, alice := r.Context(), r.first()
		bob, _ := r.join(alice, "bob")
		token := createEnrollmentToken(r, alice)
		issuer := r.last().Actor
		must.Succeed(r.T, bob.Enroll(ctx, token.Token))
		r.clock.advance(time.Second)
		var ofOperator devicepolicy.EnrollmentToken
		must.Succeed(r.T, core.DecodeJSON(r.operator(http.MethodPost, "/v1/enrollment-tokens", `{"name":"Other"}`).Body.String(), &ofOperator))

		r.operator(http.MethodDelete, "/v1/users/"+issuer+"/grants", "")
		r.refused(r.device().Enroll(ctx, token.Token), 403, "forbidden")
		must.Succeed(r.T, r.device().Enroll(ctx, ofOperator.Token))
		var list devicepolicy.EnrollmentTokens
		must.Succeed(r.T, core.DecodeJSON(r.operator(http.MethodGet, "/v1/enrollment-tokens", "").Body.String(), &list))
		if !list.Tokens[0].Ended || list.Tokens[0].Devices != 1 || list.Tokens[1].Ended {
			r.Errorf("tokens %+v, want only the first ended, with Bob's device", list.Tokens)
		}
	})
}

// Row DV1.
func TestPINAttemptsAreLimited(t *testing.T) {
	each(t, func(r *rig) {
		alice := r.first()
		bob, session := r.join(alice, "bob")
		type result struct {
			status       int
			Secret       string
			AttemptsLeft int
		}
		send := func(d device, method, pin string) (out result) {
			body := map[string]string{}
			if method != http.MethodDelete {
				body["verifier"] = strings.Repeat(pin, 43)
			}
			out.status = callWithKey(r, d, method, "/v1/session/locks/"+session.Device.ID, body, &out)
			return out
		}
		replaced, set := send(bob, http.MethodPut, "1"), send(bob, http.MethodPut, "1")
		if set.Secret == replaced.Secret || strings.Contains(r.dump(), set.Secret) {
			r.Fatalf("each PIN needs a new secret that is stored wrapped: %+v", set)
		}
		for _, method := range []string{http.MethodPut, http.MethodPost, http.MethodDelete} {
			if got := send(alice, method, "1"); got != (result{status: 401}) {
				r.Errorf("%s with another key: %+v", method, got)
			}
		}
		if wrong, right := send(bob, http.MethodPost, "2"), send(bob, http.MethodPost, "1"); wrong != (result{200, "", 4}) || right != set {
			r.Errorf("wrong PIN: %+v; correct PIN: %+v", wrong, right)
		}

		var attempts sync.WaitGroup
		var checked atomic.Int64
		for range 12 {
			attempts.Go(func() {
				if send(bob, http.MethodPost, "2").status == 200 {
					checked.Add(1)
				}
			})
		}
		attempts.Wait()
		if got := send(bob, http.MethodPost, "1"); checked.Load() != 5 || got != (result{status: 401}) {
			r.Errorf("the correct PIN after %d checked attempts: %+v", checked.Load(), got)
		}
		r.refused(bob.Do(r.Context(), http.MethodGet, "/v1/me", nil, nil), 401, "unauthorized")
		r.do(alice, http.MethodDelete, "/v1/users/"+session.User.ID, nil, nil)
	})
}
