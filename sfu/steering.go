package sfu

import (
	"time"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// Steering brings datagrams to the shard that has their session in the first place, so that they need not cross from another. What it
// cannot take, or does not know yet, crosses: it makes things cheaper, never possible.
type Steering interface {
	// Steer replaces what was asked for before; it returns how many of rows it could take. Index is that of a shard.
	Steer(rows []udp.Steered) (int, error)
}

// NoSteering leaves it to the kernel's hash.
func NoSteering([]*udp.Socket) Steering { return noSteering{} }

type noSteering struct{}

func (noSteering) Steer([]udp.Steered) (int, error) { return 0, nil }

// socketSteering is a classic BPF program on the sockets. It needs no privilege, and has room for some 1500 addresses.
func socketSteering(group []*udp.Socket) Steering { return group[0] }

// steerInterval is how long addresses are gathered before the kernel is told: clients come in crowds.
const steerInterval = 50 * time.Millisecond

// maxSteerRetry is the longest wait after a failure.
const maxSteerRetry = 30 * time.Second

// steer keeps the kernel informed until the Node closes.
func (n *Node) steer(by Steering) {
	defer n.steerers.Done()
	timer := time.NewTimer(0)
	defer timer.Stop()
	<-timer.C
	retries := run.Backoff{Shortest: steerInterval, Longest: maxSteerRetry}
	for failed := false; ; {
		wait := steerInterval
		if failed {
			wait = retries.Next(0)
		} else {
			retries.Reset()
			select {
			case <-n.closing:
				return
			case <-n.places.changed:
			}
		}
		timer.Reset(wait)
		select {
		case <-n.closing:
			return
		case <-timer.C:
		}
		taken, err := by.Steer(n.places.steered())
		if err == nil {
			n.steered.Store(int64(taken))
		} else if !failed {
			n.log.Warn("steering media to its shard failed; retrying", "error", err)
		}
		failed = err != nil
	}
}
