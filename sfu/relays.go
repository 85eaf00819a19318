package sfu

import (
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// RelayNode is the TURN server of another node of the cluster.
type RelayNode struct {
	Addrs               []netip.Addr // from which its relayed packets may arrive
	FirstPort, LastPort uint16
}

// ClusterRelays tells a Node about the TURN servers of the other nodes, so that relayed clients
// survive the loss of one.
type ClusterRelays struct {
	Node  *Node
	Peers []RelayNode
}

// Apply replaces the node's list of peers, which must not be changed afterwards.
func (r ClusterRelays) Apply() { r.Node.lookup.relays.peers.Store(&r.Peers) }

// Avoid moves the node's sessions away from the peers, which have been lost. It restarts ICE for
// clients that have no other usable pair.
func (r ClusterRelays) Avoid() {
	var lost transport.LostRelay
	for _, peer := range r.Peers {
		lost = append(lost, peer.Addrs...)
	}
	r.Node.mu.Lock()
	conferences := slices.Collect(maps.Values(r.Node.conferences))
	r.Node.mu.Unlock()
	for _, c := range conferences {
		avoidRelay(lost, c)
	}
}

func avoidRelay(lost transport.LostRelay, c *conference) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.away {
		return
	}
	var stranded []*endpoint
	_ = c.shards(func(_ *shard, es []*endpoint, now mono.Time) error { // only a shard that has ended fails
		for _, e := range es {
			if transport.Settled(e.transport.session) && !lost.Avoid(e.transport.session, now) && !e.negotiation.clientOffers {
				stranded = append(stranded, e)
			}
		}
		return nil
	})
	for _, e := range stranded {
		e.negotiation.requestICERestart()
		e.sendOffer()
	}
}

// relayTable implements transport.RelayLocator.
type relayTable struct {
	peers atomic.Pointer[[]RelayNode] // nil outside a cluster with TURN
}

func (t *relayTable) IsRelayed(addr netip.AddrPort, local bool) bool {
	peers := t.peers.Load()
	return peers != nil && (local || slices.ContainsFunc(*peers, func(n RelayNode) bool {
		return n.FirstPort <= addr.Port() && addr.Port() <= n.LastPort && slices.Contains(n.Addrs, addr.Addr())
	}))
}

// findRelay returns the addresses of the node with the candidates origin that are not among own.
func (t *relayTable) findRelay(origin, own []netip.AddrPort) (relay transport.LostRelay) {
	for _, a := range origin {
		if !slices.ContainsFunc(own, func(o netip.AddrPort) bool { return o.Addr() == a.Addr() }) {
			relay = append(relay, a.Addr())
		}
	}
	if peers := t.peers.Load(); peers != nil {
		for _, n := range *peers {
			if slices.ContainsFunc(n.Addrs, func(a netip.Addr) bool { return slices.Contains(relay, a) }) {
				return append(relay, n.Addrs...)
			}
		}
	}
	return relay
}
