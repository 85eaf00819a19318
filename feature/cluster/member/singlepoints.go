package member

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/redundancy"
)

// protectionDelay is how long a meeting may be unprotected before N+1 does not hold. Every join leaves
// it so until the standby has validated a candidate pair.
const protectionDelay = 3 * time.Second

// AssessRedundancy adds the findings of all nodes to a status. N+1 holds only if, in the view of each,
// running meetings would continue and new ones start. A single node has no findings.
func (a *Admin) AssessRedundancy(ctx context.Context, status *admin.ClusterStatus) {
	if a.Member == nil {
		return
	}
	all := a.Member.Redundancy.Assess(ctx)
	status.SinglePoints, status.Unobserved = a.renameCommands(all.SinglePoints), a.renameCommands(all.Unobserved)
	switch {
	case !status.Redundant:
	case all.Obstacle != "":
		status.Redundant, status.Redundancy = false, all.Obstacle
	case all.StartObstacle != "":
		status.Redundant, status.Redundancy = false, "running meetings would survive the loss of a node; "+all.StartObstacle
	}
}

// renameCommands returns a copy of findings whose remedies name this program.
func (a *Admin) renameCommands(findings []admin.RedundancyFinding) []admin.RedundancyFinding {
	findings = slices.Clone(findings)
	for i, f := range findings {
		findings[i].Remedy = a.Edition.RenameCommands(f.Remedy)
	}
	return findings
}

// HasPrimary reports whether a node has found the database's primary at an address of its own machine.
func (m *Member) HasPrimary(id node.ID) bool { return m.witness.SharesMachine(id) }

// CheckMeetings is the redundancy.Check of the nodes' capacity and of this node's meetings.
func (a *Admin) CheckMeetings(_ context.Context, r *redundancy.Report) {
	status, stats := a.ClusterStatus(), a.Member.replicas.manager.Stats()
	broken := a.Member.replicas.listBrokenLinks(a.Member.witness)
	for _, found := range broken {
		r.Obstacle = found
		r.AddSinglePoint(redundancy.Nodes, found, "if this lasts, check cluster.advertise and the firewall; `sotto doctor` tests the links")
	}
	if !status.Redundant && len(broken) == 0 {
		r.Obstacle = status.Redundancy
		r.AddSinglePoint(redundancy.Nodes, "meetings would not survive the loss of another node", "bring back the nodes that are down or draining, or add one")
	}
	var n int
	for _, count := range a.Member.replicas.manager.CountUnprotected(0) {
		n += count
	}
	if n > 0 {
		r.AddSinglePoint(redundancy.Meetings, fmt.Sprintf("meetings on node %s without a hot standby that reaches every participant: %d", status.Node, n),
			"if this lasts, check that another node has capacity and that clients reach the media port of every node")
	}
	unprotected := a.Member.replicas.manager.CountUnprotected(protectionDelay)
	for _, standby := range slices.Sorted(maps.Keys(unprotected)) {
		found := fmt.Sprintf("meetings on node %s that have no hot standby: %d", status.Node, unprotected[standby])
		if standby != "" {
			found = fmt.Sprintf("meetings on node %s with a participant who does not reach their hot standby, node %s: %d", status.Node, standby, unprotected[standby])
		}
		r.Obstacle = cmp.Or(r.Obstacle, found)
	}
	if stats.Immovable > 0 {
		r.AddSinglePoint(redundancy.Meetings, fmt.Sprintf("PERC meetings on node %s, which cannot be replicated: %d", status.Node, stats.Immovable),
			"use the default end-to-end encryption for meetings that must survive a failure")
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
		if f.Kind != string(redundancy.Rewind) { // doctor shows the fault itself
			lines = append(lines, doctor.Line{Status: doctor.Warn, Check: "single point", Found: f.Found, Do: f.Remedy})
		}
	}
	for _, f := range status.Unobserved {
		lines = append(lines, doctor.Line{Status: doctor.OK, Check: "not checked", Found: f.Found + ": " + f.Remedy})
	}
	return lines
}
