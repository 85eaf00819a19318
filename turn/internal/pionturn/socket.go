package pionturn

import (
	"bytes"
	"encoding/binary"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
)

// codeServerError is the result of a request that pion/turn did not answer.
const codeServerError = 500

var (
	serverUDPAddr = net.UDPAddrFromAddrPort(makeSyntheticAddress(0))
	serverTCPAddr = net.TCPAddrFromAddrPort(makeSyntheticAddress(0))
)

// makeSyntheticAddress returns an address in the discard prefix 100::/64 (RFC 6666).
func makeSyntheticAddress(id uint64) netip.AddrPort {
	ip := [16]byte{0: 1}
	binary.BigEndian.PutUint64(ip[8:], id)
	return netip.AddrPortFrom(netip.AddrFrom16(ip), 1)
}

type request struct {
	from    uint64 // see makeSyntheticAddress
	message []byte
}

// result is what the caller needs of a response.
type result struct {
	code         int
	nonce        []byte
	connectionID uint32
}

// pipe passes one request at a time to a goroutine of pion/turn, and its result back.
type pipe struct {
	mu     sync.Mutex // held by the sender until it has the result
	buffer []byte     // for the request; under mu
	key    *stun.Key  // under mu

	requests  chan request
	results   chan result
	closed    chan struct{}
	closeOnce sync.Once

	unanswered bool // belongs to pion/turn's goroutine
}

func newPipe(password string) *pipe {
	return &pipe{key: stun.NewKey(password), requests: make(chan request), results: make(chan result, 1), closed: make(chan struct{})}
}

// exchange is called with p.mu.
func (p *pipe) exchange(r request) result {
	select {
	case p.requests <- r:
		return <-p.results
	case <-p.closed:
		return result{code: codeServerError}
	}
}

// readRequest waits for the next request. pion/turn has finished the previous one when it reads again.
func (p *pipe) readRequest(b []byte) (n int, from uint64, err error) {
	p.finishRequest(result{code: codeServerError})
	select {
	case r := <-p.requests:
		p.unanswered = true
		return copy(b, r.message), r.from, nil
	case <-p.closed:
		return 0, 0, net.ErrClosed
	}
}

func (p *pipe) finishRequest(r result) {
	if p.unanswered {
		p.unanswered = false
		p.results <- r
	}
}

func (p *pipe) close() { p.closeOnce.Do(func() { close(p.closed) }) }

func parseResponse(b []byte) (r result) {
	var m stun.Message
	if m.Parse(b) != nil {
		return result{code: codeServerError}
	}
	if m.Type.Class() != stun.ClassSuccess {
		nonce, _ := m.Attr(stun.AttrNonce)
		r.nonce = bytes.Clone(nonce)
		if r.code, _ = m.ErrorCode(); r.code == 0 {
			r.code = codeServerError
		}
	} else if id, _ := m.Attr(attrConnectionID); len(id) == 4 {
		r.connectionID = binary.BigEndian.Uint32(id)
	}
	return r
}

// virtualSocket is the net.PacketConn on which pion/turn serves all UDP allocations.
type virtualSocket struct {
	noDeadlines
	pipe *pipe
}

func (s *virtualSocket) ReadFrom(b []byte) (int, net.Addr, error) {
	n, from, err := s.pipe.readRequest(b)
	return n, net.UDPAddrFromAddrPort(makeSyntheticAddress(from)), err
}

func (s *virtualSocket) WriteTo(b []byte, _ net.Addr) (int, error) {
	s.pipe.finishRequest(parseResponse(b))
	return len(b), nil
}

func (s *virtualSocket) LocalAddr() net.Addr { return serverUDPAddr }

func (s *virtualSocket) Close() error {
	s.pipe.close()
	return nil
}

// noDeadlines supplies the deadline methods, which pion/turn does not call on a client's connection.
type noDeadlines struct{}

func (noDeadlines) SetDeadline(time.Time) error      { return nil }
func (noDeadlines) SetReadDeadline(time.Time) error  { return nil }
func (noDeadlines) SetWriteDeadline(time.Time) error { return nil }
