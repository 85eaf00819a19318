package turntest

import (
	"net"
	"net/netip"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const relayConfig = "[turn]\nsecrets = ['" + Secret + "']\n"

// startRelay runs sotto-turn with a configuration.
func (l *topology) startRelay(document string) {
	l.t.Helper()
	l.program = lab.Program(l.t, "sotto-turn")
	l.startServer("serve", "--admin", "--config", lab.WriteFile(l.t, "sotto.toml", document), "--data", l.t.TempDir())
}

// echoDatagram returns the next datagram to its sender.
func echoDatagram(t *testing.T, conn *net.UDPConn) {
	t.Helper()
	b := make([]byte, 65536)
	_ = conn.SetReadDeadline(time.Now().Add(Timeout))
	n, from, err := conn.ReadFromUDPAddrPort(b)
	must.Succeed(t, err)
	must.Get(conn.WriteToUDPAddrPort(b[:n], from))(t)
}

// expectMediaServer exchanges indications and then ChannelData with a socket that a client knows as peer.
func expectMediaServer(t *testing.T, c *Client, media *net.UDPConn, peer netip.AddrPort) {
	t.Helper()
	c.Expect(0, stun.MethodCreatePermission, Peer(peer))
	for _, payload := range []string{"ping", strings.Repeat("long", 1000)} {
		c.Send(peer, payload)
		echoDatagram(t, media)
		c.ExpectData(peer, payload)
	}
	c.Expect(0, stun.MethodChannelBind, Channel(0x4000), Peer(peer))
	for range 20 {
		c.SendOnChannel(0x4000, "data")
		echoDatagram(t, media)
		c.ExpectOnChannel(0x4000, "data")
	}
}

func TestMediaServerOnSameHost(t *testing.T) {
	t.Parallel()
	for _, engine := range []string{"tcx", "batch", "off"} {
		for _, host := range []string{serverIP, publicIP} {
			t.Run(engine+" "+host, func(t *testing.T) {
				l := newTopology(t)
				if host == publicIP {
					l.addNAT()
				}
				l.startRelay(relayConfig + "allow_peers = ['self:10000']\ndisable_tcp_relay = false\nengine = '" + engine + "'\n[media]\npublic_addresses = ['" + host + "']\n")
				media, other := l.listenUDP(l.server, "0.0.0.0:10000"), l.listenUDP(l.server, "0.0.0.0:10001")
				public, local := netip.MustParseAddrPort(host+":10000"), netip.MustParseAddrPort(serverIP+":10000")
				expectMediaServer(t, l.dial("tcp", host+":3478", "ann").Allocate(UDP), media, public)
				expectMediaServer(t, l.dial("udp", host+":3478", "ann").Allocate(UDP), media, local)

				c := l.dial("udp", host+":3478", "ann").Allocate(UDP)
				c.Expect(0, stun.MethodCreatePermission, Peer(local)) // a media server may offer both addresses
				expectMediaServer(t, c, media, public)
				if engine != "off" {
					before := l.readMetric("sotto_turn_batch_relayed_total")
					must.WaitFor(t, "the engine to relay the channel", func() bool {
						c.SendOnChannel(0x4000, "data")
						echoDatagram(t, media)
						c.ExpectOnChannel(0x4000, "data")
						return l.readMetric("sotto_turn_batch_relayed_total") > before+4
					})
				}

				closed := netip.MustParseAddrPort(host + ":10001")
				c.Send(closed, "closed")
				l.waitForLog(`TURN request refused.*port is not in allow_peers.*" client=198.18.1.2:\d+ over=udp realm=sotto user=ann peer=` + closed.String())
				c.Expect(403, stun.MethodChannelBind, Channel(0x4001), Peer(closed))
				c.Expect(403, stun.MethodCreatePermission, Peer(netip.MustParseAddrPort("127.0.0.1:10000")))
				l.dial("tcp", host+":3478", "ann").Allocate(TCP).Expect(403, stun.MethodConnect, Peer(public))
				expectSilence(t, other)
			})
		}
	}
}

// Setup writes this policy if it narrows the entry for a denied address.
func TestClientsReachEachOtherAtDeniedAddress(t *testing.T) {
	l := newTopology(t)
	l.addNAT()
	l.startRelay(relayConfig + "allow_overrides_deny = true\ndeny_peers = ['0.0.0.0/0']\nallow_peers = ['allocations']\n" +
		"[media]\npublic_addresses = ['" + publicIP + "']\n")
	l.expectProbe(0, "relayed data between two allocations", "turn:"+publicIP+" --secret-file "+lab.WriteFile(t, "secret", Secret))
	other, closed := l.listenUDP(l.server, "0.0.0.0:50000"), netip.MustParseAddrPort(publicIP+":50000") // in the relay's port range
	c := l.dial("udp", publicIP+":3478", "ann").Allocate(UDP)
	c.Expect(0, stun.MethodCreatePermission, Peer(closed))
	c.Send(closed, "closed")
	c.Expect(403, stun.MethodChannelBind, Channel(0x4000), Peer(closed))
	expectSilence(t, other)
}

func TestImportOpensOnlyMediaPorts(t *testing.T) {
	l := newTopology(t)
	file := lab.WriteFile(t, "turnserver.conf", "static-auth-secret="+Secret+"\n")
	_, document, notes := lab.RunCommand(t, l.server, exec.Command(lab.Binary(t), "config", "import", file))
	if strings.Contains(document, "allow_peers") || !strings.Contains(notes, "--media-ports") {
		t.Fatalf("without --media-ports:\n%s\n%s", document, notes)
	}
	_, document, _ = lab.RunCommand(t, l.server, exec.Command(lab.Binary(t), "config", "import", file, "--media-ports", "10000"))
	l.startCommand(document, "turn")
	c := l.dial("udp", server, "ann").Allocate(UDP)
	expectMediaServer(t, c, l.listenUDP(l.server, "0.0.0.0:10000"), netip.MustParseAddrPort(serverIP+":10000"))
	c.Expect(403, stun.MethodChannelBind, Channel(0x4001), Peer(netip.MustParseAddrPort(serverIP+":11211")))
}

// The same file reaches a media server on the relay's machine in coturn and after the import.
func TestImportReachesSameHost(t *testing.T) {
	suite.Require(t, suite.TURN)
	t.Parallel()
	const denyAll = "\ndenied-peer-ip=0.0.0.0-255.255.255.255\n"
	for name, options := range map[string]string{
		"direct":            "denied-peer-ip=10.0.0.0-10.255.255.255",
		"direct, deny all":  denyAll + "allowed-peer-ip=" + serverIP,
		"NAT":               "external-ip=" + publicIP,
		"NAT, deny all":     "external-ip=" + publicIP + denyAll + "allowed-peer-ip=" + serverIP,
		"NAT pair, private": "external-ip=" + publicIP + "/" + serverIP + "\ndenied-peer-ip=198.18.0.0-198.18.255.255",
		"NAT pair, all":     "external-ip=" + publicIP + "/" + serverIP + denyAll,
	} {
		for _, program := range []string{"coturn", "sotto-turn"} {
			t.Run(name+" "+program, func(t *testing.T) {
				l, host, dir := newTopology(t), serverIP, t.TempDir()
				if strings.HasPrefix(name, "NAT") {
					l.addNAT()
					host = publicIP
				}
				file := lab.WriteFile(t, "turnserver.conf", "static-auth-secret="+Secret+"\nrealm=example.org\nno-cli\nno-tls\nno-dtls\n"+options+"\n")
				if program == "coturn" {
					lab.StartProcess(t, l.server, exec.Command(suite.RequireTool(t, "turnserver"),
						"-c", file, "--log-file", "stdout", "--pidfile", dir+"/pid", "--userdb", dir+"/db"))
					must.WaitFor(t, "coturn", func() bool { return strings.Contains(l.run(l.server, "ss", "-Hlnt"), server) })
				} else {
					_, document, _ := lab.RunCommand(t, l.server, exec.Command(lab.Program(t, program), "config", "import", file, "--media-ports", "10000"))
					l.startRelay(document)
				}
				media := l.listenUDP(l.server, "0.0.0.0:10000")
				expectMediaServer(t, l.dial("tcp", host+":3478", "ann").Allocate(UDP), media, netip.MustParseAddrPort(host+":10000"))
			})
		}
	}
}
