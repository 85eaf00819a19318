package member

import (
	"context"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/proxy"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	reservationTimeout = time.Second
	// arrivalTime is how long a reservation delays an upgrade or a shutdown. A move takes milliseconds.
	arrivalTime = 2 * reservationTimeout
)

// arrivals keeps planned moves apart from an upgrade in place or a shutdown of their target. Either
// passes on only the meetings that the target already has.
type arrivals struct {
	request proxy.Procedure[struct{}, bool]

	mu       sync.Mutex
	closed   bool
	reserved time.Time // of the latest move
}

func (a *arrivals) serve(p *proxy.Proxy) {
	a.request = proxy.NewProcedure(p, "reserve-move", func(context.Context, struct{}) (bool, error) { return a.admit(), nil })
}

func (a *arrivals) admit() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.closed {
		a.reserved = time.Now()
	}
	return !a.closed
}

// reserve reports whether a meeting may move to another node now.
func (a *arrivals) reserve(ctx context.Context, to node.ID) bool {
	ctx, cancel := context.WithTimeout(ctx, reservationTimeout)
	defer cancel()
	return a.request.Call(ctx, []node.ID{to}, struct{}{})[0].Value
}

// close refuses further moves, and waits for those that it has admitted.
func (a *arrivals) close(ctx context.Context) {
	a.mu.Lock()
	a.closed = true
	wait := arrivalTime - time.Since(a.reserved)
	a.mu.Unlock()
	run.Sleep(ctx, max(wait, 0))
}

func (a *arrivals) open() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.closed = false
}
