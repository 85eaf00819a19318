package turntest

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netlab"
	"github.com/sotto-edge/sotto/test/lab/relaylab"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	floatingIP = relaylab.FloatingIP
	floating   = floatingIP + ":3478"
)

// pair is an active relay and its standby.
type pair struct {
	*relaylab.Lab
	t               *testing.T
	active, standby *relaylab.Relay
}

// newSingle starts a relay that has a floating address in its settings, and a machine for its standby.
func newSingle(t *testing.T, settings ...any) *pair {
	t.Parallel()
	l := relaylab.New(t)
	p := &pair{l, t, l.AddRelay("active"), l.AddRelay("standby")}
	p.active.Configure(append([]any{
		"turn.secrets", []any{Secret}, "turn.allow_peers", []any{relaylab.PeerIP + "/32"}, "turn.floating_address", floatingIP,
	}, settings...)...)
	p.active.Start()
	return p
}

// newPair returns relays whose address the test moves.
func newPair(t *testing.T, settings ...any) *pair {
	p := newSingle(t, settings...)
	p.active.TakeAddress(floatingIP)
	p.standby.Join(p.active.Invite())
	p.standby.Start()
	p.active.AwaitProblems()
	return p
}

// newPairWithEngine sets the engine on both relays, because a join does not copy it.
func newPairWithEngine(t *testing.T, engine string) *pair {
	p := newPair(t, "turn.engine", engine)
	p.standby.Process.Kill()
	p.standby.Configure("turn.engine", engine)
	p.standby.Start()
	return p
}

func (p *pair) dial(network, address, user string) *Client {
	var conn net.Conn
	var err error
	p.Clients.Do(func() { conn, err = net.DialTimeout(network, address, Timeout) })
	must.Succeed(p.t, err)
	return NewClient(p.t, conn, user)
}

// call is a client with a channel to a peer.
type call struct {
	*Client
	peer *net.UDPConn
}

const callChannel = 0x4000

func (p *pair) startCall(network, address, user string) *call {
	p.t.Helper()
	c := &call{Client: p.dial(network, address, user).Allocate(UDP)}
	var err error
	p.Clients.Do(func() { c.peer, err = net.ListenUDP("udp", &net.UDPAddr{IP: net.ParseIP(relaylab.PeerIP)}) })
	must.Succeed(p.t, err)
	p.t.Cleanup(func() { _ = c.peer.Close() })
	c.Expect(0, stun.MethodChannelBind, Channel(callChannel), Peer(c.peer.LocalAddr().(*net.UDPAddr).AddrPort()))
	return c
}

// isFlowing sends one packet to the peer and back, without any request.
func (c *call) isFlowing() bool {
	payload, b := rand.Text(), make([]byte, 1500)
	await := func(conn net.Conn) bool {
		for _ = conn.SetReadDeadline(time.Now().Add(50 * time.Millisecond)); ; {
			if n, err := conn.Read(b); err != nil || bytes.Contains(b[:n], []byte(payload)) {
				return err == nil
			}
		}
	}
	if _, err := c.conn.Write(c.channelData(callChannel, payload)); err != nil || !await(c.peer) {
		return false // an error reports an earlier ICMP message
	}
	_, err := c.peer.WriteToUDPAddrPort([]byte(payload), c.Relayed)
	return err == nil && await(c.conn)
}

func (c *call) awaitFlow() {
	c.t.Helper()
	for began := time.Now(); !c.isFlowing(); time.Sleep(time.Millisecond) {
		if time.Since(began) > Timeout {
			c.t.Fatalf("the call at %s does not flow", c.Relayed)
		}
	}
}

func awaitHeld(t *testing.T, r *relaylab.Relay, count int) {
	t.Helper()
	awaitMetric(t, r, fmt.Sprint("sotto_turn_records_held ", count))
}

// awaitMetric waits for a line of /metrics that matches a pattern.
func awaitMetric(t *testing.T, r *relaylab.Relay, pattern string) {
	t.Helper()
	must.WaitFor(t, pattern+" on "+r.Name, func() bool {
		_, page := r.FetchPage("/metrics")
		return regexp.MustCompile(`(?m)^` + pattern + `$`).MatchString(page)
	})
}

func listAllocations(t *testing.T, r *relaylab.Relay) []admin.Allocation {
	var out struct{ Allocations []admin.Allocation }
	must.Succeed(t, json.Unmarshal([]byte(r.Ctl("--json", "turn", "list")), &out))
	return out.Allocations
}

