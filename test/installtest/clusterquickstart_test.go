//go:build linux

package installtest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// edgeCluster is the cluster of docs/start/cluster.md.
type edgeCluster struct {
	server     // at the virtual address
	shared     string
	nodes      []*clusterMachine
	ownerToken string
	closed     []string // rooms
}

// TestClusterQuickStart takes three machines from the package to a cluster, with bad input on the way.
// Each then loses power, then all at once, and the first is replaced.
func TestClusterQuickStart(t *testing.T) {
	c := &edgeCluster{shared: createClusterBridge(t, "sotto-edge_*_"+runtime.GOARCH+".deb")}
	suite.RequireTool(t, "playwright-core")
	install, create := readBlock(t, "start/cluster.md", "apt install"), readBlock(t, "start/cluster.md", "setup cluster")
	join, status := readBlock(t, "start/cluster.md", "setup join"), readBlock(t, "start/cluster.md", "cluster status")
	if commands := strings.Count(strings.Repeat(install, 3)+create+join+join+status, "\n"); commands > 8 {
		t.Errorf("the quick start needs %d commands", commands)
	}
	for i, address := range []string{relayAddress, "198.18.1.3", "198.18.1.4"} {
		c.nodes = append(c.nodes, bootClusterMachine(t, c.shared, "sotto-edge", fmt.Sprint("node", i+1), address))
		c.nodes[i].run(adaptCommands(install))
	}
	const debianInstances = "systemctl show --property=MainPID,ActiveState etcd 'postgresql@*'; find /etc/{postgresql,patroni,keepalived,default} -type f -exec cat {} + | sha256sum"
	c.nodes[0].await("systemctl is-active etcd && pg_lsclusters | grep online")
	untouched := c.nodes[0].run(debianInstances)

	kept := c.createFirstNode(t, create)
	c.joinWithFailures(t, join)
	awaitRedundancy(c.nodes...)
	out := c.nodes[2].run(status)
	t.Log(out)
	must.Succeed(t, contains(out, "N+1 holds", "No single point of failure"))
	for unit, finding := range map[string]string{"sotto-keepalived": "keepalived is not running", "sotto-etcd": "etcd on node node3 has no vote"} {
		c.nodes[2].run("systemctl stop " + unit)
		c.nodes[1].await(status, "N+1 does not hold", finding)
		c.nodes[2].run("sotto-edge setup cluster")
	}
	awaitRedundancy(c.nodes[1])
	if after := c.nodes[0].run(debianInstances); after != untouched {
		t.Errorf("Debian's own instances have changed:\n%s\nbefore:\n%s", after, untouched)
	}
	checkDatabaseAccess(c.nodes[0], c.nodes[1])
	c.nodes[0].logMemory()
	for _, m := range c.nodes {
		m.run("systemctl disable --now etcd postgresql") // they only slow the test down
	}

	c.blockTraffic(t, status)
	c.restoreBackup(t)

	pair := c.joinInBrowser(t, kept)
	for _, m := range c.nodes {
		c.losePower(t, m, pair)
	}
	c.losePower(t, c.findSynchronousStandby(), pair) // the primary may have been each machine in turn
	pair.Kill()

	c.closeRoom(c.nodes[0])
	cutPower(c.nodes...)
	for _, m := range c.nodes {
		m.powerOn(t)
	}
	c.awaitNewMeeting()
	c.expectClosedRooms()
	awaitRedundancy(c.nodes...)

	c.replaceFirstNode(t, install)
	must.Succeed(t, c.joinRoom(t.Context(), kept))
}

