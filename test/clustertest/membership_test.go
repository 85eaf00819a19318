//go:build linux

package clustertest

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// wantCtlError runs `sotto ctl`, which must fail with a message that contains text.
func wantCtlError(t *testing.T, n *lab.Node, text string, args ...string) {
	t.Helper()
	if out, err := n.Ctl(must.Context(t), args...); err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("ctl %s on %s: got %q, %v; want an error with %q", args[0]+" "+args[1], n, out, err, text)
	}
}

// wantStartError starts a node, which must exit with a message that contains text.
func wantStartError(t *testing.T, n *lab.Node, text string) {
	t.Helper()
	if _, err := n.Run(must.Context(t), "serve", "--config", n.ConfigFile); err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("serve on %s: got %v, want an error with %q", n, err, text)
	}
}

func wantText(t *testing.T, got string, want ...string) {
	t.Helper()
	for _, w := range want {
		if !strings.Contains(got, w) {
			t.Errorf("no %q in:\n%s", w, got)
		}
	}
}

// waitForStates waits until each observer lists exactly the given members, such as "n1=alive n2=left".
func waitForStates(t *testing.T, want string, observers ...*lab.Node) {
	t.Helper()
	for _, n := range observers {
		must.Eventually(t, func() error {
			states, err := n.MemberStates(t.Context())
			var all []string
			for name, state := range states {
				all = append(all, name+"="+state)
			}
			slices.Sort(all)
			if got := strings.Join(all, " "); err == nil && got != want {
				err = fmt.Errorf("%s sees %s, want %s", n, got, want)
			}
			return err
		})
	}
}

func waitForExit(t *testing.T, n *lab.Node) {
	t.Helper()
	must.Eventually(t, func() error {
		if n.PID() != 0 {
			return fmt.Errorf("%s is still running", n)
		}
		return nil
	})
}

func readClusterStatus(t *testing.T, n *lab.Node) (status admin.ClusterStatus) {
	t.Helper()
	must.Succeed(t, json.Unmarshal([]byte(ctl(t, n, "cluster", "status", "--json")), &status))
	return status
}

func runDoctor(t *testing.T, n *lab.Node) string {
	t.Helper()
	return must.Get(n.Run(must.Context(t), "doctor", "--config", n.ConfigFile))(t)
}

func readDataFile(t *testing.T, n *lab.Node, name string) string {
	t.Helper()
	return string(must.Get(os.ReadFile(filepath.Join(n.DataDir, name)))(t))
}

