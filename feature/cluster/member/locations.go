package member

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/cluster/cascade"
	"github.com/sotto-edge/sotto/feature/cluster/gossip"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/placement"
	"github.com/sotto-edge/sotto/feature/cluster/redundancy"
	"github.com/sotto-edge/sotto/feature/cluster/residency"
	"github.com/sotto-edge/sotto/feature/cluster/site"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/system/cadence"
)

// locationRules applies cluster.require_zones and the organizations' regions to replication.
type locationRules struct {
	members *gossip.Members
	zones   placement.ZoneRule
	pins    *residency.Pins // may be nil
}

func (l locationRules) acceptStandby(room string, n node.Info) bool {
	return l.zones.AllowsStandby(l.members.Self(), n) && l.pins.AllowsNode(cascade.RoomOf(room), n)
}

// acceptWitness takes nil for the database. A witness holds no content, so any region will do.
func (l locationRules) acceptWitness(standby node.Info, witness *node.Info) bool {
	if witness == nil {
		witness = new(node.Info)
	}
	return l.zones.AllowsWitness(l.members.Self(), standby, *witness)
}

// blocksDrain reports whether this node is draining and only a pin keeps a meeting from moving.
func (l locationRules) blocksDrain(room string) bool {
	if l.pins == nil || l.members.Self().State != node.Draining {
		return false
	}
	members := l.members.List()
	return slices.ContainsFunc(members, node.Info.Eligible) &&
		!slices.ContainsFunc(members, func(n node.Info) bool { return n.Eligible() && l.pins.AllowsNode(room, n) })
}

// listUnmet describes the rules that leave meetings without a node, a hot standby or capacity.
func (l locationRules) listUnmet() (unmet []string) {
	if l.zones == "" && l.pins == nil {
		return nil
	}
	members := l.members.List()
	check := func(rule, region string) {
		lacking := map[string][]string{} // owners by the role that they lack
		for _, owner := range placement.InRegion(members, region) {
			if owner.Eligible() {
				role := l.zones.FindMissingRole(owner, members, region)
				lacking[role] = append(lacking[role], string(owner.ID))
			}
		}
		if len(lacking) == 0 && region != "" {
			unmet = append(unmet, rule+" leaves no node for meetings")
		}
		for _, role := range []string{"standby", "witness"} {
			if owners := lacking[role]; len(owners) > 0 {
				unmet = append(unmet, fmt.Sprintf("%s leaves no %s for the meetings of %s", rule, role, strings.Join(owners, ", ")))
			}
		}
	}
	if l.zones != "" {
		check("cluster.require_zones", "")
	}
	for _, region := range l.listRegions() {
		check("the pin to the region "+region, region)
		if c := measureCapacity(placement.InRegion(members, region)); c.eligible > 1 && c.sessions > c.remaining {
			unmet = append(unmet, fmt.Sprintf("%d sessions in the pinned region %s do not fit the capacity of %d that remains without its largest node", c.sessions, region, c.remaining))
		}
	}
	return unmet
}

func (l locationRules) listRegions() []string {
	return slices.Compact(slices.Sorted(maps.Values(l.pins.List())))
}

// newCheck returns the check for unmet rules, for recordings that a pin keeps from the bucket, and for
// the standalone services that a pin or a site promotion does not reach.
func (l locationRules) newCheck(settings config.Config) redundancy.Check {
	hasSeveralHosts := pgconfig.FormatApplianceEnv(settings.Store.Database) != nil
	return func(_ context.Context, r *redundancy.Report) {
		for _, found := range l.listUnmet() {
			r.AddSinglePoint(redundancy.Zone, found, "start or add a node with the missing cluster.zone or cluster.region (docs/operate/sites.md)")
		}
		if hasSeveralHosts {
			for _, service := range site.ListStandaloneServices(settings) {
				r.AddUnobserved(redundancy.Database, fmt.Sprintf("whether %s, which runs separately, refuses the former primary after a site promotion", service),
					"set SOTTO_APPLIANCE_DATABASE_NAME for it if it shares the appliance's PostgreSQL server (docs/operate/sites.md#standalone-services)")
			}
		}
		if region := l.pins.List()[settings.KMS.Domain]; region != "" && settings.KMS.RelayTokenFile != "" {
			r.AddUnobserved(redundancy.Zone, "whether the KMS, which runs separately, is in the pinned region "+region,
				"run all its instances and its database there (docs/operate/sites.md#standalone-services)")
		}
		for _, region := range l.pins.List() {
			if settings.Recording.Bucket != "" && region != settings.Cluster.StorageRegion {
				r.AddSinglePoint(redundancy.Recordings, "recordings that are pinned to the region "+region+" stay on their node", "use a bucket in that region, and set cluster.storage_region")
			}
		}
	}
}

// confinedMeeting is a meeting that a drain reports as immovable if it has nowhere to go.
type confinedMeeting struct {
	replicatedMeeting
	rules locationRules
}

// Movable implements replica.Meeting.
func (m confinedMeeting) Movable() bool { return m.Meeting.Movable() && !m.rules.blocksDrain(m.Room()) }

// evictWhile disconnects the clients of a service whenever a condition holds, until the context ends.
func (s *LocalService) evictWhile(ctx context.Context, condition func() bool) error {
	for cadence.Await(ctx, probeInterval) {
		if s.excluded.Store(condition()); s.excluded.Load() {
			s.evictClients()
		}
	}
	return nil
}
