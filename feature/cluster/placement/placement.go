// Package placement chooses the node of a new meeting ([Placer]) and its standbys ([Standbys]) from
// the gossiped descriptions of the nodes. It performs no I/O.
//
// Guarantees:
//   - A new meeting is refused unless the load of the cluster would still fit after the loss of its
//     largest node. Running meetings are never affected.
//   - The order of a room's standbys does not depend on small changes of load.
package placement

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

const (
	// maxUtilization is the share of a node's capacity above which it takes no new meeting. The rest
	// is left for running meetings to grow.
	maxUtilization = 0.8
	// A placed meeting counts as rampSessions for rampTime, until gossip reports its real load.
	rampSessions = 2
	rampTime     = 3 * time.Second
	// rampPerNode replaces rampTime in a large cluster, whose nodes announce their load less often.
	rampPerNode = 300 * time.Millisecond
	// loadSteps quantizes utilization, so that noise does not decide between idle nodes.
	loadSteps = 10
)

// RetryAfter is how long a client should wait after ErrOverloaded.
const RetryAfter = 10 * time.Second

// ErrOverloaded means that no node can take a new meeting.
var ErrOverloaded = errors.New("placement: no node has capacity for a new meeting")

// Placer chooses the nodes of new meetings. The zero value is ready for concurrent use.
type Placer struct {
	// PreferEntry keeps a meeting on the entry node whenever that node has capacity.
	PreferEntry bool
	// Detours lists the nodes that a room gets only if no other has capacity.
	Detours Detours

	mu     sync.Mutex
	recent []placed // oldest first
}

type placed struct {
	room string
	on   node.ID
	at   time.Time
}

// Place chooses the node of a new meeting whose first client arrived at entry, and counts the
// meeting against that node. It prefers the entry node's region, then the lowest utilization, then
// the entry node, then the least loaded failure domain.
func (p *Placer) Place(room string, entry node.Info, members []node.Info) (node.ID, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	id, err := p.choose(room, entry, members)
	if err == nil {
		p.recent = append(p.recent, placed{room, id, time.Now()})
	}
	return id, err
}

// CheckCapacity returns ErrOverloaded if Place would.
func (p *Placer) CheckCapacity(members []node.Info) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	_, err := p.choose("", node.Info{}, members)
	return err
}

func (p *Placer) choose(room string, entry node.Info, members []node.Info) (node.ID, error) {
	members = p.addRecent(room, members)
	candidates := slices.DeleteFunc(slices.Clone(members), func(n node.Info) bool {
		return !n.Eligible() || utilization(n.Load) >= maxUtilization
	})
	if len(candidates) == 0 || !hasReserve(members) {
		return "", ErrOverloaded
	}
	zoneSessions := map[string]int{}
	for _, n := range members {
		if n.Reachable() {
			zoneSessions[failureDomain(n)] += n.Load.Sessions
		}
	}
	return slices.MinFunc(candidates, func(a, b node.Info) int {
		return cmp.Or(
			prefer(!p.Detours.Avoids(room, a.ID), !p.Detours.Avoids(room, b.ID)),
			prefer(p.PreferEntry && a.ID == entry.ID, p.PreferEntry && b.ID == entry.ID),
			prefer(a.Region == entry.Region, b.Region == entry.Region),
			cmp.Compare(utilization(a.Load), utilization(b.Load)),
			prefer(a.ID == entry.ID, b.ID == entry.ID),
			cmp.Compare(zoneSessions[failureDomain(a)], zoneSessions[failureDomain(b)]),
			cmp.Compare(weight(room, a.ID), weight(room, b.ID)),
		)
	}).ID, nil
}

// addRecent returns a copy of members whose loads include the recently placed meetings, except for
// an earlier placement of the given room.
func (p *Placer) addRecent(room string, members []node.Info) []node.Info {
	now, ramp := time.Now(), max(rampTime, rampPerNode*time.Duration(len(members)))
	p.recent = slices.DeleteFunc(p.recent, func(r placed) bool { return r.room == room || now.Sub(r.at) >= ramp })
	counts := map[node.ID]int{}
	for _, r := range p.recent {
		counts[r.on]++
	}
	members = slices.Clone(members)
	for i := range members {
		members[i].Load.Sessions += rampSessions * counts[members[i].ID]
	}
	return members
}

