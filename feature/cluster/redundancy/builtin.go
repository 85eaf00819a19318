package redundancy

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/feature/cluster/node"
)

const (
	firewallRemedy = "check that all machines are running, and allow the TCP ports 8451 to 8454 between them"
	failoverRemedy = "wait half a minute for a failover; if this lasts, allow the TCP ports 8451 to 8454 between the nodes"
)

// builtinState is what one node knows about the built-in database.
type builtinState struct {
	dbcluster.Health
	answers     bool         // an instance of Patroni has answered
	commits     bool         // this node's recent writes have succeeded
	unreachable []netip.Addr // servers whose PostgreSQL accepts no connection from this node
	lostPeers   []netip.Addr // servers whose etcd accepts none; known only while an operator waits
	silentPeers []netip.Addr // those of them that send no refusal either
	listening   []netip.Addr // nodes that are down, but run a part of the database; known only while an operator waits
	self        node.ID
	nodes       []node.Info // sorted, so that all nodes name the same one in a remedy
}

// builtinFinding is a state of the built-in database with its remedy. A remedy names the node for each command.
type builtinFinding struct {
	found, remedy string
	stopsWrites   bool
}

func observeBuiltin(ctx context.Context, self node.ID, nodes []node.Info, isInteractive bool) builtinState {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout-surveyMargin)
	defer cancel()
	observer := dbcluster.NewObserver()
	s := builtinState{self: self, nodes: slices.SortedFunc(slices.Values(nodes), func(a, b node.Info) int { return cmp.Compare(a.ID, b.ID) })}
	var probes sync.WaitGroup
	listens := make([]bool, len(nodes))
	probes.Go(func() { s.unreachable, _ = observer.ListUnreachable(ctx, dbcluster.PostgresPort) })
	if isInteractive { // etcd logs each probe, but version 3.5 takes minutes to notice a silent peer itself
		probes.Go(func() { s.lostPeers, s.silentPeers = observer.ListUnreachable(ctx, dbcluster.EtcdPeerPort) })
		for i, n := range nodes {
			if !n.Reachable() && !n.WitnessOnly {
				probes.Go(func() { listens[i] = dbcluster.IsListening(ctx, getAddress(n)) })
			}
		}
	}
	health, err := observer.ReadHealth(ctx)
	probes.Wait()
	s.Health, s.answers = health, err == nil
	for i, n := range nodes {
		if listens[i] {
			s.listening = append(s.listening, getAddress(n))
		}
	}
	if slices.ContainsFunc(nodes, func(n node.Info) bool { return slices.Contains(s.lostPeers, getAddress(n)) }) {
		s.Peers = 0
	}
	return s
}

func getAddress(n node.Info) netip.Addr { return n.Link.Addr().Unmap() }

// findNode returns the first node that has a server, and that matches. Its ID is empty if there is none.
func (s builtinState) findNode(matches func(node.Info, dbcluster.Server) bool) node.Info {
	for _, n := range s.nodes {
		if s.hasServer(n) && matches(n, s.FindServer(getAddress(n))) {
			return n
		}
	}
	return node.Info{}
}

func (s builtinState) hasServer(n node.Info) bool {
	return slices.Contains(s.Known, getAddress(n)) || s.FindServer(getAddress(n)).Addr.IsValid()
}

func (s builtinState) countServers(matches func(node.Info) bool) (count int) {
	for _, n := range s.nodes {
		if s.hasServer(n) && matches(n) {
			count++
		}
	}
	return count
}

func (s builtinState) isServer() bool {
	return s.countServers(func(n node.Info) bool { return n.ID == s.self }) > 0
}

func isRunning(n node.Info, _ dbcluster.Server) bool { return n.Reachable() }

// isOn reports whether a node's machine runs, if only a part of the database.
func (s builtinState) isOn(n node.Info) bool {
	return n.Reachable() || slices.Contains(s.listening, getAddress(n))
}

func (s builtinState) isOff(n node.Info, server dbcluster.Server) bool {
	return !s.isOn(n) && !server.IsWorking()
}

// hasStoppedEtcd reports whether this node's member of etcd is stopped or hung, or has yet to join.
func (s builtinState) hasStoppedEtcd() bool { return s.isServer() && !s.Votes && !s.Leaderless }

func describeMissingVote(id node.ID) string { return fmt.Sprintf("etcd on node %s has no vote", id) }

func describeEtcdCut(id node.ID) string {
	return fmt.Sprintf("etcd on node %s is not connected to both other members", id)
}

// addBuiltinState reports a state in which the database still commits writes, and returns any finding.
func (r *Report) addBuiltinState(s builtinState) builtinFinding {
	f := s.diagnose()
	if f.found != "" && !f.stopsWrites {
		r.HasStoppedEtcd = s.hasStoppedEtcd()
		r.addStartObstacle(f.found)
		r.AddSinglePoint(Database, f.found, f.remedy)
	}
	return f
}

