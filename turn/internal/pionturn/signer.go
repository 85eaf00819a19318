package pionturn

import (
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/turn/auth"
)

// nonceLifetime is how long a nonce is used: half of the time for which pion/turn accepts it.
const nonceLifetime = 30 * time.Minute

const methodAllocate stun.Method = 0x003 // RFC 8656 §17

var unspecified = net.UDPAddrFromAddrPort(netip.AddrPortFrom(netip.IPv4Unspecified(), 0))

// Signer signs requests for pion/turn. It is also a net.PacketConn that pion/turn must serve: the
// Signer obtains nonces over it as a client would, with an unauthenticated Allocate request.
type Signer struct {
	NoDeadlines

	key    auth.Key
	secret []byte

	requests  chan struct{}
	nonces    chan []byte
	closed    chan struct{}
	closeOnce sync.Once

	mu        sync.Mutex // held while a nonce is fetched
	nonce     []byte
	fetchedAt time.Time
}

// NewSigner returns a Signer with a random key.
func NewSigner() *Signer {
	s := &Signer{requests: make(chan struct{}), nonces: make(chan []byte, 1), closed: make(chan struct{})}
	s.key, s.secret = auth.InnerKey()
	return s
}

// Secret returns the key that pion/turn's AuthHandler must return for every user.
func (s *Signer) Secret() []byte { return s.secret }

// Sign appends USERNAME, REALM, NONCE and MESSAGE-INTEGRITY to a request. It may return nil once
// the Signer is closed.
func (s *Signer) Sign(request []byte, username, realm string) []byte {
	nonce := s.currentNonce()
	if nonce == nil {
		return nil
	}
	b := stun.Extend(request)
	b.Attr(stun.AttrUsername, []byte(username))
	b.Attr(stun.AttrRealm, []byte(realm))
	b.Attr(stun.AttrNonce, nonce)
	return s.key.Seal(b.End(nil, false), auth.SHA1Integrity)
}

func (s *Signer) currentNonce() []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.nonce != nil && time.Since(s.fetchedAt) < nonceLifetime {
		return s.nonce
	}
	select {
	case s.requests <- struct{}{}:
	case <-s.closed:
		return nil
	}
	select {
	case s.nonce = <-s.nonces:
		s.fetchedAt = time.Now()
		return s.nonce
	case <-s.closed:
		return nil
	}
}

// ReadFrom implements net.PacketConn. It yields a request whenever a nonce is needed.
func (s *Signer) ReadFrom(p []byte) (int, net.Addr, error) {
	select {
	case <-s.requests:
		b := stun.Append(nil, stun.NewType(methodAllocate, stun.ClassRequest), stun.TxID{1})
		return copy(p, b.End(nil, false)), unspecified, nil
	case <-s.closed:
		return 0, nil, net.ErrClosed
	}
}

// WriteTo implements net.PacketConn. It takes the nonce from pion/turn's response.
func (s *Signer) WriteTo(p []byte, _ net.Addr) (int, error) {
	var m stun.Message
	if m.Parse(p) == nil {
		if nonce, ok := m.Attr(stun.AttrNonce); ok {
			select {
			case s.nonces <- slices.Clone(nonce):
			default:
			}
		}
	}
	return len(p), nil
}

// LocalAddr implements net.PacketConn.
func (s *Signer) LocalAddr() net.Addr { return unspecified }

// Close implements net.PacketConn.
func (s *Signer) Close() error {
	s.closeOnce.Do(func() { close(s.closed) })
	return nil
}