// TestMembership takes three nodes through formation, a failure, a key rotation and a removal (A10).
func TestMembership(t *testing.T) {
	t.Parallel()
	cluster := startCluster(t, lab.Config{Manual: true})
	n1, n2, n3 := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]
	ctl(t, n1, "cluster", "init")
	wantCtlError(t, n1, "already a member", "cluster", "init")
	must.Succeed(t, n1.Start(must.Context(t)))
	wantStartError(t, n2, "belongs to a cluster")
	must.Get(token.LoadSeed(datadir.Seed(n2.DataDir)))(t) // an installation of its own
	wantStartError(t, n2, "another Sotto appliance is using this database")

	token, shortLived := ctl(t, n1, "cluster", "token"), ctl(t, n1, "cluster", "token", "--valid", "1s")
	expired := time.After(time.Second)
	wantCtlError(t, n2, "damaged or incomplete", "cluster", "join", token[:len(token)-3])
	for _, tt := range []struct{ toml, want string }{
		{`store.database = ""`, "sotto migrate"},
		{fmt.Sprintf("store.database = %q", must.Get(cluster.Database.Create(must.Context(t), "other"))(t)), "different database"},
		{fmt.Sprintf("store.database = %q\ncluster.name = \"n1\"", cluster.Database.URL()), "already has a node named n1"},
	} {
		must.Succeed(t, n2.Configure(tt.toml))
		wantCtlError(t, n2, tt.want, "cluster", "join", token)
	}
	must.Succeed(t, n2.Configure(`cluster.name = "n2"`))
	<-expired
	wantCtlError(t, n2, "has expired", "cluster", "join", shortLived)
	waitForStates(t, "n1=alive", n1)
	ctl(t, n2, "cluster", "join", token) // the refusals have not used it up
	wantCtlError(t, n3, "already used", "cluster", "join", token)
	for metric, want := range map[string]float64{"admitted_total": 1, "refused_token_total": 2, "refused_total": 2} {
		if got := readMetric(t, n1, "sotto_cluster_join_"+metric); got != want {
			t.Errorf("%s = %v, want %v", metric, got, want)
		}
	}
	must.Succeed(t, n2.Start(must.Context(t)))
	must.Succeed(t, n3.Join(must.Context(t), n2))
	must.Succeed(t, cluster.WaitForMembers(must.Context(t), cluster.Nodes...))
	for _, name := range []string{"seed", "owner-token", "admin/token", "webhook-secret"} {
		if readDataFile(t, n3, name) != readDataFile(t, n1, name) {
			t.Errorf("%s differs", name)
		}
	}
	wantText(t, n3.Log(), "as node n3 at")
	must.Eventually(t, func() error {
		if out := ctl(t, n3, "cluster", "status") + runDoctor(t, n3); !strings.Contains(out, describeHealthy()) || strings.Count(out, "gossip over UDP work") != 2 {
			return fmt.Errorf("status and doctor:\n%s", out)
		}
		return nil
	})

	must.Succeed(t, n3.Kill())
	waitForStates(t, "n1=alive n2=alive n3=failed", n1, n2)
	wantText(t, runDoctor(t, n1), "witness", "sotto ctl node remove n3")
	wantText(t, ctl(t, n2, "cluster", "rotate-key"), "Not reached: n3")
	must.Succeed(t, n3.Start(must.Context(t)))
	must.Succeed(t, cluster.WaitForMembers(must.Context(t), cluster.Nodes...))
	if old, rotated := readClusterStatus(t, n3).KeyRevision, readClusterStatus(t, n1).KeyRevision; old != rotated || old == 1 {
		t.Errorf("key revisions %d and %d", old, rotated)
	}

	must.Succeed(t, n3.Stop())
	waitForStates(t, "n1=alive n2=alive n3=left", n1, n2)
	wantCtlError(t, n1, "node n2 is running", "node", "remove", "n2")
	wantCtlError(t, n1, "no such node", "node", "remove", "n9")
	ctl(t, n1, "node", "remove", "n3")
	waitForStates(t, "n1=alive n2=alive", n1, n2)
	report, failure := n3.Run(must.Context(t), "doctor", "--config", n3.ConfigFile)
	wantText(t, fmt.Sprint(report, failure), "node n3 was removed", "join again")
	wantStartError(t, n3, "was removed from the cluster")
	must.Eventually(t, func() error {
		log := ctl(t, n2, "activity")
		for _, event := range []string{"node.admitted", "node.joined", "node.failed", "node.left", "node.removed", "join-cluster"} {
			if !strings.Contains(log, event) {
				return fmt.Errorf("no %s in:\n%s", event, log)
			}
		}
		return nil
	})
}

