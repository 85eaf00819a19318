package fanout

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The whole process enters a namespace, because the engine attaches from a goroutine of its own.
func TestMain(m *testing.M) {
	if netns.Possible() == nil {
		done, err := netns.Enter()
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		if done {
			return
		}
	}
	m.Run()
}

// family holds the addresses of the server, of the router's near side, and of the subscribers.
type family struct{ name, server, router, subscriber, iptables string }

var (
	ipv4 = family{"IPv4", "198.18.1.1", "198.18.1.2", "198.18.2.2", "iptables"}
	ipv6 = family{"IPv6", "2001:db8:1::1", "2001:db8:1::2", "2001:db8:2::2", "ip6tables"}
)

// network is this process (device s0), a router (r0, r1) and the subscribers' machine (c0).
type network struct {
	t               testing.TB
	router, clients *netns.Machine
	now             int64
	*server
}

type server struct {
	socket *udp.Socket
	engine *Engine
}

func newNetwork(t testing.TB) *network {
	if !netns.Inside() {
		suite.Missing(t, "network namespaces", "run the tests as root")
	}
	n := &network{t: t, router: must.Get(netns.NewMachine())(t), clients: must.Get(netns.NewMachine())(t), now: 1}
	t.Cleanup(n.router.Close)
	t.Cleanup(n.clients.Close)
	for _, m := range []*netns.Machine{n.router, n.clients} {
		m.Do(func() {
			for name, value := range map[string]string{"ipv4/ip_forward": "1", "ipv6/conf/all/forwarding": "1", "ipv6/conf/default/accept_dad": "0"} {
				if err := os.WriteFile("/proc/sys/net/"+name, []byte(value), 0); err != nil {
					t.Error(err)
				}
			}
		})
	}
	// The router segments GSO batches and completes checksums, which the subscribers verify.
	must.Succeed(t, netns.Join(
		netns.End{Machine: n.router, Device: "r1", Addresses: []string{"198.18.2.1/24", "2001:db8:2::1/64"}},
		netns.End{Machine: n.clients, Device: "c0", Addresses: []string{"198.18.2.2/24", "2001:db8:2::2/64"}}, true))
	n.connectRouter()
	t.Cleanup(func() { n.run("ip link del s0") })
	n.server = startServer(t)
	return n
}

func (n *network) connectRouter() {
	n.run("ip link add s0 type veth peer name r0 netns %d", n.router.TID())
	n.run("ip link set s0 addrgenmode none")
	n.run("ip link set s0 up")
	n.run("ip addr add 198.18.1.1/24 dev s0")
	n.run("ip addr add 2001:db8:1::1/64 dev s0 nodad")
	must.Succeed(n.t, n.router.IP("addr add 198.18.1.2/24 dev r0"), n.router.IP("addr add 2001:db8:1::2/64 dev r0"), n.router.IP("link set r0 up"))
	for _, f := range []family{ipv4, ipv6} {
		n.run("ip route add %s via %s", f.subscriber, f.router)
	}
}

func startServer(t testing.TB) *server {
	group := must.Get(udp.ListenGroup(udp.Config{}, 2))(t)
	udp.SetAtomicDatagrams(group, true)
	s := &server{socket: group[1], engine: must.Get(Open(group))(t)}
	t.Cleanup(func() { must.Succeed(t, group[0].Close(), group[1].Close(), s.engine.Close()) })
	return s
}

// run runs a command on the server's machine.
func (n *network) run(format string, args ...any) {
	n.t.Helper()
	words := strings.Fields(fmt.Sprintf(format, args...))
	if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
		n.t.Fatalf("%s: %v: %s", words, err, out)
	}
}

func (n *network) addRule(f family, table, rule string) {
	suite.RequireTool(n.t, "iptables")
	n.run("%s -t %s -A %s", f.iptables, table, rule)
	n.t.Cleanup(func() { n.run("%s -t %s -F", f.iptables, table) })
}

