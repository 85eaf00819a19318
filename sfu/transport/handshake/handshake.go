// Package handshake implements the DTLS side of a transport: the server handshake, the export of
// SRTP keys, and close_notify in both directions.
//
// Start with [NewPool]. A [Pool] owns the server's certificate and one association per session.
// During the handshake, an association has a goroutine, those of pion/dtls, and a bounded queue
// into which the packet thread copies incoming datagrams. Afterwards it is parked: only the record
// layer keys and the server's last flight remain, and incoming records are handled inline. Results
// are posted to the packet thread.
//
// Guarantees:
//   - No method that the packet thread calls ever blocks.
//   - At most Config.Limit handshakes are in progress, and one address cannot use all of them. At
//     the limit, a stalled handshake is evicted.
//   - A handshake ends within Config.Timeout.
//   - A completed handshake costs no goroutine, no timer and less than a kilobyte.
//   - A parked association acts only on records that its keys authenticate, and on each only once.
//   - No goroutine remains after Close.
//
// There is no cookie exchange: a ClientHello arrives only from an address that has passed ICE,
// which is stronger evidence than a HelloVerifyRequest (RFC 6347 §4.2.1). An association keeps only
// the state needed to close it; there is no resumption or renegotiation. Application data
// (RFC 6347 §4.1) passes through the connection that Data returns, and is discarded for sessions
// that have not requested it.
package handshake

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/big"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/dtls/v3"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/perc/srtp"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// Config is what a Pool needs to know. Post is required.
type Config struct {
	// Post runs f on the thread that owns the Mux, soon and in the order of the calls.
	// It must not block, nor call the Pool: some calls are made under its lock.
	Post func(f func(m *transport.Mux, now mono.Time))
	// Certificate is the server's; without one the Pool makes its own.
	Certificate tls.Certificate
	// Profiles in order of the server's preference; nil means AES-128-GCM, then
	// AES-CM-SHA1-80.
	Profiles []srtp.Profile
	// Limit is how many handshakes may be under way at a time; 0 means 64.
	Limit int
	// Timeout ends a handshake that does not come to an end; 0 means 20 s.
	Timeout time.Duration
	// MTU is the largest datagram; 0 means 1200.
	MTU int
}

const (
	defaultLimit   = 64
	defaultTimeout = 20 * time.Second
	defaultMTU     = 1200
	// How old a handshake is that makes room for another. Those of honest clients take a
	// few round trips; whoever stalls his keeps nobody else away for longer than this.
	dragging = 5 * time.Second
	// RFC 6347 §4.2.4.1 begins at one second; people wait for this handshake, and
	// ICE has shown the path to work.
	retransmitAfter = 200 * time.Millisecond
)

// Stats are a Pool's counters.
type Stats struct {
	Running      int    // handshakes under way
	Associations int    // these, and the finished ones that are not closed
	Parked       int    // of Associations: the finished ones
	Refused      uint64 // ClientHellos above the limit
	Done         uint64
	Failed       uint64
	Mismatches   uint64 // of Failed: certificate is not the one in the answer
	Dropped      uint64 // datagrams for which a queue had no room, or of no association
	Rejected     uint64 // records to parked associations: malformed, forged or old
	Repeated     uint64 // last flights sent again
}

// Pool runs handshakes for one Mux. All methods are safe for concurrent use; Start,
// Deliver and End never block.
type Pool struct {
	cfg         Config
	fingerprint transport.Fingerprint
	cancel      context.CancelFunc
	ctx         context.Context
	running     sync.WaitGroup

	refused, done, failed, mismatches, dropped, rejected, repeated atomic.Uint64

	mu           sync.Mutex
	closed       bool
	handshakes   int
	from         ratelimit.Shares                     // of handshakes
	associations map[transport.SessionID]*association // with a handshake under way
	ending       int                                  // associations that are in no table any more, but run
	parked       map[transport.SessionID]*parked
	data         map[transport.SessionID]*dataConn // nil: nobody has asked for it
}

