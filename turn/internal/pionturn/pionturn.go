// Package pionturn drives one pion/turn server with control requests, as function calls.
//
// Call [Start], and then [Server.AllocateUDP] or [Server.AllocateTCP]. Each allocation has a synthetic
// 5-tuple that is never used again. Requests are signed with a key that only pion/turn knows, and have
// only the attributes that it needs. The caller authenticates clients, applies its policy, owns the
// relayed sockets, relays all datagrams, and decides when anything expires.
//
// Methods return a STUN error code, or 0 for success.
package pionturn

import (
	"crypto/rand"
	"fmt"
	"io"
	"net"
	"net/netip"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/logging"
	pion "github.com/pion/turn/v5"

	"github.com/sotto-edge/sotto/internal/net/stun"
)

// Methods and attributes (RFC 8656 §§17, 18, RFC 6062 §6).
const (
	methodAllocate         stun.Method = 0x003
	methodRefresh          stun.Method = 0x004
	methodCreatePermission stun.Method = 0x008
	methodConnect          stun.Method = 0x00A
	methodConnectionBind   stun.Method = 0x00B

	attrLifetime               stun.AttrType = 0x000D
	attrXORPeerAddress         stun.AttrType = 0x0012
	attrRequestedAddressFamily stun.AttrType = 0x0017
	attrRequestedTransport     stun.AttrType = 0x0019
	attrConnectionID           stun.AttrType = 0x002A

	protocolTCP, protocolUDP = 6, 17
)

// MaxPeers is how many peers one call of CreatePermission may name.
const MaxPeers = 128

// maxRequestSize holds MaxPeers IPv6 addresses and the longest user name.
const maxRequestSize = 4096

// Lifetimes are how long pion/turn keeps what is not refreshed. None may be shorter than the caller's own.
type Lifetimes struct{ Allocation, Permission time.Duration }

// Server is a pion/turn server. It is safe for concurrent use.
type Server struct {
	pion     *pion.Server
	socket   *virtualSocket
	listener *virtualListener

	password string
	nonce    atomic.Pointer[[]byte]

	lastID    atomic.Uint64
	tcpRelays sync.Map // TCPRelay by the REALM of its allocation's requests
}

// Start starts a server.
func Start(lifetimes Lifetimes) (*Server, error) {
	password := rand.Text()
	secret := []byte(password)
	s := &Server{socket: &virtualSocket{pipe: newPipe(password)}, listener: newVirtualListener(), password: password}
	s.nonce.Store(new([]byte))
	var err error
	s.pion, err = pion.NewServer(pion.ServerConfig{
		PacketConnConfigs:   []pion.PacketConnConfig{{PacketConn: s.socket, RelayAddressGenerator: generator{s}}},
		ListenerConfigs:     []pion.ListenerConfig{{Listener: s.listener, RelayAddressGenerator: generator{s}}},
		AuthHandler:         func(ra *pion.RequestAttributes) (string, []byte, bool) { return ra.Username, secret, true },
		LoggerFactory:       &logging.DefaultLoggerFactory{Writer: io.Discard, DefaultLogLevel: logging.LogLevelDisabled},
		StrictAddressFamily: true,
		InboundMTU:          maxRequestSize,
		AllocationLifetime:  lifetimes.Allocation,
		PermissionTimeout:   lifetimes.Permission,
	})
	if err != nil {
		return nil, fmt.Errorf("turn: %w", err)
	}
	return s, nil
}

// Close stops the server. The caller deletes its TCP allocations first.
func (s *Server) Close() error { return s.pion.Close() }

// Allocation is an allocation in pion/turn.
type Allocation struct {
	server *Server
	id     uint64       // names its synthetic 5-tuple
	conn   *virtualConn // nil: it relays UDP, and is on the virtual socket
}

// AllocateUDP creates an allocation that relays UDP.
func (s *Server) AllocateUDP(ipv6 bool) (Allocation, int) {
	a := Allocation{server: s, id: s.lastID.Add(1)}
	return a, a.allocate(protocolUDP, ipv6)
}

func (a Allocation) allocate(protocol byte, ipv6 bool) int {
	return a.send(methodAllocate, func(b stun.Builder) stun.Builder {
		b.Attr(attrRequestedTransport, []byte{protocol, 0, 0, 0})
		if ipv6 {
			b.Attr(attrRequestedAddressFamily, []byte{2, 0, 0, 0})
		}
		return b
	}).code
}

// Refresh keeps the allocation for another Lifetimes.Allocation.
func (a Allocation) Refresh() int {
	return a.send(methodRefresh, func(b stun.Builder) stun.Builder { return b }).code
}

// Delete ends the allocation with a Refresh request of lifetime 0. It waits for a pending Connect.
func (a Allocation) Delete() {
	a.send(methodRefresh, func(b stun.Builder) stun.Builder {
		b.Attr(attrLifetime, []byte{0, 0, 0, 0})
		return b
	})
	if a.conn != nil {
		a.closeControlConn()
	}
}

// CreatePermission installs or refreshes the permissions for at most MaxPeers peers.
func (a Allocation) CreatePermission(peers []netip.AddrPort) int {
	return a.send(methodCreatePermission, func(b stun.Builder) stun.Builder {
		for _, p := range peers {
			b.XORAddress(attrXORPeerAddress, p)
		}
		return b
	}).code
}

// send signs a request and returns the result. Like any client, it learns a nonce from a 438 response.
func (a Allocation) send(method stun.Method, addAttributes func(stun.Builder) stun.Builder) (r result) {
	s, p := a.server, a.server.socket.pipe
	var user, realm string // they matter only for RFC 6062
	if a.conn != nil {
		p, user, realm = a.conn.pipe, a.conn.user, a.conn.realm
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for range 2 {
		b := addAttributes(stun.Append(p.buffer[:0], stun.NewType(method, stun.ClassRequest), stun.TxID{}))
		b.Attr(stun.AttrUsername, []byte(user))
		b.Attr(stun.AttrRealm, []byte(realm))
		b.Attr(stun.AttrNonce, *s.nonce.Load())
		p.buffer = b.End(p.key, false)
		if r = p.exchange(request{a.id, p.buffer}); r.nonce == nil {
			break
		}
		s.nonce.Store(new(r.nonce))
	}
	return r
}

// generator implements pion.RelayAddressGenerator.
type generator struct{ server *Server }

func (generator) Validate() error { return nil }

func (generator) AllocatePacketConn(pion.AllocateListenerConfig) (net.PacketConn, net.Addr, error) {
	return absentSocket{}, serverUDPAddr, nil
}

// absentSocket stands for the relayed socket of every UDP allocation.
type absentSocket struct{ noDeadlines }

// ReadFrom ends the goroutine that pion/turn starts for each allocation, and so frees its stack and
// buffer. An error would end it too, but would also delete the allocation.
func (absentSocket) ReadFrom([]byte) (int, net.Addr, error) {
	runtime.Goexit()
	return 0, nil, net.ErrClosed
}

func (absentSocket) WriteTo([]byte, net.Addr) (int, error) { return 0, net.ErrClosed }
func (absentSocket) LocalAddr() net.Addr                   { return serverUDPAddr }
func (absentSocket) Close() error                          { return nil }