func awaitUsers(t *testing.T, r *relaylab.Relay, want ...string) {
	t.Helper()
	must.Eventually(t, func() error {
		var users []string
		for _, a := range listAllocations(t, r) {
			users = append(users, a.User)
		}
		if slices.Sort(users); !slices.Equal(users, want) {
			return fmt.Errorf("%s has allocations of %q, want %q", r.Name, users, want)
		}
		return nil
	})
}

func endAllocation(t *testing.T, r *relaylab.Relay, user string) (output string) {
	all := listAllocations(t, r)
	return r.Ctl("turn", "end", all[slices.IndexFunc(all, func(a admin.Allocation) bool { return a.User == user })].ID)
}

func expectText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing from:\n%s", part, text)
		}
	}
}

// awaitSaved waits until the standby has every change so far, because terminations are confirmed in order.
func (p *pair) awaitSaved(from *relaylab.Relay) {
	p.t.Helper()
	p.dial("udp", floating, "marker").Allocate(UDP)
	if out := endAllocation(p.t, from, "marker"); strings.TrimSpace(out) != "ended" {
		p.t.Fatal(out)
	}
}

func TestTakeoverAndFailback(t *testing.T) {
	suite.Require(t, suite.TURN)
	t.Parallel()
	for _, engine := range []string{"tcx", "batch", "off"} {
		t.Run(engine, func(t *testing.T) {
			p := newPairWithEngine(t, engine)
			c, released := p.startCall("udp", floating, "ann"), p.startCall("udp", floating, "bob")
			c.awaitFlow()
			p.awaitSaved(p.active)

			p.active.PowerOff()
			moved := time.Now()
			p.standby.TakeAddress(floatingIP)
			c.awaitFlow()
			t.Logf("the call flows %s after the address began to move", time.Since(moved).Round(time.Millisecond))
			for range 20 {
				c.awaitFlow()
			}
			if engine == "tcx" {
				must.WaitFor(t, "a packet in the kernel", func() bool {
					c.awaitFlow()
					_, page := p.standby.FetchPage("/metrics")
					return regexp.MustCompile(`verdict="relayed-down"} [1-9]`).MatchString(page)
				})
			}
			c.Expect(0, stun.MethodRefresh) // with the nonce of the other relay
			released.Expect(0, stun.MethodRefresh, stun.RawAttribute{Type: stun.AttrLifetime, Value: make([]byte, 4)})
			late := p.startCall("udp", floating, "cy")

			// The file of the returning relay still has bob, and lacks cy.
			p.active.SetConnected(true)
			p.active.Start()
			p.active.AwaitProblems()
			for _, move := range [][2]*relaylab.Relay{{p.standby, p.active}, {p.active, p.standby}, {p.standby, p.active}} {
				p.startCall("tcp", floating, "dan") // which cannot follow
				move[0].DropAddress(floatingIP)
				move[1].TakeAddress(floatingIP)
				c.awaitFlow()
				late.awaitFlow()
				late.Expect(0, stun.MethodRefresh)
				awaitUsers(t, move[1], "ann", "cy")
				awaitUsers(t, move[0])
				awaitMetric(t, move[0], "sotto_turn_flows 0")
			}
		})
	}
}

func TestStandbyRestartsWhileTheActiveRelayIsDead(t *testing.T) {
	p := newPair(t)
	c := p.startCall("udp", floating, "ann")
	p.awaitSaved(p.active)
	p.active.PowerOff()
	p.standby.Process.Kill()
	p.standby.Start()
	if status, page := p.standby.FetchPage("/readyz?hold=" + floatingIP); status != http.StatusOK {
		t.Errorf("the standby may not hold the address: %s", page)
	}
	p.standby.TakeAddress(floatingIP)
	c.awaitFlow()
}

func TestAddressArrivesBeforeTheSnapshot(t *testing.T) {
	p := newPair(t)
	p.standby.Process.Kill()
	c := p.startCall("udp", floating, "ann")
	p.active.SetPartitioned(p.standby, true)
	p.active.DropAddress(floatingIP)
	p.standby.TakeAddress(floatingIP)
	p.standby.Start()
	if c.isFlowing() {
		t.Error("a relay without the record has relayed")
	}
	p.active.SetPartitioned(p.standby, false)
	c.awaitFlow()
	c.Expect(0, stun.MethodRefresh)
}

