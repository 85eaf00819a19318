package floodtest

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/dtls/v3"
	dtlsnet "github.com/pion/dtls/v3/pkg/net"
	"github.com/pion/turn/v5"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
)

// addresses are those of a server's listeners.
type addresses struct{ https, admin, turn, http, turnTLS, sip, sipTLS, rtmp, smtp, webhooks, identity string }

func reserveAddresses(t *testing.T) (a addresses) {
	for _, address := range []*string{&a.http, &a.turnTLS, &a.sip, &a.sipTLS, &a.rtmp, &a.smtp, &a.webhooks, &a.identity} {
		*address = lab.ReserveAddress(t)
	}
	return a
}

func (a *addresses) addNode(n *lab.Node) (all []string) {
	a.https, a.admin, a.turn = n.HTTPS().String(), strings.TrimPrefix(n.AdminURL, "https://"), netip.AddrPortFrom(n.Addr, n.Ports.TURN).String()
	return []string{a.https, a.admin, a.turn, a.http, a.turnTLS, a.sip, a.sipTLS, a.rtmp, a.smtp, a.webhooks, a.identity}
}

func (a addresses) configureRelay() string {
	return fmt.Sprintf(`turn = {enabled = true, engine = "batch", guard = false, tls_listen = %q, users = ["ann:her password"], relay_addresses = ["127.0.0.1"], allow_peers = ["127.0.0.1/32"]}
`, a.turnTLS)
}

func (a addresses) configureMeetings() string {
	return a.configureRelay() + fmt.Sprintf("media.public_addresses = ['127.0.0.1']\nserver.http_listen = %q\nserver.trusted_proxies = ['%s']\n", a.http, makeAddress(proxyHost))
}

var users atomic.Int32

// newUser returns the dialer of an address that nobody has used.
func newUser(network string) *net.Dialer { return newDialer(network, 0x8000+int(users.Add(1))) }

