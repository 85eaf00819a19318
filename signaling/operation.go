package signaling

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// An operation changes the SFU, then the room, then the reply cache. A checkpoint must contain all
// of that or none, so operations share the room's gate, and an export takes all of it. The gate is
// first come, first served: neither side starves.
//
// Changes that start in the room need no operation. If a checkpoint has the end of a session but
// still its endpoint, Standby.Activate closes the endpoint.
type operation struct {
	room   *room
	cancel context.CancelFunc
	inside bool // it holds its share of the gate
}

const (
	// gateSize is the weight of an export; that of an operation is 1.
	gateSize = 1 << 30
	// yieldDelay is how long an export waits for an operation that is in Yield.
	yieldDelay = 250 * time.Millisecond
)

type operationKey struct{}

// beginOperation waits for a running export. It fails if the meeting has left this node. The caller
// must not be in an operation already.
func (r *room) beginOperation(ctx context.Context) (_ context.Context, end func(), _ *wire.Error) {
	op := &operation{room: r}
	if ctx, op.cancel = context.WithCancel(ctx); !op.enter() {
		return nil, nil, refuseMoved()
	}
	return context.WithValue(ctx, operationKey{}, op), op.end, nil
}

// enter takes a share of the gate. If the meeting has left this node, it cancels the operation's
// context, which keeps the operation from reaching the SFU or the database.
func (op *operation) enter() bool {
	op.inside = op.room.gate.Acquire(context.Background(), 1) == nil
	if op.room.departed.Load() {
		op.end()
	}
	return op.inside
}

func (op *operation) end() {
	op.cancel()
	if op.inside {
		op.inside = false
		op.room.gate.Release(1)
	}
}

// Yield calls wait. If that takes longer than 250 ms, checkpoints of the meeting are taken without
// waiting for the request that ctx belongs to, and may show it half done. A Media or Endpoint calls
// it around a wait for another node, on the goroutine of the request.
func Yield(ctx context.Context, wait func()) { yieldAfter(ctx, yieldDelay, wait) }

// yieldAfter calls wait, and lets exports run from the delay until wait returns. With no delay it
// surrounds waits for clients, the database or the connector. The operation must be safe to repeat
// at that point, because the client sends its request again after a takeover.
func yieldAfter(ctx context.Context, delay time.Duration, wait func()) {
	op, _ := ctx.Value(operationKey{}).(*operation)
	if op == nil || !op.inside {
		wait()
		return
	}
	op.inside = false
	release := func() { op.room.gate.Release(1) }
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

// callOutside calls f, which may wait for the database or another process, without blocking
// exports.
func callOutside(ctx context.Context, f func() error) (err error) {
	if err := ctx.Err(); err != nil {
		return err
	}
	yieldAfter(ctx, 0, func() { err = f() })
	return err
}

// acquire takes a semaphore whose holder may have yielded, and would then wait for an export that
// waits for the caller.
func acquire(ctx context.Context, semaphore chan<- struct{}) (err error) {
	select {
	case semaphore <- struct{}{}:
		return nil
	default:
	}
	Yield(ctx, func() {
		select {
		case semaphore <- struct{}{}:
		case <-ctx.Done():
			err = ctx.Err()
		}
	})
	return err
}
