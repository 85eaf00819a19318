package identity_test

import (
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// startInstances returns two instances of one service on PostgreSQL.
func startInstances(t *testing.T) [2]*rig {
	a := start(t, newDatabase(t, storetest.Postgres))
	a.shared = true
	a.open()
	b := *a
	b.open()
	return [2]*rig{a, &b}
}

// Failed sign-ins on all instances count towards one lockout.
func TestLockoutAcrossInstances(t *testing.T) {
	instances := startInstances(t)
	instances[0].first()
	const email = "alice@" + domain
	signIn := func(r *rig, password string) error {
		_, err := r.device().SignIn(t.Context(), wire.SignIn{Email: email, Password: password})
		return err
	}
	var attempts sync.WaitGroup
	for i := range 10 {
		r := instances[i%2]
		attempts.Go(func() { r.refused(signIn(r, "not the password"), http.StatusUnauthorized, wire.CodeSignIn) })
	}
	attempts.Wait()
	for _, r := range instances {
		r.refused(signIn(r, secret), http.StatusUnauthorized, wire.CodeSignIn)
	}
	if !strings.Contains(instances[0].dump(), "lockout/") || strings.Contains(instances[0].dump(), "lockout/alice") {
		t.Error("want a lockout row that does not name the address")
	}
	instances[0].clock.advance(31 * time.Second)
	if err := signIn(instances[1], secret); err != nil {
		t.Fatalf("after the lockout: %v", err)
	}
	if strings.Contains(instances[0].dump(), "lockout/") {
		t.Error("a successful sign-in did not reset the count")
	}
}

// All instances show the same claim code, and it creates one administrator.
func TestClaimAcrossInstances(t *testing.T) {
	instances := startInstances(t)
	claim, err := instances[0].Claim(t.Context())
	if other, otherErr := instances[1].Claim(t.Context()); err != nil || otherErr != nil || other != claim {
		t.Fatalf("claim codes %q and %q: %v, %v", claim, other, err, otherErr)
	}
	var created atomic.Int32
	var signUps sync.WaitGroup
	for i, name := range []string{"alice", "bob", "carol", "dave"} {
		r := instances[i%2]
		signUps.Go(func() {
			if _, err := r.device().SignUp(t.Context(), wire.SignUp{Email: name + "@" + domain, Name: name, Password: secret, Code: claim}); err == nil {
				created.Add(1)
			} else {
				r.refused(err, http.StatusGone, wire.CodeSpent)
			}
		})
	}
	signUps.Wait()
	if created.Load() != 1 {
		t.Errorf("%d first administrators", created.Load())
	}
}
