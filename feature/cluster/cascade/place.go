package cascade

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/sfu"
)

const (
	// A node whose media threads are busier than busyCPU, or that is overloaded, counts as full for a
	// meeting that has at least busyEndpoints there. A smaller meeting would gain less than its trunks cost.
	busyCPU       = 0.9
	busyEndpoints = 25
	// failurePenalty is how long a lost edge gets no endpoints. Gossip may still show it as alive.
	failurePenalty = 15 * time.Second
)

// FindOverload lets a join through on an overloaded owner if an edge can serve it.
func (m *Media) FindOverload(ctx context.Context, room, entryNode string, ownerOnly bool) sfu.Overload {
	stage := m.NodeMedia.FindOverload(ctx, room, entryNode, ownerOnly)
	if ownerOnly || stage < sfu.OverloadRefusesJoins {
		return stage
	}
	edge := m.place(ctx, room, node.ID(entryNode), &sfu.JoinOptions{})
	for _, n := range m.cfg.Members.List() {
		if n.ID == edge && edge != m.self {
			return sfu.Overload(n.Load.Overload)
		}
	}
	return stage
}

// place chooses the node of a new endpoint.
func (m *Media) place(ctx context.Context, room string, entry node.ID, o *sfu.JoinOptions) node.ID {
	// Data channels and double-encrypted tracks do not cross a trunk.
	if m.cfg.Threshold <= 0 || o.Data || o.PassThrough {
		return m.self
	}
	counts := map[node.ID]int{m.self: m.cascade.CountEndpoints(ctx, room)}
	if mt := m.findMeeting(room); mt != nil {
		mt.countRemotes(counts)
	}
	nodes := slices.DeleteFunc(slices.Clone(m.cfg.Members.List()), func(n node.Info) bool { return !m.cfg.Pins.AllowsNode(room, n) })
	m.mu.Lock()
	nodes = slices.DeleteFunc(nodes, func(n node.Info) bool { return n.ID != m.self && time.Since(m.failedAt[n.ID]) < failurePenalty })
	m.mu.Unlock()
	nodes = slices.DeleteFunc(nodes, func(n node.Info) bool { return n.ID != m.self && m.cfg.Detours.Avoids(room, n.ID) })
	if id := m.findTransport(ctx, room, o.TransportKey); slices.ContainsFunc(nodes, func(n node.Info) bool {
		return n.ID == id && n.Eligible() && sfu.Overload(n.Load.Overload) < sfu.OverloadRefusesJoins
	}) {
		return id
	}
	return chooseNode(nodes, m.self, cmp.Or(entry, m.self), counts, m.cfg.Threshold)
}

// findTransport returns the node that has the shared transport of a key, or "".
func (m *Media) findTransport(ctx context.Context, room, key string) node.ID {
	if key == "" {
		return ""
	}
	if m.cascade.HasTransport(ctx, room, key) {
		return m.self
	}
	return m.findMeeting(room).findTransportNode(key)
}

// findTransportNode returns the node of findTransport, or "". mt may be nil.
func (mt *meeting) findTransportNode(key string) node.ID {
	if mt == nil {
		return ""
	}
	mt.mu.Lock()
	defer mt.mu.Unlock()
	if edge := mt.findTransport(key); edge != nil {
		return edge.node
	}
	return ""
}

// findTransport returns the edge that has the shared transport of a key, or nil. The meeting's lock is held.
func (mt *meeting) findTransport(key string) *edgeLink {
	if key == "" {
		return nil
	}
	hash := hashTransportKey(key)
	for _, edge := range mt.edges {
		for _, e := range edge.endpoints {
			if e.transport == hash {
				return edge
			}
		}
	}
	return nil
}

// hashTransportKey identifies a shared transport without its secret. It returns "" for no key.
func hashTransportKey(key string) string {
	if key == "" {
		return ""
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(key)))
}

// chooseNode returns the best node for an endpoint whose client is connected to entry. counts has
// the meeting's endpoints by node. A node that accepts joins and is not full comes first, then one in
// the client's region, then one below the threshold, and then the choice that needs the fewest trunks.
func chooseNode(nodes []node.Info, owner, entry node.ID, counts map[node.ID]int, threshold int) node.ID {
	region := ""
	for _, n := range nodes {
		if n.ID == entry || n.ID == owner && !slices.ContainsFunc(nodes, func(n node.Info) bool { return n.ID == entry }) {
			region = n.Region
		}
	}
	rank := func(n node.Info) []int {
		count, load := counts[n.ID], n.Load
		full := load.MaxSessions > 0 && load.Sessions >= load.MaxSessions || (load.CPU >= busyCPU || load.Overload > 0) && count >= busyEndpoints
		full = full || load.Overload > 0 && count == 0 && n.ID != owner // a new edge costs as much as a new meeting
		return []int{
			last(sfu.Overload(load.Overload) >= sfu.OverloadRefusesJoins), last(full), last(n.Region != region), max(0, count-threshold+1), last(n.ID != owner), last(count == 0),
			last(n.ID != entry), load.Sessions,
		}
	}
	best, bestRank := owner, []int(nil)
	for _, n := range nodes {
		if n.ID != owner && !n.Eligible() {
			continue
		}
		if r := rank(n); bestRank == nil || slices.Compare(r, bestRank) < 0 {
			best, bestRank = n.ID, r
		}
	}
	return best
}

// last ranks a node behind others if the condition holds.
func last(condition bool) int {
	if condition {
		return 1
	}
	return 0
}
