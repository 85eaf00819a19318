package sfu_test

import (
	"errors"
	"net"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// failingSteering fails its first three calls.
type failingSteering struct{ calls atomic.Int32 }

func (s *failingSteering) Steer(rows []udp.Steered) (int, error) {
	if s.calls.Add(1) <= 3 {
		return 0, errors.New("cannot allocate memory")
	}
	return len(rows), nil
}

func TestSteeringRecoversWithoutAFurtherChange(t *testing.T) {
	f := start(t, func(c *sfu.Config) {
		c.Shards, c.Steering = 2, func([]*udp.Socket) sfu.Steering { return new(failingSteering) }
	})
	client := must.Get(net.Dial("udp", f.node.LocalAddr().String()))(t)
	defer client.Close()
	must.Get(client.Write(check(f.join("p").offer(1).ICE, "abcd")))(t)
	must.WaitFor(t, "a steered address", func() bool { return must.Get(f.node.Stats(f.ctx))(t).Steered == 1 })
}
