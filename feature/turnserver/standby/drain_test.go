package standby_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"io"
	"math/big"
	"net"
	"net/netip"
	"slices"
	"sync"
	"testing/synctest"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn"
)

// The steps of this file have clients of their own, the visitors. They share no user, address or port with the
// model's, and concern it only because they count for a relay's limit.
const (
	visitorUser, visitorPassword = "nobody", "unused"
	visitorPortCount             = 5000
	maxIdleVisitors              = 8

	// callDeadline is the promise: while a ready relay exists, a new call succeeds within it.
	callDeadline = 5 * time.Second
	// handoverDeadline allows for a third relay that has just lost contact.
	handoverDeadline = 20 * time.Second
	// pollInterval is that of keepalived.
	pollInterval = 2 * time.Second
)

var transports = []turn.Transport{turn.UDP, turn.TCP, turn.TLS}

// toggleDrain starts or cancels a drain, usually on a machine with the address.
func (sim *simulation) toggleDrain() {
	if m := pick(sim, slices.Concat(sim.listRunning(), sim.listHolders())); m != nil {
		sim.log("%s drains: %t", m.name, !m.server.IsDraining())
		m.server.SetDraining(!m.server.IsDraining())
	}
}

// findReady returns the only holder of the address and a standby that is ready for its calls. Both may be nil.
func (sim *simulation) findReady() (holder, standby *machine) {
	sim.settle()
	holders := sim.listHolders()
	if len(holders) != 1 || holders[0].rules != defaultRules {
		return nil, nil
	}
	for _, l := range sim.links {
		if i := slices.Index(l.ends[:], holders[0]); i >= 0 && l.conn != nil {
			if other := l.ends[1-i]; other.rules == defaultRules && !other.server.IsDraining() {
				standby = other
			}
		}
	}
	return holders[0], standby
}

// placeCall lets a browser allocate at each of its URLs. It hangs up over UDP, and leaves the other allocations idle.
func (sim *simulation) placeCall() {
	holder, standby := sim.findReady()
	if holder == nil || holder.server.IsDraining() && standby == nil {
		return
	}
	for _, transport := range transports {
		v := holder.startCall(transport)
		if transport == turn.UDP {
			v.hangUp()
			continue
		}
		if sim.idleVisitors = append(sim.idleVisitors, v); len(sim.idleVisitors) > maxIdleVisitors {
			sim.idleVisitors[0].hangUp()
			sim.idleVisitors = sim.idleVisitors[1:]
		}
	}
	sim.settle()
}

// handOver drains the holder while calls keep arriving, and moves the address as soon as the holder lets it go.
func (sim *simulation) handOver() {
	holder, standby := sim.findReady()
	if standby == nil {
		return
	}
	var calls []*visitor
	// poll lets the calls talk and the idle allocations send an ICE check, and then does as keepalived does.
	poll := func() (isHeld bool) {
		for _, v := range calls {
			v.send(formatSendIndication(0, []byte("\x80 is the first byte of RTP")))
		}
		for _, v := range sim.idleVisitors {
			v.send(formatSendIndication(0, stun.MustBuild(stun.BindingRequest).Raw))
		}
		holder.exchange()
		time.Sleep(pollInterval)
		sim.settle()
		for _, m := range sim.listRunning() {
			if err := m.replicator.CheckHold(serverAddress.Addr()); m == holder {
				isHeld = err == nil
			}
		}
		return isHeld
	}
	if sim.log("%s hands the address over", holder.name); !holder.server.IsDraining() && sim.isChosen(2) {
		old := holder.startCall(pick(sim, transports[1:]))
		calls = append(calls, old)
		holder.server.SetDraining(true)
		for range 3 {
			if !poll() {
				sim.t.Fatalf("%s gives up the address during a call over %s", holder.name, old.transport)
			}
			calls = append(calls, holder.startCall(pick(sim, transports)))
		}
		old.hangUp()
		calls = calls[1:]
		sim.seen["delayed handovers"]++
	}
	holder.server.SetDraining(true)
	for began := time.Now(); poll(); {
		if time.Since(began) > handoverDeadline {
			sim.t.Fatalf("%s keeps the address from %s: %+v", holder.name, standby.name, holder.replicator.ListHandovers())
		}
		if calls = append(calls, holder.startCall(pick(sim, transports))); len(calls) > 4 {
			calls[0].hangUp()
			calls = calls[1:]
		}
	}
	for _, v := range calls {
		v.hangUp()
	}
	if holder.countVisitors() > 0 {
		sim.seen["handovers with idle allocations"]++
	}
	sim.settle()
	holder.setAddress(false)
	holder.applyAddress()
	standby.setAddress(true)
	standby.applyAddress()
	if sim.check(); holder.server.HasAllocations() {
		sim.t.Fatalf("the drain of %s has left %+v", holder.name, holder.server.Allocations())
	}
	standby.startCall(pick(sim, transports)).hangUp()
	sim.settle()
}

func (m *machine) countVisitors() int {
	return len(slices.DeleteFunc(m.server.Allocations(), func(a turn.Allocation) bool { return a.User != visitorUser }))
}

