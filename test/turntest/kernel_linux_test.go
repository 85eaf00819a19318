package turntest

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pion/dtls/v3"
	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const inKernel = `engine = "tcx"`

// boundChannel is a client with a channel to a peer.
type boundChannel struct {
	*Client
	peer *net.UDPConn
	to   netip.AddrPort // the relayed address, as the peer reaches it
}

func (l *topology) bindChannel(network, address string, peerPort uint16) boundChannel {
	l.t.Helper()
	c := boundChannel{Client: l.dial(network, address, "ann").Allocate(UDP), peer: l.listenUDP(l.clients, peerAt(peerPort).String())}
	c.Expect(0, stun.MethodChannelBind, Channel(0x4000), peerAt(peerPort))
	c.to = c.Relayed
	return c
}

func (c boundChannel) expectAtPeer(payload string) {
	c.t.Helper()
	buffer := make([]byte, 65536)
	_ = c.peer.SetReadDeadline(time.Now().Add(Timeout))
	if n, from, err := c.peer.ReadFromUDPAddrPort(buffer); err != nil || from != c.to || string(buffer[:n]) != payload {
		c.t.Fatalf("the peer got %d bytes from %s, error %v; want %d bytes from %s", n, from, err, len(payload), c.to)
	}
}

func (c boundChannel) exchange(payload string) {
	c.t.Helper()
	c.SendOnChannel(0x4000, payload)
	c.expectAtPeer(payload)
	must.Get(c.peer.WriteToUDPAddrPort([]byte(payload), c.to))(c.t)
	c.ExpectOnChannel(0x4000, payload)
}

// exchangeUntil exchanges packets until a metric is above zero, and once more.
func (l *topology) exchangeUntil(c boundChannel, metric string) {
	l.t.Helper()
	must.Eventually(l.t, func() error {
		if c.exchange("before"); l.readMetric(metric) == 0 {
			return fmt.Errorf("%s is 0", metric)
		}
		return nil
	})
	c.exchange("after")
}

func (l *topology) readMetric(name string) int {
	l.t.Helper()
	found := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(name) + ` (\d+)$`).FindStringSubmatch(l.metrics())
	if found == nil {
		l.t.Fatalf("no metric %s", name)
	}
	return must.Get(strconv.Atoi(found[1]))(l.t)
}

const (
	relayedInKernel = `sotto_turn_kernel_packets_total{verdict="relayed-down"}`
	translatedFlows = "sotto_turn_kernel_translated_total"
)

func (l *topology) addRule(rule string) {
	l.t.Helper()
	l.run(l.server, "iptables", strings.Fields("-w "+rule)...)
}

func TestPortRedirect(t *testing.T) {
	l := newTopology(t)
	l.addRule("-t nat -A PREROUTING -p udp --dport 443 -j REDIRECT --to-port 3478")
	l.serve("port-redirect", inKernel)
	l.exchangeUntil(l.bindChannel("udp", serverIP+":443", 5000), translatedFlows) // its socket accepts only port 443
	if n := l.readMetric(relayedInKernel); n != 0 {
		t.Errorf("the kernel relayed %d packets of a translated flow", n)
	}
	l.exchangeUntil(l.bindChannel("udp", server, 5001), relayedInKernel)
}

// N3: the policy has no security association, so no packet may reach the peer.
func TestIPsecPolicyStopsChannels(t *testing.T) {
	r := newTopology(t).operate("sotto-turn serve --admin", openConfig+inKernel)
	running := r.bindChannel("udp", server, 5000)
	r.exchangeUntil(running, relayedInKernel)
	r.server.IP("xfrm policy add src " + serverIP + " dst " + peerIP + " dir out tmpl proto esp mode transport")
	calls := []boundChannel{running, r.bindChannel("udp", server, 5001)}
	r.awaitPage("/metrics", 200, "\nsotto_turn_kernel_stranded 2\n")
	for _, c := range calls {
		c.SendOnChannel(0x4000, "in the clear")
		expectSilence(t, c.peer)
	}
	r.server.IP("xfrm policy flush")
	r.awaitPage("/metrics", 200, "\nsotto_turn_kernel_stranded 0\n")
	running.exchange("after")
}