// TestRunningNodesFormAndLeaveCluster starts with two independent appliances.
func TestRunningNodesFormAndLeaveCluster(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{Nodes: 2, Manual: true, Node: map[int]lab.NodeConfig{1: {TOML: `store.database = ""`}}})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	must.Succeed(t, n1.Start(must.Context(t)))
	must.Succeed(t, n1.Kill()) // a single node's claim to its database ends with its process
	must.Succeed(t, n1.Start(must.Context(t)))
	must.Succeed(t, n2.Start(must.Context(t)))
	wantText(t, ctl(t, n1, "node", "list"), "n1", "alive")
	wantCtlError(t, n1, "not a member", "cluster", "token")
	wantCtlError(t, n2, "sotto migrate", "cluster", "init")

	pid, ownSeed := n2.PID(), readDataFile(t, n2, "seed")
	ctl(t, n1, "cluster", "init")
	must.Succeed(t, n2.Configure(fmt.Sprintf("store.database = %q", cluster.Database.URL())))
	wantText(t, ctl(t, n2, "cluster", "join", ctl(t, n1, "cluster", "token")), "replaced this node's own (seed", "core.db")
	waitForStates(t, "n1=alive n2=alive", n1, n2)
	copies := must.Get(filepath.Glob(filepath.Join(n2.DataDir, "before-join-*", "seed")))(t)
	if len(copies) != 1 || string(must.Get(os.ReadFile(copies[0]))(t)) != ownSeed || n2.PID() != pid {
		t.Errorf("copies of the seed: %v; process %d became %d", copies, pid, n2.PID())
	}

	m := openMeeting(t, cluster)
	p := m.join("p1", through(n2), withoutVideo)
	owner := m.findOwner()
	last := cluster.Others(owner)[0]
	wantCtlError(t, owner, "sotto ctl node drain "+owner.Name, "cluster", "leave")
	m.leave(p)
	must.Eventually(t, func() error {
		_, err := owner.Ctl(t.Context(), "cluster", "leave")
		return err
	})
	waitForExit(t, owner)
	waitForStates(t, last.Name+"=alive", last)

	must.Succeed(t, owner.Join(must.Context(t), last)) // under its old name
	waitForStates(t, "n1=alive n2=alive", n1, n2)
	must.Succeed(t, owner.Stop())
	ctl(t, owner, "cluster", "leave")
	waitForStates(t, last.Name+"=alive", last)
	wantText(t, ctl(t, last, "cluster", "leave"), "continues as a single node")
	must.Eventually(t, func() error {
		out, err := last.Ctl(t.Context(), "cluster", "status")
		if err == nil && !strings.Contains(out, "not a member") {
			err = fmt.Errorf("status: %s", out)
		}
		return err
	})
}

func TestMembershipHealsAfterLongPartition(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{})
	n1, n2, n3 := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]
	must.Succeed(t, cluster.Partition(n3))
	waitForStates(t, "n1=alive n2=alive n3=failed", n1, n2)
	waitForStates(t, "n1=failed n2=failed n3=alive", n3)
	ctl(t, n1, "cluster", "rotate-key")
	ctl(t, n3, "cluster", "rotate-key")
	<-time.After(8 * time.Second) // until memberlist has forgotten the other side
	must.Succeed(t, cluster.Heal())
	must.Succeed(t, cluster.WaitForMembers(must.Context(t), cluster.Nodes...))

	must.Succeed(t, cluster.DropUDP(n1, n2))
	wantText(t, runDoctor(t, n1), "no answer to gossip over UDP")
	must.Succeed(t, cluster.Heal())
	must.Succeed(t, n1.Filter(fmt.Sprintf("-A INPUT -s %s -p tcp --dport %d --syn -j DROP", n2.Addr, n1.Ports.Cluster)))
	wantText(t, runDoctor(t, n1), "it cannot connect to this node")
}

func TestMembersRestartFromRememberedPeers(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{})
	n1, n2, n3 := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]
	for _, n := range cluster.Nodes {
		must.Succeed(t, n.Kill())
	}
	must.Succeed(t, n3.Start(must.Context(t)))
	waitForStates(t, "n1=failed n2=failed n3=alive", n3)
	startMeeting(t, cluster, 2, through(n3), withoutVideo)
	wantText(t, runDoctor(t, n2), "outbound links work")

	must.Succeed(t, n2.Configure(fmt.Sprintf("store.database = %q", must.Get(cluster.Database.Create(must.Context(t), "other"))(t))))
	wantStartError(t, n2, "node n3 uses a different database")
	must.Succeed(t, n2.Configure(`store.database = ""`))
	wantStartError(t, n2, "a cluster needs one PostgreSQL database")
	must.Succeed(t, n2.Configure(fmt.Sprintf("store.database = %q\ncluster = {listen = \"%s:0\", advertise = \"\"}", cluster.Database.URL(), n2.Addr)))
	must.Succeed(t, n2.Start(must.Context(t))) // at a new address
	must.Succeed(t, n1.Start(must.Context(t)))
	must.Succeed(t, cluster.WaitForMembers(must.Context(t), cluster.Nodes...))
}