func TestTerminationsWinAfterAPartition(t *testing.T) {
	suite.Require(t, suite.TURN)
	p := newPair(t)
	kept := p.startCall("udp", floating, "ann")
	ended := []*call{p.startCall("udp", floating, "bob"), p.startCall("udp", floating, "cy")}
	p.awaitSaved(p.active)
	p.active.SetPartitioned(p.standby, true)
	p.standby.TakeAddress(floatingIP)
	awaitUsers(t, p.standby, "ann", "bob", "cy")
	expectText(t, endAllocation(t, p.active, "bob"), "standby")
	expectText(t, endAllocation(t, p.standby, "cy"), "active")
	ended[0].Expect(0, stun.MethodRefresh) // later than its termination on the other side
	p.active.Attract(floatingIP)
	ended[1].Expect(0, stun.MethodRefresh)

	p.active.AwaitProblems("unreachable")
	awaitMetric(t, p.active, `sotto_fault{fault="standby_unavailable"} 1`)
	if status, page := p.active.FetchPage("/readyz"); status != http.StatusOK || !strings.Contains(page, "relay standby is not reachable") {
		t.Errorf("/readyz: %d %s", status, page)
	}
	_, out := p.active.Try("", "doctor", "--config", p.active.File)
	expectText(t, out, "relay standby is not reachable", "sotto-turn ctl turn remove-relay standby")
	kept.awaitFlow()
	p.startCall("udp", floating, "dan").awaitFlow()

	p.active.SetPartitioned(p.standby, false)
	for _, r := range []*relaylab.Relay{p.active, p.standby} {
		awaitUsers(t, r, "ann", "dan")
		r.Attract(floatingIP)
		if kept.awaitFlow(); ended[0].isFlowing() || ended[1].isFlowing() {
			t.Errorf("%s relays for a terminated allocation", r.Name)
		}
	}
	p.active.AwaitProblems("address_duplicated")
	p.active.DropAddress(floatingIP)
	p.active.AwaitProblems()
	awaitMetric(t, p.active, `sotto_fault{fault="standby_unavailable"} 0`)
}

func TestStandbyWithOtherSettings(t *testing.T) {
	p := newPair(t)
	calls := []*call{p.startCall("udp", floating, "ann"), p.startCall("udp", floating, "bob")}
	p.standby.Configure("turn.secrets", []any{"another-secret-of-the-standby"}, "turn.user_allocations", 1, "turn.allocations", 1)
	p.standby.Reload()
	for _, r := range []*relaylab.Relay{p.active, p.standby} {
		r.AwaitProblems("other_credentials", "other_rules", "too_little_capacity")
	}
	expectText(t, p.active.Ctl("turn", "status"), "would end calls", "different secrets", "raise turn.allocations on standby")

	// What the standby refuses while both have the address stays alive on the active relay.
	p.standby.TakeAddress(floatingIP)
	awaitMetric(t, p.standby, `sotto_turn_records_skipped_total{reason="credential"} [2-9]`)
	p.standby.DropAddress(floatingIP)
	p.active.Attract(floatingIP)
	p.standby.Join(p.active.Invite())
	p.standby.Reload()
	p.active.AwaitProblems()
	for _, c := range calls {
		c.Expect(0, stun.MethodRefresh)
	}
	awaitHeld(t, p.standby, 2)
	p.active.PowerOff()
	p.standby.TakeAddress(floatingIP)
	for _, c := range calls {
		c.awaitFlow()
	}
}

