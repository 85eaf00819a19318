package member

import (
	"slices"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// listEntries returns the node through which each connected participant of a meeting of this node has come.
// Connections through a lost node do not count, because they take many seconds to time out.
func (s *localSite) listEntries(room string) (entries []node.Info) {
	r, peers := s.routing, s.routing.directory.Peers()
	for _, name := range s.listEntryNames(room) {
		if name == "" {
			entries = append(entries, r.Members.Self())
		} else if n, _ := r.Members.Get(node.ID(name)); slices.Contains(peers, n.ID) {
			entries = append(entries, n)
		}
	}
	return entries
}

// findHome implements the function of replica.Config.
func (s *localSite) findHome(room string) string {
	if !s.routing.directory.HasOtherRegion() {
		return ""
	}
	entries := s.listEntries(room)
	if len(entries) == 0 {
		return ""
	}
	home := entries[0].Region
	hasCapacity := func(n node.Info) bool {
		return n.Region == home && n.Eligible() && n.Load.Overload == 0 && n.Load.Sessions+len(entries) <= n.Load.MaxSessions
	}
	if home == s.routing.cfg.Settings.Cluster.Region || slices.ContainsFunc(entries, func(n node.Info) bool { return n.Region != home }) ||
		!slices.ContainsFunc(s.routing.Members.List(), hasCapacity) {
		return ""
	}
	return home
}
