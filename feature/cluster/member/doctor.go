package member

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/doctor"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/membership"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/feature/cluster/redundancy"
	"github.com/sotto-edge/sotto/internal/format/oneline"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// maxClockSkew is the difference between clocks above which doctor warns: tokens that one node
// issues are checked by the others, and the activity log is ordered by time.
const maxClockSkew = time.Second

// witnessChecks are the checks of package doctor that apply to a witness-only node.
var witnessChecks = []string{"clock", "data folder", "admin port"}

// AddChecks adds the checks of a cluster member to lines. get reads a path of the running node's
// admin API.
func AddChecks(lines []doctor.Line, cfg config.Config, dir, version string, get func(path string, out any) error) []doctor.Line {
	if cfg.Cluster.WitnessOnly {
		lines = slices.DeleteFunc(lines, func(l doctor.Line) bool { return !slices.Contains(witnessChecks, l.Check) })
	}
	clusterDir := datadir.Cluster(dir)
	if !pki.Exists(clusterDir) {
		if checkDeparture(clusterDir, cfg) != nil {
			return append(lines, doctor.Line{Status: doctor.Fail, Check: "cluster", Found: departureCause, Do: departureRemedy})
		}
		if cfg.Cluster.WitnessOnly {
			lines = append(lines, doctor.Line{Status: doctor.Fail, Check: "cluster", Found: "cluster.witness_only is set, but this node is not a member", Do: "run `sotto ctl cluster join TOKEN`"})
		}
		return lines
	}
	m, err := loadMembership(clusterDir, cfg)
	if err != nil {
		return append(lines, doctor.Line{Status: doctor.Fail, Check: "cluster", Found: oneline.Format(err), Do: "correct this; the node does not start"})
	}
	lines = append(lines, doctor.Line{Status: doctor.OK, Check: "cluster", Found: fmt.Sprintf("node %s of cluster %s", m.Identity.Name(), m.ClusterID())},
		checkNodeCertificate(m.Identity.Expiry(), time.Now()))
	if fault := redundancy.CheckMediaName(cfg, m.Identity.Name()); fault != nil {
		if i := slices.IndexFunc(lines, func(l doctor.Line) bool { return l.Check == fault.Subject }); i >= 0 {
			lines[i] = doctor.Line{Status: doctor.Fail, Check: fault.Subject, Found: fault.Found, Do: fault.Remedy}
		}
	}
	if dbcluster.IsConfigured(cfg.Store.Database) {
		lines = append(lines, dbcluster.ExamineServer()...)
	}
	if _, ok := dirlock.ReadInstance(dir); ok {
		return append(lines, examineRunningMember(get)...)
	}
	return examineStoppedMember(m, lines, cfg, version)
}

func checkNodeCertificate(expiry, now time.Time) doctor.Line {
	line := doctor.Line{Status: doctor.OK, Check: "node certificate", Found: "valid until " + expiry.Format(time.DateOnly) + ", renewed automatically"}
	if expiry.Sub(now) < pki.RenewBefore-24*time.Hour {
		line.Status, line.Found = doctor.Warn, "renewal is overdue: valid until "+expiry.Format(time.DateOnly)
		line.Do = "start the node, which renews it; if it is running, look for \"node certificate not saved\" in its log"
	}
	return line
}

// examineRunningMember asks the node, because only it can test gossip and inbound links.
func examineRunningMember(get func(path string, out any) error) (lines []doctor.Line) {
	var status admin.ClusterStatus
	var probed struct{ Links []admin.NodeLink }
	err := get("/admin/v1/cluster", &status)
	if err == nil {
		err = get("/admin/v1/cluster/links", &probed)
	}
	if err != nil {
		return []doctor.Line{{Status: doctor.Warn, Check: "cluster links", Found: "not tested: " + oneline.Format(err), Do: "run doctor as the user of the node"}}
	}
	self := status.Nodes[slices.IndexFunc(status.Nodes, func(n admin.Node) bool { return n.Self })]
	lines = CheckReachability(status.Nodes)
	for _, l := range probed.Links {
		lines = append(lines, checkNodeLink(l, self, "links in both directions and gossip over UDP work")...)
	}
	redundancy := doctor.Line{Status: doctor.OK, Check: "N+1", Found: status.Redundancy}
	if !status.Redundant {
		redundancy.Status, redundancy.Do = doctor.Warn, "repair any links and single points of failure named here, bring back the nodes that are down or draining, or add one; the third may be a witness (cluster.witness_only)"
	}
	return append(append(lines, redundancy), describeFindings(status)...)
}