func dialTLS(t *testing.T, address string) net.Conn {
	c := must.Get((&tls.Dialer{NetDialer: newUser("tcp"), Config: appliancelab.InsecureTLS()}).DialContext(must.Context(t), "tcp", address))(t)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

func dialDTLS(t *testing.T, address string) net.Conn {
	socket := must.Get(newUser("udp").Dial("udp", address))(t)
	c := must.Get(dtls.ClientWithOptions(dtlsnet.PacketConnFromConn(socket), socket.RemoteAddr(), dtls.WithInsecureSkipVerify(true)))(t)
	t.Cleanup(func() { _ = c.Close() })
	must.Succeed(t, c.HandshakeContext(must.Context(t)))
	return c
}

func allocate(t *testing.T, conn net.Conn) net.PacketConn {
	c := must.Get(turn.NewClient(&turn.ClientConfig{
		TURNServerAddr: conn.RemoteAddr().String(), Conn: turn.NewSTUNConn(conn), Username: "ann", Password: "her password", RTO: time.Second,
	}))(t)
	t.Cleanup(c.Close)
	must.Succeed(t, c.Listen())
	relayed := must.Get(c.Allocate())(t)
	t.Cleanup(func() { _ = relayed.Close() })
	return relayed
}

// expectRelaying sends a datagram through an allocation, and again if UDP has lost it.
func expectRelaying(t *testing.T, relayed net.PacketConn) {
	peer := must.Get(net.ListenPacket("udp4", "127.0.0.1:0"))(t)
	defer peer.Close()
	must.Eventually(t, func() error {
		must.Get(relayed.WriteTo([]byte("hello"), peer.LocalAddr()))(t)
		must.Succeed(t, peer.SetReadDeadline(time.Now().Add(time.Second)))
		_, _, err := peer.ReadFrom(make([]byte, 100))
		return err
	})
}

// startCalls returns a check that two relayed calls go on, that another starts, and that the admin
// listener answers.
func startCalls(t *testing.T, n *lab.Node, a addresses) func(*testing.T) {
	calls := []net.PacketConn{allocate(t, dialTLS(t, a.turnTLS)), allocate(t, dialDTLS(t, a.turnTLS))}
	return func(t *testing.T) {
		for _, call := range calls {
			expectRelaying(t, call)
		}
		expectRelaying(t, allocate(t, dialTLS(t, a.turnTLS)))
		must.Get(n.Metrics(must.Context(t)))(t)
	}
}

// startMeeting returns a check that a meeting goes on over ICE-TCP and TURN, that a newcomer joins at the
// first attempt, and that a participant resumes while the other keeps its connection.
func startMeeting(t *testing.T, n *lab.Node, a addresses) func(*testing.T) {
	var created wire.Meeting
	must.Succeed(t, n.Admin(must.Context(t), "POST", "/conferences", struct{}{}, &created))
	join := func(t *testing.T, cfg client.Config) *probe.Participant {
		cfg.URL, cfg.Room, cfg.TLS, cfg.E2EE = n.URL, created.Room, appliancelab.InsecureTLS(), client.E2EEPreferred
		if cfg.Dial == nil {
			cfg.Dial = newUser("tcp").DialContext
		}
		p := must.Get(probe.Join(must.Context(t), probe.Config{Client: cfg, NoVideo: true}))(t)
		t.Cleanup(func() { _ = p.Close() })
		return p
	}
	var bobsConns sync.Map
	bobsDialer := newUser("tcp")
	ann := join(t, client.Config{Name: "Ann", TCP: true})
	bob := join(t, client.Config{Name: "Bob", Conn: allocate(t, dialTLS(t, a.https)), Dial: func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := bobsDialer.DialContext(ctx, network, address)
		if err == nil {
			bobsConns.Store(c, nil)
		}
		return c, err
	}})
	return func(t *testing.T) {
		start, resumes := time.Now(), len(probe.EventsOf[*client.Resumed](bob))
		for c := range bobsConns.Range {
			bobsConns.Delete(c)
			abort(c.(net.Conn))
		}
		newcomer := join(t, client.Config{Name: "Newcomer"})
		must.WaitFor(t, "Bob's resume", func() bool { return len(probe.EventsOf[*client.Resumed](bob)) > resumes })
		for _, p := range []*probe.Participant{ann, bob, newcomer} {
			must.Eventually(t, func() error { return p.CheckMedia(2, start) })
		}
		must.Succeed(t, newcomer.Leave(must.Context(t)))
		if len(probe.EventsOf[*client.Resumed](ann)) > 0 {
			t.Error("Ann has lost her connection")
		}
	}
}

// findScript returns the path of the web client's main script.
func findScript(t *testing.T, n *lab.Node) string {
	_, page := appliancelab.NewClient(nil).Send(t, "GET", n.URL+"/", "")
	path := regexp.MustCompile(`/assets/index-[^"]+\.js`).FindString(page)
	if path == "" {
		t.Fatalf("no script in %s", page)
	}
	return path
}

func runChecks(checks ...func(*testing.T)) func(*testing.T) {
	return func(t *testing.T) {
		for _, check := range checks {
			check(t)
		}
	}
}

// The target is 128 MB.
func TestTheRelaySurvivesFloods(t *testing.T) {
	prepareNamespace(t)
	a := reserveAddresses(t)
	n := lab.Start(t, lab.Config{Manual: true, TOML: a.configureRelay()}).Nodes[0]
	relay := lab.StartProcess(t, nil, exec.Command(lab.Program(t, "sotto-turn"), "serve", "--admin", "--config", n.ConfigFile))
	relay.AwaitOutput(t, "msg=serving")
	memory := enforceCap(t, relay.PID(), 512*megabyte, a.addNode(n))
	floodEachStage(t, memory, listRelayStages(a), startCalls(t, n, a))
}

