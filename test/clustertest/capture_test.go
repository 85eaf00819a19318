//go:build linux

package clustertest

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/net/ethtool"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
)

// A stream is one sequence of indices under one key. Each client of these tests has a single socket,
// so its address identifies the key.
type stream struct {
	client netip.AddrPort
	ssrc   uint32
	rtcp   bool
}

// A sentPacket is an SRTP or SRTCP packet that a node has sent.
type sentPacket struct {
	stream
	node   string
	at     time.Time
	number uint32 // the sequence number, or the SRTCP index
}

// A capture records what the nodes send to clients, at each node's own interface.
type capture struct {
	sockets []*os.File
	readers sync.WaitGroup

	mu      sync.Mutex
	packets []sentPacket
}

func startCapture(t testing.TB, cluster *lab.Lab) *capture {
	t.Helper()
	c := new(capture)
	t.Cleanup(func() {
		for _, socket := range c.sockets {
			_ = socket.Close()
		}
		c.readers.Wait()
	})
	for _, n := range cluster.Nodes {
		var socket *os.File
		var err error
		n.Do(func() { socket, err = openPacketSocket() })
		must.Succeed(t, err)
		c.sockets = append(c.sockets, socket)
		c.readers.Go(func() { c.read(t, n, socket) })
	}
	return c
}

func openPacketSocket() (*os.File, error) {
	// Without checksum offload the kernel splits GSO batches before the capture sees them.
	if err := ethtool.Set(lab.NodeDevice, ethtool.Checksums, false); err != nil {
		return nil, err
	}
	device, err := net.InterfaceByName(lab.NodeDevice)
	if err != nil {
		return nil, err
	}
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	all := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_ALL))
	return os.NewFile(uintptr(fd), "capture"), errors.Join(
		unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, 64<<20),
		unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: all, Ifindex: device.Index}))
}

func (c *capture) read(t testing.TB, n *lab.Node, socket *os.File) {
	const mtu = 1500
	buffer := make([]byte, 1<<16)
	for {
		size, err := socket.Read(buffer)
		if err != nil {
			return
		}
		packet, ok := parseSentPacket(buffer[:size], n.HTTPS())
		if !ok {
			continue
		}
		if size > mtu {
			t.Errorf("%s: captured a batch of %d bytes instead of its packets", n, size)
		}
		packet.node, packet.at = n.Name, time.Now()
		c.mu.Lock()
		c.packets = append(c.packets, packet)
		c.mu.Unlock()
	}
}

// parseSentPacket parses an IPv4 packet if it carries SRTP or SRTCP from a media port to a client.
// The profile must be AES-GCM, where the SRTCP index ends the packet (RFC 7714 §9.2).
func parseSentPacket(b []byte, media netip.AddrPort) (p sentPacket, ok bool) {
	const ipSize, udpSize, rtpSize = 20, 8, 12
	if len(b) < ipSize+udpSize+rtpSize || b[0] != 0x45 || b[9] != unix.IPPROTO_UDP {
		return p, false
	}
	from := netip.AddrPortFrom(netip.AddrFrom4([4]byte(b[12:])), binary.BigEndian.Uint16(b[ipSize:]))
	p.client = netip.AddrPortFrom(netip.AddrFrom4([4]byte(b[16:])), binary.BigEndian.Uint16(b[ipSize+2:]))
	b = b[ipSize+udpSize:]
	if from != media || p.client.Addr() != netns.Address || b[0]>>6 != 2 {
		return p, false
	}
	if p.rtcp = rtp.IsRTCP(b); p.rtcp {
		p.ssrc, p.number = binary.BigEndian.Uint32(b[4:]), binary.BigEndian.Uint32(b[len(b)-4:])&^(1<<31)
	} else {
		p.ssrc, p.number = binary.BigEndian.Uint32(b[8:]), uint32(binary.BigEndian.Uint16(b[2:]))
	}
	return p, true
}

// list returns the packets so far.
func (c *capture) list() []sentPacket {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clip(c.packets)
}

