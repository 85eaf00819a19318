//go:build linux

package installtest

import (
	"encoding/binary"
	"maps"
	"net"
	"net/netip"
	"os"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// The types of TURN's messages (RFC 8656 §17, RFC 8489 §5).
const (
	dataIndication     = 0x0017
	allocateSuccess    = 0x0103
	refreshSuccess     = 0x0104
	permissionSuccess  = 0x0108
	channelBindSuccess = 0x0109
)

// capture follows what TURN servers send to the clients on the bridge. It also measures gaps, because browsers
// take a long one for a restart of the stream, and count no loss.
type capture struct {
	mu     sync.Mutex
	counts map[captured]int
	// By client: when the last relayed packet arrived, and the longest time between two.
	arrivals map[string]time.Time
	gaps     map[string]time.Duration
}

type captured struct {
	client, server string
	messageType    uint16
}

func startCapture(t *testing.T) *capture {
	ipv4 := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_IP))
	fd := must.Get(unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0))(t)
	must.Succeed(t, unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, 16<<20), unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TIMESTAMPNS_NEW, 1),
		unix.Bind(fd, &unix.SockaddrLinklayer{Protocol: ipv4, Ifindex: must.Get(net.InterfaceByName("br0"))(t).Index}))
	c := &capture{counts: map[captured]int{}, arrivals: map[string]time.Time{}, gaps: map[string]time.Duration{}}
	socket := os.NewFile(uintptr(fd), "capture")
	raw := must.Get(socket.SyscallConn())(t)
	t.Cleanup(func() { _ = socket.Close() })
	packet, control := make([]byte, 64), make([]byte, unix.CmsgSpace(16))
	go func() {
		_ = raw.Read(func(fd uintptr) (done bool) { // until the socket is closed
			for {
				n, _, _, _, err := unix.Recvmsg(int(fd), packet, control, 0)
				if err != nil {
					return false
				}
				stamp := control[unix.CmsgLen(0):]
				c.addPacket(packet[:n], time.Unix(int64(binary.NativeEndian.Uint64(stamp)), int64(binary.NativeEndian.Uint64(stamp[8:]))))
			}
		})
	}()
	return c
}

func (c *capture) addPacket(ip []byte, arrival time.Time) {
	const udp, payload = 20, 28 // without IP options
	if len(ip) < payload+2 || ip[9] != unix.IPPROTO_UDP || binary.BigEndian.Uint16(ip[udp:]) != 3478 {
		return
	}
	server := netip.AddrPortFrom(netip.AddrFrom4([4]byte(ip[12:])), 3478).String()
	client := netip.AddrPortFrom(netip.AddrFrom4([4]byte(ip[16:])), binary.BigEndian.Uint16(ip[udp+2:])).String()
	c.mu.Lock()
	defer c.mu.Unlock()
	if messageType := binary.BigEndian.Uint16(ip[payload:]); messageType != dataIndication && messageType < 0x4000 { // no ChannelData
		c.counts[captured{client, server, messageType}]++
		return
	}
	if last, ok := c.arrivals[client]; ok {
		c.gaps[client] = max(c.gaps[client], arrival.Sub(last))
	}
	c.arrivals[client] = arrival
}

// takeGaps returns each client's longest gap since the last call.
func (c *capture) takeGaps() (gaps map[string]time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	gaps, c.gaps = c.gaps, map[string]time.Duration{}
	return gaps
}

func (c *capture) getCounts() map[captured]int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.counts)
}

// awaitMore waits for a message beyond those of earlier counts, and calls check meanwhile.
func (c *capture) awaitMore(t *testing.T, earlier map[captured]int, want captured, deadline time.Time, check func()) {
	t.Helper()
	for c.getCounts()[want] == earlier[want] {
		if check(); time.Now().After(deadline) {
			t.Fatalf("%s has sent %s no message of type %#04x", want.server, want.client, want.messageType)
		}
		time.Sleep(time.Second)
	}
}
