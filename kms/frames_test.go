package kms_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/kms"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/wire"
)

// A new handshake after authentication discards the caller and starts a new authentication deadline,
// which further frames do not extend.
func TestSecondHandshake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLab(t, kms.Config{Handshake: 10 * time.Second})
		reopen := func() *raw {
			r := l.raw()
			r.open(l)
			request := &wire.Request{ID: "o", Op: wire.OpOpenSession, Client: r.credential(l, newUser(t, "u_alice"))}
			if got := r.text(r.exchange(r.seal(request))); !strings.Contains(got, `"status":201`) {
				t.Fatal(got)
			}
			time.Sleep(time.Minute)
			r.open(l)
			return r
		}

		r := reopen()
		if got := r.text(r.exchange(r.seal(&wire.Request{ID: "r", Op: wire.OpPing}))); !strings.Contains(got, `"status":401`) {
			t.Errorf("request in the new session: %s", got)
		}
		r.ended()

		r = reopen()
		start := time.Now()
		time.Sleep(6 * time.Second)
		r.exchange(channel.Identify())
		r.wantReset(r.receive(), channel.ReasonExpired)
		if elapsed := time.Since(start); elapsed != 10*time.Second {
			t.Errorf("reset after %v, want 10s", elapsed)
		}
		r.ended()
		l.serving.Wait()
	})
}