// examineStoppedMember adds the checks of the cluster port and the outbound links to lines.
func examineStoppedMember(m *membership.Node, lines []doctor.Line, cfg config.Config, version string) []doctor.Line {
	port := doctor.Line{Status: doctor.OK, Check: "cluster port", Found: cfg.Cluster.Listen + " is free for TCP and UDP"}
	if membership.CheckPort(cfg.Cluster.Listen) != nil {
		port.Status, port.Found, port.Do = doctor.Fail, fmt.Sprintf("cannot listen on %s for TCP and UDP", cfg.Cluster.Listen), "stop the program that uses it, or change cluster.listen"
	}
	lines = append(lines, port)
	m.OpenOffline()
	defer m.Links.Close()
	reports := m.Members.Probe(context.Background())
	for _, r := range reports {
		if refusal, ok := errors.AsType[*link.Refusal](r.Outbound); ok && refusal.Reason == link.Removed {
			return reportRemoval(lines, cfg, r.Peer.ID, refusal.Message)
		}
	}
	for _, l := range describeLinks(reports) {
		l.InboundError, l.UDPError = "", ""
		lines = append(lines, checkNodeLink(l, admin.Node{Version: version}, "outbound links work; start this node to test the rest")...)
	}
	return lines
}

// reportRemoval replaces the lines about the cluster and its database, which no longer admit this node.
func reportRemoval(lines []doctor.Line, cfg config.Config, member node.ID, found string) []doctor.Line {
	remedy := "run `sotto ctl cluster leave`, and then join again"
	if dbcluster.IsConfigured(cfg.Store.Database) {
		remedy = fmt.Sprintf("join again with `ssh %s sotto setup invite | sotto setup join`", member)
	}
	lines = slices.DeleteFunc(lines, func(l doctor.Line) bool {
		return slices.Contains([]string{"cluster", "database", "database ports"}, l.Check)
	})
	return append(lines, doctor.Line{Status: doctor.Fail, Check: "cluster", Found: found, Do: remedy})
}

// checkNodeLink returns a line for each problem with another node, or one with the text good.
func checkNodeLink(l admin.NodeLink, self admin.Node, good string) (lines []doctor.Line) {
	add := func(status doctor.Status, found, do string) {
		lines = append(lines, doctor.Line{Status: status, Check: "node " + l.Node, Found: found, Do: do})
	}
	if l.OutboundError != "" {
		add(doctor.Warn, l.OutboundError, fmt.Sprintf("start the node, or allow TCP to %s; if it is gone for good, run `sotto ctl node remove %s`", l.Address, l.Node))
		return lines
	}
	if l.InboundError != "" {
		add(doctor.Warn, "it cannot connect to this node: "+l.InboundError, fmt.Sprintf("allow TCP from it to %s, or correct cluster.advertise here", self.Address))
	}
	if l.UDPError != "" {
		add(doctor.Warn, "no answer to gossip over UDP", fmt.Sprintf("allow UDP between %s and %s; if the round-trip time of %.0f ms is normal, keep cluster.max_rtt_ms above it", self.Address, l.Address, 1000*l.RTTSeconds))
	}
	if math.Abs(l.ClockSkewSeconds) > maxClockSkew.Seconds()+l.RTTSeconds/2 {
		add(doctor.Warn, fmt.Sprintf("its clock differs from this node's by %+.1f s", l.ClockSkewSeconds), "synchronize all nodes with NTP")
	}
	if l.Version != self.Version {
		add(doctor.Warn, fmt.Sprintf("it runs version %s, and this node runs %s", l.Version, self.Version), "finish the upgrade, so that all nodes run one version")
	}
	if !l.SameDatabase {
		add(doctor.Fail, "it uses a different database", "set the same store.database on all nodes")
	}
	if len(lines) == 0 {
		add(doctor.OK, fmt.Sprintf("%s: %s (RTT %.1f ms, clock %+.0f ms)", l.Address, good, 1000*l.RTTSeconds, 1000*l.ClockSkewSeconds), "")
	}
	return lines
}