// The target is 256 MB.
func TestTheEdgeSurvivesFloods(t *testing.T) {
	prepareNamespace(t)
	a := reserveAddresses(t)
	n := appliancelab.Start(t, lab.Config{Binary: lab.Program(t, "sotto-edge"), TOML: a.configureMeetings()}).Node
	memory := enforceCap(t, n.PID(), 512*megabyte, a.addNode(n))
	stages := slices.Concat(listMeetingStages(a, findScript(t, n)), listRelayStages(a))
	floodEachStage(t, memory, stages, runChecks(startMeeting(t, n, a), startCalls(t, n, a)))
}

func TestTheApplianceSurvivesFloods(t *testing.T) {
	prepareNamespace(t)
	a := reserveAddresses(t)
	appliance := appliancelab.Start(t, lab.Config{Services: true, TOML: a.configureMeetings() + fmt.Sprintf(`
sip = {enabled = true, listen = %q, tls_listen = %q, first_port = 0, last_port = 0}
streaming.ingest_listen = %q
messaging = {inbound_smtp_listen = %q, inbound_listen = %q}
identity.listen = %q
`, a.sip, a.sipTLS, a.rtmp, a.smtp, a.webhooks, a.identity)})
	appliance.AwaitServices(t)
	n := appliance.Node
	all := a.addNode(n)
	for _, address := range all {
		must.Eventually(t, func() error {
			c, err := net.Dial("tcp", address)
			if err == nil {
				abort(c)
			}
			return err
		})
	}
	domain, _, err := appliance.Site().DiscoverIdentity(must.Context(t))
	must.Succeed(t, err)
	memory := enforceCap(t, n.PID(), 1000*megabyte, all)
	stages := slices.Concat(listServiceStages(a, domain), listMeetingStages(a, findScript(t, n)), listRelayStages(a))
	floodEachStage(t, memory, stages, runChecks(startMeeting(t, n, a), startCalls(t, n, a), func(t *testing.T) {
		expectReply(t, a.smtp, "", "220 ")
		expectReply(t, a.sip, "\r\n\r\n", "\r\n") // RFC 5626 §3.5.1
		expectReply(t, a.rtmp, "\x03"+strings.Repeat("\x00", 1536), "\x03")
		dialTLS(t, a.identity)
		dialTLS(t, a.webhooks)
	}))
}

func TestClusterLinksSurviveFloods(t *testing.T) {
	prepareNamespace(t)
	nodes := lab.Start(t, lab.Config{Nodes: 2, Cluster: true}).Nodes
	port := netip.AddrPortFrom(nodes[0].Addr, nodes[0].Ports.Cluster).String()
	memory := enforceCap(t, nodes[0].PID(), 1000*megabyte, []string{port})
	var created wire.Meeting
	must.Succeed(t, nodes[0].Admin(must.Context(t), "POST", "/conferences", struct{}{}, &created))
	join := func(t *testing.T, n *lab.Node) *probe.Participant {
		cfg := client.Config{URL: n.URL, Room: created.Room, Name: n.Name, TLS: appliancelab.InsecureTLS(), E2EE: client.E2EEPreferred}
		p := must.Get(probe.Join(must.Context(t), probe.Config{Client: cfg, NoVideo: true}))(t)
		t.Cleanup(func() { _ = p.Close() })
		return p
	}
	first := join(t, nodes[0])
	floodEachStage(t, memory, listHandshakeStages("cluster", port), func(t *testing.T) {
		start, newcomer := time.Now(), join(t, nodes[1])
		for _, p := range []*probe.Participant{first, newcomer} {
			must.Eventually(t, func() error { return p.CheckMedia(1, start) })
		}
		must.Succeed(t, newcomer.Leave(must.Context(t)))
	})
}

// expectReply checks that a service answers a newcomer.
func expectReply(t *testing.T, address, request, prefix string) {
	c := must.Get(newUser("tcp").DialContext(must.Context(t), "tcp", address))(t)
	defer c.Close()
	must.Succeed(t, c.SetDeadline(time.Now().Add(must.Timeout)), sendText("%s", request)(c))
	if got, err := bufio.NewReader(c).Peek(len(prefix)); string(got) != prefix {
		t.Errorf("%s answers %q, want %q: %v", address, got, prefix, err)
	}
}
