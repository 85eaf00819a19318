//go:build linux

package clustertest

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
	"github.com/sotto-edge/sotto/test/turntest"
)

// Clients of two nodes reach each other's relayed addresses, and no other port of either node.
func TestRelayToRelayBetweenNodes(t *testing.T) {
	suite.Require(t, suite.Cluster)
	for _, nat := range []bool{false, true} {
		t.Run(fmt.Sprint("NAT=", nat), func(t *testing.T) {
			needNamespaces(t)
			cfg := lab.Config{TOML: fmt.Sprintf("turn = {enabled = true, secrets = [%q]}", turntest.Secret)}
			if nat { // the policy permits the public addresses, but nothing routes them
				cfg.Node = map[int]lab.NodeConfig{}
				for i := range 2 {
					cfg.Node[i] = lab.NodeConfig{TOML: fmt.Sprintf("media.public_addresses = [\"198.18.200.%d\"]\nturn.allow_peers = [\"198.18.200.0/24\"]", i+1)}
				}
			}
			cluster := startCluster(t, cfg)
			allocate := func(n *lab.Node) *turntest.Client {
				conn := must.Get(net.Dial("udp", netip.AddrPortFrom(n.Addr, n.Ports.TURN).String()))(t)
				return turntest.NewClient(t, conn, n.Name).Allocate(turntest.UDP)
			}
			connect := func() *turntest.Client {
				a, b := allocate(cluster.Nodes[0]), allocate(cluster.Nodes[1])
				waitForRelay(t, a, allocate(cluster.Nodes[1]))
				waitForRelay(t, b, allocate(cluster.Nodes[0]))
				a, b = allocate(cluster.Nodes[0]), allocate(cluster.Nodes[1])
				turntest.Exchange(a, b)
				return a
			}
			a := connect()

			var other *net.UDPConn // another program's, within the relay port range
			var err error
			cluster.Nodes[1].Do(func() { other, err = net.ListenUDP("udp4", &net.UDPAddr{Port: 50000}) })
			defer must.Get(other, err)(t).Close()
			a.Send(netip.AddrPortFrom(cluster.Nodes[1].Addr, 50000), "closed")
			a.Expect(403, stun.MethodChannelBind, turntest.Channel(0x4100), turntest.Peer(netip.AddrPortFrom(cluster.Nodes[1].Addr, cluster.Nodes[1].Ports.Cluster)))
			_ = other.SetReadDeadline(time.Now().Add(300 * time.Millisecond))
			if _, err := other.Read(make([]byte, 100)); !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("a port that is no allocation received a datagram, error %v", err)
			}

			must.Get(cluster.Nodes[1].Ctl(must.Context(t), "node", "upgrade"))(t)
			connect()
		})
	}
}

// waitForRelay waits until the nodes of two clients know each other and a datagram passes.
func waitForRelay(t *testing.T, from, to *turntest.Client) {
	t.Helper()
	must.Eventually(t, func() error {
		for _, pair := range [][2]*turntest.Client{{from, to}, {to, from}} {
			if _, code, err := pair[0].Try(stun.MethodCreatePermission, turntest.Peer(pair[1].Relayed)); code != 0 || err != nil {
				return errors.Join(fmt.Errorf("CreatePermission: code %d", code), err)
			}
		}
		from.Send(to.Relayed, "probe")
		_ = to.Conn().SetReadDeadline(time.Now().Add(time.Second))
		_, err := to.Conn().Read(make([]byte, 100))
		return err
	})
}
