//go:build linux

package installtest

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestVirtualIPv6Address(t *testing.T) {
	const virtual, create = "2001:2::100", "PGPASSWORD=" + adminPassword + " sotto-edge setup cluster 'postgres://admin@" + bridgeAddress + "/postgres?sslmode=require' --virtual-address "
	shared := createClusterBridge(t, "sotto-edge_*_"+runtime.GOARCH+".deb")
	run(t, "ip", "address", "add", "2001:2::1/64", "dev", "br0", "nodad")
	startManagedDatabase(t)
	var nodes []*clusterMachine
	for i, address := range []string{relayAddress, "198.18.1.3"} {
		m := bootClusterMachine(t, shared, "sotto-edge", fmt.Sprint("node", i+1), address)
		must.Succeed(t, m.network.IP(fmt.Sprintf("address add 2001:2::%d/64 dev eth0 nodad", i+2)))
		m.run("systemctl disable --now etcd postgresql; dpkg --force-unsafe-io -i /mnt/test/*.deb")
		nodes = append(nodes, m)
	}
	first, second := nodes[0], nodes[1]
	ownerToken := first.run(edgeSetup + " --set acme.mode=off 2>/dev/null")
	first.expectRefusal(create+"2001:2::2", "own address")
	first.expectRefusal(create+"2001:2::3", "another machine has")
	first.expectRefusal(create+"2001:2:0:1::1", "in a subnet of this machine")
	must.Succeed(t, contains(first.run(create+virtual), hostName+". AAAA "+virtual))
	first.await("ip address", virtual)
	second.run(first.saveInvitation(readBlock(t, "start/cluster.md", "setup join")))

	for _, m := range nodes {
		m.await("ip address", virtual)
		if used := m.run("ip route get 2001:2::101; sotto-edge doctor | grep ' addresses ' || true"); strings.Contains(used, virtual) {
			t.Errorf("%s uses the virtual address as its own:\n%s", m.name, used)
		}
		c := edgeCluster{server: server{t, "[" + virtual + "]:443", m.connectDirectly(shared).roots}, ownerToken: ownerToken}
		c.awaitNewMeeting()
		cutPower(m)
	}
}
