package contentlink

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	// LeaseInterval is the time between two claims of a process.
	LeaseInterval = 2 * time.Second

	leaseLifetime = 4 * LeaseInterval
	leasePrefix   = "content/leases/"
	maxClaimBytes = 1024
)

// Claim asks to be the one process that follows a feed. A lease only avoids repeated work: the
// results are also correct if two processes overlap.
type Claim struct {
	Feed, Holder string
	// Yield lets any other process take the lease.
	Yield bool
}

// ClaimFeed takes or renews a lease, and reports whether the caller has it.
const ClaimFeed Procedure[Claim, bool] = "feed/claim"

func (h *Hub) claimFeed(ctx context.Context, c Claim) (granted bool, err error) {
	if len(c.Feed)+len(c.Holder) > maxClaimBytes {
		return false, wire.Errorf(wire.CodeTooLarge, "the names in a claim exceed %d bytes", maxClaimBytes)
	}
	if h.cfg.Peers == nil && h.Stats().Processes <= 1 {
		return true, nil
	}
	err = h.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		var current Claim
		held, err := sharedstate.Get(tx, leasePrefix+c.Feed, time.Now(), &current)
		if granted = !held || current.Yield || current.Holder == c.Holder; err != nil || !granted {
			return err
		}
		return sharedstate.Put(tx, leasePrefix+c.Feed, c, time.Now().Add(leaseLifetime))
	})
	return granted, err
}