func TestPortRedirectOverIPv6(t *testing.T) {
	suite.Require(t, suite.TURN)
	l := newTopology(t)
	l.addIPv6()
	l.run(l.server, "ip6tables", strings.Fields("-w -t nat -A PREROUTING -p udp --dport 443 -j DNAT --to-destination ["+serverIPv6+"]:3478")...)
	l.serve("relay-to-relay", inKernel, `allow_peers = ["2001:db8:1::/64"]`)
	peer := netip.MustParseAddrPort("[2001:db8:1::2]:5000")
	c := boundChannel{Client: l.dial("udp", "["+serverIPv6+"]:443", "ann").Allocate(UDP, wantIPv6), peer: l.listenUDP(l.clients, peer.String())}
	c.Expect(0, stun.MethodChannelBind, Channel(0x4000), Peer(peer))
	c.to = c.Relayed
	l.exchangeUntil(c, translatedFlows)
}

// No packet has reached the peer when the channel is bound, so conntrack does not know that side yet.
func TestSourceNATTowardsPeer(t *testing.T) {
	suite.Require(t, suite.TURN)
	l := newTopology(t)
	l.addRule("-t nat -A POSTROUTING -p udp -d " + peerIP + " --dport 5000 -j SNAT --to-source " + serverIP + ":7000")
	l.serve("port-redirect", inKernel)
	c := l.bindChannel("udp", server, 5000)
	c.to = netip.MustParseAddrPort(serverIP + ":7000")
	l.exchangeUntil(c, translatedFlows)
}

func TestUntrackedRelayPortsAreOffloaded(t *testing.T) {
	suite.Require(t, suite.TURN)
	l := newTopology(t)
	l.addRule("-A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT")
	l.addRule("-t raw -A PREROUTING -p udp --sport 5000 -j CT --notrack")
	l.addRule("-t raw -A OUTPUT -p udp --dport 5000 -j CT --notrack")
	l.serve("port-redirect", inKernel)
	l.exchangeUntil(l.bindChannel("udp", server, 5000), relayedInKernel)
}

// The kernel announces no change when it learns a path MTU, so only Reconcile can notice it.
func TestPathMTU(t *testing.T) {
	suite.Require(t, suite.TURN)
	l := newTopology(t)
	l.router.IP("route add " + peerIP + "/32 dev outside mtu lock 1280")
	l.serve("path-mtu", inKernel)
	c := l.bindChannel("udp", server, 5000)
	l.exchangeUntil(c, relayedInKernel)
	// Addresses that finish duplicate address detection would make the engine look at its routes.
	must.Eventually(t, func() error {
		if out := l.run(l.server, "ip", "addr", "show", "tentative"); out != "" {
			return errors.New(out)
		}
		return nil
	})
	payload, buffer := strings.Repeat("m", 1350), make([]byte, 2000)
	must.Eventually(t, func() error {
		c.SendOnChannel(0x4000, payload)
		_ = c.peer.SetReadDeadline(time.Now().Add(200 * time.Millisecond))
		n, err := c.peer.Read(buffer)
		if err == nil && string(buffer[:n]) != payload {
			t.Fatalf("the peer got %d bytes", n)
		}
		return err
	})
	if l.readMetric(`sotto_turn_kernel_packets_total{verdict="room"}`) == 0 {
		t.Error("the kernel passed no packet on for its size")
	}
}