type subscriber struct {
	*network
	*server
	conn     *net.UDPConn
	path     udp.Path
	flow     udp.Flow
	sequence uint32
	expected [][]byte
	control  []byte // of the last datagram
}

func (n *network) subscribe(f family) *subscriber {
	s := &subscriber{network: n, server: n.server}
	var err error
	n.clients.Do(func() { s.conn, err = net.ListenUDP("udp", &net.UDPAddr{IP: net.ParseIP(f.subscriber)}) })
	must.Succeed(n.t, err)
	n.t.Cleanup(func() { _ = s.conn.Close() })
	must.Succeed(n.t, s.conn.SetReadBuffer(4<<20))
	s.path = udp.Path{Remote: netip.MustParseAddrPort(s.conn.LocalAddr().String()), Local: netip.MustParseAddr(f.server)}
	return s
}

// fill gives a packet unique contents, and expects it to arrive.
func (s *subscriber) fill(packet []byte) []byte {
	s.sequence++
	for i := range packet {
		packet[i] = byte(uint32(i) * s.sequence)
	}
	binary.BigEndian.PutUint64(packet, uint64(s.path.Remote.Port())<<32|uint64(s.sequence))
	s.expected = append(s.expected, bytes.Clone(packet))
	return packet
}

func (s *subscriber) queue(sizes ...int) (last []byte) {
	for _, size := range sizes {
		reserve := s.socket.Reserve
		if s.flow.UsesKernel() {
			reserve = s.socket.FanOut().Reserve
		}
		last = s.fill(reserve(size))
		s.socket.FanOut().Send(last, &s.flow, &s.path, s.now)
	}
	return last
}

// exchange sends packets, and checks that all that were queued arrive intact and in order.
func (s *subscriber) exchange(sizes ...int) {
	s.t.Helper()
	s.queue(sizes...)
	s.socket.Flush()
	must.Succeed(s.t, s.conn.SetReadDeadline(time.Now().Add(20*time.Second)))
	got, control := make([]byte, 2048), make([]byte, 128)
	for _, want := range s.expected {
		n, controlSize, _, _, err := s.conn.ReadMsgUDPAddrPort(got, control)
		if err != nil || !bytes.Equal(got[:n], want) {
			s.t.Fatalf("received packet %x of %d bytes (%v), want %x of %d bytes", got[:8], n, err, want[:8], len(want))
		}
		s.control = control[:controlSize]
	}
	s.expected = nil
}

// lose sends packets that must not arrive; the next exchange would notice them.
func (s *subscriber) lose(sizes ...int) {
	s.queue(sizes...)
	s.socket.Flush()
	s.expected = nil
}

func (s *subscriber) probe() {
	s.socket.FanOut().Probe(s.fill(make([]byte, 96)), &s.flow, &s.path, s.now)
}

// prove moves the flow into the kernel for packets of up to 1200 bytes.
func (s *subscriber) prove() *subscriber {
	s.t.Helper()
	must.WaitFor(s.t, "a usable sample", func() bool {
		s.now += int64(10 * time.Second)
		s.exchange(1200)
		return s.flow.NeedsProbe(s.now)
	})
	s.probe()
	s.exchange()
	s.socket.FanOut().Confirm(&s.flow, s.now)
	s.awaitOutcome(udp.InKernel, 1200, 1200, 100)
	return s
}

// awaitOutcome exchanges packets until all of them have an outcome. The flow's clock stands still.
func (s *subscriber) awaitOutcome(want udp.Outcome, sizes ...int) {
	s.t.Helper()
	must.WaitFor(s.t, "the outcome "+want.String(), func() bool {
		before := s.engine.Count(want)
		s.exchange(sizes...)
		return s.engine.Count(want) == before+uint64(len(sizes))
	})
}

func runForBothFamilies(t *testing.T, test func(*testing.T, family, *subscriber)) {
	for _, f := range []family{ipv4, ipv6} {
		t.Run(f.name, func(t *testing.T) { test(t, f, newNetwork(t).subscribe(f).prove()) })
	}
}
