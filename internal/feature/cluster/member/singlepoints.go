package member

import (
	"context"
	"fmt"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/internal/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/feature/cluster/redundancy"
	"github.com/sotto-edge/sotto/internal/feature/cluster/replica"
)

// AssessRedundancy completes the admin API's status. A single node has no findings.
func (a *Admin) AssessRedundancy(ctx context.Context) (singlePoints, unobserved []admin.RedundancyFinding) {
	if a.Member == nil {
		return nil, nil
	}
	return a.Member.Redundancy.Assess(ctx)
}

// CheckMeetings is the redundancy.Check of the nodes' capacity and of this node's meetings.
func (a *Admin) CheckMeetings(_ context.Context, r *redundancy.Report) {
	status, stats := a.ClusterStatus(), a.Member.replicas.manager.Stats()
	if !status.Redundant {
		r.AddSinglePoint(redundancy.Nodes, "meetings would not survive the loss of another node", "bring back the nodes that are down or draining, or add one")
	}
	a.checkLinks(r)
	if n := stats.Owned - stats.Protected - stats.Immovable + stats.Edges - stats.ProtectedEdges; n > 0 {
		r.AddSinglePoint(redundancy.Meetings, fmt.Sprintf("meetings on node %s without a hot standby that reaches every participant: %d", status.Node, n),
			"if this lasts, check that another node has capacity and that clients reach the media port of every node")
	}
	if stats.Immovable > 0 {
		r.AddSinglePoint(redundancy.Meetings, fmt.Sprintf("PERC meetings on node %s, which cannot be replicated: %d", status.Node, stats.Immovable),
			"use the default end-to-end encryption for meetings that must survive a failure")
	}
}

// checkLinks reports the nodes that gossip or the database shows as running, but that this one cannot
// replicate to.
func (a *Admin) checkLinks(r *redundancy.Report) {
	m := a.Member
	self, links := m.Links.Self(), replica.NewDatabaseHandler(m.replicas.manager)
	for _, n := range m.Members.List() {
		if n.ID != self && (n.Reachable() || n.State == node.Failed && m.witness.IsReachedBy(n.ID)) && !links.IsConnected(n.ID) {
			r.AddSinglePoint(redundancy.Nodes, fmt.Sprintf("nodes %s and %s appear to be running, but are not connected in both directions", min(self, n.ID), max(self, n.ID)),
				"if this lasts, check cluster.advertise and the firewall; `sotto doctor` tests the links")
		}
	}
}

// newServiceCheck returns the check of the KMS or the identity service.
func newServiceCheck(service string, own *LocalService) redundancy.Check {
	s := redundancy.Service{
		Kind: redundancy.Kind(service), Name: "the " + service + " service",
		Remedy: "start it on another node; `sotto doctor` there says why it is not ready",
	}
	if s.Kind == redundancy.KMS {
		s.Name = "the KMS"
	}
	return func(ctx context.Context, r *redundancy.Report) {
		if own.probe == nil {
			r.AddUnobserved(s.Kind, s.Name+", which runs separately", "run two instances on different machines, on a database with a synchronous standby")
			return
		}
		found := s
		if !own.stuck.Load() && !own.excluded.Load() && own.probe.Check(ctx) == nil {
			found.Instances = []string{redundancy.Local}
		}
		r.AddService(found)
	}
}

// describeFindings returns doctor's lines for the findings of a status.
func describeFindings(status admin.ClusterStatus) (lines []doctor.Line) {
	for _, f := range status.SinglePoints {
		lines = append(lines, doctor.Line{Status: doctor.Warn, Check: "single point", Found: f.Found, Do: f.Remedy})
	}
	for _, f := range status.Unobserved {
		lines = append(lines, doctor.Line{Status: doctor.OK, Check: "not checked", Found: f.Found + ": " + f.Remedy})
	}
	return lines
}
