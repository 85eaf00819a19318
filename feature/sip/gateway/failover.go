package gateway

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	syncInterval    = 500 * time.Millisecond
	minSyncInterval = 100 * time.Millisecond // changes within it share one transaction
	syncTimeout     = 2 * time.Second
	// leaseTimeout is how long another gateway's lease must be seen unchanged before its calls are
	// claimed. It is measured on the local clock, so the gateways' clocks need not agree.
	leaseTimeout = 3 * time.Second
	// refreshInterval bounds the age of the packet counts in a checkpoint.
	refreshInterval = 10 * time.Second
	// claimBatch spreads the calls of a failed gateway over the others, and over time.
	claimBatch = 20
	// handoverTimeout is how long a stopping gateway waits for others to claim its calls.
	handoverTimeout = 4 * time.Second
)

// Endings of calls that continue in another process. Neither sends BYE.
var (
	endingMoved     = &ending{by: byGateway, reason: "moved to another gateway", abandon: true}
	endingSuspended = &ending{by: byGateway, reason: "suspended for a restart", abandon: true}
)

// failover saves the checkpoints of this gateway's calls under a lease, and takes over the calls of
// gateways whose lease has expired. The database alone decides which gateway owns a call. Only wake
// and awaitSync may be called outside the goroutine of run.
type failover struct {
	g       *Gateway
	woken   chan struct{}
	synced  atomic.Pointer[chan struct{}] // closed by the next successful sync
	savedAt map[*call]time.Time
	leases  leaseWatch
	failing bool

	isConnected func() bool // to the appliance
}

func newFailover(g *Gateway) *failover {
	f := &failover{g: g, woken: make(chan struct{}, 1), isConnected: g.cfg.Link.Connected}
	f.synced.Store(new(make(chan struct{})))
	return f
}

// wake asks for an early sync.
func (f *failover) wake() {
	select {
	case f.woken <- struct{}{}:
	default:
	}
}

// awaitSync returns true once the database has confirmed that this gateway owns a call, and false
// when the call ends.
func (f *failover) awaitSync(c *call) bool {
	for range 3 { // the first may have read the database already, and a loss takes two to establish
		select {
		case <-*f.synced.Load():
		case <-c.ctx.Done():
		}
	}
	return c.ctx.Err() == nil
}

// run syncs until the context ends.
func (f *failover) run(ctx context.Context) {
	for ctx.Err() == nil {
		state, _ := f.measureCapacity()
		if f.hasSuccessor() && isCutOff(f.g.calls.list()) {
			state = store.LeaseReleased
		}
		if f.sync(state) && state != store.LeaseReleased {
			f.claimCalls()
		}
		next := time.After(syncInterval)
		select {
		case <-ctx.Done():
		case <-next:
		case <-f.woken:
			run.Sleep(ctx, minSyncInterval)
		}
	}
}

// sync renews the lease, saves the changed calls and ends those that another gateway has claimed. It
// reports whether it succeeded.
func (f *failover) sync(state string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), syncTimeout)
	defer cancel()
	calls := slices.DeleteFunc(f.g.calls.list(), func(c *call) bool { return !c.isAnswered() })
	now := time.Now()
	err := f.saveCheckpoints(ctx, now, state, calls)
	claimable := f.g.cfg.Store.Shared() // by another gateway
	var others []store.Lease
	var owned []string
	if err == nil {
		others, owned, err = f.g.cfg.Store.ReadLeases(ctx, claimable)
	}
	if err != nil {
		f.g.counters.checkpointFailures.Add(1)
		if !f.failing {
			f.g.log.Warn("sip: saving checkpoints failed; calls continue, but may not survive this gateway", "error", err)
		}
		// The other gateways may have lost the database too.
		f.failing, f.savedAt, f.leases = true, nil, leaseWatch{}
		return false
	}
	f.failing = false
	f.leases.observe(others, time.Now())
	slices.Sort(owned)
	for _, c := range calls {
		if _, ok := slices.BinarySearch(owned, c.id); ok || !claimable {
			continue
		}
		if c.describe().Emergency && f.g.cfg.Store.Peers.HasEnded(ctx, c.id) {
			continue // another gateway claimed it during an outage, and could not resume it
		}
		if f.savedAt[c].Equal(now) {
			c.end(endingMoved) // no effect on a call whose CDR has replaced its checkpoint
		} else {
			c.markChanged() // a failover of the database may have lost the checkpoint
		}
	}
	close(*f.synced.Swap(new(make(chan struct{}))))
	return true
}