func TestWitnessOnlyNode(t *testing.T) {
	suite.Require(t, suite.Cluster)
	t.Parallel()
	cluster := startCluster(t, lab.Config{Node: map[int]lab.NodeConfig{2: {TOML: "store.database = \"\"\ncluster.witness_only = true"}}})
	witness := cluster.Nodes[2]
	for _, n := range cluster.Nodes {
		wantText(t, awaitStatus(t, n, describeHealthy()), "alive (witness)")
	}
	wantText(t, runDoctor(t, witness), "node n1", "node n2")
	wantCtlError(t, witness, "create the token on another node", "cluster", "token")
	for _, name := range []string{"seed", "owner-token", "core.db", "tls"} {
		if _, err := os.Stat(filepath.Join(witness.DataDir, name)); err == nil {
			t.Errorf("the witness has %s", name)
		}
	}
	witness.Do(func() { // the public ports are free
		tcp, tcpErr := net.Listen("tcp", witness.HTTPS().String())
		udp, udpErr := net.ListenPacket("udp", witness.HTTPS().String())
		if err := errors.Join(tcpErr, udpErr); err != nil {
			t.Error(err)
			return
		}
		tcp.Close()
		udp.Close()
	})
	must.Succeed(t, witness.Stop())
	must.Succeed(t, witness.Configure(fmt.Sprintf("store.database = %q\ncluster.witness_only = false", cluster.Database.URL())))
	wantStartError(t, witness, "joined as a witness")
}

func TestBackupRestoresMember(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{Nodes: 2})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	room, id := openMeeting(t, cluster), readClusterStatus(t, n1).ID
	key := must.Get(age.GenerateX25519Identity())(t)
	keyFile, file := filepath.Join(cluster.Dir, "key"), filepath.Join(cluster.Dir, "backup.age")
	must.Succeed(t, os.WriteFile(keyFile, []byte(key.String()), 0o600))
	must.Get(n1.Run(must.Context(t), "backup", "--config", n1.ConfigFile, "--key-file", keyFile, "--output", file))(t)

	// restore returns a new machine with the backup of n1 and a database of its own.
	restore := func(name string) (*lab.Node, string) {
		database := fmt.Sprintf("store.database = %q\n", must.Get(cluster.Database.Create(must.Context(t), name))(t))
		n := must.Get(cluster.AddNode(lab.NodeConfig{TOML: database + `cluster.name = "n1"`}))(t)
		must.Get(n.Run(must.Context(t), "restore", "--config", n.ConfigFile, "--key-file", keyFile, "--from", file))(t)
		return n, database
	}
	clone, _ := restore("clone")
	must.Succeed(t, clone.Configure(fmt.Sprintf("store.database = %q", cluster.Database.URL())))
	wantStartError(t, clone, "another running node has this node's name")
	wantText(t, ctl(t, clone, "cluster", "leave"), "remains a member")
	waitForStates(t, "n1=alive n2=alive", n1, n2)

	must.Succeed(t, errors.Join(n1.Kill(), n2.Kill()))
	restored, database := restore("restored")
	must.Succeed(t, restored.Start(must.Context(t)))
	must.Succeed(t, n2.Configure(database))
	must.Succeed(t, n2.Start(must.Context(t)))
	waitForStates(t, "n1=alive n2=alive", restored, n2)
	if got := readClusterStatus(t, restored).ID; got != id {
		t.Errorf("cluster %s, want %s", got, id)
	}
	room.join("p1", through(restored), withoutVideo)
}