// omitEtcdCut returns a node's report without its finding that a member of etcd is out of reach.
func (r Report) omitEtcdCut(id node.ID) Report {
	found := describeEtcdCut(id)
	r.SinglePoints = slices.DeleteFunc(slices.Clone(r.SinglePoints), func(f admin.RedundancyFinding) bool { return f.Found == found })
	if r.StartObstacle == found {
		r.StartObstacle = ""
	}
	return r
}

func formatRepair(id node.ID) string {
	return fmt.Sprintf("if this lasts, run `sotto setup cluster` on node %s", id)
}

// formatPatroniEdit suppresses the difference, which patronictl would show in a pager.
func formatPatroniEdit(setting string, id node.ID) string {
	return fmt.Sprintf("run `patronictl -c /etc/sotto-database/patroni edit-config --force -q -s %s` on node %s", setting, id)
}

// diagnose returns the first reason why the database commits no writes, or might not survive the loss of a
// machine. It returns the zero value if there is none.
func (s builtinState) diagnose() builtinFinding {
	switch untracked := s.findNode(func(_ node.Info, server dbcluster.Server) bool { return server.Untracked }).ID; {
	case untracked != "":
		return builtinFinding{fmt.Sprintf("Patroni on node %s has lost track of the primary", untracked), formatRepair(untracked), !s.commits}
	case !s.HasPrimary() && s.commits && s.isServer() && !s.Votes:
		return builtinFinding{found: describeMissingVote(s.self), remedy: formatRepair(s.self)}
	case !s.HasPrimary() && s.commits:
		return builtinFinding{found: fmt.Sprintf("the primary of the database does not answer node %s", s.self), remedy: failoverRemedy}
	case !s.HasPrimary():
		found, remedy := s.diagnoseOutage()
		return builtinFinding{found, remedy, true}
	}
	found, remedy := s.diagnoseServers()
	switch {
	case slices.ContainsFunc(s.Servers, func(server dbcluster.Server) bool { return server.Streaming }):
	case s.Strict && s.SynchronousMode:
		if s.countServers(s.isOn) < 2 {
			remedy = s.formatRecovery()
		}
		return builtinFinding{fmt.Sprintf("writes wait for a standby, so no new meeting starts; %s", found), remedy, true}
	case s.Suspended:
		found = fmt.Sprintf("since the recovery, writes are on one disk until a standby has joined; %s", found)
	}
	working := s.findNode(func(n node.Info, server dbcluster.Server) bool { return n.Reachable() && server.IsWorking() }).ID
	switch {
	case s.UnreportedLoss != "" && working != "":
		found, remedy = "a recovery of the database has not finished, so closed rooms and revoked credentials may have returned", formatRepair(working)
	case found == "":
		found, remedy = s.diagnoseSettings()
	}
	return builtinFinding{found: found, remedy: remedy}
}

// formatOffFlags names the machines that a recovery gives up.
func (s builtinState) formatOffFlags() string {
	var flags []string
	for _, n := range s.nodes {
		if s.hasServer(n) && s.isOff(n, s.FindServer(getAddress(n))) {
			flags = append(flags, "--off "+string(n.ID))
		}
	}
	return strings.Join(flags, " ")
}

// formatRecovery prefers the return of a machine, which loses nothing.
func (s builtinState) formatRecovery() string {
	survivor := s.findNode(isRunning).ID
	switch down := s.findNode(s.isOff).ID; {
	case survivor == "":
		return "start the machines of the database; if all are lost for good, restore a backup on a new server"
	case down != "":
		return fmt.Sprintf("start the machine of node %s; if no lost machine can return, run `sotto setup recover %s` on node %s", down, s.formatOffFlags(), survivor)
	}
	return fmt.Sprintf("if this lasts for a minute, run `sotto setup recover` on node %s", survivor)
}

