package placement

import (
	"slices"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// ZoneRule is the value of cluster.require_zones. The zero value requires nothing.
type ZoneRule string

// The rules.
const (
	SeparateStandby ZoneRule = "standby" // standbys are not in the owner's zone
	SeparateAll     ZoneRule = "all"     // in addition, the witness is a node in a third zone
)

// AllowsStandby reports whether a node may stand by for an owner. A draining owner may move its
// meetings within its zone, which is better than ending them.
func (r ZoneRule) AllowsStandby(owner, standby node.Info) bool {
	return r == "" || owner.State == node.Draining || areSeparate(owner, standby)
}

// AllowsWitness reports whether a node may be the witness of a term. The database is the zero Info.
func (r ZoneRule) AllowsWitness(owner, standby, witness node.Info) bool {
	return r != SeparateAll || areSeparate(witness, owner) && areSeparate(witness, standby)
}

// FindMissingRole returns the role that no member can take for an owner's meetings: "standby",
// "witness", or "" if the rule is met. A region other than "" confines the standby.
func (r ZoneRule) FindMissingRole(owner node.Info, members []node.Info, region string) string {
	missing := "standby"
	for _, standby := range Standbys("", owner, InRegion(members, region)) {
		if !r.AllowsStandby(owner, standby) {
			continue
		}
		if slices.ContainsFunc(members, func(n node.Info) bool { return n.Reachable() && r.AllowsWitness(owner, standby, n) }) {
			return ""
		}
		missing = "witness"
	}
	return missing
}

// areSeparate reports whether two nodes are known to be in different zones.
func areSeparate(a, b node.Info) bool {
	return a.Zone != "" && b.Zone != "" && failureDomain(a) != failureDomain(b)
}

// InRegion returns the members of a region, or all for "".
func InRegion(members []node.Info, region string) []node.Info {
	return slices.DeleteFunc(slices.Clone(members), func(n node.Info) bool { return region != "" && n.Region != region })
}

// RegionError is ErrOverloaded for a meeting that is pinned to a region.
type RegionError struct{ Region string }

// Error implements error.
func (e *RegionError) Error() string { return ErrOverloaded.Error() + " in the region " + e.Region }

// Unwrap returns ErrOverloaded.
func (e *RegionError) Unwrap() error { return ErrOverloaded }

// PlaceInRegion is Place among the members of a region, or among all for "".
func (p *Placer) PlaceInRegion(region, room string, entry node.Info, members []node.Info) (node.ID, error) {
	members = InRegion(members, region)
	node.MarkLastResorts(members)
	id, err := p.Place(room, entry, members)
	if err != nil && region != "" {
		err = &RegionError{region}
	}
	return id, err
}
