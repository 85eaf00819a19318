package identity_test

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/totp"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

const totpStep = 30 * time.Second

func (r *rig) parseTOTPKey(offer wire.TOTPEnrollment) totp.Key {
	r.Helper()
	key, err := totp.ParseKey(offer.Secret)
	if err != nil {
		r.Fatal(err)
	}
	return key
}

// addTOTP enrolls an authenticator app, and moves the clock past the code that it has used.
func (r *rig) addTOTP(d device) (totp.Key, []string) {
	r.Helper()
	var offer wire.TOTPEnrollment
	var added wire.RecoveryCodes
	r.do(d, http.MethodPost, "/v1/me/factors/totp", nil, &offer)
	key := r.parseTOTPKey(offer)
	r.do(d, http.MethodPost, "/v1/me/factors", wire.FactorResponse{Flow: offer.Flow, Code: key.Code(r.clock.Now())}, &added)
	r.clock.advance(totpStep)
	return key, added.RecoveryCodes
}

// beginSecondStep submits a user's password from a new device.
func (r *rig) beginSecondStep(name string) (device, wire.SecondFactorStep) {
	r.Helper()
	d := r.device()
	step, err := d.BeginSignIn(r.Context(), wire.SignIn{Email: name + "@" + domain, Password: secret})
	if err != nil || step.Session != nil || step.SecondFactor == nil {
		r.Fatalf("want a second step: %+v, %v", step, err)
	}
	return d, *step.SecondFactor
}

func (r *rig) signInWithCode(name, code string) (device, error) {
	d := r.device()
	_, err := d.SignInWithCode(r.Context(), wire.SignIn{Email: name + "@" + domain, Password: secret}, func(context.Context) (string, error) { return code, nil })
	return d, err
}

func (r *rig) acceptCode(name, code string) device {
	r.Helper()
	d, err := r.signInWithCode(name, code)
	if err != nil {
		r.Fatalf("code %q: %v", code, err)
	}
	return d
}

func (r *rig) refuseCode(name, code, reason string) {
	r.Helper()
	_, err := r.signInWithCode(name, code)
	r.refused(err, http.StatusForbidden, wire.CodeFactorWrong)
	if last := r.last(); last.Event != "factor.verify" || !strings.HasPrefix(last.Reason, reason) {
		r.Errorf("audit record %+v, want the reason %q", last, reason)
	}
}

func (r *rig) requireFactor(accounts string) {
	r.Helper()
	if w := r.operator(http.MethodPut, "/v1/second-factor-policy", `{"required":"`+accounts+`"}`); w.Code != http.StatusOK {
		r.Fatalf("%d %s", w.Code, w.Body)
	}
}

func (r *rig) expectSignedOut(d device) {
	r.Helper()
	r.refused(d.Do(r.Context(), http.MethodGet, "/v1/me", nil, nil), http.StatusUnauthorized, wire.CodeStrange)
}

