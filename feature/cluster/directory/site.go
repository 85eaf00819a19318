package directory

import (
	"slices"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// IsCutOff reports whether this node's region has lost the database and, unless it is autonomous, another
// region too, while this node still reaches at least half of its own.
func (d *Directory) IsCutOff() bool {
	if d.cfg.Database.Available() || d.cfg.Members.Self().Region == "" {
		return false
	}
	hasQuorum, others, lost := d.countRegions()
	return hasQuorum && (lost > 0 || others > 0 && d.cfg.IsAutonomous)
}

// HasOtherRegion reports whether some member is in another region than this node.
func (d *Directory) HasOtherRegion() bool {
	region := d.cfg.Members.Self().Region
	return slices.ContainsFunc(d.cfg.Members.List(), func(n node.Info) bool { return n.Region != region })
}

// HasLostRegion reports whether this node reaches no node of some other region.
func (d *Directory) HasLostRegion() bool {
	_, _, lost := d.countRegions()
	return lost > 0
}

// countRegions reports whether this node reaches at least half of its region, and counts the other regions
// and those of them in which it reaches no node. A member that it has never seen counts as remote.
func (d *Directory) countRegions() (hasQuorum bool, others, lost int) {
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
			lost++
		}
	}
	return balance >= 0, len(reachedRegions), lost
}

// RunsInstance reports whether a node has announced that it owns this instance of a room's meeting.
func (d *Directory) RunsInstance(owner node.ID, room string, instance uint64) bool {
	d.table.mu.Lock()
	defer d.table.mu.Unlock()
	return slices.ContainsFunc(d.table.claims[room], func(c claim) bool { return c.node == owner && c.State == stateOwned && c.Instance == instance })
}

// forgetLostOwners removes the claims to a room of the nodes whose standbys have had their time.
func (d *Directory) forgetLostOwners(room string) {
	var nodes []node.ID
	for _, n := range d.cfg.Members.List() {
		nodes = append(nodes, n.ID)
	}
	d.table.forgetClaims(room, slices.DeleteFunc(nodes, func(id node.ID) bool { return id == d.self || d.table.recentlyConnected(id) }))
}
