package sfu

import (
	"net/netip"

	"github.com/sotto-edge/sotto/internal/net/udp"
)

// Guard keeps strangers from the media port. It hears of every address from which a session's client has sent an authenticated check,
// before that is answered, and of its end. The threads that forward media call it: it must not wait for anybody.
type Guard interface {
	Admit(client netip.AddrPort)
	Forget(client netip.AddrPort)
}

// nobodyAtTheDoor lets everybody in.
type nobodyAtTheDoor struct{}

func (nobodyAtTheDoor) Admit(netip.AddrPort)  {}
func (nobodyAtTheDoor) Forget(netip.AddrPort) {}

// Guard tells g who is no stranger, now and from now on.
func (n *Node) Guard(g Guard) {
	d := &n.places
	d.mu.Lock()
	defer d.mu.Unlock()
	d.guard = g
	for a := range d.rows[udp.Wire] {
		g.Admit(a)
	}
	for _, a := range d.trunks {
		g.Admit(a)
	}
}
