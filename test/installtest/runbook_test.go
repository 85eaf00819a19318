//go:build linux

package installtest

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const patronictl = "patronictl -c /etc/sotto-database/patroni "

var remedyCommand = regexp.MustCompile("run `([^`]+)` on node (\\S+)")

// awaitFinding waits until the status has a finding about the database that contains a text, and returns its remedy.
func (m *clusterMachine) awaitFinding(text string) (remedy string) {
	m.t.Helper()
	must.Eventually(m.t, func() error {
		var status admin.ClusterStatus
		out, err := m.try(m.program + " ctl --json cluster status")
		if err == nil {
			err = json.Unmarshal([]byte(out), &status)
		}
		if m.program != "sotto" && strings.Contains(out, "`sotto ") {
			m.t.Fatalf("the status names a program that is not installed:\n%s", out)
		}
		for _, f := range status.SinglePoints {
			if f.Kind == "database" && strings.Contains(f.Found, text) && !status.Redundant {
				m.t.Logf("%s: %s", f.Found, f.Remedy)
				remedy = f.Remedy
				return nil
			}
		}
		<-time.After(time.Second) // each attempt starts a program, and queries every server
		return fmt.Errorf("no finding with %q on %s: %v\n%s", text, m.name, err, out)
	})
	return remedy
}

// followRemedy waits for a finding, and runs the command of its remedy as printed, at a terminal of the node
// that it names. It answers a question with yes.
func (m *clusterMachine) followRemedy(text string, nodes []*clusterMachine) (output string) {
	m.t.Helper()
	remedy := m.awaitFinding(text)
	match := remedyCommand.FindStringSubmatch(remedy)
	if match == nil {
		m.t.Fatalf("the remedy has no command: %s", remedy)
	}
	return nodes[slices.IndexFunc(nodes, func(n *clusterMachine) bool { return n.name == match[2] })].run("echo y | script -qec '" + match[1] + "' /dev/null")
}

// followJoinRemedy waits for a finding, and joins a machine by the pipe in its remedy.
func (m *clusterMachine) followJoinRemedy(text string, nodes []*clusterMachine, joiner *clusterMachine) {
	m.t.Helper()
	remedy := m.awaitFinding(text)
	pipe := regexp.MustCompile("pipe `(.+)` on node (\\S+) into `(.+)` there").FindStringSubmatch(remedy)
	if pipe == nil {
		m.t.Fatalf("the remedy has no pipe: %s", remedy)
	}
	inviter := nodes[slices.IndexFunc(nodes, func(n *clusterMachine) bool { return n.name == pipe[2] })]
	joiner.run(inviter.saveInvitation(fmt.Sprintf("ssh %s %s | %s", pipe[2], pipe[1], pipe[3])))
}

// formEdgeCluster returns three nodes with a virtual address. prepare runs on each machine before its setup.
func formEdgeCluster(t *testing.T) *edgeCluster {
	c := &edgeCluster{shared: createClusterBridge(t, "sotto-edge_*_"+runtime.GOARCH+".deb")}
	for n := range 3 {
		c.nodes = append(c.nodes, selectSystem().bootWithPackage(t, c.shared, "sotto-edge", n+1))
	}
	first := c.nodes[0]
	start, cluster, _ := strings.Cut(strings.ReplaceAll(readBlock(t, "start/cluster.md", "setup cluster"), "203.0.113.10", virtualAddress), "\n")
	ca, flags := relayMachine{machine: first.machine, network: first.network}.startCA()
	c.server, c.ownerToken = server{t, virtualAddress + ":443", ca.Roots}, first.run(adaptCommands(start+flags+" 2>/dev/null"))
	first.run(cluster)
	for _, m := range c.nodes[1:] {
		m.run(first.saveInvitation(readBlock(t, "start/cluster.md", "setup join")))
	}
	return c
}

// listRoles returns the primary, its synchronous standby and the other one.
func (c *edgeCluster) listRoles() (primary, synchronous, other *clusterMachine) {
	primary, synchronous = c.nodes[slices.IndexFunc(c.nodes, (*clusterMachine).isPrimary)], c.findSynchronousStandby()
	return primary, synchronous, c.nodes[slices.IndexFunc(c.nodes, func(m *clusterMachine) bool { return m != primary && m != synchronous })]
}