// blockTraffic checks that the status notices a firewall that only matters after a failover.
func (c *edgeCluster) blockTraffic(t *testing.T, status string) {
	iptables, pair := suite.RequireTool(t, "iptables"), c.nodes[1].address+","+c.nodes[2].address
	changeRules := func(args string) {
		for _, m := range c.nodes {
			run(t, "nsenter", append([]string{"--net", "--target", m.pid, iptables}, strings.Fields(args)...)...)
		}
	}
	for rule, finding := range map[string]string{
		"-p tcp --dport 8454 -s " + pair + " -d " + pair: "is not connected to both other members",
		"-p tcp --dport 8451 -d " + c.nodes[2].address:   "cannot reach the database server on node node3",
		"-p 112": "both have the virtual address",
	} {
		changeRules("-A INPUT -j DROP " + rule)
		c.nodes[1].await(status, "N+1 does not hold", finding)
		changeRules("-F INPUT")
	}
	awaitRedundancy(c.nodes[1])
}

// restoreBackup restores one node's backup on another.
func (c *edgeCluster) restoreBackup(t *testing.T) {
	const restore = "cd /mnt/test; sotto-edge restore --from edge.age --passphrase-file passphrase.txt --force"
	c.nodes[2].run("cd /mnt/test; echo a long passphrase > passphrase.txt; sotto-edge backup --output edge.age --passphrase-file passphrase.txt")
	for _, m := range c.nodes {
		m.await("sotto-edge backup && ls /var/backups/sotto/core", ".age")
	}
	for _, m := range c.nodes {
		m.run("systemctl stop sotto-edge")
	}
	c.nodes[1].expectFailure(restore, "#restoring-onto-postgresql")
	c.nodes[slices.IndexFunc(c.nodes, (*clusterMachine).isPrimary)].run(readBlock(t, "reference/cluster.md", "DROP DATABASE"))
	must.Succeed(t, contains(c.nodes[1].run(restore), "systemctl start sotto-edge"))
	for _, m := range c.nodes {
		m.run("systemctl start sotto-edge")
	}
	awaitRedundancy(c.nodes...)
	c.awaitNewMeeting()
	c.expectClosedRooms()
}

// createFirstNode returns a room that the single server has created.
func (c *edgeCluster) createFirstNode(t *testing.T, block string) (room string) {
	m := c.nodes[0]
	start, cluster, _ := strings.Cut(strings.ReplaceAll(block, "203.0.113.10", virtualAddress), "\n")
	m.expectRefusal(cluster, "no server yet")
	ca, flags := relayMachine{machine: m.machine, network: m.network}.startCA()
	c.server, c.ownerToken = server{t, m.address + ":443", ca.Roots}, m.run(adaptCommands(start+flags+" 2>/dev/null"))
	must.Eventually(t, func() (err error) {
		room, err = c.openRoom(t.Context())
		return err
	})
	c.closeRoom(m)

	const withAddress = "sotto-edge setup cluster --virtual-address "
	m.expectRefusal(hideProgram("/usr/bin/etcd", cluster), "apt install etcd-server")
	m.expectRefusal(hideProgram("/usr/sbin/keepalived", cluster), "apt install keepalived")
	m.expectRefusal(occupyPort(8451, cluster), "needs the TCP port 8451")
	m.expectRefusal(occupyPort(3478, cluster), "another program uses TCP port 3478")
	m.expectRefusal(occupyPort(8445, cluster), "--set cluster.listen")
	m.expectRefusal(withAddress+"198.18.7.1", "in a subnet of this machine")
	m.expectRefusal(withAddress+virtualAddress+"/24", "without a prefix length")
	m.expectRefusal("sotto-edge setup cluster --set cluster.advertise=127.0.0.1", "loopback address")
	m.expectRefusal(withAddress+m.address, "own address")
	m.expectRefusal(withAddress+c.nodes[1].address, "another machine has")
	m.expectRefusal(withAddress+virtualAddress+" --set cluster.advertise=198.18.1.77", "not an address of this machine")
	m.expectRefusal(withAddress+virtualAddress+" --set cluster.zoen=a", "cluster.zoen")
	m.expectRefusal("sotto-edge setup cluster 'postgres://admin@127.0.0.1:9/postgres?sslmode=disable'", "connection refused")

	// The server returns to SQLite after a failure, and the command continues later.
	m.expectFailure("echo wrong > /etc/sotto/core.pgpass; "+cluster, "run the command again")
	must.Succeed(t, c.joinRoom(t.Context(), room))
	c.closeRoom(m)
	out := m.run("rm /etc/sotto/core.pgpass; " + cluster)
	t.Log(out)
	must.Succeed(t, contains(out, hostName+". A "+virtualAddress))
	c.address = virtualAddress + ":443"
	c.awaitNewMeeting()
	c.expectClosedRooms()
	return room
}

