package rtpleg

import (
	"net/netip"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// A batch has the same effect with a ring, where the kernel offers one, and without.
func TestSendBatch(t *testing.T) {
	r := newRig(t)
	for _, b := range []*sendBatch{&r.engine.clock.workers[0].sends, {}} {
		p, hadRing := r.newPhone("127.0.0.1"), b.rings != nil
		t.Log("io_uring:", hadRing)
		for round := range byte(100) { // the rings wrap
			s, failed := must.Get(openSocket(netip.AddrPortFrom(loopback, 0)))(t), 0
			for i, to := range []netip.AddrPort{p.addr, netip.AddrPortFrom(loopback, 0), p.addr} {
				if !b.send(s, []byte{round, byte(i)}, to) {
					failed++
				}
			}
			s.close() // as when a call ends during a tick
			failed += b.flush()
			if got := string(p.receive()) + string(p.receive()); got != string([]byte{round, 0, round, 2}) || failed != 1 || s.retained.Load() != -1 {
				t.Fatalf("round %d: received %q, %d failed, %d references", round, got, failed, s.retained.Load()+1)
			}
		}
		if hadRing && b.rings == nil {
			t.Error("the ring was given up")
		}
	}
}
