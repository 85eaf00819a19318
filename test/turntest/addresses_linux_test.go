package turntest

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const serverIPv6 = "2001:db8::2"

var wantIPv6 = stun.RawAttribute{Type: stun.AttrRequestedAddressFamily, Value: []byte{2, 0, 0, 0}}

func (l *topology) addIPv6() {
	l.server.IP("addr add " + serverIPv6 + "/64 dev eth0 nodad")
	l.router.IP("addr add 2001:db8::1/64 dev inside nodad")
	l.router.IP("addr add 2001:db8:1::1/64 dev outside nodad")
	l.clients.IP("addr add 2001:db8:1::2/64 dev eth0 nodad")
	l.server.IP("-6 route add default via 2001:db8::1")
	l.clients.IP("-6 route add default via 2001:db8:1::1")
}

func expectRelayedAt(t *testing.T, c *Client, want string) {
	t.Helper()
	if c.Relayed.Addr().String() != want {
		t.Errorf("relayed address %s, want one on %s", c.Relayed, want)
	}
}

// Row C9.
func TestIPv6OnlyHost(t *testing.T) {
	suite.Require(t, suite.TURN)
	t.Parallel()
	for _, family := range []string{"ipv4", "ipv6", "client"} {
		t.Run(family, func(t *testing.T) {
			l := newTopology(t)
			l.addIPv6()
			l.server.IP("addr del " + serverIP + "/24 dev eth0")
			l.serve("ipv6-only", fmt.Sprintf("default_address_family = %q", family))
			l.waitForLog(`turn:\[` + serverIPv6 + `\]:3478`)
			address := "[" + serverIPv6 + "]:3478"
			a, b := l.dial("tcp", address, "ann"), l.dial("udp", address, "bob")
			if family == "ipv4" {
				a.Expect(440, stun.MethodAllocate, UDP)
				l.waitForLog("turn.default_address_family")
				a.Allocate(UDP, wantIPv6)
				l.runCoturnClient(serverIPv6, "-y -x")
			} else {
				a.Allocate(UDP)
			}
			expectRelayedAt(t, a, serverIPv6)
			if b.Allocate(UDP, wantIPv6, stun.RawAttribute{Type: stun.AttrEvenPort, Value: []byte{0}}); b.Relayed.Port()%2 != 0 {
				t.Errorf("EVEN-PORT gave %s", b.Relayed)
			}
			Exchange(a, b)
		})
	}
}

// A client that calls a floating address is relayed from it, unless relay_addresses excludes it.
func TestRelayFromCalledAddress(t *testing.T) {
	suite.Require(t, suite.TURN)
	t.Parallel()
	const floatingIP = "198.18.0.7"
	for name, c := range map[string]struct{ setting, want string }{
		"default":  {"", floatingIP},
		"listed":   {fmt.Sprintf("relay_addresses = [%q, %q]", serverIP, floatingIP), floatingIP},
		"excluded": {fmt.Sprintf("relay_addresses = [%q]", serverIP), serverIP},
	} {
		t.Run(name, func(t *testing.T) {
			l := newTopology(t)
			l.server.IP("addr add " + floatingIP + "/32 dev eth0")
			l.serve("addresses-at-boot", c.setting)
			primary := l.dial("udp", server, "ann").Allocate(UDP)
			expectRelayedAt(t, primary, serverIP)
			for _, network := range []string{"udp", "tcp"} {
				floating := l.dial(network, floatingIP+":3478", "bob").Allocate(UDP)
				expectRelayedAt(t, floating, c.want)
				Exchange(l.dial("udp", server, "ann").Allocate(UDP), floating)
			}
		})
	}
}

func TestDefaultFamilyOfClient(t *testing.T) {
	suite.Require(t, suite.TURN)
	l := newTopology(t)
	l.addIPv6()
	l.serve("ipv6-only", `default_address_family = "client"`)
	for _, host := range []string{serverIP, serverIPv6} {
		expectRelayedAt(t, l.dial("tcp", net.JoinHostPort(host, "3478"), "ann").Allocate(UDP), host)
	}
}

