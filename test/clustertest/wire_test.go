//go:build linux

package clustertest

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"net/netip"
	"os"
	"slices"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/feature/cluster/roster"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// While two nodes form a cluster and replicate a meeting, every connection between them is TLS 1.3,
// every datagram is AES-256-GCM under the gossip key, and none shows the room or a participant
// (row TR1).
func TestTrafficBetweenNodesIsEncrypted(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	const participant = "a participant's name"
	cluster := startCluster(t, lab.Config{Nodes: 2, Manual: true})
	first := cluster.Nodes[0]
	traffic := captureTraffic(t, first, cluster.Nodes[1].Addr)
	must.Succeed(t, cluster.Form(must.Context(t)))
	m := openMeeting(t, cluster)
	m.join(participant)
	m.waitUntilProtected()
	must.WaitFor(t, "gossip", func() bool { return slices.ContainsFunc(traffic(), func(s segment) bool { return !s.isTCP }) })

	key := must.Get(roster.Open(datadir.Cluster(first.DataDir)))(t).State().Keyring.Keys[0]
	if len(key) != 32 {
		t.Errorf("the gossip key has %d bytes", len(key))
	}
	gossip := must.Get(cipher.NewGCMWithRandomNonce(must.Get(aes.NewCipher(key))(t)))(t)
	directions := map[[2]netip.AddrPort]bool{}
	for _, s := range traffic() {
		if bytes.Contains(s.payload, []byte(m.Room)) || bytes.Contains(s.payload, []byte(participant)) {
			t.Errorf("%s sends plaintext: %q", s.from, s.payload)
		}
		if !s.isTCP {
			// memberlist: a type, the label with its length, a version, the nonce and the ciphertext.
			label := s.payload[2:][:s.payload[1]]
			if _, err := gossip.Open(nil, nil, s.payload[3+len(label):], label); err != nil {
				t.Errorf("a datagram from %s to %s: %v", s.from, s.to, err)
			}
		} else if direction := [2]netip.AddrPort{s.from, s.to}; !directions[direction] {
			directions[direction] = true
			if !isHelloOfTLS13(s.payload) {
				t.Errorf("%s to %s begins with %.60x", s.from, s.to, s.payload)
			}
		}
	}
	if len(directions) < 2 {
		t.Error("the capture has no link")
	}
}

// isHelloOfTLS13 reports whether a segment begins a ClientHello that offers only TLS 1.3, or a ServerHello
// that selects it (RFC 8446 §4.2.1).
func isHelloOfTLS13(b []byte) bool {
	const handshake, clientHello, serverHello = 22, 1, 2
	return len(b) > 5 && b[0] == handshake && (b[5] == clientHello && bytes.Contains(b, []byte{0, 43, 0, 3, 2, 3, 4}) ||
		b[5] == serverHello && bytes.Contains(b, []byte{0, 43, 0, 2, 3, 4}))
}

// A segment is the payload of a TCP or UDP packet.
type segment struct {
	from, to netip.AddrPort
	isTCP    bool
	payload  []byte
}

// captureTraffic records what a node exchanges with an address, and returns a function that lists it.
func captureTraffic(t *testing.T, n *lab.Node, peer netip.Addr) func() []segment {
	var socket *os.File
	var err error
	n.Do(func() { socket, err = openPacketSocket() })
	must.Succeed(t, err)
	var mu sync.Mutex
	var segments []segment
	var reader sync.WaitGroup
	t.Cleanup(func() {
		_ = socket.Close()
		reader.Wait()
	})
	reader.Go(func() {
		for buffer := make([]byte, 1<<16); ; {
			size, err := socket.Read(buffer)
			if err != nil {
				return
			}
			if s := parseSegment(buffer[:size]); len(s.payload) > 0 && (s.from.Addr() == peer || s.to.Addr() == peer) {
				mu.Lock()
				segments = append(segments, s)
				mu.Unlock()
			}
		}
	})
	return func() []segment {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clip(segments)
	}
}

// parseSegment returns no payload unless the packet is TCP or UDP over IPv4.
func parseSegment(b []byte) (s segment) {
	const ipSize, udpSize = 20, 8
	if len(b) < ipSize+udpSize || b[0] != 0x45 || b[9] != unix.IPPROTO_TCP && b[9] != unix.IPPROTO_UDP {
		return s
	}
	s.from = netip.AddrPortFrom(netip.AddrFrom4([4]byte(b[12:])), binary.BigEndian.Uint16(b[ipSize:]))
	s.to = netip.AddrPortFrom(netip.AddrFrom4([4]byte(b[16:])), binary.BigEndian.Uint16(b[ipSize+2:]))
	header := udpSize
	if s.isTCP = b[9] == unix.IPPROTO_TCP; s.isTCP {
		header = int(b[ipSize+12]>>4) * 4
	}
	s.payload = bytes.Clone(b[ipSize+header:])
	return s
}