// joinWithFailures joins the other nodes. Each loses power at a time when the cluster must not depend on it.
func (c *edgeCluster) joinWithFailures(t *testing.T, block string) {
	first, second, third := c.nodes[0], c.nodes[1], c.nodes[2]
	join := first.saveInvitation(block)
	second.expectRefusal(hideProgram("/usr/bin/patroni", join), "apt install patroni")
	second.expectRefusal(occupyPort(443, join), "another program uses TCP port 443")
	second.expectRefusal(occupyPort(8454, join), "needs the TCP port 8454")
	t.Log(second.run(join))
	third.expectRefusal(join, "already used")
	must.Succeed(t, contains(first.run("sotto-edge ctl cluster status"), "fewer than three"))

	cutPower(second)
	c.expectQuorum(first)
	third.expectRefusal(first.saveInvitation(block), "does not answer")
	second.powerOn(t)

	// The third node stops once it has been added to etcd.
	join = first.saveInvitation(block)
	second.await(psql+"'SELECT status FROM pg_stat_wal_receiver'", "streaming")
	third.run(`mkdir /run/systemd/system/sotto-etcd.service.d; printf '[Service]\nExecStartPre=/bin/false\n' > /run/systemd/system/sotto-etcd.service.d/fail.conf`)
	third.expectFailure(join, "The join is not finished")
	cutPower(third)
	c.expectQuorum(first)
	third.powerOn(t)
	if out := third.run(first.saveInvitation(block)); strings.Contains(out, "Wrote") {
		t.Errorf("a repeated join has changed files:\n%s", out)
	}
}

// expectQuorum checks that etcd accepts writes, and that a meeting starts.
func (c *edgeCluster) expectQuorum(m *clusterMachine) {
	const pair = "/run/credentials/sotto-etcd.service/etcd"
	m.await(fmt.Sprintf("curl -sSf -m 5 --cacert /etc/sotto-database/ca.crt --cert %s -X PUT https://%s:8453/v2/keys/test -d value=1", pair, m.address))
	c.awaitNewMeeting()
}

// checkDatabaseAccess checks that each server demands TLS and credentials, and that the appliance can only read.
func checkDatabaseAccess(m, other *clusterMachine) {
	const curl, observer = "curl -sSf -m 20 --cacert /etc/sotto-database/ca.crt ", "--cert /etc/sotto-database/observer.pem "
	for _, port := range []string{":8452/cluster", ":8453/v2/keys", ":8454/members"} {
		m.expectFailure(curl+"http://"+other.address+port, "curl: (")
		m.expectFailure(curl+"https://"+other.address+port, "curl: (5")
	}
	must.Succeed(m.t, contains(m.run("runuser -u sotto -- "+curl+observer+"https://"+other.address+":8452/cluster"), "sync_standby"))
	m.expectFailure(curl+observer+`-X PATCH -d '{"pause": true}' https://`+other.address+":8452/config", "403")
	m.expectFailure(curl+observer+"https://"+other.address+":8453/v2/keys", "curl: (5")
	for settings, message := range map[string]string{
		"user=sotto_core sslmode=disable": "no pg_hba.conf entry",
		"user=sotto_core sslmode=require": "no password supplied",
		"user=postgres sslmode=require":   "requires a valid client certificate",
	} {
		m.expectFailure(fmt.Sprintf("psql -w 'host=%s port=8451 %s' -c SELECT", other.address, settings), message)
	}
	for _, key := range []string{"/run/credentials/sotto-etcd.service/etcd", "/run/credentials/sotto-patroni.service/postgres", "/etc/sotto-database/authority.cred"} {
		m.expectDenied("sotto", "cat "+key)
	}
	if plain := m.run("grep -rl 'PRIVATE KEY' /etc/sotto-database"); plain != "/etc/sotto-database/observer.pem" {
		m.t.Errorf("keys in plain files: %s", plain)
	}
	must.Succeed(m.t, contains(m.run("openssl x509 -noout -enddate -in /run/credentials/sotto-etcd.service/etcd"), "9999"))
}

