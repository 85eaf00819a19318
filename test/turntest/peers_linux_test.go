package turntest

import (
	"cmp"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Two clients reach each other's relayed addresses, and no other port of the server's host.
func TestRelayToRelay(t *testing.T) {
	t.Parallel()
	for _, engine := range []string{"auto", "tcx", "xdp", "batch", "off"} {
		for _, nat := range []bool{false, true} {
			if engine != "auto" && !suite.Selected(suite.TURN) {
				continue
			}
			t.Run(fmt.Sprintf("%s NAT=%t", engine, nat), func(t *testing.T) {
				l, file, host := newTopology(t), "relay-to-relay", serverIP
				if nat {
					l.addNAT()
					file, host = "one-to-one-nat", publicIP
				}
				l.serve(file, fmt.Sprintf("engine = %q", engine))
				testRelayToRelay(l, host)
				testTCPRelayToRelay(l, host)
				if suite.Selected(suite.TURN) {
					l.runCoturnClient(host, "-y")
					if engine == "auto" {
						l.runCoturnClient(host, "-y -s -t")
						l.runCoturnClient(host, "-T")
					}
				}
			})
		}
	}
}

func testRelayToRelay(l *topology, host string) {
	t := l.t
	other := l.listenUDP(l.server, "0.0.0.0:50000") // another program's, within the relay port range
	var a, b *Client
	for _, via := range [][4]string{{"tcp", "3478", "tls", "5349"}, {"udp", "8443", "tls", "8443"}, {"udp", "3478", "udp", "3478"}} {
		a, b = l.dial(via[0], host+":"+via[1], "ann").Allocate(UDP), l.dial(via[2], host+":"+via[3], "bob").Allocate(UDP)
		if a.Relayed.Addr().String() != host {
			t.Fatalf("relayed address %s, want %s", a.Relayed, host)
		}
		Exchange(a, b)
	}

	closed := netip.MustParseAddrPort(serverIP + ":50000")
	a.Expect(403, stun.MethodChannelBind, Channel(0x4100), Peer(closed))
	a.Send(closed, "closed")
	stranger := l.dial("udp", host+":3478", "eve").Allocate(UDP) // has given no permission
	a.Send(stranger.Relayed, "unwanted")
	a.Expect(0, stun.MethodRefresh)
	expectSilence(t, stranger.Conn())
	expectSilence(t, other)

	// A channel does not lead to the next user of a relayed port.
	b.Expect(0, stun.MethodRefresh, lifetime(0))
	var successor *net.UDPConn
	must.Eventually(t, func() (err error) {
		l.server.Do(func() { successor, err = net.ListenUDP("udp4", &net.UDPAddr{Port: int(b.Relayed.Port())}) })
		return err
	})
	defer successor.Close()
	a.Expect(0, stun.MethodChannelBind, Channel(0x4000), Peer(b.Relayed))
	for range 4 { // long enough for the channel to be offered to the engine
		a.SendOnChannel(0x4000, "stale")
		expectSilence(t, successor)
	}
}

func testTCPRelayToRelay(l *topology, host string) {
	t, address := l.t, host+":3478"
	a, b := l.dial("tcp", address, "ann").Allocate(TCP), l.dial("tcp", address, "bob").Allocate(TCP)
	a.Expect(403, stun.MethodConnect, Peer(netip.MustParseAddrPort(serverIP+":3478")))
	b.Expect(0, stun.MethodCreatePermission, Peer(a.Relayed))
	connected := a.Expect(0, stun.MethodConnect, Peer(b.Relayed))
	attempt := must.Get(b.ReadMessage())(t)
	if from := XORAddress(attempt, stun.AttrXORPeerAddress); from != a.Relayed {
		t.Fatalf("ConnectionAttempt from %s, want %s", from, a.Relayed)
	}
	bind := func(user string, m *stun.Message) *Client {
		c := l.dial("tcp", address, user)
		c.Expect(0, stun.MethodConnectionBind, stun.RawAttribute{Type: stun.AttrConnectionID, Value: must.Get(m.Get(stun.AttrConnectionID))(t)})
		return c
	}
	ends := []*Client{bind("ann", connected), bind("bob", attempt)}
	for i, from := range ends {
		must.Get(io.WriteString(from.Conn(), "bytes"))(t)
		got := make([]byte, 5)
		if _, err := io.ReadFull(ends[1-i], got); err != nil || string(got) != "bytes" {
			t.Fatalf("read %q, error %v", got, err)
		}
	}
}

func TestDenyPeersClosesRelayedAddresses(t *testing.T) {
	suite.Require(t, suite.TURN)
	l := newTopology(t)
	l.serve("relay-to-relay", `deny_peers = ["`+serverIP+`/32"]`)
	a, b := l.dial("udp", server, "ann").Allocate(UDP), l.dial("udp", server, "bob").Allocate(UDP)
	a.Expect(403, stun.MethodCreatePermission, Peer(b.Relayed))
	a.Expect(403, stun.MethodChannelBind, Channel(0x4000), Peer(b.Relayed))
}

// coturn's guides deny the IPv4-mapped range, which here means every IPv4 peer.
func TestDenyingMappedAddressesWarns(t *testing.T) {
	out, err := lab.RunCombined(t, "config", "check", "testdata/deny-mapped.toml")
	if err != nil || !strings.Contains(out, "denies the IPv4 peers 0.0.0.0/0") {
		t.Errorf("config check: %v\n%s", err, out)
	}
}

// Two peer connections that may use only relay candidates exchange a message and decode video.
func TestChromiumPeersBehindNAT(t *testing.T) {
	suite.Require(t, suite.TURN)
	l := newTopology(t)
	suite.RequireTool(t, "chromium")
	l.addNAT()
	l.serve("relay-to-relay", "[media]", `public_addresses = ["`+publicIP+`"]`)
	username, results := Username("ann"), make(chan string, 1)
	page := strings.NewReplacer("$HOST", publicIP, "$USERNAME", username, "$PASSWORD", Password(username)).
		Replace(string(must.Get(os.ReadFile("testdata/call.html"))(t)))
	var listener net.Listener
	var err error
	if l.clients.Do(func() { listener, err = net.Listen("tcp", "127.0.0.1:0") }); err != nil {
		t.Fatal(err)
	}
	web := http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			body, _ := io.ReadAll(r.Body)
			results <- string(body)
		}
		_, _ = io.WriteString(w, page)
	})}
	go func() { _ = web.Serve(listener) }()
	defer web.Close()
	lab.StartProcess(t, l.clients, exec.Command(cmp.Or(os.Getenv("SOTTO_CHROMIUM"), "chromium-headless-shell"), "--headless", "--no-sandbox", "--no-proxy-server",
		"--remote-debugging-port=0", "--user-data-dir="+t.TempDir(), "http://"+listener.Addr().String()))
	select {
	case got := <-results:
		const call = "hello, video, relay " + publicIP + " to relay " + publicIP
		if want := "udp: " + call + "\ntcp: " + call; got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	case <-time.After(4 * Timeout):
		t.Error("the page reported nothing")
	}
}
