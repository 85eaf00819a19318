package ua

import (
	"io"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestOversizedMessage(t *testing.T) {
	t.Parallel()
	a := startAgent(t, Config{})
	for _, transport := range allTransports {
		for _, name := range []string{"Subject: ", "body: "} {
			p := connectPeer(t, a, transport)
			p.request("PROBE", 501, name+strings.Repeat("x", sipmsg.MaxSize-500))
			p.request("PROBE", 513, name+strings.Repeat("x", sipmsg.MaxSize))
			if transport != UDP {
				p.expectClose()
			}
		}
	}
	if got := a.Stats().Oversized; got != 6 {
		t.Errorf("Oversized = %d", got)
	}
}

func TestOptionsFromStrangers(t *testing.T) {
	p := connectPeer(t, startAgent(t, Config{}), UDP)
	p.send("OPTIONS")
	p.expectSilence()
	connectPeer(t, startAgent(t, Config{Trusted: trustAll}), UDP).request("OPTIONS", 200)
}

// Requirement C13.
func TestRateLimit(t *testing.T) {
	limits := Limits{Rate: 1e-6, Burst: 3}
	a := startAgent(t, Config{Limits: limits})
	p := connectPeer(t, a, UDP)
	for range 3 {
		p.request("PROBE", 501)
	}
	p.send("PROBE")
	connectPeer(t, a, TCP).expectClose()
	must.WaitFor(t, "both are dropped", func() bool { return a.Stats().RateLimited == 2 })
	if got := a.Stats().Received; got != 3 {
		t.Errorf("%d messages were parsed", got)
	}

	trunk := startAgent(t, Config{Limits: limits, Trusted: trustAll})
	p = connectPeer(t, trunk, UDP)
	for range 20 {
		trunk.guard.Penalize(trunk.Addr(UDP).Addr())
		p.request("PROBE", 501)
	}
}

func TestBlockedSourceKeepsItsCall(t *testing.T) {
	a := startCallee(t, Config{Limits: Limits{Penalties: 2}})
	p := connectPeer(t, a.Agent, UDP)
	p.call()
	for range 2 {
		a.guard.Penalize(a.Addr(UDP).Addr())
	}
	p.send("INVITE", "Call-ID: new", "To: <sip:1@gateway.test>")
	p.request("BYE", 200)
	if s := a.Stats(); s.Blocks != 1 || s.RateLimited != 1 || len(a.invites) != 1 {
		t.Errorf("%d INVITEs reached the handler; %+v", len(a.invites), s)
	}
}

func TestConnectionLimits(t *testing.T) {
	for _, limits := range []Limits{{Connections: 1}, {ConnectionsPerSource: 1}} {
		a := startAgent(t, Config{Limits: limits})
		first := connectPeer(t, a, TCP)
		first.expectSilence()
		connectPeer(t, a, TCP).expectClose()
		if got := a.Stats().ConnectionsRefused; got != 1 {
			t.Errorf("ConnectionsRefused = %d", got)
		}
		first.conn.Close()
		must.WaitFor(t, "the connection is released", func() bool {
			a.guard.mu.Lock()
			defer a.guard.mu.Unlock()
			return a.guard.connections.open == 0
		})
		connectPeer(t, a, TCP).expectSilence()
	}
}

func TestTransactionLimit(t *testing.T) {
	a := startCallee(t, Config{Limits: Limits{Transactions: 1}})
	p := connectPeer(t, a.Agent, UDP)
	p.call()
	connectPeer(t, a.Agent, UDP).request("INVITE", 503)
	p.request("BYE", 200)
}

func TestIdleConnectionIsClosed(t *testing.T) {
	t.Parallel()
	a := startCallee(t, Config{Limits: Limits{IdleTimeout: time.Second}})
	busy := connectPeer(t, a.Agent, TLS)
	busy.call()
	connectPeer(t, a.Agent, TCP).expectClose()
	busy.write([]byte("\r\n\r\n"))
	if pong := must.GetOrPanic(io.ReadAll(io.LimitReader(busy.reader, 2))); string(pong) != "\r\n" {
		t.Errorf("keepalive response %q", pong)
	}
	busy.request("BYE", 200)
}

func TestStreamFraming(t *testing.T) {
	p := connectPeer(t, startAgent(t, Config{}), TCP)
	data := append(p.newRequest("PROBE", "body: a\r\n\r\nb").Marshal(), p.newRequest("MESSAGE").Marshal()...)
	for i := range data {
		p.write(data[i : i+1])
	}
	p.expect(501)
	p.expect(405)
}

func TestBlockTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newTestGuard(Limits{})
		offender, neighbor, other := netip.MustParseAddr("2001:db8::1"), netip.MustParseAddr("2001:db8::2"), netip.MustParseAddr("2001:db8:0:1::1")
		for _, blockTime := range []time.Duration{5 * time.Minute, 10 * time.Minute} {
			for range g.limits.Penalties {
				if g.admitMessage(UDP, netip.AddrPortFrom(offender, 5060)) != admitAll {
					t.Fatal("blocked too early")
				}
				g.Penalize(offender)
			}
			<-time.After(blockTime - time.Second)
			g.removeIdleSources(time.Now())
			if g.admitMessage(UDP, netip.AddrPortFrom(neighbor, 5060)) != admitNothing || g.admitMessage(UDP, netip.AddrPortFrom(other, 5060)) != admitAll {
				t.Fatal("the block must cover exactly the /64")
			}
			<-time.After(time.Second)
		}
		if g.removeIdleSources(time.Now().Add(2 * maxBlockTime)); g.sources.Len() != 0 {
			t.Errorf("%d sources remain", g.sources.Len())
		}
		addr := netip.MustParseAddr("198.18.0.0")
		for range maxSources + 100 {
			addr = addr.Next()
			g.admitMessage(UDP, netip.AddrPortFrom(addr, 5060))
		}
		if g.sources.Len() != maxSources {
			t.Errorf("%d sources", g.sources.Len())
		}
	})
}
