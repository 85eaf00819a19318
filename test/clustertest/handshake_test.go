//go:build linux

package clustertest

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// handshakeGate keeps a client from connecting until it is opened.
type handshakeGate struct{ open, dropped atomic.Bool }

// dtlsDroppingConn drops DTLS records (RFC 7983 §7).
type dtlsDroppingConn struct {
	net.PacketConn
	gate *handshakeGate
}

func (c dtlsDroppingConn) WriteTo(b []byte, to net.Addr) (int, error) {
	if b[0] >= 20 && b[0] <= 63 && !c.gate.open.Load() {
		c.gate.dropped.Store(true)
		return len(b), nil
	}
	return c.PacketConn.WriteTo(b, to)
}

// answerDroppingConn drops everything from the SDP answer on, which is the first large TLS record of
// application data.
type answerDroppingConn struct {
	net.Conn
	gate     *handshakeGate
	dropping atomic.Bool
}

func (c *answerDroppingConn) Write(b []byte) (int, error) {
	const applicationData = 23
	if c.dropping.Load() || len(b) > 1000 && b[0] == applicationData && !c.gate.open.Load() {
		c.dropping.Store(true)
		c.gate.dropped.Store(true)
		return len(b), nil
	}
	return c.Conn.Write(b)
}

func TestOwnerIsKilledDuringHandshakes(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	m := startMeeting(t, startCluster(t, lab.Config{}), 1, withoutVideo)
	owner := m.waitUntilProtected()
	var gates [3]handshakeGate
	dropAnswer := func(gate *handshakeGate) joinOption {
		return func(_ *meeting, cfg *probe.Config) {
			cfg.Client.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
				conn, err := new(net.Dialer).DialContext(ctx, network, address)
				if err != nil {
					return nil, err
				}
				return &answerDroppingConn{Conn: conn, gate: gate}, nil
			}
		}
	}
	repeating := m.join("repeats its answer", withoutVideo, withRejoin, dropAnswer(&gates[0]))
	single := m.join("may not rejoin", withoutVideo, dropAnswer(&gates[1]))
	answered := m.join("has answered", withoutVideo, withRejoin, func(_ *meeting, cfg *probe.Config) {
		cfg.Client.Conn = dtlsDroppingConn{must.Get(lab.ListenAsClient())(t), &gates[2]}
	})
	for i := range gates {
		must.WaitFor(t, "the handshake to stall", gates[i].dropped.Load)
	}
	gates[0].open.Store(true) // for the next WebSocket
	gates[1].open.Store(true)
	must.Succeed(t, owner.Kill())
	gates[2].open.Store(true)

	if err := single.Connected(must.Context(t)); err == nil || !strings.Contains(err.Error(), "media connection failed") {
		t.Errorf("without Rejoin: %v", err)
	}
	must.WaitFor(t, "the client without Rejoin to end", func() bool { return errors.Is(single.Err(), client.ErrSeatLost) })
	m.forget(single)
	for _, p := range []*probe.Participant{repeating, answered} {
		must.Succeed(t, p.Connected(must.Context(t)))
		if rejoins := p.Stats().Rejoins; rejoins != 1 || strings.Contains(p.Log(), "negotiation failed") {
			t.Errorf("%d rejoins, log:\n%s", rejoins, p.Log())
		}
	}
	m.waitForMedia()
}