// TestClusterStatusIsTheRunbook runs the remedy of each state that needs no recovery.
func TestClusterStatusIsTheRunbook(t *testing.T) {
	c := formEdgeCluster(t)
	first := c.nodes[0]
	must.Succeed(t, contains(first.run(patronictl+"show-config"), "synchronous_mode_strict: true"))
	awaitRedundancy(first)
	c.closeRoom(first)

	for setting, finding := range map[string]string{"pause=true": "Patroni is paused", "synchronous_mode=false": "synchronous mode is off"} {
		first.run(patronictl + "edit-config --force -s " + setting)
		first.followRemedy(finding, c.nodes)
		awaitRedundancy(first)
	}
	first.run(patronictl + "edit-config --force -s synchronous_mode_strict=false -s sotto_strict_suspended=true")
	first.await(patronictl + "show-config | grep strict | paste -s | grep -x 'synchronous_mode_strict: true'")

	c.hangPatroni(t)
	c.stopStandbys(t)
	c.stopAllServers()
	c.cloneOntoSmallDisk(t)

	primary, synchronous, other := c.listRoles()
	lostAt := time.Now()
	cutPower(primary)
	c.awaitNewMeeting()
	t.Logf("after the loss of the primary's machine, a new meeting took %.1f s", time.Since(lostAt).Seconds())
	other.followRemedy("node "+primary.name+" is down", c.nodes)
	fourth := selectSystem().bootWithPackage(t, c.shared, "sotto-edge", 4)
	other.followJoinRemedy("fewer than three", c.nodes, fourth)
	awaitRedundancy(fourth, synchronous)
	c.expectClosedRooms()
}

// TestClusterStatusRepairsEtcd follows the remedy for a member that hangs, and for one that is stopped.
func TestClusterStatusRepairsEtcd(t *testing.T) {
	nodes := selectSystem().formCluster(t, "sotto-edge")
	for _, fault := range []string{"kill -STOP $(systemctl show --value --property=MainPID sotto-etcd)", "systemctl stop sotto-etcd"} {
		nodes[2].run(fault)
		nodes[0].followRemedy("etcd on node node3 has no vote", nodes)
		nodes[0].await("sotto-edge ctl cluster status", "N+1 holds")
	}
}

// hangPatroni leaves a deposed primary running.
func (c *edgeCluster) hangPatroni(t *testing.T) {
	primary, synchronous, _ := c.listRoles()
	hungAt := time.Now()
	primary.run("kill -STOP $(systemctl show --value --property=MainPID sotto-patroni)")
	must.WaitFor(t, "the standby's promotion", synchronous.isPrimary)
	c.closeRoom(primary)
	t.Logf("after Patroni hung, a new meeting took %.1f s", time.Since(hungAt).Seconds())
	if !primary.isPrimary() {
		t.Error("the deposed primary has stopped")
	}
	must.Succeed(t, contains(synchronous.followRemedy("node "+primary.name+" is neither", c.nodes), "Restarting Patroni"))
	awaitRedundancy(c.nodes...)
	c.expectClosedRooms()
}

// stopStandbys stops one after the other, so that Patroni has none to wait for.
func (c *edgeCluster) stopStandbys(t *testing.T) {
	primary, synchronous, other := c.listRoles()
	room, running := c.awaitNewMeeting(), c.holdMeeting(c.ownerToken)
	synchronous.run("systemctl stop sotto-patroni")
	primary.await(patronictl+"list | grep -F "+other.address, "Sync Standby")
	other.run("systemctl stop sotto-patroni")
	primary.await(psql+"'SHOW synchronous_standby_names'", "*")

	// Neither a write whose wait is canceled nor its repetition is acknowledged.
	primary.run("systemd-run --unit=cancel sh -c \"while sleep 0.2; do " + psql + `\"SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'\"; done"`)
	for range 2 {
		if out, err := primary.try("sotto-edge ctl conferences close -- " + room); err == nil {
			t.Errorf("a room was closed on one disk: %s", out)
		}
		if _, err := c.openRoom(t.Context()); err == nil {
			t.Error("a room was created on one disk")
		}
	}
	primary.await("journalctl -u sotto-patroni | grep -c 'canceling wait for synchronous replication'")
	primary.run("systemctl stop cancel")

	primary.awaitFinding("writes wait for a standby")
	must.Eventually(t, func() error { return c.joinRoom(t.Context(), running.room) })
	must.Eventually(t, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		if _, err := c.openRoom(ctx); err == nil {
			t.Fatal("a room was created on one disk")
		}
		return ctx.Err() // the refusal must not wait
	})
	running.expectMedia()
	primary.followRemedy("writes wait for a standby", c.nodes)
	c.closeRoom(primary)
	primary.followRemedy("is neither the primary nor a standby", c.nodes)
	awaitRedundancy(primary)
	running.expectMedia()
	running.leave()
}

// stopAllServers stops the primary last, so that no other server may be promoted.
func (c *edgeCluster) stopAllServers() {
	primary, synchronous, other := c.listRoles()
	other.run("systemctl stop sotto-patroni")
	synchronous.run("systemctl stop sotto-patroni")
	primary.await(psql+"'SHOW synchronous_standby_names'", "*")
	primary.run("systemctl stop sotto-patroni")
	other.run("systemctl start sotto-patroni")
	synchronous.run("systemctl start sotto-patroni")
	other.followRemedy("no primary, and its server on node "+primary.name+" does not run", c.nodes)
	awaitRedundancy(primary)

	primary, synchronous, other = c.listRoles()
	for _, m := range []*clusterMachine{other, synchronous, primary} {
		m.run("systemctl stop sotto-patroni")
	}
	for _, finding := range []string{"Patroni does not answer on node " + primary.name, "writes wait for a standby", "is neither the primary nor a standby"} {
		primary.followRemedy(finding, c.nodes)
	}
	awaitRedundancy(primary)
}

