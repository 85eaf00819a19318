package sfu

import (
	"net/netip"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// rows says whose a remote address is, by each way: the same port of UDP and of TCP may be two clients'.
type rows [udp.Ways]map[netip.AddrPort]*shard

func newRows() (r rows) {
	for way := range r {
		r[way] = make(map[netip.AddrPort]*shard)
	}
	return r
}

// directory says which shard a session is on, and which one's session has shown itself at an address. It is asked when a datagram
// comes to the wrong socket; each shard remembers what it was told until something changes, so that packets meet no lock.
type directory struct {
	changes atomic.Uint64 // of rows
	changed chan struct{} // has one in it after a change

	tunneled sync.Map // the rows again, by udp.Path without Local, for readers that take no lock

	mu       sync.Mutex
	rows     rows
	sessions map[transport.SessionID]*shard
	guard    Guard
	trunks   map[uint32]netip.AddrPort // other nodes' media ports, by the ID of a trunk key
}

func (d *directory) init() {
	d.rows, d.sessions = newRows(), make(map[transport.SessionID]*shard)
	d.trunks = make(map[uint32]netip.AddrPort)
	d.changed, d.guard = make(chan struct{}, 1), nobodyAtTheDoor{}
}

// change is called under the lock.
func (d *directory) change() {
	d.changes.Add(1)
	select {
	case d.changed <- struct{}{}:
	default:
	}
}

// setRow is called under the lock. A nil shard removes the row.
func (d *directory) setRow(a udp.Path, s *shard) {
	if a.Local = (netip.Addr{}); s == nil {
		delete(d.rows[a.Way], a.Remote)
		d.tunneled.Delete(a)
	} else if d.rows[a.Way][a.Remote] = s; a.Way != udp.Wire {
		d.tunneled.Store(a, s)
	}
}

// findTunneled is address for a path that is not the socket's.
func (d *directory) findTunneled(a *udp.Path) *shard {
	found, _ := d.tunneled.Load(udp.Path{Remote: a.Remote, Way: a.Way})
	s, _ := found.(*shard)
	return s
}

// steered returns the rows of the socket's clients.
func (d *directory) steered() []udp.Steered {
	d.mu.Lock()
	defer d.mu.Unlock()
	out := make([]udp.Steered, 0, len(d.rows[udp.Wire]))
	for a, s := range d.rows[udp.Wire] {
		out = append(out, udp.Steered{Remote: a, Index: s.index})
	}
	return out
}

// enter notes where a session is to be. It returns false if it is anywhere already.
func (d *directory) enter(id transport.SessionID, s *shard) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.sessions[id] != nil {
		return false
	}
	d.sessions[id] = s
	return true
}

func (d *directory) remove(id transport.SessionID) {
	d.mu.Lock()
	delete(d.sessions, id)
	d.mu.Unlock()
}

// reassign gives sessions and their remote addresses to another shard.
func (d *directory) reassign(ids []transport.SessionID, paths []udp.Path, to *shard) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, id := range ids {
		d.sessions[id] = to
	}
	for _, a := range paths {
		d.setRow(a, to)
	}
	d.change()
}

func (d *directory) session(id transport.SessionID) *shard {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.sessions[id]
}

func (d *directory) address(a *udp.Path) *shard {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.rows[a.Way][a.Remote]
}

// claim gives the row of a's remote address to s, unless another has it: that one is returned.
func (d *directory) claim(a udp.Path, s *shard) *shard {
	d.mu.Lock()
	defer d.mu.Unlock()
	if owner := d.rows[a.Way][a.Remote]; owner != nil {
		if owner == s {
			return nil
		}
		return owner
	}
	d.setRow(a, s)
	if a.Way == udp.Wire {
		d.guard.Admit(a.Remote)
	}
	d.change()
	return nil
}

func (d *directory) release(a udp.Path, s *shard) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.rows[a.Way][a.Remote] != s {
		return
	}
	d.setRow(a, nil)
	if a.Way == udp.Wire {
		d.guard.Forget(a.Remote)
	}
	d.change()
}

// neighbours implements transport.Neighbours for a shard. It belongs to the shard's thread.
type neighbours struct {
	*shard
	known rows   // what the directory has said of addresses …
	as    uint64 // … when it had changed so often
}

// Claim implements transport.Neighbours.
func (n *neighbours) Claim(a udp.Path) bool {
	owner := n.node.places.claim(a, n.shard)
	if owner == nil {
		return true
	}
	owner.post(func(now mono.Time) { owner.mux.Yield(a, now) })
	return false
}

// Release implements transport.Neighbours.
func (n *neighbours) Release(a udp.Path) {
	n.node.places.release(a, n.shard)
	n.output.forgetTunnel(a)
}

// PassAddress implements transport.Neighbours. Strangers' addresses are not remembered: there is no end of them.
func (n *neighbours) PassAddress(d *udp.Datagram) bool {
	if c := n.node.places.changes.Load(); c != n.as {
		for _, known := range n.known {
			clear(known)
		}
		n.as = c
	}
	known := n.known[d.Path.Way]
	owner := known[d.Path.Remote]
	if owner == nil {
		if owner = n.node.places.address(&d.Path); owner == nil {
			return false
		}
		known[d.Path.Remote] = owner
	}
	return n.pass(owner, d)
}

// PassSession implements transport.Neighbours.
func (n *neighbours) PassSession(id transport.SessionID, d *udp.Datagram) bool {
	return n.pass(n.node.places.session(id), d)
}

func (n *neighbours) pass(owner *shard, d *udp.Datagram) bool {
	if owner == nil || owner == n.shard {
		return false
	}
	owner.deliver(d) // a loss is counted
	return true
}
