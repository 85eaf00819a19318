package directory

import (
	"slices"

	"github.com/sotto-edge/sotto/internal/feature/cluster/node"
)

// IsCutOff reports whether this node's region has lost both the database and another region, while
// this node still reaches at least half of its own. A member that it has never seen counts as remote.
func (d *Directory) IsCutOff() bool {
	if d.cfg.Database.Available() {
		return false
	}
	region, balance, reachedRegions := d.cfg.Members.Self().Region, 0, map[string]bool{}
	for _, n := range d.cfg.Members.List() {
		switch reached := n.ID == d.self || n.WitnessOnly && n.Reachable() || d.table.connected(n.ID); {
		case n.State == node.Left:
		case n.Region != region:
			reachedRegions[n.Region] = reachedRegions[n.Region] || reached
		case reached:
			balance++
		default:
			balance--
		}
	}
	for _, reached := range reachedRegions {
		if !reached {
			return region != "" && balance >= 0
		}
	}
	return false
}

// forgetLostOwners removes the claims to a room of the nodes whose standbys have had their time.
func (d *Directory) forgetLostOwners(room string) {
	var nodes []node.ID
	for _, n := range d.cfg.Members.List() {
		nodes = append(nodes, n.ID)
	}
	d.table.forgetClaims(room, slices.DeleteFunc(nodes, func(id node.ID) bool { return id == d.self || d.table.recentlyConnected(id) }))
}
