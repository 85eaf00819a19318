package clienttest

import (
	"maps"
	"net/netip"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// doorkeeper writes down who is no stranger.
type doorkeeper struct {
	mu     sync.Mutex
	inside map[netip.AddrPort]bool
}

func (d *doorkeeper) Admit(a netip.AddrPort) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.inside[a] = true
}

func (d *doorkeeper) Forget(a netip.AddrPort) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.inside, a)
}

func (d *doorkeeper) count() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.inside)
}

// newcomers counts those who were not there before: of an address that is not used any more it hears, too.
func (d *doorkeeper) newcomers(before map[netip.AddrPort]bool) (n int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for a := range d.inside {
		if !before[a] {
			n++
		}
	}
	return n
}

// A guard of the media port has heard of a client when that is connected, of those who were there before it, and of their end.
func TestGuardHears(t *testing.T) {
	m := newMeeting(t)
	first := m.join("Ann", publish(microphone))
	d := &doorkeeper{inside: map[netip.AddrPort]bool{}}
	m.node.Guard(d)
	if n := d.count(); n == 0 {
		t.Error("who was there before is a stranger")
	}
	d.mu.Lock()
	before := maps.Clone(d.inside)
	d.mu.Unlock()
	second := m.join("Bob", auto)
	if d.newcomers(before) == 0 {
		t.Error("who is connected is a stranger")
	}
	for _, c := range []*member{first, second} {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	}
	must.WaitFor(t, "all forgotten", func() bool { n := d.count(); return n == 0 })
}
