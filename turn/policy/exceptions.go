package policy

import (
	"net/netip"
	"time"
)

// Denied reports whether the configuration closes an address, so that not even a media port on it
// may be reached.
func (p *Peers) Denied(a netip.Addr) bool { return p.denied(plain(a)) }

// AllowAllocations lets clients reach the server's own allocations at a denied address, without opening
// any other port. It must be called before the policy is used.
func (p *Peers) AllowAllocations() { p.allocations = true }

// AllowsAllocations reports whether clients may reach the server's own allocations at an address.
func (p *Peers) AllowsAllocations(a netip.Addr) bool { return p.allocations || !p.Denied(a) }

// Refund undoes a successful Take, for a request that turned out to be authentic.
func (s *Strangers) Refund(a netip.Addr, now time.Time) {
	if s.each <= 0 {
		return
	}
	s.bucketOf(a, now).refund()
	s.all.refund()
}

func (b *Bucket) refund() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.have = min(b.burst, b.have+1)
}
