package turntest

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/link"
	"github.com/pion/stun/v4"
	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/net/ethtool"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netlab"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// box is an appliance in a namespace of its own, between those of its clients and its peers.
type box struct {
	*lab.Node
	t                      *testing.T
	clients, server, peers *netlab.Namespace
}

// startBox starts an appliance that relays with the given engine.
func startBox(t *testing.T, engine string) *box {
	t.Helper()
	b := &box{t: t, clients: netlab.New(t), server: netlab.New(t), peers: netlab.New(t)}
	b.joinClients()
	b.joinPeers()
	b.Node = lab.Start(t, lab.Config{Host: b.server, Manual: true, TOML: fmt.Sprintf(`
media.shards = 2
server.listen = "198.18.1.1:8443"
[turn]
enabled = true
engine = %q
listen = "198.18.1.1:3478"
relay_addresses = ["198.18.2.1"]
allow_peers = ["198.18.0.0/15"]
users = ["alice:correct horse"]
`, engine)}).Nodes[0]
	b.start()
	return b
}

func (b *box) joinClients() {
	netlab.Join(netlab.End{Namespace: b.server, Device: "s0", Addresses: []string{"198.18.1.1/24"}},
		netlab.End{Namespace: b.clients, Device: "c0", Addresses: []string{"198.18.1.2/24"}})
}

func (b *box) joinPeers() {
	netlab.Join(netlab.End{Namespace: b.server, Device: "s1", Addresses: []string{"198.18.2.1/24"}},
		netlab.End{Namespace: b.peers, Device: "p0", Addresses: []string{"198.18.2.2/24"}})
}

func (b *box) start() {
	b.t.Helper()
	err := b.Start(must.Context(b.t))
	if strings.Contains(b.Log(), "not permitted") {
		suite.Missing(b.t, "CAP_BPF and CAP_NET_ADMIN", "run the tests as root")
	}
	must.Succeed(b.t, err)
}

func (b *box) listAllocations() []admin.Allocation {
	b.t.Helper()
	var listed struct{ Allocations []admin.Allocation }
	must.Succeed(b.t, json.Unmarshal([]byte(must.Get(b.Ctl(must.Context(b.t), "turn", "list", "-json"))(b.t)), &listed))
	return listed.Allocations
}

// rawClient is a TURN client that sends single requests.
type rawClient struct {
	*net.UDPConn
	t     *testing.T
	nonce stun.Nonce // the latest from the server
}

// dialRaw connects a client to a port of the server.
func (b *box) dialRaw(port string) *rawClient {
	return &rawClient{UDPConn: b.dial(b.clients, "198.18.1.2:0", "198.18.1.1:"+port), t: b.t}
}

func (b *box) dial(n *netlab.Namespace, from, to string) (c *net.UDPConn) {
	b.t.Helper()
	var err error
	n.Do(func() {
		c, err = net.DialUDP("udp", net.UDPAddrFromAddrPort(netip.MustParseAddrPort(from)), net.UDPAddrFromAddrPort(netip.MustParseAddrPort(to)))
	})
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(func() { _ = c.Close() })
	return c
}

// request sends a request and returns the response.
func (c *rawClient) request(method stun.Method, setters ...stun.Setter) *stun.Message {
	c.t.Helper()
	setters = append([]stun.Setter{stun.TransactionID, stun.NewType(method, stun.ClassRequest)}, setters...)
	if c.nonce != nil {
		setters = append(setters, stun.NewUsername("alice"), stun.NewRealm("sotto"), c.nonce, stun.NewLongTermIntegrity("alice", "sotto", "correct horse"))
	}
	if _, err := c.Write(stun.MustBuild(setters...).Raw); err != nil {
		c.t.Fatal(err)
	}
	response := &stun.Message{Raw: receive(c.t, c.UDPConn)}
	if err := response.Decode(); err != nil {
		c.t.Fatalf("%s: %v", method, err)
	}
	if response.Contains(stun.AttrNonce) {
		if err := c.nonce.GetFrom(response); err != nil {
			c.t.Fatal(err)
		}
	}
	return response
}