func TestLargeDatagrams(t *testing.T) {
	engines := []string{"tcx"}
	if suite.Selected(suite.TURN) {
		engines = append(engines, "batch", "off")
	}
	for _, engine := range engines {
		t.Run(engine, func(t *testing.T) {
			l := newTopology(t)
			l.serve("large-datagram", fmt.Sprintf("engine = %q", engine))
			for i, via := range [][2]string{{"udp", server}, {"tcp", server}, {"tls", serverIP + ":5349"}, {"udp", serverIP + ":8443"}} {
				c := l.bindChannel(via[0], via[1], 5000+uint16(i))
				unbound := boundChannel{c.Client, l.listenUDP(l.clients, peerAt(6000+uint16(i)).String()), c.to}
				address := netip.MustParseAddrPort(unbound.peer.LocalAddr().String())
				sizes := []int{1600, 1601, 2000, 2003, 2004, 2035, 2036, 2044, 2100, 9001, 65000}
				if strings.HasSuffix(via[1], ":8443") {
					sizes = sizes[:3] // the media port drops what exceeds its buffers
					c.SendOnChannel(0x4000, strings.Repeat("x", 3000))
					c.exchange("next")
					if !regexp.MustCompile(`(?m)^sotto_sfu_(socket_truncated|shards_beside_drops)_total\S* 1$`).MatchString(l.metrics()) {
						t.Error("the oversized datagram was not counted")
					}
				}
				for _, size := range sizes {
					payload := strings.Repeat("0123456", size)[:size]
					c.exchange(payload)
					c.Send(address, payload)
					unbound.expectAtPeer(payload)
					must.Get(unbound.peer.WriteToUDPAddrPort([]byte(payload), c.to))(t)
					c.ExpectData(address, payload)
				}
				// A large datagram needs a permission like any other.
				forbidden := l.listenUDP(l.clients, clientIP+":0")
				c.Send(netip.MustParseAddrPort(forbidden.LocalAddr().String()), strings.Repeat("x", 3000))
				must.Get(forbidden.WriteToUDPAddrPort(make([]byte, 3000), c.to))(t)
				c.exchange("next")
				expectSilence(t, forbidden)
			}
		})
	}
}

func TestLargeDatagramsOverDTLS(t *testing.T) {
	suite.Require(t, suite.TURN)
	l := newTopology(t)
	l.serve("large-datagram")
	to := net.UDPAddrFromAddrPort(netip.MustParseAddrPort(serverIP + ":5349"))
	conn := must.Get(dtls.ClientWithOptions(l.listenUDP(l.clients, clientIP+":0"), to, dtls.WithInsecureSkipVerify(true)))(t)
	c := boundChannel{Client: NewClient(t, conn, "ann"), peer: l.listenUDP(l.clients, peerAt(5000).String())}
	c.stream = bufio.NewReaderSize(conn, 8192) // for a whole record
	c.to = c.Allocate(UDP).Relayed
	c.Expect(0, stun.MethodChannelBind, Channel(0x4000), peerAt(5000))
	for _, size := range []int{2100, 5001, 8000} {
		c.exchange(strings.Repeat("d", size))
	}
	c.SendOnChannel(0x4000, strings.Repeat("x", 9000))
	c.exchange("next")
}

func TestHostFirewall(t *testing.T) {
	suite.Require(t, suite.TURN)
	for engine, bypasses := range map[string]bool{"tcx": true, "batch": false} {
		t.Run(engine, func(t *testing.T) {
			l := newTopology(t)
			key := fmt.Sprintf("engine = %q", engine)
			l.serve("host-firewall", key)
			c := l.bindChannel("udp", server, 5000)
			if bypasses {
				l.exchangeUntil(c, relayedInKernel)
			}
			l.addRule("-A OUTPUT -d " + peerIP + " -j DROP")
			if c.SendOnChannel(0x4000, "filtered"); bypasses {
				c.expectAtPeer("filtered")
			} else {
				expectSilence(t, c.peer)
			}
			doctor := lab.Command(t, "doctor", "-config", lab.WriteFile(l.t, "doctor.toml", "[turn]\nenabled = true\n"+key), "-data", t.TempDir())
			_, out, _ := lab.RunCommand(t, l.server, doctor) // it fails, because the ports are in use
			if strings.Contains(out, "bypass the host's firewall") != bypasses || !strings.Contains(out, "turn engine") {
				t.Errorf("doctor:\n%s", out)
			}
		})
	}
}
