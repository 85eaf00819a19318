package ua

import (
	"sync"
	"testing"
	"time"

	"github.com/emiago/sipgo/sip"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Each case waits 64*T1, so all run at once.
func TestTransactionTimeouts(t *testing.T) {
	suite.Require(t, suite.SIP)
	awaitTimeout := func() { <-time.After(sip.Timer_B) }
	cases := map[string]func(*testing.T){
		"no ACK": func(t *testing.T) {
			a := startCallee(t, Config{})
			p := connectPeer(t, a.Agent, UDP)
			p.request("INVITE", 180, "sdp: offer")
			p.expect(200)
			awaitTimeout()
			p.expect("BYE")
			wantEnd(t, await(t, a.calls), End{Cause: 102, Text: "no ACK"})
		},
		"no PRACK": func(t *testing.T) {
			p := connectPeer(t, startCallee(t, Config{}).Agent, UDP)
			p.request("INVITE", 180, "Require: 100rel", "sdp: offer")
			awaitTimeout()
			p.expect(504)
		},
		"no response to INVITE": func(t *testing.T) {
			d := startDialing(t, Credentials{})
			awaitTimeout()
			wantStatus(t, await(t, d.result), 408)
		},
		"no response to a refresh": func(t *testing.T) {
			a := startCallee(t, Config{SessionExpires: time.Second, MinSessionExpires: time.Second})
			connectPeer(t, a.Agent, UDP).call()
			awaitTimeout()
			wantEnd(t, await(t, a.calls), End{Cause: 102, Text: "the peer does not respond"})
		},
		"unacknowledged rejection": func(t *testing.T) {
			a := startAgent(t, Config{})
			connectPeer(t, a, UDP).request("INVITE", 480)
			awaitTimeout()
			must.WaitFor(t, "the transaction is removed", func() bool {
				servers, _ := a.transactions.list()
				return len(servers) == 0
			})
			if got := a.Stats().Sent; got != 1+maxUntrustedRejections {
				t.Errorf("sent %d messages", got)
			}
		},
		"incomplete message": func(t *testing.T) {
			p := connectPeer(t, startAgent(t, Config{}), TCP)
			p.write([]byte("INVITE sip:"))
			p.expectClose()
		},
	}
	var wg sync.WaitGroup
	for name, run := range cases {
		wg.Go(func() { t.Run(name, run) })
	}
	wg.Wait()
}
