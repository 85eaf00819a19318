package tunnel

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/internal/net/sendqueue"
)

const (
	firstChannel = 0x4000
	// renewInterval is below the five minutes of a permission (RFC 8656 §9).
	renewInterval = 4 * time.Minute
	// A request is sent up to maxAttempts times, responseTimeout apart.
	responseTimeout = time.Second
	maxAttempts     = 15
)

// challenges holds the last challenge by server address. Sharing it keeps a generator's many clients
// below the server's limit on unauthenticated requests from one address.
var challenges sync.Map

type challenge struct {
	realm stun.Realm
	nonce stun.Nonce
}

// Server describes a TURN server.
type Server struct {
	Network, Address   string
	TLS                *tls.Config // nil: none
	Username, Password string
}

// TURN is a TURN client with a channel for each peer (RFC 8656). It implements sink.Tunnel. The zero
// value drops all datagrams until Allocate has succeeded.
type TURN struct{ allocation atomic.Pointer[allocation] }

type allocation struct {
	Server
	conn      net.Conn
	in        frameReader
	out       *sendqueue.Queue // nil over UDP
	peers     []netip.AddrPort // by channel
	renewedAt time.Time
}

// Allocate makes the allocation, and binds a channel to each peer that the server permits.
func (t *TURN) Allocate(ctx context.Context, dial Dial, server Server, peers []netip.AddrPort) error {
	socket, err := dialPolled(ctx, dial, server.Network, server.Address)
	if err != nil {
		return fmt.Errorf("connect to the TURN server: %w", err)
	}
	a := &allocation{Server: server, conn: socket, renewedAt: time.Now()}
	if server.TLS != nil {
		a.conn = tls.Client(sendqueue.NewTransport(socket), server.TLS)
	}
	a.in.from, a.in.measure = a.conn, a.measureFrame
	defer context.AfterFunc(ctx, func() { _ = socket.Close() })()
	if err := a.bindPeers(peers); err != nil {
		return errors.Join(fmt.Errorf("TURN server %s: %w", server.Address, err), socket.Close())
	}
	if socket.polled = true; server.Network == "tcp" {
		a.out = sendqueue.New(a.conn, sendqueue.Config{})
	}
	t.allocation.Store(a)
	return nil
}

func (a *allocation) measureFrame(header []byte) int {
	switch length := int(binary.BigEndian.Uint16(header[2:])); {
	case header[0]&0xc0 == 0: // STUN
		return 20 + length
	case a.Network == "tcp":
		return 4 + (length+3)&^3
	default:
		return 4 + length
	}
}

func (a *allocation) bindPeers(peers []netip.AddrPort) error {
	const protocolUDP = 17
	err := a.transact(stun.MethodAllocate, stun.RawAttribute{Type: stun.AttrRequestedTransport, Value: []byte{protocolUDP, 0, 0, 0}})
	if err != nil {
		return err
	}
	for _, peer := range peers {
		if err = a.transact(stun.MethodChannelBind, channelBinding{len(a.peers), peer}); err == nil {
			a.peers = append(a.peers, peer)
		}
	}
	if len(a.peers) == 0 {
		return err
	}
	return nil
}

// channelBinding is the attributes of a ChannelBind request.
type channelBinding struct {
	index int
	peer  netip.AddrPort
}

// AddTo implements stun.Setter.
func (b channelBinding) AddTo(m *stun.Message) error {
	m.Add(stun.AttrChannelNumber, binary.BigEndian.AppendUint32(nil, uint32(firstChannel+b.index)<<16))
	return stun.XORMappedAddress{IP: b.peer.Addr().AsSlice(), Port: int(b.peer.Port())}.AddToAs(m, stun.AttrXORPeerAddress)
}

func (a *allocation) buildRequest(method stun.Method, attributes ...stun.Setter) *stun.Message {
	parts := append([]stun.Setter{stun.TransactionID, stun.NewType(method, stun.ClassRequest)}, attributes...)
	if known, ok := challenges.Load(a.Address); ok {
		c := known.(challenge)
		parts = append(parts, stun.NewUsername(a.Username), c.realm, c.nonce, stun.NewLongTermIntegrity(a.Username, string(c.realm), a.Password))
	}
	m, _ := stun.Build(parts...) // an attribute that is too long is left out, and the server refuses the request
	return m
}

