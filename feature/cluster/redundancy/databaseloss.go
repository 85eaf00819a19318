package redundancy

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// replicationState is what the primary tells any role about its replication.
type replicationState struct {
	connected   int64  // standbys
	synchronous int64  // those of them that names selects
	names       string // synchronous_standby_names
	hasPatroni  bool
}

var standbyCount = regexp.MustCompile(`(?i)^\s*(?:first\s+|any\s+)?(\d+)\s*\(`)

// countRequired returns the number of standbys for which a commit waits.
func (s replicationState) countRequired() int64 {
	if match := standbyCount.FindStringSubmatch(s.names); match != nil {
		count, _ := strconv.ParseInt(match[1], 10, 64) // PostgreSQL has accepted it
		return count
	}
	return min(int64(len(strings.TrimSpace(s.names))), 1)
}

// databaseLayout is where the servers of the database run, as one node sees it.
type databaseLayout struct {
	replicationState
	self  node.ID
	hosts []databaseHost
	// hasPrimary reports whether a node has found the primary at an address of its own machine.
	hasPrimary func(node.ID) bool
	// isWitness means that no third node is running, so that running meetings need the database too.
	isWitness bool
}

// checkMachineLoss reports an obstacle if the database would stop with a node's machine, because no
// meeting starts without it.
func (l databaseLayout) checkMachineLoss(r *Report, n node.Info) {
	var knowsPrimary, keepsPrimary, keepsStandby bool
	var lostStandbys int64
	for _, h := range l.hosts {
		switch isLost := h.dependsOn(n, l.self); {
		case !h.standby:
			knowsPrimary, keepsPrimary = true, keepsPrimary || !isLost
		case isLost:
			lostStandbys++
		default:
			keepsStandby = true
		}
	}
	// A node that is too far away to survey the hosts in time leaves their list to the others.
	losesPrimary := l.hasPrimary(n.ID) || knowsPrimary && !keepsPrimary
	describe := func(reason string) string {
		return fmt.Sprintf("no new meeting would start without the machine of node %s: %s", n.ID, reason)
	}
	var found, remedy string
	switch {
	case losesPrimary && l.synchronous == 0: // a single point of failure wherever the database runs
		r.addStartObstacle(describe("the database runs there, and has no synchronous standby"))
		return
	case losesPrimary && knowsPrimary && !keepsStandby:
		found, remedy = describe("store.database leads to no standby on another machine"), "list the address of every PostgreSQL server in store.database, on all nodes"
	case losesPrimary && !l.hasPatroni:
		found, remedy = describe("the database runs there, and no Patroni would promote its standby"), "run PostgreSQL under Patroni (docs/operate/storage.md#database-failover)"
	case lostStandbys > 0 && !l.hasPatroni && max(l.synchronous-lostStandbys, 0) < l.countRequired():
		found, remedy = describe("every commit would wait for the synchronous standby that runs there"), "add another standby to synchronous_standby_names, or run PostgreSQL under Patroni"
		if l.isWitness {
			r.Obstacle = cmp.Or(r.Obstacle, found)
		}
	default:
		return
	}
	r.addStartObstacle(found)
	r.AddSinglePoint(Database, found, remedy)
}

func countRunningNodes(nodes []node.Info) (count int) {
	for _, n := range nodes {
		if n.Reachable() {
			count++
		}
	}
	return count
}
