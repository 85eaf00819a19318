package sfu

import (
	"net/netip"

	"github.com/sotto-edge/sotto/internal/net/tunnel"
	"github.com/sotto-edge/sotto/internal/net/udp"
)

// Carry sets the opener of the tunnels through which datagrams leave by a way. It needs Config.Beside.
func (n *Node) Carry(w udp.Way, opener tunnel.Opener) { n.carriers[w].Store(&opener) }

// Deliver takes a datagram that came by another way than the socket, as if it had come from p.Remote; it copies it. Answers go to the
// tunnels of p.Way. It returns false if the datagram is dropped. From a path without a session, it takes only STUN, and at a low
// rate. Any goroutine may call it, with Config.Beside.
func (n *Node) Deliver(p udp.Path, b []byte) bool {
	d := udp.Datagram{Data: b, Path: p}
	if s := n.places.findTunneled(&p); s != nil {
		return s.deliver(&d)
	}
	return n.unknownPaths.deliver(n.shards[0], &d) // it passes a connectivity check on to its session's shard
}

// shardOutput is a shard's transport.Output for all ways. It belongs to the shard's thread.
type shardOutput struct {
	*udp.Socket
	shard    *shard
	senders  *udp.Senders
	reserved []byte

	tunnels [udp.Ways]map[netip.AddrPort]*openTunnel // to the addresses of the shard's sessions
	last    *openTunnel                              // a subscriber's packets come together
	pending []*openTunnel                            // that need a Flush

	packets, deferredWrites uint64
}

type openTunnel struct {
	tunnel.Tunnel
	path    udp.Path
	pending bool
}

func newShardOutput(s *shard) *shardOutput {
	o := &shardOutput{Socket: s.sock, shard: s, senders: udp.NewSenders(s.sock)}
	for way := range o.tunnels {
		o.tunnels[way] = map[netip.AddrPort]*openTunnel{}
	}
	return o
}

// Reserve implements transport.Output.
func (o *shardOutput) Reserve(n int) []byte {
	o.reserved = o.Socket.Reserve(n)
	return o.reserved
}

// Commit implements transport.Output.
func (o *shardOutput) Commit(n int, p udp.Path) { o.commit(n, p, false) }

// CommitVideo is Commit for a packet that a slow stream drops first.
func (o *shardOutput) CommitVideo(n int, p udp.Path) { o.commit(n, p, true) }

func (o *shardOutput) commit(n int, p udp.Path, isVideo bool) {
	if p.Way == udp.Wire || n == 0 {
		o.Socket.Commit(n, p)
		return
	}
	o.Socket.Commit(0, p)
	b, t := o.reserved[:n], o.last
	if t == nil || t.path != p {
		t = o.tunnels[p.Way][p.Remote]
	}
	if t == nil || t.path != p || !t.Send(b, isVideo) {
		if t = o.openTunnel(p); t == nil || !t.Send(b, isVideo) {
			return
		}
	}
	if o.last = t; !t.pending {
		t.pending, o.pending = true, append(o.pending, t)
	}
}

// PassToShard implements forward.TrunkOutput.
func (o *shardOutput) PassToShard(index int, d *udp.Datagram) bool {
	shards := o.shard.node.shards
	if index < len(shards) {
		shards[index].deliver(d) // a loss is counted
	}
	return index < len(shards)
}

// openTunnel keeps the tunnel only for a session's address, because nothing would remove a stranger's.
func (o *shardOutput) openTunnel(p udp.Path) *openTunnel {
	n := o.shard.node
	opener := n.carriers[p.Way].Load()
	if opener == nil {
		return nil
	}
	t := &openTunnel{Tunnel: (*opener).OpenTunnel(p, o.senders), path: p}
	if t.Tunnel == nil {
		return nil
	}
	if n.places.findTunneled(&p) == o.shard {
		o.tunnels[p.Way][p.Remote] = t
	}
	return t
}

// forgetTunnel drops the tunnel to an address that is no longer the shard's.
func (o *shardOutput) forgetTunnel(p udp.Path) {
	delete(o.tunnels[p.Way], p.Remote)
	o.last = nil
}

// flushRound sends all that is queued. It writes each stream once.
func (o *shardOutput) flushRound() {
	if o.Flush(); len(o.pending) == 0 {
		return
	}
	for _, t := range o.pending {
		w := t.Flush()
		if t.pending, o.packets = false, o.packets+w.Datagrams; w.Deferred {
			o.deferredWrites++
		}
		o.shard.tunneledBytes.Add(w.Bytes + frameOverhead*w.Datagrams)
	}
	o.senders.Flush()
	o.pending = emptyList(o.pending)
}
