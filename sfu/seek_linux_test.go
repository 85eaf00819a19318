package sfu_test

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/transport"
	"github.com/sotto-edge/sotto/sfu/transport/transporttest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Who is about to find a way is answered at once, whichever socket the kernel chose: on that of a shard that has nobody, what can wait
// would wait for up to 50 ms. Half of these come to the wrong one. What a busy machine takes for anybody's answer is no fault of the node:
// it is measured beside, and there are three tries.
func TestChecksDoNotWaitAtTheWrongShard(t *testing.T) {
	suite.Require(t, suite.Timing)
	f := start(t, func(c *sfu.Config) { c.Shards, c.Together = 2, 100 })
	const limit = 20 * time.Millisecond
	echo := dial(t, "127.0.0.1", reflector(t))
	var waits, trips []time.Duration
	for try := range 3 {
		waits, trips = waits[:0], trips[:0]
		var seekers []seeker
		for i := range 24 {
			seekers = append(seekers, f.seeker(t, sfu.ParticipantID(fmt.Sprintf("p%d-%d", try, i))))
		}
		for _, s := range seekers {
			waits = append(waits, s.wait(t))
			began := time.Now()
			echo.send([]byte{0})
			echo.receive(t)
			trips = append(trips, time.Since(began))
		}
		slices.Sort(waits)
		slices.Sort(trips)
		if n := len(waits) * 3 / 4; waits[n] < limit+2*trips[n] { // at the wrong shard two threads wake up for it
			return
		}
	}
	t.Errorf("a quarter waited longer than %v: %v, for an echo %v", limit, waits, trips)
}

// reflector sends back what comes to its address.
func reflector(t *testing.T) netip.AddrPort {
	t.Helper()
	s := dial(t, "127.0.0.1", netip.AddrPort{})
	go func() {
		b := make([]byte, 2048)
		for {
			n, from, err := s.conn.ReadFromUDPAddrPort(b)
			if err != nil {
				return
			}
			_, _ = s.conn.WriteToUDPAddrPort(b[:n], from)
		}
	}()
	return s.addr
}

// seeker is somebody who has answered, and whose address nobody has seen.
type seeker struct {
	*socket
	agent transporttest.Agent
}

func (f *fixture) seeker(t *testing.T, id sfu.ParticipantID) seeker {
	t.Helper()
	ice := f.join(id).answer(1).ICE
	s := dial(t, "127.0.0.1", f.node.LocalAddr())
	return seeker{s, transporttest.NewAgent(t, s.addr, s.to, transport.LocalParams{Ufrag: ice.Ufrag, Pwd: ice.Pwd})}
}

// wait returns how long the first check waits for its answer.
func (s *seeker) wait(t *testing.T) time.Duration {
	t.Helper()
	began := time.Now()
	s.send(s.agent.Request())
	for {
		var msg stun.Message
		if err := msg.Parse(s.receive(t)); err == nil && msg.Type == stun.BindingSuccess {
			return time.Since(began)
		}
	}
}