// logMemory sums the proportional set sizes of the units' processes, except for the libraries that they
// share with other machines.
func (m *clusterMachine) logMemory() {
	out := m.run(`for unit in sotto-edge sotto-patroni sotto-etcd sotto-keepalived; do
		for process in $(grep -l "/$unit.service" /proc/[0-9]*/cgroup 2>/dev/null); do cat ${process%/*}/smaps_rollup 2>/dev/null || true; done |
		awk '/^Pss_(Anon|Shmem)/ { own += $2 } /^Rss:/ { rss = $2 } /^Anonymous:/ { if (rss - $2 > files) files = rss - $2 } END { print int((own + files) / 1000) }'; done`)
	var total int
	for field := range strings.FieldsSeq(out) {
		total += must.Get(strconv.Atoi(field))(m.t)
	}
	if m.t.Logf("an idle node takes %d MB: %q for the server, Patroni with PostgreSQL, etcd and keepalived", total, strings.Fields(out)); total >= 400 {
		m.t.Error("that is too much")
	}
}

func (c *edgeCluster) openRoom(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	meeting, err := client.OpenUnguardedMeeting(ctx, "https://"+c.address, c.tlsConfig(), c.ownerToken)
	return meeting.Room, err
}

func (c *edgeCluster) joinRoom(ctx context.Context, room string) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	guest, err := client.Join(ctx, client.Config{URL: "https://" + hostName, TLS: c.tlsConfig(), Dial: c.dial, Room: room, Name: "Guest", E2EE: client.E2EEPreferred})
	if err != nil {
		return err
	}
	return guest.Leave(ctx)
}

// awaitNewMeeting waits until a guest has joined a new room, which it returns.
func (c *edgeCluster) awaitNewMeeting() (room string) {
	c.t.Helper()
	must.Eventually(c.t, func() (err error) {
		if room, err = c.openRoom(c.t.Context()); err == nil {
			err = c.joinRoom(c.t.Context(), room)
		}
		if err != nil {
			<-time.After(500 * time.Millisecond) // the server limits the rate of new rooms
		}
		return err
	})
	return room
}

func (c *edgeCluster) closeRoom(m *clusterMachine) {
	room := c.awaitNewMeeting()
	m.run("sotto-edge ctl conferences close -- " + room)
	c.closed = append(c.closed, room)
}

func (c *edgeCluster) expectClosedRooms() {
	c.t.Helper()
	for _, room := range c.closed {
		must.Eventually(c.t, func() error {
			err := c.joinRoom(c.t.Context(), room)
			if err == nil {
				c.t.Fatal("a closed room admits a guest")
			}
			if refusal, ok := errors.AsType[*wire.Error](err); ok && refusal.Code == wire.RoomClosed {
				return nil
			}
			return err
		})
	}
}

// browserPair is web/e2e/core/cluster/pair.mjs.
type browserPair struct {
	*lab.Process
	rejoins int // of the participant with UDP
}

func (c *edgeCluster) joinInBrowser(t *testing.T, room string) *browserPair {
	p := &browserPair{Process: lab.StartProcess(t, nil, exec.Command(suite.RequireTool(t, "node"), checkout+"/web/e2e/core/cluster/pair.mjs", hostName, virtualAddress, room))}
	p.awaitMedia(t, time.Now())
	return p
}