func TestTOTPAndRecoveryCodes(t *testing.T) {
	each(t, func(r *rig) {
		ctx, alice := r.Context(), r.first()
		other := r.acceptCode("alice", "not asked for")
		key, recovery := r.addTOTP(alice)
		r.expectSignedOut(other)
		_, err := r.device().SignIn(ctx, wire.SignIn{Email: "alice@" + domain, Password: secret})
		r.refused(err, http.StatusForbidden, wire.CodeSecondFactorRequired)

		now := r.clock.Now()
		r.refuseCode("alice", key.Code(now.Add(-totpStep)), "TOTP code was used before") // by the enrollment
		r.refuseCode("alice", key.Code(now.Add(2*totpStep)), "wrong TOTP code")
		fullWidth := strings.Map(func(digit rune) rune { return digit - '0' + '０' }, key.Code(now))
		r.do(r.acceptCode("alice", fullWidth[:9]+"\u3000"+fullWidth[9:]), http.MethodGet, "/v1/users", nil, nil)
		r.refuseCode("alice", key.Code(now), "TOTP code was used before")

		r.acceptCode("alice", strings.NewReplacer("O", "0", "L", "1").Replace(strings.ToUpper(recovery[0])))
		r.refuseCode("alice", recovery[0], "recovery code")
		var list wire.Factors
		if r.do(alice, http.MethodGet, "/v1/me/factors", nil, &list); list.RecoveryCodes != 9 || len(list.Factors) != 1 || !list.Factors[0].Used.Equal(now) {
			r.Errorf("factors: %+v", list)
		}
		for _, text := range []string{key.Base32(), string(key), recovery[1], strings.ReplaceAll(recovery[1], "-", "")} {
			if strings.Contains(r.dump(), text) {
				r.Errorf("the database contains %q", text)
			}
		}
		var replaced wire.RecoveryCodes
		r.do(alice, http.MethodPost, "/v1/me/recovery-codes", nil, &replaced)
		r.refuseCode("alice", recovery[1], "recovery code")

		next, codes := r.addTOTP(alice)
		if len(codes) != 0 {
			r.Error("replacing the app has replaced the recovery codes")
		}
		r.refuseCode("alice", key.Code(r.clock.Now()), "wrong TOTP code")
		r.acceptCode("alice", next.Code(r.clock.Now()))

		r.seed = token.NewSeed() // the seed file was lost
		r.open()
		r.refuseCode("alice", next.Code(r.clock.Now().Add(totpStep)), "TOTP key cannot be decrypted")
		r.acceptCode("alice", replaced.RecoveryCodes[0])
	})
}

func TestSecondFactorFlow(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	alice := r.first()
	_, recovery := r.addTOTP(alice)
	submit := func(d device, step wire.SecondFactorStep, code string) error {
		_, err := d.SubmitFactor(t.Context(), wire.FactorResponse{Flow: step.Flow, Code: code})
		return err
	}
	d, step := r.beginSecondStep("alice")
	if step.Enroll || !slices.Equal(step.Methods, []string{"totp", "recovery"}) || strings.Contains(r.dump(), step.Flow) {
		t.Errorf("step: %+v", step)
	}
	r.refused(submit(r.device(), step, recovery[0]), http.StatusGone, wire.CodeFlowExpired)
	r.refused(submit(d, step, ""), http.StatusBadRequest, "bad_request")
	r.refused(submit(d, step, "wrong"), http.StatusForbidden, wire.CodeFactorWrong)
	_, err := d.EnrollTOTP(t.Context(), step.Flow) // the password alone adds no factor
	r.refused(err, http.StatusBadRequest, "bad_request")
	if err := submit(d, step, recovery[0]); err != nil {
		t.Fatal(err)
	}
	r.refused(submit(d, step, recovery[1]), http.StatusGone, wire.CodeFlowExpired)

	d, step = r.beginSecondStep("alice")
	r.clock.advance(10 * time.Minute)
	r.refused(submit(d, step, recovery[1]), http.StatusGone, wire.CodeFlowExpired)

	d, step = r.beginSecondStep("alice")
	r.do(alice, http.MethodPut, "/v1/me/password", wire.PasswordChange{Password: secret, NewPassword: "another " + secret}, nil)
	r.refused(submit(d, step, recovery[1]), http.StatusGone, wire.CodeFlowExpired)
}