// visitor is a client with one allocation.
type visitor struct {
	machine   *machine
	transport turn.Transport
	source    netip.AddrPort
	conn      net.Conn // nil over UDP
	responses chan []byte
	nonce     stun.Nonce
}

// startCall gets an allocation and a permission, and fails the test if that takes longer than callDeadline.
func (m *machine) startCall(transport turn.Transport) *visitor {
	sim := m.sim
	sim.visitorCount++
	port := firstPort + portCount + sim.visitorCount
	v := &visitor{machine: m, transport: transport, source: netip.AddrPortFrom(getClientAddress(clientCount), port)}
	if transport != turn.UDP {
		v.connect()
	}
	for began := time.Now(); ; sim.settle() {
		m.freePort = port
		isAllocated := v.request(stun.MethodAllocate, makeAttribute(stun.AttrRequestedTransport, 17<<24))
		if m.freePort = 0; isAllocated && v.request(stun.MethodCreatePermission, peerAttribute(0)) {
			break
		}
		if time.Sleep(time.Second / 2); time.Since(began) > callDeadline {
			sim.t.Fatalf("%s has refused a call over %s for %s, although a relay is ready", m.name, transport, callDeadline)
		}
	}
	if sim.log("%s accepts a call over %s", m.name, transport); m.server.IsDraining() {
		sim.seen["calls during a drain"]++
	}
	return v
}

func (v *visitor) connect() {
	near, far := net.Pipe()
	var accepted net.Conn = addressedConn{far, v.source}
	if v.conn = near; v.transport == turn.TLS {
		accepted = tls.Server(accepted, &tls.Config{Certificates: []tls.Certificate{getCertificate()}, SessionTicketsDisabled: true})
		v.conn = tls.Client(near, &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519}})
	}
	v.machine.streamListeners[v.transport].accepted <- accepted
	v.responses = make(chan []byte, 8)
	go func() { // ends with the connection, which the server closes at the latest when it stops
		defer near.Close()
		for header := make([]byte, 20); ; {
			if _, err := io.ReadFull(v.conn, header); err != nil {
				return
			}
			body := make([]byte, binary.BigEndian.Uint16(header[2:]))
			if _, err := io.ReadFull(v.conn, body); err != nil {
				return
			}
			v.responses <- slices.Concat(header, body)
		}
	}()
	synctest.Wait()
}

// send returns the response, if there is one.
func (v *visitor) send(message []byte) (response []byte) {
	if v.conn == nil {
		for _, d := range v.machine.exchange(datagram{v.source, serverAddress, message}) {
			if d.to == v.source {
				response = d.payload
			}
		}
		return response
	}
	if _, err := v.conn.Write(message); err != nil { // the relay has stopped, or has lost the address
		return nil
	}
	if synctest.Wait(); len(v.responses) > 0 {
		return <-v.responses
	}
	return nil
}

// request reports whether a request has succeeded.
func (v *visitor) request(method stun.Method, attributes ...stun.Setter) bool {
	for range 2 {
		response := &stun.Message{Raw: v.send(stun.MustBuild(slices.Concat([]stun.Setter{stun.TransactionID, stun.NewType(method, stun.ClassRequest)}, attributes,
			[]stun.Setter{stun.NewUsername(visitorUser), stun.NewRealm(realm), v.nonce, stun.NewLongTermIntegrity(visitorUser, realm, visitorPassword)})...).Raw)}
		if response.Decode() != nil {
			break
		} else if response.Type.Class == stun.ClassSuccessResponse {
			return true
		} else if v.nonce.GetFrom(response) != nil {
			break
		}
	}
	return false
}

func (v *visitor) hangUp() {
	if v.conn == nil {
		v.request(stun.MethodRefresh, makeAttribute(stun.AttrLifetime, 0))
		return
	}
	_ = v.conn.Close() // the relay may have closed it
	synctest.Wait()
}

var getCertificate = sync.OnceValue(func() tls.Certificate {
	key, template := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), &x509.Certificate{SerialNumber: big.NewInt(1)}
	return tls.Certificate{Certificate: [][]byte{must.GetOrPanic(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))}, PrivateKey: key}
})

// addressedConn is the server's end of a visitor's connection.
type addressedConn struct {
	net.Conn
	client netip.AddrPort
}

func (addressedConn) LocalAddr() net.Addr    { return net.TCPAddrFromAddrPort(serverAddress) }
func (c addressedConn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.client) }

// streamListener implements net.Listener.
type streamListener struct {
	accepted chan net.Conn
	closed   chan struct{}
}

func (l streamListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.accepted:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l streamListener) Close() error {
	close(l.closed)
	return nil
}

func (streamListener) Addr() net.Addr { return net.TCPAddrFromAddrPort(serverAddress) }

// openStreamListeners returns new listeners for TCP and TLS.
func (p *process) openStreamListeners() (all []turn.Listener) {
	p.streamListeners = map[turn.Transport]streamListener{}
	for _, transport := range transports[1:] {
		p.streamListeners[transport] = streamListener{make(chan net.Conn), make(chan struct{})}
		all = append(all, turn.Listener{Listener: p.streamListeners[transport], Transport: transport})
	}
	return all
}
