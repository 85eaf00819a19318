package sfu

import (
	"context"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// StandbyNode is a node that may take a conference over.
type StandbyNode struct {
	ID string
	// Addrs are its UDP candidates, best first. The first two of each address family are offered, since
	// a client checks them all before it checks the owner.
	Addrs []netip.AddrPort
}

func (a StandbyNode) equal(b StandbyNode) bool { return a.ID == b.ID && slices.Equal(a.Addrs, b.Addrs) }

const (
	maxStandbys        = 3
	addressesPerFamily = 2
	rankStep           = 16 // of the local preference, from one node to the next
	maxRank            = (math.MaxUint16 - basePreference) / rankStep

	// unreachedGrace is how long a standby gets to validate a pair before ICE is restarted.
	unreachedGrace = 2 * time.Second
)

// ranking is the order of nodes that a client was offered with one set of ICE credentials. Each node's
// candidates have a higher priority than those of the node before it: Chromium prunes pairs below the
// selected one, and Firefox selects only upwards. Firefox also ignores candidates that come later, so
// a ranking changes only with an ICE restart. It is immutable.
type ranking struct {
	Rank       int              // of the owner; 0 until the first takeover
	Own        []netip.AddrPort // the owner's candidates, if it was offered as a standby
	Successors []StandbyNode
}

func (r *ranking) equal(o *ranking) bool {
	return r.Rank == o.Rank && slices.Equal(r.Own, o.Own) && slices.EqualFunc(r.Successors, o.Successors, StandbyNode.equal)
}

// candidates returns what an offer carries: the owner's candidates, then those of its successors.
func (r *ranking) candidates(n *Node) []Candidate {
	var out []Candidate
	add := func(rank int, addrs []netip.AddrPort) {
		for i, a := range addrs {
			if !slices.ContainsFunc(out, func(c Candidate) bool { return c.Addr == a && !c.TCP }) {
				out = append(out, Candidate{Addr: a, Priority: hostPriority(basePreference + rank*rankStep - i), Foundation: strconv.Itoa(1000*rank + i)})
			}
			if n.cfg.StreamPort != n.LocalAddr().Port() { // other nodes are taken to be configured alike
				a = netip.AddrPortFrom(a.Addr(), n.cfg.StreamPort)
			}
			if a.Port() != 0 && !slices.ContainsFunc(out, func(c Candidate) bool { return c.Addr == a && c.TCP }) {
				out = append(out, Candidate{Addr: a, TCP: true, Priority: passivePriority(rank*rankStep - i), Foundation: strconv.Itoa(1000*rank + 500 + i)})
			}
		}
	}
	if r.Own == nil {
		out = slices.Clone(n.Candidates())
		for i := range out {
			out[i].Priority += uint32(r.Rank*rankStep) << 8
		}
	}
	add(r.Rank, r.Own)
	for i, s := range r.Successors {
		add(r.Rank+1+i, s.Addrs)
	}
	return out
}

// restart returns the ranking for new ICE credentials, with the successors of list. The owner's rank does
// not fall, because Chromium also prunes the new pairs if they are below the one that it has selected.
func (r *ranking) restart(list *ranking) *ranking {
	rank := r.Rank
	if r.Own != nil {
		rank++ // the node's full list may have an address later than Own had
	}
	if rank == 0 || rank+maxStandbys >= maxRank {
		return list
	}
	return &ranking{Rank: rank, Successors: list.Successors}
}

// advance returns the ranking after a takeover by the node with the given candidates, or nil if that is
// not a successor. Nodes may share an address, such as that of a container bridge, so the best match counts.
func (r *ranking) advance(own []netip.AddrPort) *ranking {
	best, matches := -1, 0
	for i, s := range r.Successors {
		n := 0
		for _, a := range s.Addrs {
			if slices.Contains(own, a) {
				n++
			}
		}
		if n > matches {
			best, matches = i, n
		}
	}
	if best < 0 {
		return nil
	}
	return &ranking{Rank: r.Rank + 1 + best, Own: r.Successors[best].Addrs, Successors: r.Successors[best+1:]}
}

// ownAddresses returns the node's UDP candidates.
func ownAddresses(n *Node) []netip.AddrPort {
	var out []netip.AddrPort
	for _, c := range *n.candidates.Load() {
		if !c.TCP && !slices.Contains(n.cfg.Standby, c.Addr) {
			out = append(out, c.Addr)
		}
	}
	return out
}

// sameAddresses reports whether a and b are the same set.
func sameAddresses(a, b []netip.AddrPort) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(x netip.AddrPort) bool { return !slices.Contains(b, x) })
}