// NewPool makes a pool. Close it.
func NewPool(cfg Config) (*Pool, error) {
	switch {
	case cfg.Post == nil:
		return nil, errors.New("handshake: config: no function to post results")
	case cfg.Limit < 0 || cfg.Timeout < 0 || cfg.MTU < 0:
		return nil, errors.New("handshake: config: negative limit")
	}
	if cfg.Limit == 0 {
		cfg.Limit = defaultLimit
	}
	if cfg.Timeout == 0 {
		cfg.Timeout = defaultTimeout
	}
	if cfg.MTU == 0 {
		cfg.MTU = defaultMTU
	}
	if cfg.Profiles == nil {
		cfg.Profiles = []srtp.Profile{srtp.AEADAES128GCM, srtp.AES128CMHMACSHA1_80}
	}
	for _, p := range cfg.Profiles {
		if p.KeyLen() == 0 {
			return nil, fmt.Errorf("handshake: config: unknown SRTP profile %#04x", uint16(p))
		}
	}
	if len(cfg.Certificate.Certificate) == 0 {
		c, err := NewCertificate()
		if err != nil {
			return nil, err
		}
		cfg.Certificate = c
	}
	if _, ok := cfg.Certificate.PrivateKey.(*ecdsa.PrivateKey); !ok {
		return nil, errors.New("handshake: config: certificate has no ECDSA key")
	}
	p := &Pool{
		cfg:          cfg,
		fingerprint:  transport.FingerprintOf(cfg.Certificate.Certificate[0]),
		associations: make(map[transport.SessionID]*association),
		parked:       make(map[transport.SessionID]*parked),
	}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p, nil
}

// NewCertificate makes a self-signed ECDSA P-256 certificate. It says nothing: the
// client knows it by the fingerprint in the offer (RFC 8827 §6.5).
func NewCertificate() (tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("handshake: key: %w", err)
	}
	serial, err := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 120))
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("handshake: serial number: %w", err)
	}
	now := time.Now()
	t := &x509.Certificate{
		SerialNumber: serial,
		Subject:      pkix.Name{CommonName: "WebRTC"},
		NotBefore:    now.AddDate(0, 0, -1),
		NotAfter:     now.AddDate(10, 0, 0), // a node runs long, and nobody looks
	}
	der, err := x509.CreateCertificate(rand.Reader, t, t, &key.PublicKey, key)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("handshake: certificate: %w", err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, nil
}

// Fingerprint returns that of the server's certificate, for the offer.
func (p *Pool) Fingerprint() transport.Fingerprint { return p.fingerprint }

// Start implements transport.Handshaker.
func (p *Pool) Start(id transport.SessionID, fp transport.Fingerprint, from netip.Addr) bool {
	return p.start(id, fp, from, false)
}

// Connect implements transport.Handshaker.
func (p *Pool) Connect(id transport.SessionID, fp transport.Fingerprint, to netip.Addr) bool {
	return p.start(id, fp, to, true)
}

func (p *Pool) start(id transport.SessionID, fp transport.Fingerprint, from netip.Addr, client bool) bool {
	who := ratelimit.SourceOfAddr(from)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || p.associations[id] != nil || p.parked[id] != nil || !p.room(who) {
		p.refused.Add(1)
		return false
	}
	a := newAssociation(p, id, fp, who)
	a.client = client
	p.associations[id] = a
	p.handshakes++
	p.from.Acquire(who)
	p.running.Add(1)
	go a.run()
	return true
}

// room says whether a network may have one more handshake. One that has as many as it
// leaves to others has to end one of its own for that, and where there is no room for
// anybody the oldest of all ends: if it drags on. The caller holds the lock.
func (p *Pool) room(who netip.Prefix) bool {
	left := p.cfg.Limit - p.handshakes
	if left > 0 && !p.from.OverShare(who, left) {
		return true
	}
	var oldest *association
	for _, a := range p.associations {
		if (left <= 0 || a.from == who) && a.ctx.Err() == nil && (oldest == nil || a.began.Before(oldest.began)) {
			oldest = a
		}
	}
	if oldest == nil || time.Since(oldest.began) < dragging {
		return false
	}
	oldest.cancel() // its goroutine is through in a moment
	return true
}

// Deliver implements transport.Handshaker.
func (p *Pool) Deliver(id transport.SessionID, datagram []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if a := p.associations[id]; a != nil {
		if !a.conn.deliver(datagram) {
			p.dropped.Add(1)
		}
		return
	}
	if k := p.parked[id]; k != nil {
		if k.data == nil {
			p.act(id, k, p.receive(k, datagram, nil))
		} else if !k.data.deliver(datagram) {
			p.dropped.Add(1)
		}
		return
	}
	p.dropped.Add(1)
}