// Instances share flows, the replay protection and the count of wrong codes.
func TestTOTPAcrossInstances(t *testing.T) {
	instances := startInstances(t)
	r := instances[0]
	key, recovery := r.addTOTP(r.first())
	countAnswers := func(attempts int, code string, matches func(error) bool) int32 {
		var count atomic.Int32
		var group sync.WaitGroup
		for i := range attempts {
			d, step := instances[i%2].beginSecondStep("alice")
			elsewhere := instances[1-i%2].with(d.key)
			group.Go(func() {
				if _, err := elsewhere.SubmitFactor(t.Context(), wire.FactorResponse{Flow: step.Flow, Code: code}); matches(err) {
					count.Add(1)
				}
			})
		}
		group.Wait()
		return count.Load()
	}
	if n := countAnswers(4, key.Code(r.clock.Now()), func(err error) bool { return err == nil }); n != 1 {
		t.Errorf("one code has opened %d sessions", n)
	}
	if n := countAnswers(14, key.Code(begin.Add(time.Hour)), func(err error) bool { return err != nil && strings.HasPrefix(err.Error(), "the code is wrong") }); n != 10 {
		t.Errorf("%d wrong codes were compared, want 10", n)
	}
	r.acceptCode("alice", recovery[0])
	_, err := r.signInWithCode("alice", key.Code(r.clock.Now().Add(totpStep)))
	r.refused(err, http.StatusTooManyRequests, wire.CodeFactorLocked)
	r.clock.advance(totpStep)
	r.acceptCode("alice", key.Code(r.clock.Now()))
}

// I11: no route gives an administrator a session without a second factor.
func TestSecondFactorPolicy(t *testing.T) {
	each(t, func(r *rig) {
		ctx, alice := r.Context(), r.first()
		bob, bobSession := r.join(alice, "bob")
		carol, _ := r.join(alice, "carol", "admin")
		const path = "/v1/second-factor-policy"
		administrators := wire.SecondFactorPolicy{Required: wire.RequiredForAdministrators}
		r.refused(bob.Do(ctx, http.MethodPut, path, administrators, nil), http.StatusForbidden, wire.CodeForbidden)
		r.refused(alice.Do(ctx, http.MethodPut, path, administrators, nil), http.StatusConflict, wire.CodeEnrollFirst)
		r.addTOTP(alice)
		r.do(alice, http.MethodPut, path, administrators, nil)
		r.expectSignedOut(carol)
		r.do(bob, http.MethodGet, "/v1/me", nil, nil)
		user := "/v1/users/" + bobSession.User.ID
		r.do(alice, http.MethodPut, user, wire.UserChange{Roles: &[]string{"admin"}}, nil)
		r.expectSignedOut(bob)

		_, err := r.device().SignIn(ctx, wire.SignIn{Email: "bob@" + domain, Password: secret})
		r.refused(err, http.StatusForbidden, wire.CodeSecondFactorRequired)
		var invitation wire.Invitation
		r.do(alice, http.MethodPost, "/v1/invitations", wire.Invite{Email: "dave@" + domain, Roles: []string{"admin"}}, &invitation)
		_, err = r.device().SignUp(ctx, wire.SignUp{Email: invitation.Email, Name: "Dave", Password: secret, Code: invitation.Code})
		r.refused(err, http.StatusForbidden, wire.CodeSecondFactorRequired)
		if _, step := r.beginSecondStep("dave"); !step.Enroll {
			r.Errorf("after sign-up: %+v", step)
		}

		// Of two sign-ins that may enroll, only the first to finish does.
		enroll := func() func() (wire.SignInStep, error) {
			d, step := r.beginSecondStep("bob")
			offer, err := d.EnrollTOTP(ctx, step.Flow)
			if err != nil {
				r.Fatal(err)
			}
			_, err = d.SubmitFactor(ctx, wire.FactorResponse{Flow: step.Flow, Code: "wrong"})
			r.refused(err, http.StatusForbidden, wire.CodeFactorWrong)
			return func() (wire.SignInStep, error) {
				return d.SubmitFactor(ctx, wire.FactorResponse{Flow: step.Flow, Code: r.parseTOTPKey(offer).Code(r.clock.Now())})
			}
		}
		first, second := enroll(), enroll()
		enrolled, err := first()
		if err != nil || enrolled.Session == nil || len(enrolled.RecoveryCodes) != 10 {
			r.Fatalf("enrollment: %+v, %v", enrolled, err)
		}
		_, err = second()
		r.refused(err, http.StatusGone, wire.CodeFlowExpired)

		var reset wire.Reset
		r.do(alice, http.MethodPost, user+"/reset", nil, &reset)
		if err := r.device().SetPassword(ctx, wire.PasswordReset{Email: "bob@" + domain, Code: reset.Code, NewPassword: secret}); err != nil {
			r.Fatal(err)
		}
		if _, step := r.beginSecondStep("bob"); step.Enroll {
			r.Error("a password reset has removed the factor")
		}
		bob = r.acceptCode("bob", enrolled.RecoveryCodes[0])
		var list wire.Factors
		r.do(bob, http.MethodGet, "/v1/me/factors", nil, &list)
		r.refused(bob.Do(ctx, http.MethodDelete, "/v1/me/factors/"+list.Factors[0].ID, nil, nil), http.StatusConflict, wire.CodeLastFactor)

		// A session stops counting as multi-factor when the last factor goes.
		r.requireFactor(wire.RequiredForNone)
		r.do(bob, http.MethodDelete, "/v1/me/factors/"+list.Factors[0].ID, nil, nil)
		r.requireFactor(wire.RequiredForEveryone)
		r.expectSignedOut(bob)
		r.do(alice, http.MethodDelete, user, nil, nil)
	})
}