func (f *failover) saveCheckpoints(ctx context.Context, now time.Time, state string, calls []*call) error {
	savedAt := make(map[*call]time.Time, len(calls))
	var changed []store.Checkpoint
	for _, c := range calls {
		if savedAt[c] = f.savedAt[c]; c.changed.Swap(false) || now.Sub(savedAt[c]) > refreshInterval {
			checkpoint, err := c.encodeCheckpoint()
			if err != nil {
				return err
			}
			changed, savedAt[c] = append(changed, checkpoint), now
		}
	}
	if f.savedAt = savedAt; len(calls) == 0 && !f.g.cfg.Store.Shared() {
		return nil // an idle gateway does not write to its disk
	}
	return f.g.cfg.Store.RenewLease(ctx, now, state, changed)
}

// measureCapacity returns the state of this gateway's lease, and how many calls it can take over at
// once besides emergency calls.
func (f *failover) measureCapacity() (state string, limit int) {
	if !f.isConnected() {
		return store.LeaseBusy, 0
	}
	if free := f.g.calls.countFree(); free > 0 {
		return store.LeaseReady, min(claimBatch, free)
	}
	return store.LeaseFull, 0
}

// hasSuccessor reports whether another gateway would take over one of this gateway's calls.
func (f *failover) hasSuccessor() bool {
	return f.g.cfg.Store.Shared() && f.leases.hasPeerFor(f.g.calls.list())
}

func (f *failover) claimCalls() {
	for _, w := range f.leases.others {
		f.adoptCalls(f.claimBatchOf(w), w.RenewedAt)
	}
}

// claimBatchOf claims the next calls of a lease, if it has expired.
func (f *failover) claimBatchOf(w watchedLease) (claimed []store.Checkpoint) {
	state, limit := f.measureCapacity()
	// The lock on the data directory shows that other owners of an SQLite database have exited.
	if state == store.LeaseBusy || f.g.cfg.Store.Shared() && (!f.leases.isExpired(w) || f.g.cfg.Store.Peers.MayBeCutOff(w.Lease)) {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), syncTimeout)
	defer cancel()
	// The lease of a new owner must be stored before its calls are, or a crash would strand them.
	err := f.g.cfg.Store.RenewLease(ctx, time.Now(), state, nil)
	if err == nil {
		claimed, err = f.g.cfg.Store.ClaimCheckpoints(ctx, w.Lease, limit)
	}
	if err != nil {
		f.g.log.Warn("sip: claiming calls failed", "error", err)
	}
	return claimed
}

// handOver offers the calls of a stopping gateway to the others, and carries them until they are
// claimed. If restarting is set, it leaves the unclaimed ones to the next process.
func (f *failover) handOver(restarting bool) {
	if !restarting && !f.hasSuccessor() {
		return
	}
	f.savedAt = nil // so that the packet counts are current
	for deadline := time.Now().Add(handoverTimeout); ; <-time.After(minSyncInterval) {
		if !f.sync(store.LeaseReleased) {
			return
		}
		if len(f.savedAt) == 0 || !f.hasSuccessor() || time.Now().After(deadline) {
			break
		}
	}
	if restarting {
		for c := range f.savedAt {
			c.end(endingSuspended)
		}
	}
}

// leaseWatch tracks for how long the leases of the other gateways have been unchanged. The zero value
// has seen none.
type leaseWatch struct {
	others     map[string]watchedLease
	observedAt time.Time
}

type watchedLease struct {
	store.Lease
	since time.Time
}

// observe replaces the leases. After a pause in the observations their timeouts start again, because
// the cause of the pause may have stalled the other gateways too.
func (w *leaseWatch) observe(leases []store.Lease, now time.Time) {
	previous, stalled := w.others, now.Sub(w.observedAt) > syncTimeout
	w.others, w.observedAt = make(map[string]watchedLease, len(leases)), now
	for _, l := range leases {
		since := now
		if known, ok := previous[l.Owner]; ok && !stalled && known.RenewedAt.Equal(l.RenewedAt) {
			since = known.since
		}
		w.others[l.Owner] = watchedLease{l, since}
	}
}

func (w *leaseWatch) isExpired(l watchedLease) bool {
	return l.State == store.LeaseReleased || w.observedAt.Sub(l.since) >= leaseTimeout
}

// hasPeerFor reports whether a live gateway would take over one of the calls.
func (w *leaseWatch) hasPeerFor(calls []*call) bool {
	hasEmergency := slices.ContainsFunc(calls, func(c *call) bool { return c.isEmergency() && c.isAnswered() })
	for _, l := range w.others {
		if (l.State == store.LeaseReady || l.State == store.LeaseFull && hasEmergency) && !w.isExpired(l) {
			return true
		}
	}
	return false
}
