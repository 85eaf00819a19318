package rtpleg

import (
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestSilentAnswererKeepsLatch(t *testing.T) {
	for name, answeringFork := range map[string]int{"moved media": 1, "another fork": 2} {
		r := newRig(t)
		caller, announcer, callee := r.newEndpoint(400, Config{}), r.newPhone("127.0.0.1"), r.newPhone("127.0.0.1")
		r.offer(caller)
		caller.SelectFork(1)
		must.Succeed(t, caller.Accept([]byte(announcer.makeOffer("a=sendonly"))))
		r.talk(announcer, caller, 5)
		caller.SelectFork(answeringFork)
		must.Succeed(t, caller.Accept([]byte(callee.makeOffer())))
		r.talk(announcer, caller, 2*int(relatchTicks))
		if caller.ConfirmFork(); answeringFork == 2 {
			r.talk(announcer, caller, 2*int(relatchTicks))
			if events := caller.takeEvents(); len(events) > 0 {
				t.Errorf("events of the other fork: %v", events)
			}
		}
		if got := caller.Stats().Remote; got != callee.addr || caller.measure(600) > 0.1 {
			t.Errorf("%s: sends to %s instead of %s, and hears the announcement at %.2f", name, got, callee.addr, caller.measure(600))
		}
	}
}

func TestForksWithOneEndpointShareKeys(t *testing.T) {
	for _, policy := range []SRTPPolicy{SRTPRequired, SRTPDTLS} {
		r, cfg := newRig(t), Config{SRTP: policy, SecureSignaling: true}
		caller, controller := r.newEndpoint(400, cfg), r.newEndpoint(700, cfg)
		answer := r.answer(controller, r.offer(caller))
		for id := range 2 {
			caller.SelectFork(id)
			must.Succeed(t, caller.Accept([]byte(answer)))
			r.expectAudio(caller, controller)
		}
		caller.SelectFork(0)
		caller.ConfirmFork()
		r.expectAudio(caller, controller)
	}
}
