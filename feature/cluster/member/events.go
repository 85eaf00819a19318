package member

import (
	"context"
	"slices"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/refusals"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// recordEvents logs the changes of the other nodes' states.
func (m *Member) recordEvents(ctx context.Context) error {
	changed, before := m.Members.Changed(), m.Members.List()
	for {
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}
		changed = m.Members.Changed()
		now := m.Members.List()
		for _, n := range now {
			old, _ := findNode(before, n.ID)
			switch {
			case n.ID == m.Identity.Name():
			case n.Reachable() && (!old.Reachable() || n.Incarnation != old.Incarnation):
				m.log.Info("cluster node joined", "node", n.ID, "address", n.Link.String(), "version", n.Version)
				m.recordNodeEvent(now, activity.Entry{Kind: activity.Admin, Event: "node.joined", Object: string(n.ID)})
			case n.State == node.Failed && old.Reachable():
				m.log.Warn("cluster node failed", "node", n.ID, "address", n.Link.String())
				m.recordNodeEvent(now, activity.Entry{Kind: activity.Failure, Event: "node.failed", Outcome: activity.Failed, Object: string(n.ID)})
			case n.State == node.Left && old.State != node.Left:
				m.log.Info("cluster node left", "node", n.ID)
				m.recordNodeEvent(now, activity.Entry{Kind: activity.Admin, Event: "node.left", Object: string(n.ID)})
			}
		}
		for _, old := range before {
			if _, ok := findNode(now, old.ID); !ok {
				m.log.Info("cluster node removed", "node", old.ID)
				m.recordNodeEvent(now, activity.Entry{Kind: activity.Admin, Event: "node.removed", Object: string(old.ID)})
			}
		}
		before = now
	}
}

// recordNodeEvent adds an entry to the activity log. All nodes share that log, so only the first
// other node that is running and has a database writes the entry.
func (m *Member) recordNodeEvent(nodes []node.Info, e activity.Entry) {
	i := slices.IndexFunc(nodes, func(n node.Info) bool { return n.Reachable() && !n.WitnessOnly && string(n.ID) != e.Object })
	if i >= 0 && nodes[i].ID == m.Identity.Name() && m.activity != nil {
		e.Reason = "seen by node " + string(nodes[i].ID)
		m.activity.Add(e)
	}
}

func (m *Member) recordJoinRequest(candidate join.Candidate, remote string, err error) {
	switch {
	case m.activity == nil:
	case err == nil:
		m.activity.Add(activity.Entry{Kind: activity.Admin, Event: "node.admitted", Source: refusals.FormatSource(remote), Object: string(candidate.Name)})
	default:
		m.activity.Often(activity.Entry{Kind: activity.Security, Event: "join-cluster", Outcome: activity.Refused, Reason: err.Error(), Source: refusals.FormatSource(remote)}, refusals.Interval)
	}
}

func findNode(nodes []node.Info, id node.ID) (node.Info, bool) {
	if i := slices.IndexFunc(nodes, func(n node.Info) bool { return n.ID == id }); i >= 0 {
		return nodes[i], true
	}
	return node.Info{}, false
}