// awaitMedia returns the time at which both participants had media again, in a check that began after since.
func (p *browserPair) awaitMedia(t *testing.T, since time.Time) time.Time {
	t.Helper()
	var last struct {
		Began, Ended     int64
		Direct, Tunneled struct {
			Rejoins                   int
			RelayProtocol, Candidates string
		}
	}
	must.WaitFor(t, "media in Chromium", func() bool {
		for line := range strings.Lines(p.Output()) {
			if text, ok := strings.CutPrefix(line, "media "); ok && json.Unmarshal([]byte(text), &last) == nil && last.Began > since.UnixMilli() {
				return true
			}
		}
		return false
	})
	if p.rejoins = last.Direct.Rejoins; last.Tunneled.RelayProtocol != "tls" || strings.Contains(last.Direct.Candidates, virtualAddress) {
		t.Errorf("want a relay over TLS, and no candidate with the virtual address: %+v", last)
	}
	return time.UnixMilli(last.Ended)
}

func (c *edgeCluster) findSynchronousStandby() *clusterMachine {
	primary := c.nodes[slices.IndexFunc(c.nodes, (*clusterMachine).isPrimary)]
	address := primary.run(psql + `"SELECT client_addr FROM pg_stat_replication WHERE sync_state = 'sync'"`)
	return c.nodes[slices.IndexFunc(c.nodes, func(m *clusterMachine) bool { return m.address == address })]
}

// losePower cuts a machine's power right after a room has been closed, and turns it on again.
func (c *edgeCluster) losePower(t *testing.T, m *clusterMachine, pair *browserPair) {
	awaitRedundancy(m)
	pair.awaitMedia(t, time.Now())
	roles := fmt.Sprintf("%s (primary: %t, virtual address: %t)", m.name, m.isPrimary(), m.hasVirtualAddress())
	c.closeRoom(m)
	lostAt, rejoins := time.Now(), pair.rejoins
	cutPower(m)
	c.awaitNewMeeting()
	started := time.Since(lostAt)
	t.Logf("after the loss of %s, a new meeting took %.1f s, and Chromium's media at most %.1f s", roles, started.Seconds(), pair.awaitMedia(t, lostAt.Add(time.Second)).Sub(lostAt).Seconds())
	if pair.rejoins != rejoins {
		t.Errorf("the loss of %s has made a participant rejoin", m.name)
	}
	c.expectClosedRooms()
	other := c.nodes[(slices.Index(c.nodes, m)+1)%len(c.nodes)]
	if status := other.run("sotto-edge ctl cluster status"); strings.Contains(status, "N+1 holds") {
		t.Errorf("with two machines:\n%s", status)
	}
	m.powerOn(t)
	awaitRedundancy(m)
}

