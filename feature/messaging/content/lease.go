package content

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// yieldAfter is how long deliveries may only fail before another process gets a turn.
	yieldAfter     = 15 * time.Second
	claimTimeout   = 5 * time.Second
	releaseTimeout = time.Second
)

// followWithLease delivers changes, and runs maintain unless it is nil, whenever this process has the
// feed's lease.
func (f *feedReader) followWithLease(ctx context.Context, maintain func(context.Context) error) error {
	claim := contentlink.Claim{Feed: f.env.Domain + "/" + f.name, Holder: rand.Text()}
	for ; ctx.Err() == nil; run.Sleep(ctx, contentlink.LeaseInterval) {
		if granted, _ := f.claimLease(ctx, claim); !granted { // the appliance or the link logs a failure
			continue
		}
		f.env.Log.Info("feed lease acquired")
		f.failingSince.Store(nil)
		group := run.NewGroup(ctx)
		if f.consume != nil {
			group.Go("hints", f.followHints)
			group.Go("feed", f.deliverRounds)
		}
		if maintain != nil {
			group.Go("maintenance", maintain)
		}
		f.renewLease(group.Context(), claim)
		if err := group.Stop(); err != nil || ctx.Err() != nil {
			releasing, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
			claim.Yield = true
			_, _ = f.claimLease(releasing, claim) // otherwise it expires
			cancel()
			return err
		}
	}
	return nil
}

// renewLease returns when another process has the lease, or the context ends.
func (f *feedReader) renewLease(ctx context.Context, claim contentlink.Claim) {
	for run.Sleep(ctx, contentlink.LeaseInterval) {
		since := f.failingSince.Load()
		claim.Yield = since != nil && time.Since(*since) > yieldAfter
		if granted, err := f.claimLease(ctx, claim); err == nil && !granted {
			f.env.Log.Info("feed lease passed to another process")
			return
		}
	}
}

func (f *feedReader) claimLease(ctx context.Context, claim contentlink.Claim) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, claimTimeout)
	defer cancel()
	return contentlink.ClaimFeed.Call(ctx, f.env.Core, claim)
}
