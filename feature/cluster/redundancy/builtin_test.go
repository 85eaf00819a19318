package redundancy

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// newHealthyState returns the view of node n0, which has the primary. Node n3 has no server.
func newHealthyState() builtinState {
	address := func(i byte) netip.Addr { return netip.AddrFrom4([4]byte{198, 18, 0, i}) }
	s := builtinState{answers: true, self: "n0", Health: dbcluster.Health{
		Votes: true, Peers: 2, HasLeader: true, Replication: dbcluster.Replication{SynchronousMode: true, Strict: true},
		Known:   []netip.Addr{address(0), address(1), address(2)},
		Servers: []dbcluster.Server{{Addr: address(0), Primary: true}, {Addr: address(1), Streaming: true, Synchronous: true}, {Addr: address(2), Streaming: true}},
	}}
	for i := range byte(4) {
		s.nodes = append(s.nodes, node.Info{ID: node.ID(fmt.Sprint("n", i)), State: node.Alive, Link: netip.AddrPortFrom(address(i), 8445)})
	}
	return s
}

func TestBuiltinDiagnosis(t *testing.T) {
	keepServers := func(s *builtinState, count int) { s.Servers = s.Servers[:count] }
	loseMachines := func(s *builtinState, first int) {
		for keepServers(s, first); first < dbcluster.Size; first++ {
			s.nodes[first].State, s.unreachable = node.Failed, append(s.unreachable, s.Known[first])
		}
	}
	losePrimary := func(s *builtinState) {
		for i := range s.Servers {
			s.Servers[i], s.HasLeader = dbcluster.Server{Addr: s.Servers[i].Addr}, false
		}
	}
	loseQuorum := func(s *builtinState) { s.Health, s.answers = dbcluster.Health{Known: s.Known}, false }
	stopNode := func(s *builtinState, i int) {
		s.nodes[i].State, s.listening = node.Failed, append(s.listening, s.Known[i])
	}
	const restart = "start the machine of node n2; if it cannot return, run `systemctl restart sotto-patroni` on node "
	const repair, recovery = "`sotto setup cluster` on node ", "`sotto setup recover --off n1 --off n2` on node n0"
	for name, tt := range map[string]struct {
		change        func(*builtinState)
		found, remedy string
		stopsWrites   bool
	}{
		"healthy":                           {func(*builtinState) {}, "", "", false},
		"a node without one":                {func(s *builtinState) { s.self, s.Votes = "n3", false }, "", "", false},
		"a stopped node whose server works": {func(s *builtinState) { s.nodes[2].State = node.Failed }, "", "", false},
		"a learner":                         {func(s *builtinState) { s.self, s.Votes = "n2", false }, "etcd on node n2", repair + "n2", false},
		"two nodes":                         {func(s *builtinState) { keepServers(s, 2); s.nodes = s.nodes[:2] }, "fewer than three", "`sotto setup join`", false},
		"a retired machine":                 {func(s *builtinState) { s.nodes = slices.Delete(s.nodes, 2, 3) }, "fewer than three", repair + "n3", false},
		"a lost machine":                    {func(s *builtinState) { loseMachines(s, 2) }, "node n2 is down", "`sotto ctl node remove n2` on node n0", false},
		"a stopped Patroni":                 {func(s *builtinState) { keepServers(s, 2) }, "node n2 is neither", repair + "n2", false},
		"a stuck standby":                   {func(s *builtinState) { s.Servers[2].Streaming = false }, "node n2 is neither", repair + "n2", false},
		"a clone":                           {func(s *builtinState) { s.Servers[2].Streaming, s.Servers[2].Cloning = false, true }, "is copying", "journalctl", false},
		"no standby chosen":                 {func(s *builtinState) { s.Servers[1].Synchronous = false }, "no synchronous standby", "journalctl", false},
		"a firewall":                        {func(s *builtinState) { s.unreachable = s.Known[2:] }, "cannot reach the database server on node n2", "8451", false},
		"a cut within etcd":                 {func(s *builtinState) { s.Peers = 1 }, "not connected", "8454", false},
		"paused":                            {func(s *builtinState) { s.Paused = true }, "paused", "-s pause=false` on node n0", false},
		"asynchronous":                      {func(s *builtinState) { s.SynchronousMode = false }, "synchronous mode is off", "-s synchronous_mode=true`", false},
		"not strict":                        {func(s *builtinState) { s.Strict = false }, "strict mode is off", repair + "n0", false},
		"an interrupted recovery":           {func(s *builtinState) { loseMachines(s, 2); s.UnreportedLoss = "2027-01-01T00:00:00Z" }, "has not finished", repair + "n0", false},
		"an untracked primary": {func(s *builtinState) {
			losePrimary(s)
			s.HasLeader, s.commits, s.Servers[2].Untracked = true, true, true
		}, "has lost track", repair + "n2", false},
		"after a recovery": {func(s *builtinState) {
			keepServers(s, 1)
			s.nodes, s.Strict, s.Suspended = s.nodes[:1], false, true
		}, "writes are on one disk", "`sotto setup join`", false},
		"both standbys stopped":              {func(s *builtinState) { keepServers(s, 1) }, "writes wait", repair + "n1", true},
		"both standbys lost":                 {func(s *builtinState) { loseMachines(s, 1) }, "writes wait", recovery, true},
		"no candidate":                       {func(s *builtinState) { loseMachines(s, 2); losePrimary(s) }, "every write", "start the machine of node n2; if no lost machine can return, run `sotto setup recover --off n2`", true},
		"only Sotto stopped":                 {func(s *builtinState) { loseMachines(s, 2); losePrimary(s); stopNode(s, 1) }, "every write", "`sotto setup recover --off n2` on node n0", true},
		"only etcd runs on a standby":        {func(s *builtinState) { loseMachines(s, 2); stopNode(s, 2) }, "node n2 is neither", repair + "n2", false},
		"only etcd runs on the last standby": {func(s *builtinState) { loseMachines(s, 1); stopNode(s, 1) }, "writes wait", repair + "n1", true},
		"only etcd runs on the candidate":    {func(s *builtinState) { loseMachines(s, 2); losePrimary(s); stopNode(s, 2) }, "node n2 does not run", repair + "n2", true},
		"only Patroni runs on a machine":     {func(s *builtinState) { loseMachines(s, 1); loseQuorum(s); stopNode(s, 1) }, "no quorum", "`sotto setup recover --off n2` on node n0", true},
		"a stopped node without etcd":        {func(s *builtinState) { stopNode(s, 2); s.lostPeers, s.Peers = s.Known[2:], 0 }, "etcd on node n2 has no vote", repair + "n2", false},
		"the primary lost, two stopped":      {func(s *builtinState) { loseMachines(s, 2); loseQuorum(s); s.Votes = true }, "no primary, because node n2 is down", restart + "n0 and then `sotto setup recover --off n2` on node n1", true},
		"the primary lost, one stopped":      {func(s *builtinState) { loseMachines(s, 2); keepServers(s, 1); losePrimary(s) }, "no primary, because node n2 is down", restart + "n1 and then `sotto setup recover --off n2` on node n0", true},
		"the candidate stopped":              {func(s *builtinState) { keepServers(s, 2); losePrimary(s) }, "node n2 does not run", repair + "n2", true},
		"paused without primary":             {func(s *builtinState) { losePrimary(s); s.Paused = true }, "paused", "pause=false", true},
		"during a failover":                  {func(s *builtinState) { losePrimary(s); s.HasLeader = true }, "does not answer", "wait", true},
		"only Patroni is cut off":            {func(s *builtinState) { loseQuorum(s); s.commits, s.Votes = true, true }, "does not answer", "8451", false},
		"one machine":                        {func(s *builtinState) { loseMachines(s, 1); loseQuorum(s) }, "fewer than two", recovery, true},
		"no machine":                         {func(s *builtinState) { loseMachines(s, 0); loseQuorum(s); s.self = "n3" }, "fewer than two", "restore a backup", true},
		"old keys on one machine": {func(s *builtinState) {
			loseMachines(s, 1)
			losePrimary(s)
			s.HasLeader, s.Votes, s.Leaderless = true, false, true
		}, "fewer than two", recovery, true},
		"old keys in another node's etcd": {func(s *builtinState) {
			losePrimary(s)
			s.HasLeader, s.Votes, s.lostPeers = true, false, s.Known[:2]
		}, "no quorum", "`sotto setup recover` on node n0", true},
		"etcd lost everywhere":         {loseQuorum, "no quorum", "`sotto setup recover` on node n0", true},
		"a firewall breaks the quorum": {func(s *builtinState) { loseQuorum(s); s.silentPeers = s.Known[1:] }, "cannot reach", "8454", true},
		"no Patroni runs":              {func(s *builtinState) { loseQuorum(s); s.Votes = true }, "on node n0", repair + "n0", true},
		"the only server stopped":      {func(s *builtinState) { loseQuorum(s); s.Known = s.Known[:1] }, "on node n0", repair + "n0", true},
	} {
		s := newHealthyState()
		tt.change(&s)
		if f := s.diagnose(); !strings.Contains(f.found, tt.found) || !strings.Contains(f.remedy, tt.remedy) || (f.found == "") != (tt.found == "") || f.stopsWrites != tt.stopsWrites {
			t.Errorf("%s: got %+v", name, f)
		}
	}
}