// replaceFirstNode gives the replacement another address. It then becomes the primary of nodes that
// have not restarted since.
func (c *edgeCluster) replaceFirstNode(t *testing.T, install string) {
	cutPower(c.nodes[0])
	c.awaitNewMeeting()
	remove, join, _ := strings.Cut(strings.ReplaceAll(readBlock(t, "operate/cluster.md", "node remove"), "sotto ", "sotto-edge "), "\n")
	c.nodes[1].await(remove)
	m := bootClusterMachine(t, c.shared, "sotto-edge", "node1", "198.18.1.5")
	m.run(adaptCommands(install))
	t.Log(m.run(c.nodes[1].saveInvitation(join)))
	c.nodes[0] = m
	awaitRedundancy(c.nodes...)

	// A standby that lacks a part of the log is cloned again.
	standby := c.nodes[slices.IndexFunc(c.nodes[1:], func(n *clusterMachine) bool { return !n.isPrimary() })+1]
	primary := c.nodes[slices.IndexFunc(c.nodes, (*clusterMachine).isPrimary)]
	standby.run("systemctl stop sotto-patroni")
	primary.await(psql+"'SELECT application_name, sync_state FROM pg_stat_replication'", "db-198-18-1-5|sync")
	primary.dropLog()
	standby.run("systemctl start sotto-patroni")
	m.await("sotto-edge ctl cluster status", "node "+standby.name+" is neither the primary nor a standby")
	standby.await("journalctl -u sotto-patroni | grep cloning", "cloning the primary again")
	awaitRedundancy(m)
	standby.await("test ! -e /var/lib/sotto-postgres/data.stale")

	// So is one whose clone was interrupted.
	standby.run("systemctl stop sotto-patroni; cd /var/lib/sotto-postgres/data; mv backup_label{.old,}; rm global/pg_control; systemctl start sotto-patroni")
	standby.await(psql+"'SELECT status FROM pg_stat_wal_receiver'", "streaming")
	awaitRedundancy(m)

	// Setup replaces damaged data.
	standby.run("systemctl stop sotto-patroni; echo damaged > /var/lib/sotto-postgres/data/global/pg_control")
	must.Succeed(t, contains(standby.run("sotto-edge setup cluster; cat /var/lib/sotto-postgres/data.discarded/global/pg_control"), "copies the primary again", "damaged"))
	awaitRedundancy(m)

	// A fourth node only uses the database.
	fourth := bootClusterMachine(t, c.shared, "sotto-edge", "node4", "198.18.1.6")
	fourth.run("systemctl disable --now etcd postgresql; mv /usr/bin/{etcd,patroni} /root; dpkg --force-unsafe-io -i /mnt/test/*.deb")
	must.Succeed(t, contains(fourth.run(m.saveInvitation(join)), "three servers on other nodes"))
	awaitRedundancy(fourth)

	cutPower(primary)
	c.awaitNewMeeting()
	if !m.isPrimary() {
		t.Error("the replacement has not become the primary")
	}
	server{t, standby.address + ":443", c.roots}.holdMeeting(c.ownerToken).leave()
	c.expectClosedRooms()

	// A former primary that lacks a part of the log follows the new one too.
	m.dropLog()
	primary.powerOn(t)
	primary.await("systemctl is-active sotto-edge sotto-etcd")
	awaitRedundancy(m)

	must.Succeed(t, contains(primary.run("sotto-edge ctl cluster leave --force"), "still runs a server"))
	primary.run(readBlock(t, "reference/cluster.md", "rm -r /etc/sotto-database"))
	if left := primary.run("ls -d /var/lib/sotto-* 2>/dev/null || true; ss -Htln 'sport >= 8451 and sport <= 8454'"); left != "" {
		t.Errorf("the removal has left: %s", left)
	}
	cutPower(primary)
	c.promoteFourthNode(t, fourth, m)
}

// dropLog makes a primary drop the write-ahead log that a stopped standby needs.
func (m *clusterMachine) dropLog() {
	m.run(psql + `"ALTER SYSTEM SET wal_keep_size = 0" -c "ALTER SYSTEM SET max_slot_wal_keep_size = '32MB'" -c "SELECT pg_reload_conf()"
		for i in 1 2 3 4 5; do ` + psql + `"CREATE TABLE filler (); DROP TABLE filler" -c "SELECT pg_switch_wal()" -c CHECKPOINT; done
		` + psql + `"ALTER SYSTEM RESET ALL" -c "SELECT pg_reload_conf()"`)
}

// promoteFourthNode makes a node the database's server in place of one that has left. The database then
// outlasts the loss of its primary, which needs that node's vote.
func (c *edgeCluster) promoteFourthNode(t *testing.T, fourth, primary *clusterMachine) {
	fourth.await("sotto-edge ctl cluster status", "N+1 does not hold", "fewer than three", "`sotto-edge setup cluster` on node node4")
	fourth.expectRefusal("sotto-edge setup cluster", "apt install patroni etcd-server")
	must.Succeed(t, contains(fourth.run("mv /root/{etcd,patroni} /usr/bin; sotto-edge setup cluster"), "Removed the former server"))
	awaitRedundancy(fourth, primary)
	c.closeRoom(fourth)
	cutPower(primary)
	c.expectQuorum(fourth)
	c.expectClosedRooms()
}
