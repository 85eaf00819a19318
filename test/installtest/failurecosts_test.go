//go:build linux

package installtest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// TestFailureCostsWithBuiltinDatabase observes the rows of "What each failure costs" that concern the database.
func TestFailureCostsWithBuiltinDatabase(t *testing.T) {
	c := formEdgeCluster(t)
	c.closeRoom(c.nodes[0])
	for _, row := range []func(*testing.T){c.loseOwnerWithoutDatabase, c.isolateOwner, c.loseTwoNodesInTurn, c.loseTwoNodesAtOnce} {
		awaitRedundancy(c.nodes...)
		row(t)
		c.awaitNewMeeting()
		c.expectClosedRooms()
	}
	awaitRedundancy(c.nodes...)
	c.changeAddresses(t)
}

// holdProtectedMeeting returns a meeting that has a hot standby, and its owner.
func (c *edgeCluster) holdProtectedMeeting() (meeting, *clusterMachine) {
	m := c.holdMeeting(c.ownerToken)
	awaitRedundancy(c.nodes[0])
	return m, c.findOwner(c.nodes[0], m)
}

func (c *edgeCluster) findOwner(asked *clusterMachine, m meeting) *clusterMachine {
	var owner int
	must.Eventually(c.t, func() error {
		out, err := asked.try("sotto-edge ctl conferences list | grep -F -- " + m.room + " | grep -ow 'node[0-9]' | head -1")
		if owner = slices.IndexFunc(c.nodes, func(n *clusterMachine) bool { return n.name == out }); owner < 0 {
			return fmt.Errorf("no owner: %q, %v", out, err)
		}
		return nil
	})
	return c.nodes[owner]
}

func (c *edgeCluster) listOthers(m *clusterMachine) []*clusterMachine {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(n *clusterMachine) bool { return n == m })
}

// hasMedia reports whether both participants receive media that was sent after a delay.
func (m meeting) hasMedia(delay time.Duration) bool {
	<-time.After(delay)
	since := time.Now()
	<-time.After(5 * time.Second)
	return m.participants[0].CheckMedia(2, since) == nil && m.participants[1].CheckMedia(2, since) == nil
}

func (m meeting) abandon() {
	for _, p := range m.participants {
		_ = p.Close() // its node may be gone
	}
}

func (c *edgeCluster) loseOwnerWithoutDatabase(t *testing.T) {
	m, owner := c.holdProtectedMeeting()
	for _, n := range c.nodes {
		n.run("systemctl stop sotto-patroni")
	}
	owner.awaitFinding("Patroni does not answer on node")
	must.Eventually(t, func() error { return c.joinRoom(t.Context(), m.room) })
	cutPower(owner)
	m.expectMedia()
	m.abandon()
	owner.powerOn(t)
	for _, n := range c.listOthers(owner) {
		n.run("systemctl start sotto-patroni")
	}
}

// isolateOwner cuts the owner off from the other nodes, and so from the database, but not from the clients.
func (c *edgeCluster) isolateOwner(t *testing.T) {
	m, owner := c.holdProtectedMeeting()
	others := c.listOthers(owner)
	filter := func(args string) {
		run(t, "nsenter", append([]string{"--net", "--target", owner.pid, suite.RequireTool(t, "iptables")}, strings.Fields(args)...)...)
	}
	peers := others[0].address + "," + others[1].address
	filter("-A INPUT -j DROP -s " + peers)
	filter("-A OUTPUT -j DROP -d " + peers)
	must.WaitFor(t, "another owner", func() bool { return c.findOwner(others[0], m) != owner })
	m.expectMedia()
	c.awaitNewMeeting()
	owner.awaitFinding("fewer than two of its machines")
	filter("-F")
	m.abandon()
}

func (c *edgeCluster) loseTwoNodesInTurn(t *testing.T) {
	m, first := c.holdProtectedMeeting()
	cutPower(first)
	m.expectMedia()
	c.awaitNewMeeting()
	second := c.findOwner(c.listOthers(first)[0], m)
	cutPower(second)
	c.expectOutageUntilReturn(t, m, second, first)
}

func (c *edgeCluster) loseTwoNodesAtOnce(t *testing.T) {
	m, owner := c.holdProtectedMeeting()
	lost := c.listOthers(owner)
	if primary, _, _ := c.listRoles(); lost[1] == primary { // it returns first
		slices.Reverse(lost)
	}
	cutPower(lost...)
	c.expectOutageUntilReturn(t, m, lost[0], lost[1])
}

