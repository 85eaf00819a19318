//go:build linux

package clustertest

import (
	"fmt"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/pion/turn/v5"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
	"github.com/sotto-edge/sotto/test/turntest"
)

// Clients reach the nodes' media only through a NAT that changes
// the port. The nodes share its address.
func TestMediaThroughMappedPorts(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	const public, firstPort = "198.18.200.1", 30443
	cfg := lab.Config{Node: map[int]lab.NodeConfig{}}
	for i := range 3 {
		cfg.Node[i] = lab.NodeConfig{TOML: fmt.Sprintf("media.public_addresses = ['%s:%d']\nturn = {enabled = true, secrets = [%q]}", public, firstPort+i, turntest.Secret)}
	}
	cluster := startCluster(t, cfg)
	changeNetwork(t, fmt.Sprintf("ip route VERB %s via %s", public, cluster.Nodes[0].Addr), "add", "del")
	for i, n := range cluster.Nodes {
		changeNetwork(t, fmt.Sprintf("iptables -t raw VERB OUTPUT -p udp -d %s --dport %d -j DROP", n.Addr, n.Ports.HTTPS), "-A", "-D")
		changeNetwork(t, fmt.Sprintf("iptables -t nat VERB OUTPUT -p udp -d %s --dport %d -j DNAT --to %s:%d", public, firstPort+i, n.Addr, n.Ports.HTTPS), "-A", "-D")
	}
	m := startMeeting(t, cluster, 2)
	owner := m.waitUntilProtected()

	relay := allocateRelay(t, owner)
	relayed := m.join("relayed", through(owner), func(_ *meeting, cfg *probe.Config) { cfg.Client.Conn = singleHostConn{relay, public} })
	m.waitForMedia()
	m.leave(relayed)

	must.Succeed(t, m.waitUntilProtected().Kill())
	m.waitForMedia()
}

func allocateRelay(t *testing.T, n *lab.Node) net.PacketConn {
	t.Helper()
	socket := must.Get(net.ListenPacket("udp4", ":0"))(t)
	t.Cleanup(func() { _ = socket.Close() })
	user, password, err := turn.GenerateLongTermTURNRESTCredentials(turntest.Secret, "relayed", time.Hour)
	must.Succeed(t, err)
	client := must.Get(turn.NewClient(&turn.ClientConfig{
		TURNServerAddr: netip.AddrPortFrom(n.Addr, n.Ports.TURN).String(), Conn: socket, Username: user, Password: password,
	}))(t)
	t.Cleanup(client.Close)
	must.Succeed(t, client.Listen())
	return must.Get(client.Allocate())(t)
}

// singleHostConn drops the datagrams for all hosts but one.
type singleHostConn struct {
	net.PacketConn
	host string
}

func (c singleHostConn) WriteTo(b []byte, to net.Addr) (int, error) {
	if host, _, _ := net.SplitHostPort(to.String()); host != c.host {
		return len(b), nil
	}
	return c.PacketConn.WriteTo(b, to)
}
