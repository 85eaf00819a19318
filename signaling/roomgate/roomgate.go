// Package roomgate keeps half-done requests out of a meeting's checkpoints.
//
// An operation changes the SFU, then the room, then the reply cache. A checkpoint must contain all
// of that or none, so operations share the room's gate, and an export takes all of it. The gate is
// first come, first served: neither side starves.
//
// Changes that start in the room need no operation. If a checkpoint has the end of a session but
// still its endpoint, signaling.Standby.Activate closes the endpoint.
package roomgate

import (
	"context"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
)

const (
	// gateSize is the weight of an export; that of an operation is 1.
	gateSize = 1 << 30
	// YieldDelay is how long an export waits for an operation that is in [Operation.Yield].
	YieldDelay = 250 * time.Millisecond
)

// Gate separates the operations of one room from its exports.
type Gate struct {
	shares   *semaphore.Weighted
	departed *atomic.Bool
}

// New returns the gate of a room. departed is true while the meeting is not on this node.
func New(departed *atomic.Bool) *Gate {
	return &Gate{shares: semaphore.NewWeighted(gateSize), departed: departed}
}

// Lock waits until every operation has ended or yielded, and holds them back until Unlock.
func (g *Gate) Lock(ctx context.Context) error { return g.shares.Acquire(ctx, gateSize) }

// Unlock lets operations continue.
func (g *Gate) Unlock() { g.shares.Release(gateSize) }

// Operation is a request's share of a gate. A function that may wait takes it as a parameter. Only the
// goroutine that began it may use it.
type Operation struct {
	gate   *Gate
	cancel context.CancelFunc
	inside bool // it holds its share of the gate
}

// NoOperation is the argument of a caller that holds no share of the gate. Its methods only wait.
var NoOperation *Operation

// Begin waits for a running export, and returns an operation with a context that ends with it. It
// fails if the meeting has left this node. The caller must not be in an operation already.
func (g *Gate) Begin(ctx context.Context) (_ context.Context, _ *Operation, ok bool) {
	op := &Operation{gate: g}
	if ctx, op.cancel = context.WithCancel(ctx); !op.enter() {
		return nil, nil, false
	}
	return ctx, op, true
}

// enter takes a share of the gate. If the meeting has left this node, it cancels the operation's
// context, which keeps the operation from reaching the SFU or the database.
func (op *Operation) enter() bool {
	op.inside = op.gate.shares.Acquire(context.Background(), 1) == nil
	if op.gate.departed.Load() {
		op.End()
	}
	return op.inside
}

// End returns the share, and cancels the operation's context.
func (op *Operation) End() {
	op.cancel()
	if op.inside {
		op.inside = false
		op.gate.shares.Release(1)
	}
}

// Yield calls wait. If that takes longer than [YieldDelay], checkpoints of the meeting are taken
// without waiting for the operation, and may show it half done. A Media or Endpoint calls it around
// a wait for another node.
func (op *Operation) Yield(wait func()) { op.yieldAfter(YieldDelay, wait) }

// YieldNow is Yield without the delay. It surrounds waits for clients, the database or the connector.
func (op *Operation) YieldNow(wait func()) { op.yieldAfter(0, wait) }

// yieldAfter calls wait, and lets exports run from the delay until wait returns. The operation must
// be safe to repeat at that point, because the client sends its request again after a takeover.
func (op *Operation) yieldAfter(delay time.Duration, wait func()) {
	if op == NoOperation || !op.inside {
		wait()
		return
	}
	op.inside = false
	release := func() { op.gate.shares.Release(1) }
	if delay == 0 {
		release()
		wait()
		op.enter()
		return
	}
	timer := time.AfterFunc(delay, release)
	wait()
	if op.inside = timer.Stop(); !op.inside {
		op.enter()
	}
}

// CallOutside calls f, which may wait for the database or another process, without blocking
// exports.
func (op *Operation) CallOutside(ctx context.Context, f func() error) (err error) {
	if err := ctx.Err(); err != nil {
		return err
	}
	op.YieldNow(func() { err = f() })
	return err
}

// Acquire takes a semaphore whose holder may have yielded, and would then wait for an export that
// waits for the caller.
func (op *Operation) Acquire(ctx context.Context, semaphore chan<- struct{}) (err error) {
	select {
	case semaphore <- struct{}{}:
		return nil
	default:
	}
	op.Yield(func() {
		select {
		case semaphore <- struct{}{}:
		case <-ctx.Done():
			err = ctx.Err()
		}
	})
	return err
}