// expectOutageUntilReturn checks that one machine serves nobody, and that two do.
func (c *edgeCluster) expectOutageUntilReturn(t *testing.T, m meeting, returning, last *clusterMachine) {
	survivor := c.nodes[slices.IndexFunc(c.nodes, func(n *clusterMachine) bool { return n != returning && n != last })]
	must.Succeed(t, contains(survivor.awaitFinding("fewer than two of its machines"), "start the machine", "`sotto-edge setup recover --off ", "` on node "+survivor.name))
	direct := edgeCluster{server: server{t, survivor.address + ":443", c.roots}, ownerToken: c.ownerToken}
	_, err := direct.openRoom(t.Context())
	hasMedia, joinErr := m.hasMedia(15*time.Second), direct.joinRoom(t.Context(), m.room)
	if t.Logf("on one machine: media %t, virtual address %t, new meeting: %v, join: %v", hasMedia, survivor.hasVirtualAddress(), err, joinErr); hasMedia || err == nil || joinErr == nil {
		t.Error("the manual says that one machine serves nobody")
	}
	m.abandon()
	returning.powerOn(t)
	c.awaitNewMeeting()
	last.powerOn(t)
}

// changeAddresses shows that the servers do not start at other addresses, and lose nothing by that.
func (c *edgeCluster) changeAddresses(t *testing.T) {
	restart := func(old, new string) {
		cutPower(c.nodes...)
		for _, m := range c.nodes {
			m.address = strings.Replace(m.address, old, new, 1)
			m.powerOn(t)
		}
	}
	restart("198.18.1.", "198.18.1.2")
	for _, m := range c.nodes {
		m.await("journalctl --boot -u sotto-etcd | grep -m1 'cannot assign requested address' || true", "cannot assign")
	}
	if _, err := c.openRoom(t.Context()); err == nil {
		t.Error("a meeting has started")
	}
	restart("198.18.1.2", "198.18.1.")
	c.awaitNewMeeting()
	c.expectClosedRooms()
}

// TestServicesWithBuiltinDatabase observes the rows about a service that cannot write, a hung Patroni, and
// a loss of power during a write.
func TestServicesWithBuiltinDatabase(t *testing.T) {
	nodes := selectSystem().formCluster(t, "sotto")
	primary, synchronous, other := (&edgeCluster{nodes: nodes}).listRoles()
	client := other.connectDirectly(other.shared)
	key := client.createKey(client.connectKMS(""))

	const databases = "for database in sotto_kms sotto_identity; do " + psql
	primary.run(databases + `"CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE disk_full; END';
		CREATE TRIGGER refuse BEFORE INSERT ON store_lane WHEN (inet_client_addr() = '` + other.address + `') EXECUTE FUNCTION refuse()" $database; done`)
	other.await("journalctl -u 'sotto*' | grep -c 'database does not commit writes' | grep -vx '[01]'")
	<-time.After(5 * time.Second) // until the appliance has asked both services
	client.expectKey(client.createKey(client.connectKMS("")))
	primary.run(databases + "'DROP FUNCTION refuse CASCADE' $database; done")

	must.Succeed(t, contains(other.run("dpkg --force-unsafe-io -i /mnt/test/sotto_*.deb 2>&1 | grep -c 'previous settings' || true"), "0"))
	primary.await("sotto ctl cluster status", "N+1 holds")
	primary.run("kill -STOP $(systemctl show --value --property=MainPID sotto-patroni)")
	must.WaitFor(t, "the standby's promotion", synchronous.isPrimary)
	for _, role := range []string{"sotto_core", "sotto_kms", "sotto_identity"} {
		synchronous.await(psql+`"SELECT count(DISTINCT client_addr) FROM pg_stat_activity WHERE usename = '`+role+`'"`, "3")
	}
	other.await(awaitKMS, email)
	client.expectKey(key)
	synchronous.followRemedy("node "+primary.name+" is neither", nodes)
	primary.await("sotto ctl cluster status", "N+1 holds")
	loseNodeDuringWrite(t, nodes)
}

// loseNodeDuringWrite cuts the power of a node whose transaction holds the head of the KMS's audit chain.
func loseNodeDuringWrite(t *testing.T, nodes []*clusterMachine) {
	primary, _, doomed := (&edgeCluster{nodes: nodes}).listRoles()
	doomedKeys := doomed.connectDirectly(doomed.shared).connectKMS("")
	client := primary.connectDirectly(primary.shared)
	keys := client.connectKMS("")
	client.createKey(keys)
	primary.run(psql + `"CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(2); RETURN NULL; END';
		CREATE TRIGGER pause AFTER UPDATE ON audit_head FOR EACH ROW WHEN (inet_client_addr() = '` + doomed.address + `') EXECUTE FUNCTION pause()" sotto_kms`)
	ctx, cancel := context.WithCancel(t.Context())
	var writing sync.WaitGroup
	defer writing.Wait()
	defer cancel()
	writing.Go(func() {
		for ctx.Err() == nil {
			_, _ = doomedKeys.CreateResource(ctx, kmswire.NewResource{}) // the node is lost during one
		}
	})
	primary.await(psql+`"SELECT client_addr FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND query_start > now() - interval '1s'"`, doomed.address)
	lostAt := time.Now()
	cutPower(doomed)
	cancel()
	client.createKey(keys)
	t.Logf("after the loss of a node during a write, a new key took %.1f s", time.Since(lostAt).Seconds())
}
