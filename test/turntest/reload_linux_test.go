package turntest

import (
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"errors"
	"io"
	"net"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn/auth"
)

// expectBlocked checks that a channel relays in neither direction.
func (c boundChannel) expectBlocked(t *testing.T) {
	t.Helper()
	c.SendOnChannel(0x4000, "up")
	c.Send(c.peer.LocalAddr().(*net.UDPAddr).AddrPort(), "up")
	must.Get(c.peer.WriteToUDPAddrPort([]byte("down"), c.to))(t)
	expectSilence(t, c.peer)
	expectSilence(t, c.Conn())
}

func TestReloadOfAccessRules(t *testing.T) {
	for command, engine := range map[string]string{"sotto-turn serve --admin": "tcx", "sotto-edge serve": "batch", "sotto serve": "off"} {
		t.Run(command, func(t *testing.T) {
			base := openConfig + "engine = '" + engine + "'\n"
			r := newTopology(t).operate(command, base)
			c, stream := r.bindChannel("udp", server, 5000), r.bindChannel("tcp", server, 5001)
			if c.exchange("at first"); engine == "tcx" {
				r.exchangeUntil(c, relayedInKernel)
			}

			// The certificate is the last part to be loaded.
			r.reload(base+"deny_peers = ['"+peerIP+"/32']\ndeny_sources = ['"+clientIP+"/32']\n[tls]\ncert_file = '"+r.file+"'\nkey_file = '"+r.file+"'\n", "configuration not reloaded")
			c.exchange("after an invalid file")
			r.dial("udp", server, "bob").Allocate(UDP)

			r.reload(base+"deny_peers = ['"+peerIP+"/32']\n", "configuration reloaded")
			c.expectBlocked(t)
			stream.expectBlocked(t)
			c.Expect(403, stun.MethodChannelBind, Channel(0x4000), peerAt(5000))
			c.Expect(403, stun.MethodCreatePermission, peerAt(5000))
			c.Expect(0, stun.MethodRefresh)

			r.reload(base, "configuration reloaded")
			c.Expect(0, stun.MethodChannelBind, Channel(0x4000), peerAt(5000))
			c.exchange("allowed again")
			if engine == "tcx" {
				before := r.readMetric(relayedInKernel)
				must.WaitFor(t, "the kernel relays again", func() bool { c.exchange("again"); return r.readMetric(relayedInKernel) > before })
			}

			r.reload(base+"deny_sources = ['"+clientIP+"/32']\n", "configuration reloaded")
			c.expectBlocked(t)
			if _, err := stream.ReadMessage(); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("the connection of a denied source is still open: %v", err)
			}
			r.waitForLog(`(?s)(msg="TURN allocation ended"[^\n]* reason="source denied".*){3}`)
			denied := r.dial("udp", server, "cy")
			denied.write(stun.MustBuild(stun.TransactionID, stun.BindingRequest).Raw)
			expectSilence(t, denied.Conn())
			if engine == "tcx" && r.readMetric(`sotto_turn_guard_packets_total{verdict="denied"}`) == 0 {
				t.Error("the packet filter has denied nothing")
			}

			r.reload(base, "configuration reloaded")
			denied.Allocate(UDP)
			if strings.Contains(r.log(), "need a restart") {
				t.Error(r.log())
			}
		})
	}
}

func TestReloadClosesConnectionsOfDeniedPeers(t *testing.T) {
	base := openConfig + "disable_tcp_relay = false\n"
	r := newTopology(t).operate("sotto-turn serve", base)
	control := r.dial("tcp", server, "ann").Allocate(TCP)
	control.Expect(0, stun.MethodCreatePermission, peerAt(5000))
	var listener net.Listener
	var incoming net.Conn
	r.clients.Do(func() {
		listener = must.GetOrPanic(net.Listen("tcp", peerAt(5000).String()))
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(peerIP)}}
		incoming = must.GetOrPanic(dialer.Dial("tcp", control.Relayed.String()))
	})
	defer listener.Close()
	bind := func(m *stun.Message) *Client {
		c := r.dial("tcp", server, "ann")
		c.Expect(0, stun.MethodConnectionBind, stun.RawAttribute{Type: stun.AttrConnectionID, Value: must.Get(m.Get(stun.AttrConnectionID))(t)})
		return c
	}
	peers := map[*Client]net.Conn{bind(must.Get(control.ReadMessage())(t)): incoming}
	outgoing := bind(control.Expect(0, stun.MethodConnect, peerAt(5000)))
	peers[outgoing] = must.Get(listener.Accept())(t)

	r.reload(base+"deny_peers = ['198.19.0.0/16']\n", "configuration reloaded")
	for c, peer := range peers {
		must.Get(io.WriteString(peer, "x"))(t)
		must.Get(io.ReadFull(c, make([]byte, 1)))(t)
	}
	r.reload(base+"deny_peers = ['"+peerIP+"/32']\n", "configuration reloaded")
	for c, peer := range peers {
		_ = peer.SetReadDeadline(time.Now().Add(Timeout))
		for _, end := range []io.Reader{c, peer} {
			if _, err := end.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
				t.Errorf("the connection is not closed: %v", err)
			}
		}
		_ = peer.Close()
	}
	control.Expect(0, stun.MethodRefresh)
}