// The second floating address is behind a NAT, and the first is named in every key that takes an address.
func TestOneStandbyForTwoRelays(t *testing.T) {
	const otherIP, otherPublicIP = relaylab.OtherFloatingIP, "198.19.0.101"
	const other = otherPublicIP + "/" + otherIP
	named := []any{"turn.listen", floating, "turn.relay_addresses", []any{floatingIP}, "media.public_addresses", []any{floatingIP}}
	p := newPair(t, named...)
	p.Run(p.Router, suite.RequireTool(t, "iptables"), strings.Fields("-w -t nat -A PREROUTING -i outside -d "+otherPublicIP+" -j DNAT --to-destination "+otherIP)...)
	p.Run(p.Router, "iptables", strings.Fields("-w -t nat -A POSTROUTING -o outside -s "+otherIP+" -j SNAT --to-source "+otherPublicIP)...)
	must.Succeed(t, p.standby.Process.Stop())
	p.standby.Configure(append(named, "turn.standby_for", []any{floatingIP, other})...)
	for _, command := range [][]string{{"config", "check", p.standby.File}, {"doctor", "--config", p.standby.File}} {
		if code, out := p.standby.Try("", command...); code != 0 {
			t.Errorf("%s:\n%s", command, out)
		}
	}
	p.standby.Start()
	if status, page := p.standby.FetchPage("/readyz"); status != http.StatusOK {
		t.Errorf("the standby is not ready: %s", page)
	}
	second := p.AddRelay("second")
	second.Join(p.standby.Invite("--floating-address", other))
	second.TakeAddress(otherIP)
	second.Start()
	p.standby.AwaitProblems()

	calls := []*call{p.startCall("udp", floating, "ann"), p.startCall("udp", otherPublicIP+":3478", "bob")}
	expectRelayedAt(t, calls[1].Client, otherPublicIP)
	for _, c := range calls {
		c.awaitFlow()
	}
	awaitHeld(t, p.standby, 2)
	awaitHeld(t, second, 0)
	p.active.PowerOff()
	second.PowerOff()
	p.standby.TakeAddress(floatingIP)
	p.standby.TakeAddress(otherIP)
	for _, c := range calls {
		c.awaitFlow()
	}
	fresh := p.dial("udp", otherPublicIP+":3478", "cy").Allocate(UDP)
	expectRelayedAt(t, fresh, otherPublicIP)
	Exchange(fresh, p.dial("udp", floating, "dan").Allocate(UDP))
}

// A browser that calls over IPv6 is relayed from IPv4, so both addresses must move. The isolated relay keeps
// them too, and must yield to the one that has served the clients.
func TestKeepalivedAfterIsolationWithTwoFamilies(t *testing.T) {
	suite.Require(t, suite.TURN)
	const floatingIPv6 = "2001:db8::100"
	const address = "[" + floatingIPv6 + "]:3478"
	p := newSingle(t, "turn.floating_address", floatingIP+" "+floatingIPv6)
	p.Router.IP("addr add 2001:db8::1/64 dev inside nodad")
	p.Router.IP("addr add 2001:db8:1::1/64 dev outside nodad")
	p.Clients.IP("addr add 2001:db8:1::2/64 dev eth0 nodad")
	p.Clients.IP("-6 route add default via 2001:db8:1::1")
	for i, r := range []*relaylab.Relay{p.active, p.standby} {
		r.Namespace.IP(fmt.Sprintf("addr add 2001:db8::%d/64 dev eth0 nodad", i+2))
		r.Namespace.IP("-6 route add default via 2001:db8::1")
	}
	p.active.StartKeepalived()
	p.active.Process.AwaitOutput(t, "address="+address)
	p.standby.Join(p.active.Invite())
	p.standby.Start()
	p.standby.StartKeepalived()
	p.active.AwaitProblems()
	if route := p.Run(p.active.Namespace, "ip", "route", "get", "2001:db8::101"); strings.Contains(route, floatingIPv6) {
		t.Errorf("the floating address is the machine's own source: %s", route)
	}
	early := p.startCall("udp", address, "ann")
	expectRelayedAt(t, early.Client, floatingIP)
	p.awaitSaved(p.active)

	p.active.SetConnected(false)
	early.awaitFlow()
	late := p.startCall("udp", address, "bob")
	awaitPriority(t, p.active, "50")
	p.active.SetConnected(true)
	must.WaitFor(t, "the isolated relay to yield", func() bool { return !p.active.HasAddress(floatingIP) })
	p.active.AwaitAddress(floatingIPv6)
	awaitUsers(t, p.standby)
	for _, c := range []*call{early, late} {
		c.awaitFlow()
		c.Expect(0, stun.MethodRefresh)
	}
}

// The address arrives on a new interface, and before the route to the clients.
func TestKernelEngineOnALaterInterface(t *testing.T) {
	suite.Require(t, suite.TURN)
	p := newPairWithEngine(t, "tcx")
	c := p.startCall("udp", floating, "ann")
	p.awaitSaved(p.active)
	p.active.PowerOff()
	p.standby.Namespace.IP("route del default")
	netlab.Join(netlab.End{Namespace: p.standby.Namespace, Device: "eth1", Addresses: []string{"198.18.3.2/24", floatingIP + "/32"}},
		netlab.End{Namespace: p.Router, Device: "later", Addresses: []string{"198.18.3.1/24"}})
	awaitMetric(t, p.standby, "sotto_turn_flows 1")
	p.Router.IP("route add " + floatingIP + " via 198.18.3.2")
	p.standby.Namespace.IP("route add default via 198.18.3.1")
	must.WaitFor(t, "a packet in the kernel", func() bool {
		c.awaitFlow()
		_, page := p.standby.FetchPage("/metrics")
		return regexp.MustCompile(`verdict="relayed-up"} [1-9]`).MatchString(page)
	})
}