// succession is what a conference knows of the nodes that may take it over.
type succession struct {
	ranking   *ranking // for new ICE credentials; replaced whenever the list changes
	lastCopy  uint64
	lastSize  int  // of the last Handover, in bytes
	unchanged bool // there was an Export, and no EventChanged since
}

// set replaces the list of standbys, unless it is the same.
func (s *succession) set(nodes []StandbyNode) error {
	if len(nodes) > maxStandbys {
		return fmt.Errorf("%w: %d standbys, the maximum is %d", ErrTooMany, len(nodes), maxStandbys)
	}
	next := &ranking{}
	for _, n := range nodes {
		kept, perFamily := StandbyNode{ID: n.ID}, map[bool]int{}
		for _, a := range n.Addrs {
			ip := a.Addr().Unmap()
			if ip.IsValid() && !ip.IsUnspecified() && a.Port() != 0 && perFamily[ip.Is4()] < addressesPerFamily {
				perFamily[ip.Is4()]++
				kept.Addrs = append(kept.Addrs, netip.AddrPortFrom(ip, a.Port()))
			}
		}
		next.Successors = append(next.Successors, kept)
	}
	if !next.equal(s.ranking) {
		s.ranking = next
	}
	return nil
}

// applyJoin is set for the list that comes with a join, where nil means no change.
func (s *succession) applyJoin(nodes []StandbyNode) error {
	if nodes == nil {
		return nil
	}
	return s.set(nodes)
}

// SetStandbys sets the nodes that may take the conference over, in order of succession; at most three.
// It sends no offer: the list reaches a client with its first offer or an ICE restart.
func (c *Conference) SetStandbys(ctx context.Context, nodes []StandbyNode) error {
	conf, err := c.node.enter(ctx, c.id, false)
	if err != nil {
		return err
	}
	defer conf.leave()
	if conf.away {
		return ErrAway
	}
	return conf.succession.set(nodes)
}

// RefreshStandby restarts ICE with the current ranking for each endpoint that cannot follow a takeover by
// the first standby: its last ranking does not have that node above the owner, or the standby has reported
// it in unreached for two seconds. Media continues on the old pair until the new one is nominated. An
// endpoint is restarted at most once per list of standbys, and never if its client makes the offers.
//
// It returns the number of endpoints whose refresh is under way. Call it again until that is zero.
func (c *Conference) RefreshStandby(ctx context.Context, unreached []ParticipantID) (pending int, err error) {
	conf, err := c.node.enter(ctx, c.id, false)
	if err != nil {
		return 0, err
	}
	defer conf.leave()
	if conf.away {
		return 0, ErrAway
	}
	list, now := conf.succession.ranking, c.node.now()
	if len(list.Successors) == 0 {
		return 0, nil
	}
	for _, e := range conf.endpoints {
		switch {
		case !slices.Contains(unreached, e.id):
			e.transport.unreachedAt = 0
		case e.transport.unreachedAt == 0:
			e.transport.unreachedAt = now
		}
		if e.negotiation.clientOffers || e.transport.state > StateConnected {
			continue
		}
		ranked := slices.ContainsFunc(e.transport.ranking.Successors, list.Successors[0].equal)
		switch {
		case e.transport.refreshed == list:
			if isRestarting(e) {
				pending++
			}
		case !ranked || e.transport.unreachedAt != 0 && now.Sub(e.transport.unreachedAt) >= unreachedGrace:
			if !ranked || !isRestarting(e) {
				e.negotiation.requestICERestart()
				e.sendOffer()
			}
			e.transport.refreshed = list
			pending++
		case e.transport.unreachedAt != 0:
			pending++
		}
	}
	return pending, nil
}

// isRestarting reports whether an ICE restart of e is waiting for its offer or for a new pair.
func isRestarting(e *endpoint) bool {
	if e.negotiation.restartICE || e.transport.shared != nil && e.negotiation.haveLocalOffer {
		return true
	}
	if e.transport.settled {
		return false
	}
	e.shard.finish(func(mono.Time) { e.transport.settled = transport.Settled(e.transport.session) })
	return !e.transport.settled
}