// requestOK is request for a request that must succeed.
func (c *rawClient) requestOK(method stun.Method, setters ...stun.Setter) *stun.Message {
	c.t.Helper()
	response := c.request(method, setters...)
	if response.Type.Class != stun.ClassSuccessResponse {
		c.t.Fatalf("%s: %s", method, response)
	}
	return response
}

// allocate returns a relayed address.
func (c *rawClient) allocate() string {
	c.t.Helper()
	transport := stun.RawAttribute{Type: stun.AttrRequestedTransport, Value: []byte{17, 0, 0, 0}}
	if c.nonce == nil {
		c.request(stun.MethodAllocate, transport)
	}
	var relayed stun.XORMappedAddress
	if err := relayed.GetFromAs(c.requestOK(stun.MethodAllocate, transport), stun.AttrXORRelayedAddress); err != nil {
		c.t.Fatal(err)
	}
	return relayed.String()
}

// bindChannel creates an allocation through a port of the server, and binds a channel to a peer.
func (b *box) bindChannel(port string) (client, peer *net.UDPConn) {
	b.t.Helper()
	c := b.dialRaw(port)
	peer = b.dial(b.peers, "198.18.2.2:4000", c.allocate())
	c.requestOK(stun.MethodChannelBind, stun.RawAttribute{Type: stun.AttrChannelNumber, Value: []byte{0x40, 7, 0, 0}}, Peer(netip.MustParseAddrPort("198.18.2.2:4000")))
	return c.UDPConn, peer
}

// relaysBothWays reports whether a packet arrives in each direction. Until the appliance has
// noticed a new interface, the kernel relays to the old one.
func relaysBothWays(client, peer *net.UDPConn) bool {
	in := make([]byte, 2048)
	heard := func(c *net.UDPConn, within time.Duration) bool {
		_ = c.SetReadDeadline(time.Now().Add(within))
		_, err := c.Read(in)
		return err == nil
	}
	for heard(client, time.Millisecond) || heard(peer, time.Millisecond) { // left from the previous attempt
	}
	_, up := client.Write([]byte{0x40, 7, 0, 1, 0})
	if up != nil || !heard(peer, time.Second) {
		return false
	}
	_, down := peer.Write([]byte{0})
	return down == nil && heard(client, time.Second)
}

func receive(t *testing.T, c *net.UDPConn) []byte {
	t.Helper()
	in := make([]byte, 2048)
	_ = c.SetReadDeadline(time.Now().Add(must.Timeout))
	n, err := c.Read(in)
	if err != nil {
		t.Fatal(err)
	}
	return in[:n]
}

// exchangePackets sends packets in both directions, and checks that each arrives.
func exchangePackets(t *testing.T, client, peer *net.UDPConn, packets int) {
	t.Helper()
	for n := range packets {
		// One checksum in 65535 looks offloaded and takes the slow path, so rounds must differ.
		payload := make([]byte, n+1)
		_, _ = rand.Read(payload)
		frame := append(binary.BigEndian.AppendUint16([]byte{0x40, 7}, uint16(len(payload))), payload...)
		for _, way := range []struct {
			from, to  *net.UDPConn
			out, want []byte
		}{{client, peer, frame, payload}, {peer, client, payload, frame}} {
			if _, err := way.from.Write(way.out); err != nil {
				t.Fatal(err)
			}
			if got := receive(t, way.to); !bytes.Equal(got, way.want) {
				t.Fatalf("%x arrives, want %x", got, way.want)
			}
		}
	}
}

// awaitEngine waits until an engine has the only channel, and has relayed the given number of
// packets in each direction.
func (b *box) awaitEngine(engine string, packets uint64) {
	b.t.Helper()
	must.WaitFor(b.t, "relaying by "+engine, func() bool {
		all := b.listAllocations()
		return len(all) == 1 && all[0].Channels[0].Engine == engine && slices.ContainsFunc(all[0].Relays, func(r admin.Relayed) bool {
			return r.Engine == engine && r.UpPackets >= packets && r.DownPackets >= packets
		})
	})
}