func TestMembershipOfRelays(t *testing.T) {
	p := newSingle(t, "turn.floating_address", nil)
	isOpen := func() bool { return strings.Contains(p.Run(p.active.Namespace, "ss", "-Hlntu"), ":8445") }
	p.active.AwaitProblems("no_floating_address")
	if code, out := p.active.Try("", "setup", "invite", "--config", p.active.File); code == 0 || !strings.Contains(out, "--floating-address") {
		t.Errorf("a relay without a floating address has invited: %s", out)
	}
	must.Succeed(t, p.active.Process.Stop())
	p.active.Configure("turn.floating_address", floatingIP)
	p.active.Start()
	p.active.AwaitProblems("address_unheld")
	p.active.TakeAddress(floatingIP)
	p.active.AwaitProblems("no_standby")
	if isOpen() {
		t.Error("the cluster port is open before the first invitation")
	}

	invitation, third := p.active.Invite(), p.AddRelay("third")
	p.standby.Join(invitation)
	p.standby.Start()
	p.active.AwaitProblems()
	for input, want := range map[string]string{
		invitation:                        "already used",
		invitation[:len(invitation)/2]:    "not a complete invitation",
		`{"format":"sotto-invitation-1"}`: "cluster of appliances",
	} {
		if code, out := third.TryJoin(input); code == 0 || !strings.Contains(out, want) {
			t.Errorf("exit code %d, want an error with %q:\n%s", code, want, out)
		}
	}
	if _, err := os.Stat(third.File); err == nil || !isOpen() {
		t.Error("a refused relay has written its file, or the cluster port is closed")
	}
	fixed := p.dial("udp", p.active.IP+":3478", "bob").Allocate(UDP)
	p.active.AwaitProblems("fixed_address")
	fixed.Expect(0, stun.MethodRefresh, stun.RawAttribute{Type: stun.AttrLifetime, Value: make([]byte, 4)})

	p.standby.PowerOff()
	p.active.AwaitProblems("unreachable")
	p.active.Ctl("turn", "remove-relay", "standby")
	p.active.AwaitProblems("no_standby")
	c := p.startCall("udp", floating, "ann")
	p.standby.SetConnected(true)
	p.standby.Start()
	p.standby.AwaitProblems("removed")
	awaitHeld(t, p.standby, 0)
	if status, _ := p.standby.FetchPage("/readyz?hold=" + floatingIP); status == http.StatusOK {
		t.Error("a removed relay may take the address")
	}

	must.Succeed(t, p.standby.Process.Stop())
	p.standby.Join(p.active.Invite())
	p.standby.Start()
	p.active.AwaitProblems()
	p.active.PowerOff()
	p.standby.TakeAddress(floatingIP)
	c.awaitFlow()
}

func TestStandbyFollowsTheCertificate(t *testing.T) {
	file := filepath.Join(t.TempDir(), "tls.pem")
	issue := func(serial int64, name string) {
		_, key, _ := ed25519.GenerateKey(nil)
		template := &x509.Certificate{
			SerialNumber: big.NewInt(serial), DNSNames: []string{name},
			NotBefore: time.Now().Add(time.Duration(serial-10) * time.Hour), NotAfter: time.Now().AddDate(0, 3, 0),
		}
		must.Succeed(t, os.WriteFile(file, slices.Concat(
			pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: must.Get(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))(t)}),
			pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must.Get(x509.MarshalPKCS8PrivateKey(key))(t)})), 0o600))
	}
	issue(1, "turn.example.org")
	p := newPair(t, "tls.cert_file", file, "tls.key_file", file)
	awaitSerial := func(want int64) {
		must.WaitFor(t, fmt.Sprint("certificate ", want), func() bool {
			conn := tls.Client(p.dial("tcp", p.standby.IP+":5349", "").Conn(), &tls.Config{InsecureSkipVerify: true})
			defer conn.Close()
			return conn.Handshake() == nil && conn.ConnectionState().PeerCertificates[0].SerialNumber.Int64() == want
		})
	}
	awaitSerial(1)
	issue(3, "turn.example.org")
	must.Succeed(t, p.active.Process.Stop())
	p.active.Start()
	awaitSerial(3)

	// An older certificate with another name arrives by a repeated join, before the standby next asks.
	issue(2, "relay.example.org")
	p.active.Reload()
	p.active.AwaitProblems("other_certificate")
	p.standby.Join(p.active.Invite())
	p.standby.Reload()
	awaitSerial(2)
	p.active.AwaitProblems()

	p.active.PowerOff()
	p.standby.TakeAddress(floatingIP)
	p.standby.AwaitProblems("unreachable")
	p.standby.Ctl("turn", "remove-relay", p.active.Name)
	p.standby.AwaitProblems("no_renewal", "no_standby")
}

