package upgrade

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"
)

// Concurrency is how many meetings are exported, imported or activated at a time. Each mostly waits
// for the media threads.
const Concurrency = 16

// Predecessor is the process that this one replaces.
type Predecessor struct {
	// Settings are those of the predecessor's Inheritance.
	Settings map[string]string
	// State is what can change during the hand-over, as of the latest step. Only Handler.Perform may read it.
	State map[string]string

	process *Process
	channel *channel
}

// Handler performs the successor's part of a hand-over. An error ends the hand-over.
type Handler interface {
	// Load reads one checkpoint of a step. Calls are concurrent, and precede that step's Perform.
	Load(ctx context.Context, step Step, checkpoint []byte) error
	// Perform performs a step, and returns warnings for the operator.
	Perform(ctx context.Context, step Step) (warnings []string, err error)
}

// Follow reports that this process is ready, and performs the predecessor's steps until the last.
// Once it has the meetings, it no longer depends on the predecessor. After an error the caller must
// exit; Main passes its error on to the predecessor.
func (p *Predecessor) Follow(ctx context.Context, version string, h Handler) error {
	defer context.AfterFunc(ctx, func() { _ = p.channel.conn.SetReadDeadline(time.Unix(1, 0)) })()
	var step Step
	for done := (message{Kind: kindDone, Text: version}); ; {
		_ = p.channel.send(done, nil) // the next read fails too
		next, err := p.loadCheckpoints(ctx, h)
		if alone, ok := stepsWithoutPredecessor[step]; err != nil && ok && ctx.Err() == nil {
			next, err = alone, nil
		}
		if err != nil {
			return err
		}
		step, done = next, message{Kind: kindDone}
		if done.Warnings, err = h.Perform(ctx, step); err != nil {
			return err
		}
		if step == Finish {
			p.process.Sockets.closeUnused()
			p.process.predecessor.Store(nil)
			_ = p.channel.send(done, nil) // this process serves, whatever became of the other
			return p.channel.conn.Close()
		}
	}
}

// stepsWithoutPredecessor maps a step to the one that follows it if the predecessor is gone.
var stepsWithoutPredecessor = map[Step]Step{Activate: Serve, Serve: Finish}

// loadCheckpoints passes checkpoints to the handler until a step is requested.
func (p *Predecessor) loadCheckpoints(ctx context.Context, h Handler) (Step, error) {
	var loading errgroup.Group
	loading.SetLimit(Concurrency)
	for {
		m, _, err := p.channel.receive()
		if err != nil {
			_ = loading.Wait() // the lost predecessor is the cause to report
			return "", fmt.Errorf("read from the previous process: %w", err)
		}
		if m.Kind != kindCheckpoint {
			p.State = m.State
			return Step(m.Kind), loading.Wait()
		}
		loading.Go(func() error { return h.Load(ctx, Step(m.Text), m.payload) })
	}
}
