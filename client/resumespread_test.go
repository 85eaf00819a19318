package client

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

func TestOnlyIdleClientsDelayTheirResume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLink(nil)
		expect := func(what string, least, most time.Duration) {
			start := time.Now()
			l.awaitTurn(t.Context())
			if waited := time.Since(start); waited < least || waited > most {
				t.Errorf("%s: waited %s", what, waited)
			}
		}
		expect("without a spread", 0, 0)
		l.replied(0, &wire.PingOK{ResumeSpreadMs: 1600})
		l.send(new(call), &wire.Ping{})
		for range 100 {
			expect("idle", 200*time.Millisecond, 1600*time.Millisecond)
		}
		time.AfterFunc(time.Millisecond, func() { l.send(new(call), &wire.Restart{}) })
		expect("until a request", time.Millisecond, time.Millisecond)
		expect("with a request", 0, 0)
	})
}
