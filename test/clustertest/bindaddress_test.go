//go:build linux

package clustertest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Clients, trunks and an upgrade work with a media port on a second address, which the links between
// the nodes do not use.
func TestMediaPortBoundToOneAddress(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{Nodes: 2, TOML: "cluster.cascade_threshold = 1"})
	for _, n := range cluster.Nodes {
		address := n.Addr.String() + "00" // hosts 100 and 200 of the subnet
		must.Succeed(t, n.Configure(fmt.Sprintf("media = {bind_address = %q, tcp = false}", address)))
		if out, _ := n.Run(must.Context(t), "doctor", "-config", n.ConfigFile); !strings.Contains(out, "choose another with media.bind_address") {
			t.Errorf("doctor, with an address that is not assigned:\n%s", out)
		}
		runOnMachine(t, &n.Machine, "ip address add "+address+"/32 dev eth0")
		if out, err := n.Ctl(must.Context(t), "node", "upgrade"); !strings.Contains(fmt.Sprint(out, err), "media.bind_address needs a restart") {
			t.Errorf("upgrade with a changed address: %s, %v", out, err)
		}
		must.Succeed(t, n.Stop())
		must.Succeed(t, n.Start(must.Context(t)))
		runOnMachine(t, &n.Machine, fmt.Sprintf("ss -Hlun | grep -F %s:%d", address, n.Ports.HTTPS))
	}
	must.Succeed(t, cluster.WaitForMembers(must.Context(t)))

	m := startMeeting(t, cluster, 2, withE2EE)
	if nodes := m.findMediaNodes(cluster.Nodes[0]); nodes["p1"] == nodes["p2"] {
		t.Errorf("media nodes: %v", nodes)
	}
	for _, n := range cluster.Nodes {
		ctl(t, n, "node", "upgrade")
		m.waitForMedia()
	}
	checkNoRejoin(t, m.participants...)
}