// count returns the number of SRTP or SRTCP packets that a node has sent since a time.
func (c *capture) count(n *lab.Node, rtcp bool, since time.Time) (count int) {
	for _, p := range c.list() {
		if p.node == n.Name && p.rtcp == rtcp && p.at.After(since) {
			count++
		}
	}
	return count
}

// checkComplete fails the test if the kernel has dropped packets of the capture.
func (c *capture) checkComplete(t testing.TB) {
	t.Helper()
	for _, socket := range c.sockets {
		must.Succeed(t, must.Get(socket.SyscallConn())(t).Control(func(fd uintptr) {
			if stats, err := unix.GetsockoptTpacketStats(int(fd), unix.SOL_PACKET, unix.PACKET_STATISTICS); err != nil || stats.Drops > 0 {
				t.Errorf("the capture is incomplete: %+v, %v", stats, err)
			}
		}))
	}
}

// findReusedIndices describes each packet whose index an earlier packet of its stream has used.
//
// The rollover counter of SRTP is estimated as in RFC 3711 §3.3.1, from the sender's own last packet.
// A node's first packet continues from the highest index of any node.
func findReusedIndices(packets []sentPacket) (reused []string) {
	type sender struct {
		stream
		node string
	}
	type use struct {
		stream
		index int64
	}
	highest, last, users := map[stream]int64{}, map[sender]int64{}, map[use]string{}
	for _, p := range packets {
		index := int64(p.number)
		if reference, started := highest[p.stream]; started && !p.rtcp {
			if own, sent := last[sender{p.stream, p.node}]; sent {
				reference = own
			}
			index = reference + int64(int16(uint16(p.number)-uint16(reference)))
		}
		highest[p.stream], last[sender{p.stream, p.node}] = max(highest[p.stream], index), index
		if first, used := users[use{p.stream, index}]; used {
			reused = append(reused, fmt.Sprintf("%s and %s used index %d of SSRC %d to %s (SRTCP: %t)", first, p.node, index, p.ssrc, p.client, p.rtcp))
		}
		users[use{p.stream, index}] = cmp.Or(users[use{p.stream, index}], p.node)
	}
	return reused
}

func TestFindReusedIndices(t *testing.T) {
	send := func(node string, s stream, from, to uint32) (packets []sentPacket) {
		for index := from; index < to; index++ {
			p := sentPacket{stream: s, node: node, number: index}
			if !s.rtcp {
				p.number &= 0xffff
			}
			packets = append(packets, p)
		}
		return packets
	}
	media, control := stream{ssrc: 1}, stream{ssrc: 1, rtcp: true}
	otherClient := stream{ssrc: 1, client: netip.AddrPortFrom(netns.Address, 1)}
	for name, c := range map[string]struct {
		packets [][]sentPacket
		want    int
	}{
		"sequence numbers wrap twice":     {[][]sentPacket{send("a", media, 60_000, 140_000)}, 0},
		"a takeover jumps across a wrap":  {[][]sentPacket{send("a", media, 0, 65_000), send("b", media, 69_000, 80_000)}, 0},
		"other keys and SRTCP are apart":  {[][]sentPacket{send("a", media, 0, 9), send("a", control, 0, 9), send("a", otherClient, 0, 9)}, 0},
		"one node repeats an index":       {[][]sentPacket{send("a", media, 0, 9), send("a", media, 8, 9)}, 1},
		"overlap after a wrap":            {[][]sentPacket{send("a", media, 65_000, 65_600), send("b", media, 65_598, 66_000)}, 2},
		"SRTCP overlap":                   {[][]sentPacket{send("a", control, 0, 9), send("b", control, 6, 20)}, 3},
		"the old owner wakes up too late": {[][]sentPacket{send("a", media, 0, 9), send("b", media, 12, 50_000), send("a", media, 9, 16)}, 4},
	} {
		if got := findReusedIndices(slices.Concat(c.packets...)); len(got) != c.want {
			t.Errorf("%s: found %d reused indices, want %d", name, len(got), c.want)
		}
	}
}