// listPrograms returns the ingress programs of an interface of the server, and their maps.
func (b *box) listPrograms(dev string) (out []ebpf.ProgramID, maps []ebpf.MapID) {
	b.t.Helper()
	b.server.Do(func() {
		i, err := net.InterfaceByName(dev)
		if err != nil {
			b.t.Error(err)
			return
		}
		q, err := link.QueryPrograms(link.QueryOptions{Target: i.Index, Attach: ebpf.AttachTCXIngress})
		if err != nil {
			b.t.Error(err)
			return
		}
		for _, p := range q.Programs {
			out = append(out, p.ID)
		}
	})
	for _, id := range out {
		p, err := ebpf.NewProgramFromID(id)
		if err != nil {
			continue // gone meanwhile
		}
		if info, err := p.Info(); err == nil {
			ids, _ := info.MapIDs()
			maps = append(maps, ids...)
		}
		_ = p.Close()
	}
	return out, maps
}

// listOwnedObjects returns all eBPF programs and maps of the appliance.
func (b *box) listOwnedObjects() (programs []ebpf.ProgramID, maps []ebpf.MapID) {
	b.t.Helper()
	files, err := filepath.Glob(fmt.Sprintf("/proc/%d/fdinfo/*", b.PID()))
	if err != nil {
		b.t.Fatal(err)
	}
	for _, name := range files {
		text, _ := os.ReadFile(name) // some are closed meanwhile
		for line := range strings.Lines(string(text)) {
			what, n, _ := strings.Cut(line, ":")
			id, _ := strconv.ParseUint(strings.TrimSpace(n), 10, 32)
			switch what {
			case "prog_id":
				programs = append(programs, ebpf.ProgramID(id))
			case "map_id":
				maps = append(maps, ebpf.MapID(id))
			}
		}
	}
	return programs, maps
}

// countRelayed returns the number of packets that the kernel has relayed from clients and to them.
func (b *box) countRelayed() (out [2]uint64) {
	b.t.Helper()
	copy(out[:], b.readCounters("verdicts", 2))
	return out
}

// readCounters returns the first counters of the named map.
func (b *box) readCounters(name string, most int) []uint64 {
	b.t.Helper()
	out := make([]uint64, most)
	_, maps := b.listPrograms("s0")
	for _, id := range maps {
		m, err := ebpf.NewMapFromID(id)
		if err != nil {
			b.t.Fatal(err)
		}
		info, err := m.Info()
		if err == nil && info.Name == name {
			for i := range out {
				var perCPU []uint64
				err = errors.Join(err, m.Lookup(uint32(i), &perCPU))
				for _, n := range perCPU {
					out[i] += n
				}
			}
		}
		if err = errors.Join(err, m.Close()); err != nil {
			b.t.Fatal(err)
		}
	}
	return out
}

// exchangeInKernel repeats exchangePackets until the kernel has relayed every packet of one round.
// A packet may take the slow path: routes are installed again after a network change, and IPv6
// addresses become usable a second after their interface.
func (b *box) exchangeInKernel(client, peer *net.UDPConn, packets uint64) {
	b.t.Helper()
	must.WaitFor(b.t, "the kernel to relay a whole round", func() bool {
		before := b.countRelayed()
		exchangePackets(b.t, client, peer, int(packets))
		after := b.countRelayed()
		if after[0] == before[0]+packets && after[1] == before[1]+packets {
			return true
		}
		b.t.Logf("the kernel has relayed %d, then %d, want %d more each way", before, after, packets)
		return false
	})
}

// sendBurst sends a GSO batch, which GRO could coalesce, and checks that the kernel relays each
// packet.
func (b *box) sendBurst(client, peer *net.UDPConn, packets uint64) {
	b.t.Helper()
	before := b.countRelayed()
	frame := append([]byte{0x40, 7, 0, 100}, make([]byte, 100)...)
	segment := make([]byte, unix.CmsgSpace(2)) // struct cmsghdr and what follows
	h := (*unix.Cmsghdr)(unsafe.Pointer(&segment[0]))
	h.Level, h.Type = unix.SOL_UDP, unix.UDP_SEGMENT
	h.SetLen(unix.CmsgLen(2))
	binary.NativeEndian.PutUint16(segment[unix.CmsgLen(0):], uint16(len(frame)))
	if _, _, err := client.WriteMsgUDP(bytes.Repeat(frame, int(packets)), segment, nil); err != nil {
		b.t.Fatal(err)
	}
	for range packets {
		if got := receive(b.t, peer); !bytes.Equal(got, frame[4:]) {
			b.t.Errorf("%x arrives", got)
		}
	}
	if after := b.countRelayed(); after[0] != before[0]+packets {
		b.t.Errorf("the kernel has relayed %d packets of a burst of %d", after[0]-before[0], packets)
	}
}