// Rows A10 and N16.
func TestKeepalivedMovesTheAddress(t *testing.T) {
	p := newPairWithKeepalived(t)
	c := p.startCall("udp", floating, "ann")
	expectStay := func(holder, other *relaylab.Relay, why string) {
		t.Helper()
		for end := time.Now().Add(11 * time.Second); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
			if !holder.HasAddress(floatingIP) || other.HasAddress(floatingIP) {
				t.Fatalf("the address has left %s %s", holder.Name, why)
			}
		}
	}
	awaitMove := func(from, to *relaylab.Relay) {
		t.Helper()
		to.AwaitAddress(floatingIP)
		must.WaitFor(t, "the address to leave "+from.Name, func() bool { return !from.HasAddress(floatingIP) })
		c.awaitFlow()
	}

	p.awaitSaved(p.active)
	p.active.Process.Kill()
	time.Sleep(2 * time.Second) // RestartSec of the unit
	p.active.Start()
	expectStay(p.active, p.standby, "in a restart")
	c.awaitFlow()

	p.active.PowerOff()
	awaitMove(p.active, p.standby)
	late := p.startCall("udp", floating, "bob")
	cut := strings.Fields("INPUT -p tcp -s " + p.standby.IP + " -j DROP") // the link, but not VRRP
	p.Run(p.active.Namespace, suite.RequireTool(t, "iptables"), append([]string{"-w", "-A"}, cut...)...)
	p.active.SetConnected(true)
	p.active.Start()
	p.active.StartKeepalived()
	expectStay(p.standby, p.active, "for a relay without the current records")
	p.Run(p.active.Namespace, "iptables", append([]string{"-w", "-D"}, cut...)...)
	awaitMove(p.standby, p.active)
	late.awaitFlow()

	overTCP := p.startCall("tcp", floating, "cy")
	overTCP.awaitFlow()
	p.active.Ctl("turn", "drain")
	expectStay(p.active, p.standby, "although a call over TCP cannot follow")
	must.Succeed(t, overTCP.Conn().Close())
	awaitMove(p.active, p.standby)
	expectText(t, p.active.Ctl("turn", "drain", "--wait"), "is empty")
	p.startCall("udp", floating, "dan").awaitFlow()

	// A draining relay is better than none.
	p.awaitSaved(p.standby)
	p.standby.PowerOff()
	awaitMove(p.standby, p.active)
}

func TestRemovedRelayHoldsNoAddress(t *testing.T) {
	p := newPair(t)
	expectRemoved := func(when string) {
		t.Helper()
		p.active.AwaitProblems("removed")
		if status, _ := p.active.FetchPage("/readyz?hold=" + floatingIP); status == http.StatusOK {
			t.Errorf("%s, the removed relay may keep the address", when)
		}
	}
	must.Succeed(t, p.active.Process.Stop())
	p.standby.Ctl("turn", "remove-relay", p.active.Name)
	p.active.Start() // its machine still has the address
	expectRemoved("after a member has refused it")
	must.Succeed(t, p.standby.Process.Stop(), p.active.Process.Stop())
	p.active.Start()
	expectRemoved("after a restart without the members")
}

func TestMemberSpendsAnInvitation(t *testing.T) {
	p := newPair(t)
	invitation := p.active.Invite()
	p.standby.Join(invitation)
	for _, r := range []*relaylab.Relay{p.standby, p.AddRelay("third")} {
		if code, out := r.TryJoin(invitation); code == 0 || !strings.Contains(out, "already used") {
			t.Errorf("%s has joined with a used invitation: exit code %d\n%s", r.Name, code, out)
		}
	}
}
