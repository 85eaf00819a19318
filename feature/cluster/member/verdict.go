package member

import (
	"fmt"
	"strings"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/placement"
	"github.com/sotto-edge/sotto/feature/cluster/replica"
)

// assessCluster is assessRedundancy with this node's links, the required zones and the pinned regions.
func (r *replication) assessCluster(database databaseWitness) (redundant bool, explanation string) {
	nodes := r.members.List()
	if redundant, explanation = assessRedundancy(nodes, database); !redundant {
		return false, explanation
	}
	if obstacles := append(r.listBrokenLinks(database), r.rules.listUnmet()...); len(obstacles) > 0 {
		return false, strings.Join(obstacles, "; ")
	}
	for _, region := range r.rules.listRegions() {
		c := measureCapacity(placement.InRegion(nodes, region))
		explanation += fmt.Sprintf("; in the pinned region %s, %d sessions and capacity for %d", region, c.sessions, c.remaining)
	}
	return true, explanation
}

// capacity sums up a set of nodes.
type capacity struct {
	running, eligible int // nodes
	sessions          int
	remaining         int // sessions that fit without the largest node
}

func measureCapacity(nodes []node.Info) (c capacity) {
	largest := 0
	for _, n := range nodes {
		if n.Reachable() {
			c.running, c.sessions = c.running+1, c.sessions+n.Load.Sessions
		}
		if n.Eligible() && !n.LastResort {
			sessions := placement.EstimateCapacity(n.Load)
			c.eligible, c.remaining, largest = c.eligible+1, c.remaining+sessions, max(largest, sessions)
		}
	}
	c.remaining -= largest
	return c
}

// assessRedundancy reports whether meetings would survive the loss of any one node, and explains.
func assessRedundancy(nodes []node.Info, database databaseWitness) (bool, string) {
	c := measureCapacity(nodes)
	switch obstacle := findWitnessObstacle(nodes, database); {
	case c.eligible < 2:
		return false, "fewer than two nodes can take meetings: there is no standby, and a failure interrupts all meetings until a node is back"
	case c.running < 3 && obstacle != "":
		return false, "only two nodes are running, and " + obstacle
	case c.sessions > c.remaining:
		return false, fmt.Sprintf("%d sessions do not fit the capacity of %d that remains without the largest node", c.sessions, c.remaining)
	case c.running < 3:
		return true, fmt.Sprintf("either node may fail, with the database as the witness: %d sessions, and capacity for %d without the larger node", c.sessions, c.remaining)
	}
	return true, fmt.Sprintf("any one node may fail: %d sessions, and capacity for %d without the largest node", c.sessions, c.remaining)
}

// databaseWitness is what the database knows about the nodes. *dbwitness.Witness implements it.
type databaseWitness interface {
	IsReachedBy(node.ID) bool
	SharesMachine(node.ID) bool
}

// findWitnessObstacle explains why the database could not decide after the loss of one of the running
// nodes, or returns "". The database is nil outside a cluster.
func findWitnessObstacle(nodes []node.Info, database databaseWitness) string {
	for _, n := range nodes {
		switch {
		case !n.Reachable():
		case database == nil || !database.IsReachedBy(n.ID):
			return fmt.Sprintf("the database cannot be their witness, because it does not commit the writes of node %s: participants must rejoin after a failure", n.ID)
		case database.SharesMachine(n.ID):
			return fmt.Sprintf("their witness, the database, shares a machine with node %s: move it to a third machine, or add a node", n.ID)
		}
	}
	return ""
}

// listBrokenLinks describes the nodes that gossip or the database shows as running, but that this one
// cannot replicate to.
func (r *replication) listBrokenLinks(database databaseWitness) (broken []string) {
	self, links := r.members.Self().ID, replica.NewDatabaseHandler(r.manager)
	for _, n := range r.members.List() {
		if n.ID != self && (n.Reachable() || n.State == node.Failed && database.IsReachedBy(n.ID)) && !links.IsConnected(n.ID) {
			broken = append(broken, fmt.Sprintf("nodes %s and %s appear to be running, but are not connected in both directions", min(self, n.ID), max(self, n.ID)))
		}
	}
	return broken
}