// hasReserve reports whether the cluster's load is below its capacity without the largest node. A
// failed or draining node still counts as capacity: its absence is what the reserve is for.
func hasReserve(members []node.Info) bool {
	var used float64
	var total, largest int
	for _, n := range members {
		if n.WitnessOnly || n.State == node.Left {
			continue
		}
		total, largest = total+n.Load.MaxSessions, max(largest, n.Load.MaxSessions)
		if n.Reachable() {
			used += utilization(n.Load) * float64(n.Load.MaxSessions)
		}
	}
	return total == largest || used < maxUtilization*float64(total-largest)
}

// PlaceByHash chooses among at least one node without regard to small differences of load, so that
// nodes agree without a database.
func PlaceByHash(room string, members []node.Info) node.ID {
	return slices.MinFunc(members, func(a, b node.Info) int {
		return cmp.Or(prefer(a.Eligible(), b.Eligible()), cmp.Compare(a.Load.Overload, b.Load.Overload), cmp.Compare(weight(room, a.ID), weight(room, b.ID)))
	}).ID
}

// Standbys returns the nodes that may be standbys of a meeting that self owns, best first: those in
// the same region, then those in another failure domain, then those with headroom and a like uplink.
// Rendezvous hashing breaks ties, which spreads the meetings of one node over all others.
func Standbys(room string, self node.Info, members []node.Info) []node.Info {
	ranked := slices.DeleteFunc(slices.Clone(members), func(n node.Info) bool { return !n.Eligible() || n.ID == self.ID })
	slices.SortFunc(ranked, func(a, b node.Info) int {
		return cmp.Or(
			prefer(a.Region == self.Region, b.Region == self.Region),
			prefer(failureDomain(a) != failureDomain(self), failureDomain(b) != failureDomain(self)),
			prefer(hasHeadroom(a.Load), hasHeadroom(b.Load)),
			cmp.Compare(gradeUplink(b.Load, self.Load), gradeUplink(a.Load, self.Load)),
			cmp.Compare(weight(room, a.ID), weight(room, b.ID)),
		)
	})
	return ranked
}

// gradeUplink returns a standby's uplink rate, up to half of the owner's, so that similar nodes tie.
func gradeUplink(standby, owner node.Load) int {
	const assumedMbps = 1000 // of a virtual device that reports none
	return min(cmp.Or(standby.UplinkMbps, assumedMbps), cmp.Or(owner.UplinkMbps, assumedMbps)/2)
}

// hasHeadroom reports whether a node could take over more sessions than it already stands by for.
func hasHeadroom(l node.Load) bool {
	l.Sessions += l.StandbySessions
	return utilization(l) < 1 && l.Overload == 0
}

// utilization returns the used share of a node's scarcest resource, of which its sessions are one.
func utilization(l node.Load) float64 {
	used := math.Floor(max(l.CPU, l.Used)*loadSteps) / loadSteps
	if l.Overload > 0 { // reducing video lowers the load without freeing capacity
		used = max(used, maxUtilization)
	}
	if l.MaxSessions <= 0 {
		return used
	}
	return max(used, float64(l.Sessions)/float64(l.MaxSessions))
}

// EstimateCapacity returns how many sessions a node can serve. Once half of a resource is used, the
// current sessions show what each one needs.
func EstimateCapacity(l node.Load) int {
	switch {
	case l.Overload > 0:
		return min(l.MaxSessions, l.Sessions)
	case l.Used >= 0.5:
		return min(l.MaxSessions, int(float64(l.Sessions)/l.Used))
	}
	return l.MaxSessions
}

// FindScarceResource returns the Resource of the fullest node, or "" if that is short of sessions.
func FindScarceResource(members []node.Info) string {
	var fullest node.Load
	for _, n := range members {
		if n.Eligible() && utilization(n.Load) > utilization(fullest) {
			fullest = n.Load
		}
	}
	used := utilization(fullest)
	if fullest.Sessions = 0; utilization(fullest) < used {
		return ""
	}
	return fullest.Resource
}

func failureDomain(n node.Info) string {
	if n.Zone == "" {
		return "node " + string(n.ID)
	}
	return "zone " + n.Region + "/" + n.Zone
}

// prefer orders true before false.
func prefer(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

func weight(room string, id node.ID) uint64 {
	sum := sha256.Sum256([]byte(room + "\x00" + string(id)))
	return binary.BigEndian.Uint64(sum[:])
}
