//go:build linux

package installtest

import (
	"fmt"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// countOpenPorts is a script that prints how many ports of the database on a machine accept a connection.
func countOpenPorts(address string) string {
	return fmt.Sprintf("{ for port in {8451..8454}; do timeout 1 bash -c \"echo >/dev/tcp/%s/$port\" 2>/dev/null && echo open & done; wait; } | wc -l | sed 's/$/ open/'", address)
}

// expectPrivatePorts connects from the test's own address, which is not a node's.
func expectPrivatePorts(t *testing.T, nodes []*clusterMachine) {
	t.Helper()
	for _, m := range nodes {
		for port := 8451; port <= 8454; port++ {
			if conn, err := net.DialTimeout("tcp", fmt.Sprint(m.address, ":", port), 300*time.Millisecond); err == nil {
				t.Errorf("port %d of %s accepts a stranger", port, m.name)
				must.Succeed(t, conn.Close())
			}
		}
	}
	nodes[0].await(nodes[0].program+" doctor || true", "only the cluster's nodes can connect")
}

// TestDatabaseOnDebian13 checks who can reach the servers while nodes join and leave, and that the servers
// reach each other.
func TestDatabaseOnDebian13(t *testing.T) {
	nodes := debian13.formCluster(t, "sotto-edge")
	first, shared := nodes[0], nodes[0].shared
	expectPrivatePorts(t, nodes)

	// Doctor notices a filter without effect, and setup repairs it.
	first.run("rm /etc/systemd/system/sotto-*.d/30-allowlist.conf; systemctl daemon-reload; for unit in sotto-{etcd,patroni}; do systemctl set-property --runtime $unit IPAccounting=no; done")
	first.await("sotto-edge doctor || true", "[8451 8452 8453 8454] accept connections from machines outside", "`sotto-edge setup cluster`")
	first.run("sotto-edge setup cluster")
	expectPrivatePorts(t, nodes[:1])

	// A primary whose PostgreSQL crashes hands its role over, for which it must call the other members.
	first.run("kill -KILL $(head -1 /var/lib/sotto-postgres/data/postmaster.pid)")
	first.await(psql+"'SELECT status FROM pg_stat_wal_receiver'", "streaming")
	first.await("sotto-edge ctl cluster status", "N+1 holds")

	// This machine connects from another address than it advertises, and its system has a proxy.
	fourth := debian13.bootWithPackage(t, shared, "sotto-edge", 4)
	const advertised = "198.18.1.44"
	fourth.run("ip address add " + advertised + "/24 dev eth0; systemctl set-environment {HTTPS_PROXY,https_proxy}=http://" + bridgeAddress + ":9")
	fourth.await(countOpenPorts(first.address), "0 open")
	fourth.run(first.formatJoin(fourth) + " --set cluster.advertise=" + advertised)
	for _, m := range nodes {
		m.await("grep -v joiner /var/lib/sotto-database/allowlist", fourth.address+" source", advertised+" node")
		fourth.await(countOpenPorts(m.address), "4 open")
	}
	fourth.connectAsOwner().awaitNewMeeting()

	// A removed node loses its access, also to a server that was down at the time.
	cutPower(nodes[0])
	nodes[1].await("sotto-edge ctl node remove --force node4")
	fourth.await(countOpenPorts(nodes[1].address), "0 open")
	nodes[0].powerOn(t)
	nodes[0].await("sotto-edge ctl cluster status", "N+1 holds")
	fourth.await(countOpenPorts(nodes[0].address), "0 open")
	cutPower(fourth)

	// So does a server, which a machine with a proxy then replaces.
	primary := findPrimary(nodes)
	i := slices.IndexFunc(nodes, func(m *clusterMachine) bool { return m != primary })
	nodes[i].run("sotto-edge ctl cluster leave --force")
	nodes[i].await(countOpenPorts(primary.address), "0 open")
	cutPower(nodes[i])
	nodes[i] = debian13.bootWithPackage(t, shared, "sotto-edge", 5)
	nodes[i].run("systemctl set-environment {HTTPS_PROXY,https_proxy}=http://" + bridgeAddress + ":9")
	nodes[i].run(primary.formatJoin(nodes[i]))
	nodes[i].await("sotto-edge ctl cluster status", "N+1 holds")
	expectPrivatePorts(t, nodes)
}