// cloneOntoSmallDisk strands a standby whose disk holds only one copy.
func (c *edgeCluster) cloneOntoSmallDisk(t *testing.T) {
	primary, _, standby := c.listRoles()
	primary.run(psql + `"CREATE TABLE ballast (text text); ALTER TABLE ballast ALTER text SET STORAGE EXTERNAL;
		INSERT INTO ballast SELECT repeat('x', 1000000) FROM generate_series(1, 250)"`)
	standby.await(psql+"'SELECT count(*) FROM ballast'", "250")
	standby.run(`systemctl stop sotto-patroni; cd /var/lib; mv sotto-postgres{,.disk}; mkdir sotto-postgres
		mount -t tmpfs -o size=$(($(du -sm sotto-postgres.disk | cut -f1) + 280))M tmpfs sotto-postgres
		cp -a sotto-postgres.disk/. sotto-postgres; rm -r sotto-postgres.disk`)
	primary.dropLog()
	standby.run("systemctl start sotto-patroni")
	standby.await("journalctl -u sotto-patroni | grep copies", "no room for two copies")
	awaitRedundancy(primary)
	primary.run(psql + "'DROP TABLE ballast'")
}

// TestClusterStatusNamesTheRecovery runs the remedy of each state that needs one.
func TestClusterStatusNamesTheRecovery(t *testing.T) {
	c := formEdgeCluster(t)
	awaitRedundancy(c.nodes[0])
	c.closeRoom(c.nodes[0])
	primary, survivor, other := c.listRoles()
	survivor.run("systemctl stop sotto-patroni")
	other.run("systemctl stop sotto-patroni")
	primary.awaitFinding("writes wait for a standby")
	cutPower(primary)
	for _, m := range c.listOthers(primary) {
		survivor.followRemedy("node "+primary.name+" is down and Patroni does not answer on node "+m.name, c.nodes)
	}
	survivor.followRemedy("no running server is known to have every write", c.nodes)
	c.closeRoom(survivor)

	cutPower(other)
	survivor.followRemedy("fewer than two of its machines", c.nodes)
	c.closeRoom(survivor)
	fourth := selectSystem().bootWithPackage(t, c.shared, "sotto-edge", 4)
	survivor.followJoinRemedy("writes are on one disk", c.nodes, fourth)
	survivor.await(patronictl + "show-config | grep strict | paste -s | grep -x 'synchronous_mode_strict: true'")

	// The first standby has no vote in etcd, so the primary outlasts it.
	cutPower(fourth)
	must.Eventually(t, func() error { return contains(survivor.awaitFinding("writes wait for a standby"), "--off node4") })
	survivor.followRemedy("writes wait for a standby", c.nodes)
	c.awaitNewMeeting()
	c.expectClosedRooms()
}

// TestUpgradeTurnsStrictModeOn installs the package over a database with the settings of 1.2.0.
func TestUpgradeTurnsStrictModeOn(t *testing.T) {
	c := formEdgeCluster(t)
	awaitRedundancy(c.nodes[0])
	const install, process = "dpkg --force-unsafe-io -i /mnt/test/*.deb", "systemctl show --property=MainPID sotto-patroni"
	primary, synchronous, other := c.listRoles()
	c.closeRoom(primary)
	before := primary.run(process)

	// Without a standby, strict mode would stop all writes.
	other.run("systemctl stop sotto-patroni")
	synchronous.run("systemctl stop sotto-patroni")
	primary.run(patronictl + "edit-config --force -s synchronous_mode_strict=null")
	primary.await(psql + "'SHOW synchronous_standby_names' | grep -x ''")
	for _, m := range c.nodes {
		t.Log(m.run(install))
	}
	c.closeRoom(primary)
	other.run("systemctl start sotto-patroni")
	primary.await(patronictl+"show-config", "synchronous_mode_strict: true")
	synchronous.run("systemctl start sotto-patroni")
	awaitRedundancy(c.nodes...)

	// With one, the package turns it on at once. The other two servers now would too.
	if out := primary.run(patronictl + "edit-config --force -s synchronous_mode_strict=null; sleep 3; " + install + "; " + patronictl + "show-config"); !strings.Contains(out, "synchronous_mode_strict: true") {
		t.Error(out)
	}
	if after := primary.run(process); after != before || !primary.isPrimary() {
		t.Error("the upgrade has restarted the primary")
	}
	expectPrivatePorts(t, c.nodes)
	c.expectClosedRooms()
}