// noteChallenge reports whether a response is a challenge.
func (a *allocation) noteChallenge(m *stun.Message) bool {
	var c challenge
	if m.Type.Class != stun.ClassErrorResponse || m.Parse(&c.realm, &c.nonce) != nil {
		return false
	}
	challenges.Store(a.Address, challenge{slices.Clone(c.realm), slices.Clone(c.nonce)})
	return true
}

// transact sends a request and waits for its success.
func (a *allocation) transact(method stun.Method, attributes stun.Setter) error {
	for challenged := false; ; challenged = true {
		response, err := a.awaitResponse(a.buildRequest(method, attributes))
		if err != nil || response.Type.Class == stun.ClassSuccessResponse {
			return err
		}
		if !a.noteChallenge(response) || challenged {
			var code stun.ErrorCodeAttribute
			if err := code.GetFrom(response); err != nil {
				return fmt.Errorf("%s: %w", method, err)
			}
			if code.Code == stun.CodeAllocQuotaReached || code.Code == stun.CodeInsufficientCapacity {
				return fmt.Errorf("%s: %s; raise turn.user_allocations and turn.allocations", method, code)
			}
			return fmt.Errorf("%s: %s", method, code)
		}
	}
}

func (a *allocation) awaitResponse(request *stun.Message) (_ *stun.Message, err error) {
	for attempt := range maxAttempts {
		_ = a.conn.SetReadDeadline(time.Time{}) // the first write includes the TLS handshake
		if attempt == 0 || a.Network == "udp" {
			if _, err := a.conn.Write(request.Raw); err != nil {
				return nil, err
			}
		}
		_ = a.conn.SetReadDeadline(time.Now().Add(responseTimeout))
		for err = nil; err == nil; {
			m := &stun.Message{}
			if m.Raw, err = a.in.readFrame(); err == nil && m.Decode() == nil && m.TransactionID == request.TransactionID {
				return m, nil
			}
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			break
		}
	}
	return nil, err
}

func (a *allocation) writeFrame(frame []byte) {
	if a.out != nil {
		a.out.Put(frame)
	} else {
		_, _ = a.conn.Write(frame) // a failure shows as packet loss
	}
}

// Send sends ChannelData (RFC 8656 §12.4).
func (t *TURN) Send(b []byte, to netip.AddrPort) {
	a := t.allocation.Load()
	if a == nil || !slices.Contains(a.peers, to) {
		return
	}
	frame := binary.BigEndian.AppendUint16(make([]byte, 0, len(b)+7), uint16(firstChannel+slices.Index(a.peers, to)))
	frame = append(binary.BigEndian.AppendUint16(frame, uint16(len(b))), b...)
	a.writeFrame(frame[:a.measureFrame(frame)])
}

// Receive passes on the datagrams that have arrived, and keeps the allocation alive.
func (t *TURN) Receive(take func(b []byte, from netip.AddrPort)) {
	a := t.allocation.Load()
	if a == nil {
		return
	}
	if time.Since(a.renewedAt) > renewInterval {
		a.renewedAt = time.Now()
		a.writeFrame(a.buildRequest(stun.MethodRefresh).Raw)
		for i, peer := range a.peers {
			a.writeFrame(a.buildRequest(stun.MethodChannelBind, channelBinding{i, peer}).Raw)
		}
	}
	for frame, err := a.in.readFrame(); err == nil; frame, err = a.in.readFrame() {
		if i := int(binary.BigEndian.Uint16(frame)) - firstChannel; i >= 0 && i < len(a.peers) {
			take(frame[4:][:binary.BigEndian.Uint16(frame[2:])], a.peers[i])
		} else if m := (&stun.Message{Raw: frame}); m.Decode() == nil && a.noteChallenge(m) {
			a.renewedAt = time.Now().Add(responseTimeout - renewInterval)
		}
	}
}

// Close ends the allocation.
func (t *TURN) Close() error {
	a := t.allocation.Swap(nil)
	if a == nil {
		return nil
	}
	if a.out != nil {
		return a.out.Close()
	}
	a.writeFrame(a.buildRequest(stun.MethodRefresh, stun.RawAttribute{Type: stun.AttrLifetime, Value: make([]byte, 4)}).Raw)
	return a.conn.Close()
}