// diagnoseOutage explains why there is no primary.
func (s builtinState) diagnoseOutage() (found, remedy string) {
	stopped := s.findNode(func(n node.Info, server dbcluster.Server) bool { return s.isOn(n) && !server.Addr.IsValid() }).ID
	filtered := s.findNode(func(n node.Info, _ dbcluster.Server) bool {
		return n.Reachable() && slices.Contains(s.silentPeers, getAddress(n))
	}).ID
	running, off := s.findNode(isRunning).ID, s.findNode(s.isOff).ID
	isCurrent := s.answers && (s.Votes || !s.Leaderless && len(s.lostPeers) < 2) // it takes a quorum to replace old keys
	switch {
	case s.countServers(s.isOn) < 2 && len(s.Known) > 1 && !s.Votes:
		return "the database has no primary, because fewer than two of its machines are running", s.formatRecovery()
	case !isCurrent && filtered != "":
		return fmt.Sprintf("node %s cannot reach the database server on node %s", s.self, filtered), firewallRemedy
	case off != "" && stopped != "" && (isCurrent && !s.HasLeader && !s.Paused || !isCurrent && s.Votes):
		// The lost machine may have been the only candidate. `setup cluster` would then wait for a primary in
		// vain, and a recovery starts only the Patroni of its own machine.
		other := s.findNode(func(n node.Info, _ dbcluster.Server) bool { return s.isOn(n) && n.ID != stopped }).ID
		return fmt.Sprintf("the database has no primary, because node %s is down and Patroni does not answer on node %s", off, stopped),
			fmt.Sprintf("start the machine of node %s; if it cannot return, run `systemctl restart sotto-patroni` on node %s and then `sotto setup recover %s` on node %s",
				off, stopped, s.formatOffFlags(), cmp.Or(other, stopped))
	case !isCurrent && s.Votes:
		return fmt.Sprintf("Patroni does not answer on node %s", s.self), formatRepair(s.self)
	case !isCurrent && len(s.Known) == 1 && running != "":
		return fmt.Sprintf("Patroni does not answer on node %s", running), formatRepair(running)
	case !isCurrent:
		return fmt.Sprintf("Patroni does not answer node %s, or etcd has no quorum", s.self), s.formatRecovery()
	case s.HasLeader:
		return fmt.Sprintf("the primary of the database does not answer node %s", s.self), failoverRemedy
	case s.Paused && running != "":
		return "the database has no primary, and Patroni is paused", formatPatroniEdit("pause=false", running)
	case stopped != "": // Patroni may be waiting for this very server
		return fmt.Sprintf("the database has no primary, and its server on node %s does not run", stopped), formatRepair(stopped)
	}
	return "the database has no primary, because no running server is known to have every write", s.formatRecovery()
}

// diagnoseServers explains why fewer than three servers work for this node.
func (s builtinState) diagnoseServers() (found, remedy string) {
	// This comes first, because a firewall also keeps a standby from following the primary.
	if n := s.findNode(func(n node.Info, server dbcluster.Server) bool {
		return n.ID != s.self && server.IsWorking() && slices.Contains(s.unreachable, server.Addr)
	}); n.ID != "" {
		return fmt.Sprintf("node %s cannot reach the database server on node %s", s.self, n.ID), firewallRemedy
	}
	if n := s.findNode(func(_ node.Info, server dbcluster.Server) bool { return server.Cloning }); n.ID != "" {
		return fmt.Sprintf("the database server on node %s is copying the primary", n.ID), "if this lasts, see `journalctl -u sotto-patroni` there"
	}
	if n := s.findNode(func(n node.Info, server dbcluster.Server) bool { return s.isOn(n) && !server.IsWorking() }); n.ID != "" {
		return fmt.Sprintf("the database server on node %s is neither the primary nor a standby", n.ID), formatRepair(n.ID)
	}
	running := cmp.Or(s.findNode(isRunning).ID, s.self)
	if n := s.findNode(s.isOff); n.ID != "" {
		return fmt.Sprintf("the database server on node %s is down", n.ID),
			fmt.Sprintf("start that machine; if it is lost for good, run `sotto ctl node remove %s` on node %s", n.ID, running)
	}
	if s.countServers(func(node.Info) bool { return true }) >= dbcluster.Size {
		return "", ""
	}
	remedy = fmt.Sprintf("add a machine: pipe `sotto setup invite` on node %s into `sotto setup join` there", running)
	if i := slices.IndexFunc(s.nodes, func(n node.Info) bool { return n.Reachable() && !n.WitnessOnly && !s.hasServer(n) }); i >= 0 {
		remedy = formatRepair(s.nodes[i].ID)
	}
	return "the database runs on fewer than three nodes", remedy
}

// diagnoseSettings checks what three working servers still need. Each running node vouches for its own member of etcd.
func (s builtinState) diagnoseSettings() (found, remedy string) {
	running := cmp.Or(s.findNode(isRunning).ID, s.self)
	refusing := s.findNode(func(n node.Info, _ dbcluster.Server) bool {
		return !n.Reachable() && slices.Contains(s.lostPeers, getAddress(n)) && !slices.Contains(s.silentPeers, getAddress(n))
	}).ID
	switch {
	case s.isServer() && !s.Votes:
		return describeMissingVote(s.self), formatRepair(s.self)
	case refusing != "":
		return describeMissingVote(refusing), formatRepair(refusing)
	case s.isServer() && s.Peers < dbcluster.Size-1:
		return describeEtcdCut(s.self), firewallRemedy
	case s.Paused:
		return "Patroni is paused, so it would promote no standby", formatPatroniEdit("pause=false", running)
	case !s.SynchronousMode:
		return "Patroni's synchronous mode is off, so a failover can lose acknowledged writes", formatPatroniEdit("synchronous_mode=true", running)
	case !s.HasSynchronousStandby():
		return "Patroni has no synchronous standby to promote", "if this lasts, see `journalctl -u sotto-patroni` on the primary"
	case !s.Strict:
		return "Patroni's strict mode is off, so a primary without standbys would acknowledge writes alone", formatRepair(running)
	}
	return "", ""
}