// The server starts with no address but a tentative one, and serves the addresses that follow.
func TestAddressesAfterStartup(t *testing.T) {
	l := newTopology(t)
	const tentative = "2001:db8:7::1"
	l.server.IP("addr del " + serverIP + "/24 dev eth0")
	l.server.IP("link add idle type veth peer name unplugged")
	l.server.IP("link set idle up")
	l.server.IP("addr add " + tentative + "/64 dev idle")
	l.serve("addresses-at-boot", `allow_peers = ["198.18.2.0/24"]`, `additional_listen = ["[`+tentative+`]:3480"]`)

	l.server.IP("addr add " + serverIP + "/24 dev eth0")
	l.server.IP("route add default via 198.18.0.1")
	l.waitForLog(`TURN addresses changed.*turn:` + serverIP)
	l.waitForLog(`listens on a new address.*` + serverIP + ":5349")
	a, b := l.dial("udp", server, "ann").Allocate(UDP), l.dial("tls", serverIP+":5349", "bob").Allocate(UDP)
	expectRelayedAt(t, a, serverIP)
	Exchange(a, b)
	const mobilityTicket = 0x8030
	Exchange(l.dial("udp", server, "ann").Allocate(UDP, stun.RawAttribute{Type: mobilityTicket}), l.dial("tcp", server, "bob").Allocate(UDP))
	peer := l.listenUDP(l.clients, peerIP+":5000")
	a.Expect(0, stun.MethodChannelBind, Channel(0x4100), peerAt(5000))
	must.Get(peer.WriteToUDPAddrPort([]byte("from the peer"), a.Relayed))(t)
	a.ExpectOnChannel(0x4100, "from the peer")
	if !strings.Contains(l.log(), "not permitted to use eBPF") {
		must.Eventually(t, func() error {
			must.Get(peer.WriteToUDPAddrPort([]byte("again"), a.Relayed))(t)
			a.ExpectOnChannel(0x4100, "again")
			if !strings.Contains(l.metrics(), "sotto_turn_kernel_flows 1\n") {
				return errors.New("the kernel does not relay the channel")
			}
			return nil
		})
	}
	l.dial("tcp", server, "ann").Expect(440, stun.MethodAllocate, UDP, wantIPv6)
	if !suite.Selected(suite.TURN) {
		return
	}
	l.runCoturnClient(serverIP, "-y")
	l.server.IP("link set unplugged up")
	l.waitForLog(`listens on a new address.*` + tentative + `\]:3480`)
	l.server.IP("addr del " + tentative + "/64 dev idle")
	l.waitForLog(`(?s)from6=` + tentative + `.*TURN addresses changed`)
}

func TestAdditionalListenAddresses(t *testing.T) {
	suite.Require(t, suite.TURN)
	l := newTopology(t)
	l.server.IP("addr add 198.18.0.3/24 dev eth0")
	l.server.IP("addr add 198.18.0.4/24 dev eth0")
	l.serve("relay-to-relay", `listen = "`+server+`"`, `tls_listen = ""`,
		`additional_listen = ["198.18.0.3:3478", "`+server+`", ":80"]`, `additional_tls_listen = ["198.18.0.3:443"]`)
	for _, via := range [][2]string{{"udp", "198.18.0.3:3478"}, {"tcp", "198.18.0.3:3478"}, {"udp", "198.18.0.4:80"}, {"tls", "198.18.0.3:443"}} {
		Exchange(l.dial("udp", server, "ann").Allocate(UDP), l.dial(via[0], via[1], "bob").Allocate(UDP))
	}
	if _, err := l.tryDial(l.clients, "tcp", "198.18.0.4:3478"); err == nil {
		t.Error("the server listens on an address that is not configured")
	}
}

func TestHostNameAsPublicAddress(t *testing.T) {
	suite.Require(t, suite.TURN)
	l := newTopology(t)
	hosts := lab.WriteFile(l.t, "hosts", "127.0.0.1 localhost\n"+publicIP+" turn.example.org\n")
	resolver := lab.WriteFile(l.t, "resolv.conf", "nameserver 127.0.0.1\n")
	l.wrapper = []string{"unshare", "-m", "sh", "-c", `mount --bind "$0" /etc/hosts && mount --bind "$1" /etc/resolv.conf && shift && exec "$@"`, hosts, resolver}
	l.serve("name-as-public-address")
	before := l.dial("udp", server, "ann").Allocate(UDP)
	expectRelayedAt(t, before, publicIP)
	rewrite := func(content string) {
		if err := os.WriteFile(hosts, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	rewrite("127.0.1.1 turn.example.org\n")
	l.waitForLog("cannot resolve a host name")
	expectRelayedAt(t, l.dial("udp", server, "ann").Allocate(UDP), publicIP)

	rewrite("198.19.0.10 turn.example.org\n")
	l.waitForLog("TURN addresses changed.*turn:198.19.0.10")
	after := l.dial("udp", server, "bob").Allocate(UDP)
	expectRelayedAt(t, after, "198.19.0.10")
	// The media port has the new address too.
	media := netip.MustParseAddrPort("198.19.0.10:8443")
	must.Eventually(t, func() error {
		if _, code, err := after.Try(stun.MethodChannelBind, Channel(0x4000), Peer(media)); code != 0 || err != nil {
			return errors.Join(fmt.Errorf("ChannelBind to the media port: code %d", code), err)
		}
		return nil
	})
	before.Expect(0, stun.MethodRefresh)
}

func TestProxyProtocol(t *testing.T) {
	l := newTopology(t)
	l.serve("proxy-header", `trusted_proxies = ["`+clientIP+`/32"]`, `deny_sources = ["198.19.6.0/24"]`)
	const (
		v1 = "PROXY TCP4 198.19.5.7 198.18.0.2 12345 3478\r\n"
		v2 = "\r\n\r\n\x00\r\nQUIT\n\x21\x11\x00\x0c\xc6\x13\x05\x08\xc6\x12\x00\x02\x30\x39\x0d\x96"
	)
	connect := func(from, port, header string) *Client {
		var conn net.Conn
		var err error
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
		l.clients.Do(func() { conn, err = dialer.Dial("tcp", serverIP+":"+port) })
		must.Get(io.WriteString(must.Get(conn, err)(t), header))(t)
		if port == "5349" {
			conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true})
		}
		return NewClient(t, conn, "ann")
	}
	for _, c := range [][4]string{ // source, port, header, mapped address or "" if refused
		{clientIP, "3478", v1, "198.19.5.7"},
		{clientIP, "3478", v2, "198.19.5.8"},
		{clientIP, "5349", v2, "198.19.5.8"},
		{clientIP, "3478", "", ""},
		{clientIP, "3478", strings.Replace(v1, ".5.", ".6.", 1), ""},
		{peerIP, "3478", v2, ""},
		{peerIP, "3478", "", peerIP},
	} {
		response, code, err := connect(c[0], c[1], c[2]).Try(stun.MethodAllocate, UDP)
		if c[3] == "" && err == nil || c[3] != "" && (err != nil || code != 0 || XORAddress(response, stun.AttrXORMappedAddress).Addr().String() != c[3]) {
			t.Errorf("%q: code %d, error %v, response %v", c, code, err, response)
		}
	}
	if !strings.Contains(l.metrics(), "sotto_turn_proxy_refused_total 1\n") {
		t.Error("the connection without a header was not counted")
	}
}