func TestFactorChangesNeedRecentAuthentication(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	alice := r.first()
	r.addTOTP(alice)
	r.clock.advance(10 * time.Minute)
	for _, request := range []struct {
		method, path string
		body         any
	}{
		{http.MethodPost, "factors/totp", nil},
		{http.MethodPost, "factors/passkey", wire.PasskeyOrigin{Origin: webOrigin}},
		{http.MethodDelete, "factors/f_1", nil},
		{http.MethodPost, "recovery-codes", nil},
	} {
		r.refused(alice.Do(t.Context(), request.method, "/v1/me/"+request.path, request.body, nil), http.StatusForbidden, wire.CodeReauthenticate)
	}
	const path = "/v1/me/reauthentication"
	r.refused(alice.Do(t.Context(), http.MethodPost, path, wire.Reauthentication{Password: "wrong"}, nil), http.StatusForbidden, wire.CodePassword)
	r.do(alice, http.MethodPost, path, wire.Reauthentication{Password: secret}, nil)
	r.requireFactor(wire.RequiredForEveryone)
	r.do(alice, http.MethodPost, "/v1/me/recovery-codes", nil, nil)
}

func TestResetFactors(t *testing.T) {
	r := start(t, newDatabase(t, storetest.SQLite))
	alice := r.first()
	bob, bobSession := r.join(alice, "bob", "admin")
	carol, _ := r.join(alice, "carol")
	var me wire.Person
	r.do(alice, http.MethodGet, "/v1/me", nil, &me)
	r.addTOTP(alice)
	r.addTOTP(bob)
	r.requireFactor(wire.RequiredForAdministrators)
	reset := func(by device, user string) error {
		return by.Do(t.Context(), http.MethodDelete, "/v1/users/"+user+"/factors", nil, nil)
	}
	r.refused(reset(carol, bobSession.User.ID), http.StatusForbidden, wire.CodeForbidden)
	r.refused(reset(bob, me.ID), http.StatusForbidden, wire.CodeForbidden) // Alice is a security officer
	r.refused(reset(bob, bobSession.User.ID), http.StatusConflict, "conflict")
	if err := reset(alice, bobSession.User.ID); err != nil || r.last().Event != "factor.reset" {
		t.Fatalf("%v, %+v", err, r.last())
	}
	r.expectSignedOut(bob)

	r.operator(http.MethodDelete, "/v1/users/"+me.ID+"/factors", "")
	var list wire.Factors
	if err := json.Unmarshal(r.operator(http.MethodGet, "/v1/users/"+me.ID+"/factors", "").Body.Bytes(), &list); err != nil || len(list.Factors)+list.RecoveryCodes != 0 || !list.Required {
		t.Errorf("after the operator's reset: %+v, %v", list, err)
	}
	if _, step := r.beginSecondStep("alice"); !step.Enroll {
		t.Errorf("step: %+v", step)
	}
}