func TestEtcdFindingsOfAllNodes(t *testing.T) {
	missingVote := []string{describeMissingVote("n2")}
	cuts := []string{describeEtcdCut("n0"), describeEtcdCut("n1")}
	for name, tt := range map[string]struct {
		health dbcluster.Health // of the member on n2
		want   []string
	}{
		"it cannot start":            {dbcluster.Health{}, missingVote},
		"a firewall cuts it off":     {dbcluster.Health{Leaderless: true}, slices.Concat(cuts, missingVote)},
		"a firewall drops some data": {dbcluster.Health{Votes: true, Peers: 2}, cuts},
	} {
		nodes := newHealthyState().nodes
		reports := make([]Report, len(nodes))
		for i, n := range nodes {
			s := newHealthyState()
			if s.self, s.Peers, s.Votes = n.ID, 1, i < dbcluster.Size; n.ID == "n2" {
				s.Votes, s.Leaderless, s.Peers = tt.health.Votes, tt.health.Leaderless, tt.health.Peers
			}
			var part Report
			part.addBuiltinState(s)
			reports[i].addReport(part)
		}
		all := mergeReports(nodes, reports)
		var got []string
		for _, f := range all.SinglePoints {
			got = append(got, f.Found)
		}
		if !slices.Equal(got, tt.want) || all.StartObstacle != tt.want[0] {
			t.Errorf("%s: got %q under the verdict %q", name, got, all.StartObstacle)
		}
	}
}

func TestVirtualAddressHasOneHolder(t *testing.T) {
	held, other := Report{VirtualAddress: netip.MustParseAddr("198.18.0.9")}, Report{VirtualAddress: netip.MustParseAddr("198.18.1.9")}
	for want, last := range map[string]Report{"": other, "nodes a and d both have the virtual address": held} {
		if got := mergeReports([]node.Info{{ID: "a"}, {ID: "b"}, {ID: "c"}, {ID: "d"}}, []Report{held, {}, {}, last}).StartObstacle; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