// End implements transport.Handshaker.
func (p *Pool) End(id transport.SessionID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if a := p.associations[id]; a != nil {
		delete(p.associations, id)
		p.ending++
		a.ended.Store(true)
		a.cancel()
	}
	if k := p.parked[id]; k != nil {
		delete(p.parked, id)
		p.leave(id, k)
	}
	p.cut(id)
}

// Close ends all associations, each with a close_notify, and waits for their
// goroutines. Closing twice is harmless.
func (p *Pool) Close() error {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.cancel()
	p.running.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, k := range p.parked {
		delete(p.parked, id)
		p.leave(id, k)
	}
	for id := range p.data {
		p.cut(id)
	}
	return nil
}

// Stats returns a snapshot.
func (p *Pool) Stats() Stats {
	p.mu.Lock()
	defer p.mu.Unlock()
	return Stats{
		Running:      p.handshakes,
		Associations: len(p.associations) + p.ending + len(p.parked),
		Parked:       len(p.parked),
		Refused:      p.refused.Load(),
		Done:         p.done.Load(),
		Failed:       p.failed.Load(),
		Mismatches:   p.mismatches.Load(),
		Dropped:      p.dropped.Load(),
		Rejected:     p.rejected.Load(),
		Repeated:     p.repeated.Load(),
	}
}

// replaced reports whether a later association has the same session id.
func (p *Pool) replaced(a *association) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	b := p.associations[a.id]
	return b != nil && b != a
}

// over takes a, whose handshake is over, out of the table, and makes room for the next.
// It answers false if End has been there before. The caller holds the lock.
func (p *Pool) over(a *association) bool {
	p.handshakes--
	p.from.Release(a.from)
	if p.associations[a.id] == a {
		delete(p.associations, a.id)
		return true
	}
	p.ending--
	return false
}

// forget lets go of an association whose handshake has failed.
func (p *Pool) forget(a *association) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.over(a)
}

// park goes on with what is left of a. From here on the packet thread does its work.
func (p *Pool) park(a *association, k *parked) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.over(a) {
		p.leave(a.id, k)
		return
	}
	p.parked[a.id] = k
	var app func([]byte)
	if c := p.data[a.id]; c != nil {
		k.enliven()
		c.attach(k)
		k.data, app = c, c.early
	}
	last, queued := a.conn.unheard(func(d []byte) { p.Deliver(a.id, d) })
	// The Finished in it, if it is that, has been answered.
	if p.receive(k, last, app) == closed {
		p.act(a.id, k, closed)
		return
	}
	for _, d := range queued {
		v := p.receive(k, d, app)
		p.act(a.id, k, v)
		if v == closed {
			return
		}
	}
}

// receive is k.receive, counted.
func (p *Pool) receive(k *parked, datagram []byte, app func([]byte)) verdict {
	v, refused := k.receive(datagram, app)
	p.rejected.Add(uint64(refused))
	return v
}

// act does what a datagram to a parked association asks for.
func (p *Pool) act(id transport.SessionID, k *parked, v verdict) {
	switch v {
	case again:
		p.repeated.Add(1)
		p.cfg.Post(func(m *transport.Mux, now mono.Time) {
			if p.owner(id) == k {
				m.HandshakePacket(id, k.flight, now)
			}
		})
	case closed:
		delete(p.parked, id)
		p.leave(id, k) // RFC 5246 §7.2.1
		p.cut(id)
		p.cfg.Post(func(m *transport.Mux, now mono.Time) {
			if p.vacant(id) {
				m.HandshakeClosed(id, now)
			}
		})
	}
}

// leave sends a close_notify for an association that has left the table.
func (p *Pool) leave(id transport.SessionID, k *parked) {
	b := k.farewell()
	k.wipe()
	p.cfg.Post(func(m *transport.Mux, now mono.Time) {
		if b != nil && p.vacant(id) {
			m.HandshakePacket(id, b, now)
		}
	})
}

// owner returns the parked association of a session.
func (p *Pool) owner(id transport.SessionID) *parked {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.parked[id]
}

// vacant reports whether no later association has the id.
func (p *Pool) vacant(id transport.SessionID) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.associations[id] == nil && p.parked[id] == nil
}

func (p *Pool) profiles() []dtls.SRTPProtectionProfile {
	out := make([]dtls.SRTPProtectionProfile, len(p.cfg.Profiles))
	for i, s := range p.cfg.Profiles {
		out[i] = dtls.SRTPProtectionProfile(s)
	}
	return out
}
