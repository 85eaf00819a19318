package sfu

import (
	"cmp"
	"slices"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// migration moves sessions between two shards of a node. One shard waits for the other meanwhile,
// so only one migration may run at a time.
type migration struct{ from, to *shard }

// maxMovedConferences bounds the time for which a migration keeps the load monitor from sampling.
const maxMovedConferences = 16

// moveShare moves about the given share of the source shard's load, and returns the number of moved
// sessions. It prefers whole conferences, whose media continues without a key frame, and splits one only with maySplit.
func (m migration) moveShare(share float64, maySplit bool) (moved int) {
	type group struct {
		conf   *conference
		weight float64
	}
	var groups []group
	var wanted float64
	for _, c := range m.from.node.live() {
		c.mu.Lock()
		if endpoints, weight := m.listMovable(c); len(endpoints) > 0 {
			groups, wanted = append(groups, group{c, weight}), wanted+share*weight
		}
		c.mu.Unlock()
	}
	slices.SortFunc(groups, func(a, b group) int { return cmp.Compare(b.weight, a.weight) })
	left, count := wanted, 0
	for _, g := range groups {
		if g.weight <= left+wanted/4 && left > 0 && count < maxMovedConferences {
			moved += m.moveConference(g.conf, 1)
			left, count = left-g.weight, count+1
		}
	}
	if maySplit && left > wanted/2 && groups[0].weight > wanted+wanted/4 {
		moved += m.moveConference(groups[0].conf, left/groups[0].weight)
	}
	return moved
}

// moveWholeConferences moves the conferences whose participants would not notice it, and returns the
// number of moved sessions.
func (m migration) moveWholeConferences() (moved int) {
	count := 0
	for _, c := range m.from.node.live() {
		c.mu.Lock()
		if count < maxMovedConferences && m.canMoveUnnoticed(c) {
			endpoints, _ := m.listMovable(c)
			if k := m.moveEndpoints(c, endpoints); k > 0 {
				moved, count = moved+k, count+1
			}
		}
		c.mu.Unlock()
	}
	return moved
}

// canMoveUnnoticed reports whether a conference is entirely on the source shard, so that its media
// continues without a key frame, and has only clear links. The tracks of a cascade's other nodes would
// stay behind. A conference of one stays too, because its size is not known yet. The conference's lock is held.
func (m migration) canMoveUnnoticed(c *conference) (can bool) {
	endpoints, _ := m.listMovable(c)
	if len(endpoints) < 2 || len(dropPartialTransports(endpoints)) < len(c.endpoints) || c.bridge != nil {
		return false
	}
	m.from.finish(func(now mono.Time) {
		can = !slices.ContainsFunc(endpoints, func(e *endpoint) bool { return !e.peer.HasClearLink(now) })
	})
	return can
}

// listMovable returns the endpoints that can move, and the number of their tracks in both directions.
// The conference's lock is held.
func (m migration) listMovable(c *conference) (endpoints []*endpoint, tracks float64) {
	if c.away {
		return nil, 0
	}
	for _, e := range c.endpoints {
		if e.shard != m.from || e.transport.state != StateConnected {
			continue
		}
		endpoints, tracks = append(endpoints, e), tracks+float64(len(e.publications))
		for _, s := range e.slots {
			if s.isSending() && !s.track.muted {
				tracks++
			}
		}
	}
	return endpoints, tracks
}

// moveConference moves a share of a conference's movable endpoints and returns their number.
func (m migration) moveConference(c *conference, share float64) (moved int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	endpoints, _ := m.listMovable(c)
	// Publishers last: moving one interrupts all subscribers that stay.
	slices.SortFunc(endpoints, func(a, b *endpoint) int { return len(a.publications) - len(b.publications) })
	return m.moveEndpoints(c, endpoints[:int(share*float64(len(endpoints)))])
}

// moveEndpoints moves movable endpoints of a conference and returns their number. The conference's lock is held.
func (m migration) moveEndpoints(c *conference, endpoints []*endpoint) (moved int) {
	if endpoints = dropPartialTransports(endpoints); len(endpoints) == 0 {
		return 0
	}
	c.node.links.connectMigration(m.from, m.to)
	unbound := m.unbindCrossingSlots(c, endpoints)
	m.from.finish(func(now mono.Time) {
		for range linkRoom / batchSize { // requests of closed mirrors still refer to the tracks
			m.from.readLinks(now)
		}
		m.to.finish(func(mono.Time) {
			if m.transferEndpoints(c, endpoints) {
				moved = len(endpoints)
			}
		})
	})
	for s, e := range unbound {
		e.applyBinding(s, binding{track: s.track})
	}
	c.legs.flush(nil)
	return moved
}

// unbindCrossingSlots unbinds and returns the slots of which either the subscriber or the publisher
// moves, but not both. Afterwards no moving track has a mirror.
func (m migration) unbindCrossingSlots(c *conference, endpoints []*endpoint) map[*slot]*endpoint {
	moves, unbound := make(map[*publisher]bool), make(map[*slot]*endpoint)
	for _, e := range endpoints {
		moves[&e.publisher] = true
	}
	for _, e := range c.endpoints {
		for _, s := range e.slots {
			if s.isSending() && moves[&e.publisher] != moves[s.track.owner] {
				e.applyBinding(s, binding{s.track, true})
				unbound[s] = e
			}
		}
	}
	c.legs.flush(nil)
	for _, s := range c.node.shards {
		if s != m.from {
			s.finish(func(mono.Time) { s.publishLinks() })
		}
	}
	return unbound
}

// transferEndpoints moves all endpoints, or none if one of them is no longer established. Both shards
// are stopped, and the conference's lock is held.
func (m migration) transferEndpoints(c *conference, endpoints []*endpoint) bool {
	var (
		ids      []transport.SessionID
		sessions []*transport.Session
		peers    []*forward.Peer
	)
	for _, e := range endpoints {
		if !e.transport.session.Ready() {
			return false
		}
		if peers = append(peers, e.peer); e.transport.shared.isFirst(e) {
			ids, sessions = append(ids, e.transport.id), append(sessions, e.transport.session)
		}
	}
	if !m.from.dtls.Transfer(ids, m.to.dtls) {
		return false
	}
	n := c.node
	m.from.router.MovePeers(peers, m.to.router, func() forward.Speakers { return newEar(m.to, c) }, n.now())
	m.from.output.flushRound() // before the other shard sends later packets
	paths := transport.MoveSessions(sessions, m.to.mux)
	n.places.reassign(ids, paths, m.to)
	for _, p := range paths {
		m.from.output.forgetTunnel(p)
	}
	for _, e := range endpoints {
		e.shard = m.to
		for _, p := range e.publications {
			if local := p.mirrors[m.from]; local != nil {
				p.mirrors = map[*shard]*mirrored{m.to: local}
			}
		}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.loads[m.from.index].sessions -= len(ids)
	n.loads[m.to.index].sessions += len(ids)
	n.placement.Moved += uint64(len(endpoints))
	return true
}