// Rows A5 and N3: the appliance relays in the kernel, and follows an interface that is removed and created
// again. After SIGKILL it leaves no program or map behind, and it starts again.
func TestKernelOfAppliance(t *testing.T) {
	t.Parallel()
	b := startBox(t, "tcx")
	out, _ := b.Run(must.Context(t), "doctor", "-config", b.ConfigFile) // its other checks may fail
	for _, line := range []string{`turn engine +tcx on s0, s1`, `media steering +ebpf`} {
		if !regexp.MustCompile(`(?m)^ok +` + line + `$`).MatchString(out) {
			t.Errorf("no %q in the output of doctor:\n%s", line, out)
		}
	}
	client, peer := b.bindChannel("3478")
	b.awaitEngine("tcx", 0)
	b.exchangeInKernel(client, peer, 20)
	b.awaitEngine("tcx", 20)
	b.server.Set("s0", ethtool.GRO, true) // as with network cards
	b.sendBurst(client, peer, 8)

	// A new interface with the same name.
	b.server.IP("link del s1")
	b.joinPeers()
	_ = peer.Close()
	peer = b.dial(b.peers, "198.18.2.2:4000", b.listAllocations()[0].Relayed)
	must.WaitFor(t, "the kernel to relay on the new interface", func() bool { return relaysBothWays(client, peer) && b.countRelayed()[1] > 20 })
	b.exchangeInKernel(client, peer, 20)

	if on, _ := b.listPrograms("s0"); len(on) != 3 { // the packet filter, the relay and the fan-out's ICMP program
		t.Fatalf("%d programs see the clients", len(on))
	}
	programs, maps := b.listOwnedObjects()
	if len(programs) < 4 || len(maps) < 12 { // including media steering and the unused XDP program
		t.Fatalf("the appliance has %d programs and %d maps", len(programs), len(maps))
	}
	must.Succeed(t, b.Kill())
	must.WaitFor(t, "the programs to detach", func() bool {
		near, _ := b.listPrograms("s0")
		far, _ := b.listPrograms("s1")
		return len(near)+len(far) == 0
	})
	gone := func(open func() (io.Closer, error)) {
		t.Helper()
		must.WaitFor(t, "an eBPF object to be freed", func() bool {
			x, err := open()
			if err == nil {
				_ = x.Close()
			}
			return errors.Is(err, os.ErrNotExist)
		})
	}
	for _, id := range maps {
		gone(func() (io.Closer, error) { return ebpf.NewMapFromID(id) })
	}
	for _, id := range programs {
		gone(func() (io.Closer, error) { return ebpf.NewProgramFromID(id) })
	}

	b.start()
	must.WaitFor(t, "the kernel to relay the restored call", func() bool { return relaysBothWays(client, peer) && b.countRelayed()[1] > 0 })
	must.Get(b.Ctl(must.Context(t), "turn", "end", b.listAllocations()[0].ID))(t)
	_ = peer.Close()
	client, peer = b.bindChannel("3478")
	b.awaitEngine("tcx", 0)
	b.exchangeInKernel(client, peer, 20)
	b.awaitEngine("tcx", 20)
	must.Succeed(t, b.Signal(syscall.SIGINT), b.AwaitExit(must.Context(t)))
}

// Without eBPF, the batch engine relays channels that were bound through the TURN port or the media
// port.
func TestBatchOfAppliance(t *testing.T) {
	t.Parallel()
	for _, port := range []string{"3478", "8443"} {
		t.Run(port, func(t *testing.T) {
			t.Parallel()
			b := startBox(t, "batch")
			client, peer := b.bindChannel(port)
			b.awaitEngine("batch", 0)
			exchangePackets(t, client, peer, 20)
			b.awaitEngine("batch", 20)
		})
	}
}
