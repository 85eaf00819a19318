package srtp

import (
	"errors"
	"testing"
)

// grant sets a limit as a lease would.
func grant(s *Stream, limit uint64) { s.limit, s.pendingLimit = limit, limit }

// holder seals the next SRTP packets of one stream and as many SRTCP packets, and counts the successes.
type holder struct {
	t    *testing.T
	c    *Context
	next uint64
}

func (h *holder) seal(n int) (sealed [2]int) {
	h.t.Helper()
	s, err := h.c.Stream(5, h.next-1)
	if err != nil {
		h.t.Fatal(err)
	}
	for range n {
		_, packet := h.c.SealRTP(s, h.next, header(5, h.next), nil)
		_, control := h.c.SealRTCP(nil, compound(1, 8))
		h.next++
		for i, err := range []error{packet, control} {
			if err == nil {
				sealed[i]++
			} else if !errors.Is(err, ErrLease) {
				h.t.Fatal(err)
			}
		}
		if packet != nil && !s.Spent() {
			h.t.Fatal("refused with something left")
		}
	}
	return sealed
}

// both is n SRTP packets and n SRTCP packets.
func both(n int) [2]int { return [2]int{n, n} }

// A lease allows exactly n indices. An unacknowledged checkpoint does not extend it, and an
// acknowledged one does, however many packets were refused in between.
func TestLease(t *testing.T) {
	h := &holder{t: t, c: newTestContext(t, AEADAES128GCM, Sender), next: 20_000}
	h.seal(7)
	for i, step := range []struct {
		do   func()
		want [2]int
	}{
		{func() {}, both(50)},
		{func() { h.c.Lease(20) }, both(20)},
		{func() { h.c.Lease(20) }, both(0)},
		{func() { h.c.Renew() }, [2]int{0, 20}}, // refused packet indices count as used; refused SRTCP indices do not
		{func() { h.c.Lease(20); h.c.Renew() }, both(20)},
		{func() { h.c.Release() }, both(50)},
		{func() { h.c.Lease(30); h.c.Renew() }, both(30)},
		{func() { h.c.Lease(0) }, both(0)},
		{func() { h.c.Renew(); h.c.Release(); h.c.Lease(20) }, both(0)}, // stopped permanently
	} {
		step.do()
		if got := h.seal(50); got != step.want {
			t.Fatalf("step %d: %v sealed, want %v", i, got, step.want)
		}
	}
}

// The lease of a stream that starts after the checkpoint counts from its first packet index.
func TestLeaseOfANewStream(t *testing.T) {
	h := &holder{t: t, c: newTestContext(t, AEADAES128GCM, Sender), next: 30_000}
	h.c.Lease(20)
	if got := h.seal(50); got != both(20) {
		t.Fatalf("%v sealed", got)
	}
}

// So does the lease of a stream that exists at the checkpoint but has sent nothing.
func TestLeaseOfAnUnusedStream(t *testing.T) {
	h := &holder{t: t, c: newTestContext(t, AEADAES128GCM, Sender), next: 30_000}
	h.seal(0)
	h.c.Lease(20)
	if got := h.seal(50); got != both(20) {
		t.Fatalf("%v sealed", got)
	}
}

// So does the lease of a restored stream that has sent nothing, with or without a saved limit.
func TestLeaseOfARestoredUnusedStream(t *testing.T) {
	for name, x := range map[string]struct {
		before, after func(*Context)
	}{
		"copied":         {func(*Context) {}, func(c *Context) { c.Lease(20) }},
		"copied, taken":  {func(*Context) {}, func(c *Context) { c.Lease(20); c.Renew() }},
		"leased":         {func(c *Context) { c.Lease(20) }, func(*Context) {}},
		"leased, copied": {func(c *Context) { c.Lease(20) }, func(c *Context) { c.Lease(20) }},
		"struck, copied": {func(c *Context) { c.Lease(20) }, func(c *Context) { c.Release(); c.Lease(20) }},
	} {
		t.Run(name, func(t *testing.T) {
			h := &holder{t: t, c: newTestContext(t, AEADAES128GCM, Sender), next: 30_000}
			h.seal(0)
			x.before(h.c)
			h.c = restore(t, h.c.AppendState(nil), 0)
			x.after(h.c)
			if got := h.seal(50); got != both(20) {
				t.Fatalf("%v sealed", got)
			}
			h.c.Lease(20)
			h.c.Renew()
			if got := h.seal(50); got != both(20) {
				t.Fatalf("%v sealed under the next lease", got)
			}
		})
	}
}

// Indices that the owner skips after the checkpoint use up the lease, because the successor does
// not know about them.
func TestLeaseOfAnUnusedStreamThatMovesOn(t *testing.T) {
	h := &holder{t: t, c: newTestContext(t, AEADAES128GCM, Sender), next: 30_000}
	h.seal(0)
	h.c.Lease(20)
	h.next += 5
	if got := h.seal(50); got != [2]int{15, 20} {
		t.Fatalf("%v sealed", got)
	}
}

// After Lease(0) the owner seals nothing, and the successor starts with the very next index.
func TestGivenAway(t *testing.T) {
	h := &holder{t: t, c: newTestContext(t, AEADAES128GCM, Sender), next: 1}
	h.c.Lease(0)
	if got := h.seal(5); got != both(0) {
		t.Fatalf("%v sealed", got)
	}
	h = &holder{t: t, c: restore(t, h.c.AppendState(nil), 0), next: 1}
	if got := h.seal(5); got != both(5) {
		t.Fatalf("%v sealed by the next one", got)
	}
}
