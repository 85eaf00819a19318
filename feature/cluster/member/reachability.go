package member

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/feature/cluster/cascade"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/placement"
	"github.com/sotto-edge/sotto/feature/cluster/proxy"
	"github.com/sotto-edge/sotto/feature/cluster/reachability"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// detourReport lists the conferences whose clients cannot reach a node.
type detourReport struct {
	Node        node.ID
	Conferences []string
}

// Detours returns the nodes that single rooms avoid.
func (r *Routing) Detours() *placement.Detours { return &r.placer.Detours }

// monitorReachability moves the meetings that clients cannot reach here, and gossips whether the
// fault is this node's.
func (r *replication) monitorReachability(m *Member) {
	addDetours := func(_ context.Context, report detourReport) (struct{}, error) {
		for _, id := range report.Conferences {
			r.routing.Detours().Add(cascade.RoomOf(id), report.Node)
		}
		return struct{}{}, nil
	}
	detours := proxy.NewProcedure(r.routing.Proxy, "detours", addDetours)
	var contacts proxy.Procedure[[]transport.SessionID, []transport.Contact]
	monitor := reachability.New(reachability.Config{
		ListContacts: r.routing.plane.Cascade.ListContacts, ListNodes: m.Members.List, Log: m.log,
		Move: func(ctx context.Context, conferences []string) []string {
			// First, because clients that have never connected rejoin, which can place the room anew.
			report := detourReport{m.Links.Self(), conferences}
			_, _ = addDetours(ctx, report)
			detours.Call(ctx, r.routing.ListConnected(), report)
			return slices.DeleteFunc(conferences, func(id string) bool { return !r.manager.Move(id) })
		},
		AskPeers: func(ctx context.Context, ids []transport.SessionID) (all []transport.Contact) {
			for _, result := range contacts.Call(ctx, r.routing.ListConnected(), ids) {
				all = append(all, result.Value...) // a node that fails gives no evidence
			}
			return all
		},
	})
	contacts = proxy.NewProcedure(r.routing.Proxy, "contacts", monitor.Answer)
	r.routing.AddClusterTask("reachability", monitor.Run)
	m.loads = append(m.loads, func(l *node.Load) { l.StrandedClients = monitor.Stats().StrandedClients })
	obs.Expose(m.metrics, "sotto_cluster", func() (reachability.Stats, error) { return monitor.Stats(), nil })
}

// CheckReachability returns a line for each node that clients cannot reach.
func CheckReachability(nodes []admin.Node) (lines []doctor.Line) {
	for _, n := range nodes {
		if n.StrandedClients == 0 {
			continue
		}
		line := doctor.Line{
			Status: doctor.Warn, Check: "client access",
			Found: fmt.Sprintf("clients cannot reach node %s: ICE fails there for %d clients that reach another node, so meetings avoid it", n.Name, n.StrandedClients),
			Do: fmt.Sprintf("allow UDP and ICE-TCP between clients and %s, and check the node's uplink and media.public_addresses; it returns by itself when a client reaches it",
				strings.Join(n.Media, ", ")),
		}
		if n.Self {
			line.Status = doctor.Fail
		}
		lines = append(lines, line)
	}
	return lines
}
