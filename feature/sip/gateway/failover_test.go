package gateway

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/store"
)

func TestLeaseExpiresOnlyWhileObserved(t *testing.T) {
	var w leaseWatch
	now := time.Unix(1e9, 0)
	lease := store.Lease{Owner: "a", RenewedAt: now.Add(-time.Hour), State: store.LeaseReady} // its clock is behind
	expect := func(step string, after time.Duration, expired bool) {
		t.Helper()
		now = now.Add(after)
		if w.observe([]store.Lease{lease}, now); w.isExpired(w.others["a"]) != expired || w.hasReadyPeer() == expired {
			t.Errorf("%s: want expired = %v", step, expired)
		}
	}
	expect("first seen", 0, false)
	expect("after a stall", time.Minute, false)
	expect("unchanged", leaseTimeout/2, false)
	expect("unchanged for the timeout", leaseTimeout/2, true)
	lease.RenewedAt = lease.RenewedAt.Add(time.Second)
	expect("renewed", syncInterval, false)
	lease.State = store.LeaseReleased
	expect("released", syncInterval, true)
}
