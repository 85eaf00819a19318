package spaces

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/feature/messaging/hub"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
)

// serverConfig lifts the limits on one account and one address, which all load comes from.
const serverConfig = "max_connections_per_source = 0\n[messaging]\nwrites_per_second = 100000\n"

// run is one server with its users.
type run struct {
	*Command
	lab    *messaginglab.Lab
	users  []*messaging.Client
	result *result
}

func measure(ctx context.Context, c *Command, progress func(string, ...any)) (_ *result, err error) {
	startCtx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	lab, err := messaginglab.Launch(startCtx, c.Server, serverConfig)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, lab.Close()) }()
	r := &run{Command: c, lab: lab, result: &result{Machine: proc.Here(), Clients: c.Clients, Messages: c.Messages, Spaces: c.Spaces}}
	for i := range max(2, (c.Clients+hub.MaxSubscriptions-1)/hub.MaxSubscriptions) {
		user, err := lab.SignUp(ctx, fmt.Sprint("User", i))
		if err != nil {
			return nil, err
		}
		r.users = append(r.users, user)
	}
	progress("measuring delivery")
	if err := r.measureDelivery(ctx); err != nil {
		return nil, err
	}
	progress("measuring sends")
	history, err := r.measureSends(ctx)
	if err != nil {
		return nil, err
	}
	progress("measuring opening a space")
	if err := r.measureOpening(ctx, history[0], history[1]); err != nil {
		return nil, err
	}
	progress("measuring search")
	return r.result, r.measureSearch(ctx, history)
}

// forEach calls f for 0 to n-1 on some goroutines, and stops at the first error.
func forEach(ctx context.Context, n, workers int, f func(ctx context.Context, i int) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var next atomic.Int64
	var running sync.WaitGroup
	for range workers {
		running.Go(func() {
			for i := int(next.Add(1)) - 1; i < n && ctx.Err() == nil; i = int(next.Add(1)) - 1 {
				if err := f(ctx, i); err != nil {
					cancel(err)
				}
			}
		})
	}
	running.Wait()
	return context.Cause(ctx)
}