func TestNATBehaviorDiscovery(t *testing.T) {
	l := newTopology(t)
	l.server.IP("addr add 198.18.0.3/24 dev eth0")
	l.serve("relay-to-relay", "nat_discovery_port = 3479")
	socket, second := l.listenUDP(l.clients, clientIP+":5000"), l.listenUDP(l.clients, clientIP+":5001")
	request := func(to string, receiver *net.UDPConn, attributes ...stun.Setter) (*stun.Message, string) {
		t.Helper()
		m := stun.MustBuild(append([]stun.Setter{stun.TransactionID, stun.BindingRequest}, attributes...)...)
		must.Get(socket.WriteToUDPAddrPort(m.Raw, netip.MustParseAddrPort(to)))(t)
		_ = receiver.SetReadDeadline(time.Now().Add(Timeout))
		buffer := make([]byte, 4096)
		n, from, err := receiver.ReadFromUDPAddrPort(buffer)
		response := &stun.Message{Raw: buffer[:must.Get(n, err)(t)]}
		return must.Get(response, response.Decode())(t), from.String()
	}
	addresses := []string{server, serverIP + ":3479", "198.18.0.3:3478", "198.18.0.3:3479"} // bit 0: the port, bit 1: the address
	for i, to := range addresses {
		for change := range 4 {
			response, from := request(to, socket, stun.RawAttribute{Type: stun.AttrChangeRequest, Value: []byte{0, 0, 0, byte(change << 1)}})
			var origin stun.ResponseOrigin
			var other stun.OtherAddress
			if err := response.Parse(&origin, &other); err != nil || from != addresses[i^change] || origin.String() != from || other.String() != addresses[i^3] {
				t.Errorf("to %s with change %d: from %s, RESPONSE-ORIGIN %s, OTHER-ADDRESS %s, error %v", to, change, from, origin, other, err)
			}
		}
	}
	port, padding := stun.RawAttribute{Type: stun.AttrResponsePort, Value: []byte{0x13, 0x89, 0, 0}}, stun.RawAttribute{Type: stun.AttrPadding, Value: make([]byte, 1000)}
	request(server, second, port)
	if response, _ := request(server, socket, padding); len(must.Get(response.Get(stun.AttrPadding))(t)) != 1000 {
		t.Error("the response is not padded like the request")
	}
	if response, _ := request(server, socket, port, padding); response.Type != stun.BindingError {
		t.Errorf("RESPONSE-PORT with PADDING: %s", response)
	}
	l.dial("tcp", server, "ann").Expect(420, stun.MethodBinding, stun.RawAttribute{Type: stun.AttrChangeRequest, Value: make([]byte, 4)})
	if !suite.Selected(suite.TURN) {
		return
	}
	l.run(l.router, "iptables", strings.Fields("-w -t nat -A POSTROUTING -o inside -j MASQUERADE")...)
	out := l.run(l.clients, "turnutils_natdiscovery", "-m", "-f", serverIP)
	if !strings.Contains(out, "Endpoint Independent Mapping") || !strings.Contains(out, "Address and Port Dependent Filtering") {
		t.Errorf("turnutils_natdiscovery behind a Linux NAT:\n%s", out)
	}
}