func TestReloadOfLimits(t *testing.T) {
	base := openConfig + inKernel + "\n"
	realm := "[[turn.realms]]\nname = 'second'\nserves = ['198.18.0.3']\nsecrets = ['" + Secret + "']\n"
	l := newTopology(t)
	l.server.IP("address add 198.18.0.3/24 dev eth0")
	r := l.operate("sotto-turn serve --admin", base+"allocations = 1\n"+realm)
	first := r.bindChannel("udp", server, 5000)
	r.dial("udp", server, "bob").Expect(486, stun.MethodAllocate, UDP)

	// The packet filter must have room for more clients than the limit of the start.
	r.reload(base+"allocations = 100\n"+realm, "configuration reloaded")
	channels := []boundChannel{first}
	for port := range uint16(8) {
		channels = append(channels, r.bindChannel("udp", server, 5001+port))
	}
	second := r.dial("udp", "198.18.0.3:3478", "cy").Allocate(UDP)
	second.Expect(403, stun.MethodCreatePermission, peerAt(5000))

	r.reload(base+"user_allocations = 2\n"+realm+"allocations = 1\nallow_peers = ['"+peerIP+"/32']\n", "configuration reloaded")
	r.dial("udp", server, "ann").Expect(486, stun.MethodAllocate, UDP)
	r.dial("udp", "198.18.0.3:3478", "dan").Expect(486, stun.MethodAllocate, UDP)
	r.dial("udp", server, "bob").Allocate(UDP)
	second.Expect(0, stun.MethodCreatePermission, peerAt(5000))

	r.reload(base+"allocations = 1\nalternate_servers = ['198.18.0.9:3478']\n"+realm, "configuration reloaded")
	r.dial("udp", server, "eve").Expect(300, stun.MethodAllocate, UDP)
	for _, c := range channels {
		c.Expect(0, stun.MethodRefresh)
		c.exchange("over the quota")
	}

	// A new rate applies to a flow that the kernel relays already.
	r.exchangeUntil(first, relayedInKernel)
	r.reload(base+"user_bytes_per_second = 1000\n"+realm, "configuration reloaded")
	must.WaitFor(t, "a packet over the limit", func() bool {
		first.SendOnChannel(0x4000, strings.Repeat("x", 1000))
		return r.readMetric("sotto_turn_dropped_over_bandwidth_total") > 0
	})
	if strings.Contains(r.log(), "need a restart") {
		t.Error(r.log())
	}
	r.reload(base+"first_port = 50000\n", "need a restart")
	r.waitForLog(`keys="\[turn.first_port turn.realms\]"`)
}

func TestRotationOfSecrets(t *testing.T) {
	const next = "the-next-secret-for-this-case"
	r := newTopology(t).operate("sotto-turn serve --admin", relayConfig)
	c := r.dial("udp", server, "ann").Allocate(UDP)
	old, current := string(auth.NewSecret(Secret).Fingerprint()), string(auth.NewSecret(next).Fingerprint())
	id := regexp.MustCompile(`a_\w+`).FindString(r.expectOutput("ctl turn list", 0))
	r.expectOutput("ctl turn get "+id, 0, "secret "+old)

	r.reload("[turn]\nsecrets = ['"+next+"', '"+Secret+"']\n", "configuration reloaded")
	if out := r.expectOutput("ctl turn secrets", 0, "sotto 1 "+current+" 0 not since the start", "sotto 2 "+old+" 1 2"); strings.Contains(out, Secret) {
		t.Error(out)
	}

	// The same user refreshes with credentials of the new secret, and no longer needs the old one.
	mac := hmac.New(sha1.New, []byte(next))
	mac.Write([]byte(c.Username))
	c.Password = base64.StdEncoding.EncodeToString(mac.Sum(nil))
	c.Expect(0, stun.MethodRefresh)
	r.expectOutput("ctl turn secrets", 0, current+" 1 2", old+" 0 2")
	r.reload("[turn]\nsecrets = ['"+next+"']\n", "configuration reloaded")
	c.Expect(0, stun.MethodRefresh)
}
