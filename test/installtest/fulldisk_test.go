//go:build linux

package installtest

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// A primary whose disk fills up, or whose PostgreSQL crashes, hands its role over and returns by itself.
func TestClusterOutlastsAFailingPrimary(t *testing.T) {
	const status = "sotto-edge ctl cluster status"
	c := &edgeCluster{shared: createClusterBridge(t, "sotto-edge_*_"+runtime.GOARCH+".deb")}
	for i, address := range []string{relayAddress, "198.18.1.3", "198.18.1.4"} {
		c.nodes = append(c.nodes, bootClusterMachine(t, c.shared, "sotto-edge", fmt.Sprint("node", i+1), address))
		c.nodes[i].run("systemctl disable --now etcd postgresql; dpkg --force-unsafe-io -i /mnt/test/*.deb")
	}
	first := c.nodes[0]
	start, cluster, _ := strings.Cut(strings.ReplaceAll(readBlock(t, "start/cluster.md", "setup cluster"), "203.0.113.10", virtualAddress), "\n")
	ca, flags := relayMachine{machine: first.machine, network: first.network}.startCA()
	c.server, c.ownerToken = server{t, virtualAddress + ":443", ca.Roots}, first.run(adaptCommands(start+flags+" 2>/dev/null"))
	first.run("mkdir /var/lib/sotto-postgres; mount -t tmpfs -o size=100M,mode=700 tmpfs /var/lib/sotto-postgres")
	first.expectFailure(cluster, "MiB of free space")
	first.run("mount -o remount,size=800M /var/lib/sotto-postgres; " + cluster)
	for _, m := range c.nodes[1:] {
		m.run(first.saveInvitation(readBlock(t, "start/cluster.md", "setup join")))
	}
	awaitRedundancy(c.nodes...)

	first.expectRefusal("sotto-edge setup cluster --set cluster.advertise=198.18.1.77", "--set cluster.advertise="+first.address)
	first.expectRefusal("sotto-edge setup cluster --virtual-address "+c.nodes[1].address, "another machine has")

	c.closeRoom(first)
	first.run("cat /dev/zero > /var/lib/sotto-postgres/filler || true; timeout 5 " + psql + `"SELECT pg_switch_wal()" -c CHECKPOINT || true`)
	must.WaitFor(t, "another primary", func() bool { return slices.ContainsFunc(c.nodes[1:], (*clusterMachine).isPrimary) })
	c.awaitNewMeeting()
	c.expectClosedRooms()
	c.nodes[1].await(status, "N+1 does not hold", "a disk of node node1 is full")
	first.run("rm /var/lib/sotto-postgres/filler")
	awaitRedundancy(c.nodes...)

	primary := c.nodes[slices.IndexFunc(c.nodes, (*clusterMachine).isPrimary)]
	standby := c.findSynchronousStandby()
	c.closeRoom(primary)
	primary.run("kill -9 $(" + psql + `"SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'")`)
	must.WaitFor(t, "the standby's promotion", standby.isPrimary)
	c.expectClosedRooms()
	awaitRedundancy(c.nodes...)
}
