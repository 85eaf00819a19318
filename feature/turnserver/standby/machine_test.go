package standby_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing/synctest"

	"github.com/sotto-edge/sotto/feature/turnserver/standby"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/records"
)

// machine runs a real server, store and replicator on simulated sockets.
type machine struct {
	sim      *simulation
	name     string
	own      netip.Addr
	rules    rules
	*process        // nil while it is down
	image    []byte // the file while it is down

	// The model.
	memory    memory
	confirmed map[*allocation]bool // terminations
	marks     []mark               // since the file was last synced
	synced    *os.File             // open, so that its successor is another file
	served    map[*allocation]turn.Allocation

	mu         sync.Mutex
	hasAddress bool
	freePort   uint16 // the only one while a client allocates, so that the seed decides
	onBind     func() // interrupts a replay
}

// mark says what a relay knows from the first bytes of its file.
type mark struct {
	size   int
	memory memory
}

type process struct {
	path       string
	store      *records.Store
	server     *turn.Server
	replicator *standby.Replicator
	listener   *listener
	attached   io.Closer

	streamListeners map[turn.Transport]streamListener

	// Under the machine's lock.
	relayed map[netip.AddrPort]*relayedSocket
	flows   map[turn.Flow]bool
	sent    []datagram
}

type datagram struct {
	from, to netip.AddrPort
	payload  []byte
}

func (m *machine) start() {
	sim := m.sim
	p := &process{path: filepath.Join(must.Get(os.MkdirTemp(sim.dir, ""))(sim.t), "records"), relayed: map[netip.AddrPort]*relayedSocket{}, flows: map[turn.Flow]bool{}}
	must.Succeed(sim.t, os.WriteFile(p.path, m.image, 0o600))
	p.store = records.Open(records.Config{Path: p.path})
	cfg := turn.Config{
		Rules: m.rules.convert(), Relay4: m.own, FirstPort: firstPort, LastPort: firstPort + portCount + visitorPortCount, Records: p.store,
		ListenPeers: func(at netip.AddrPort) (net.PacketConn, error) { return m.bind(p, at) },
	}
	if sim.offloads {
		cfg.Offloader = engine{machine: m, process: p}
	}
	p.server = must.Get(turn.New(cfg))(sim.t)
	var peers []string
	for _, other := range sim.machines {
		if other != m {
			peers = append(peers, other.name)
		}
	}
	p.replicator = standby.New(standby.Config{
		Name: m.name, Store: p.store, ListPeers: func() []string { return peers }, Log: slog.New(slog.DiscardHandler),
		IsStopping: p.server.IsStopping,
		Describe:   func() standby.Profile { return m.describe(p) },
	})
	p.server.SetStandbyCheck(p.replicator.HasReadyStandby)
	m.process, m.served = p, nil
	for a := range m.memory {
		m.memory.edit(a, func(k *knowledge) { k.hasRefused = false })
	}
	m.applyAddress()
}

func (m *machine) describe(p *process) standby.Profile {
	loads, total := p.server.CountFloating()
	m.mu.Lock()
	defer m.mu.Unlock()
	address := standby.Address{Floating: floating, Held: m.hasAddress}
	address.AddLoad(loads[serverAddress.Addr()])
	return standby.Profile{Addresses: []standby.Address{address}, Rules: fmt.Sprint(m.rules), Allocations: total, Limit: m.rules.allocations, Draining: p.server.IsDraining()}
}

func (m *machine) setRules(r rules) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.rules = r
}

// applyAddress tells the server whether the machine has the floating address, and opens or closes its port there.
func (m *machine) applyAddress() {
	a, held := turn.Addresses{Relay4: m.own, Local: []netip.Addr{m.own}}, m.hasAddress
	if held {
		a.Local, a.Floating = append(a.Local, serverAddress.Addr()), []hostaddr.Floating{floating}
	}
	m.server.SetAddresses(a)
	switch {
	case held && m.listener == nil:
		m.listener = &listener{m, m.process, make(chan datagram, 1024), make(chan struct{})}
		m.attached = must.Get(m.server.Attach([]turn.Socket{m.listener}, m.openStreamListeners()))(m.sim.t)
	case !held && m.listener != nil:
		must.Succeed(m.sim.t, m.attached.Close())
		m.listener, m.served = nil, nil
		for a := range m.memory {
			m.memory.edit(a, func(k *knowledge) { k.hasRecord = k.hasRecord || k.hasRefused })
		}
	}
}

func (m *machine) setAddress(held bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hasAddress = held
}

// stop ends the process in order, and returns its file.
func (m *machine) stop() []byte {
	m.sim.disconnect(m)
	must.Succeed(m.sim.t, m.server.Close())
	m.store.Close()
	path := m.path
	m.process, m.served = nil, nil
	return must.Get(os.ReadFile(path))(m.sim.t)
}

// readFile returns the file. The store syncs only when it replaces the file, so a new one counts as synced.
func (m *machine) readFile() []byte {
	t := m.sim.t
	file := must.Get(os.Open(m.path))(t)
	content := must.Get(io.ReadAll(file))(t)
	if m.synced == nil || !os.SameFile(must.Get(file.Stat())(t), must.Get(m.synced.Stat())(t)) {
		m.marks = []mark{{len(content), m.marks[len(m.marks)-1].memory}}
	}
	_ = m.synced.Close()
	m.synced = file
	return content
}

// crash decides what the next process finds: the file as it is, or cut at any byte after its last sync.
func (m *machine) crash(losesPower bool) {
	m.sim.disconnect(m)
	m.image = m.readFile()
	if synced := m.marks[0].size; losesPower {
		m.image = m.image[:synced+m.sim.random.IntN(len(m.image)-synced+1)]
		m.setAddress(false)
	}
	last := len(m.marks) - 1
	for m.marks[last].size > len(m.image) {
		last--
	}
	saved := maps.Clone(m.marks[last].memory)
	for _, later := range append(m.marks[last+1:], mark{memory: m.memory}) { // it may have saved a refusal since
		for a, k := range later.memory {
			saved.edit(a, func(old *knowledge) {
				old.oldest, old.hasRecord = min(old.oldest, k.oldest), old.hasRecord && k.hasRecord
			})
		}
	}
	m.memory, m.marks = saved, []mark{{0, maps.Clone(saved)}}
}

func (m *machine) bind(p *process, at netip.AddrPort) (net.PacketConn, error) {
	m.mu.Lock()
	interrupt := m.onBind
	m.mu.Unlock()
	if interrupt != nil {
		interrupt()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case !m.hasAddress:
		return nil, syscall.EADDRNOTAVAIL
	case p.relayed[at] != nil || m.freePort != 0 && at.Port() != m.freePort:
		return nil, syscall.EADDRINUSE
	}
	p.relayed[at] = &relayedSocket{machine: m, process: p, at: at}
	return p.relayed[at], nil
}

func (m *machine) send(p *process, from, to netip.AddrPort, payload []byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	p.sent = append(p.sent, datagram{from, to, slices.Clone(payload)})
}

// exchange passes datagrams to the engine or else to their sockets, and returns all that the machine sends.
func (m *machine) exchange(in ...datagram) []datagram {
	m.mu.Lock()
	flows, sockets := maps.Clone(m.flows), maps.Clone(m.relayed)
	m.mu.Unlock()
next:
	for _, d := range in {
		for f := range flows {
			if number, payload, ok := parseChannelData(d.payload); ok && d.from == f.Client && d.to == f.Server && number == f.Channel {
				m.send(m.process, f.Relayed, f.Peer, payload)
				continue next
			} else if d.from == f.Peer && d.to == f.Relayed {
				m.send(m.process, f.Server, f.Client, formatChannelData(f.Channel, d.payload))
				continue next
			}
		}
		if socket := sockets[d.to]; socket != nil {
			socket.receive(d.from, d.payload)
		} else if d.to == serverAddress && m.listener != nil {
			m.listener.in <- d
		}
	}
	synctest.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	out := m.sent
	m.sent = nil
	return out
}

// listener implements turn.Socket.
type listener struct {
	machine *machine
	process *process
	in      chan datagram
	closed  chan struct{}
}

func (l *listener) Read(b []byte) (int, udp.Path, error) {
	select {
	case d := <-l.in:
		return copy(b, d.payload), udp.Path{Remote: d.from, Local: d.to.Addr()}, nil
	case <-l.closed:
		return 0, udp.Path{}, net.ErrClosed
	}
}

func (l *listener) Write(b []byte, to udp.Path) error {
	l.machine.send(l.process, serverAddress, to.Remote, b)
	return nil
}

func (*listener) LocalAddr() netip.AddrPort { return serverAddress }

func (l *listener) Close() error {
	close(l.closed)
	return nil
}

// relayedSocket implements relay.PushSocket, so the server does not read it.
type relayedSocket struct {
	net.PacketConn
	machine *machine
	process *process
	at      netip.AddrPort
	receive func(from netip.AddrPort, b []byte)
}

func (s *relayedSocket) SetHandler(receive func(netip.AddrPort, []byte)) { s.receive = receive }

func (s *relayedSocket) LocalAddr() net.Addr { return net.UDPAddrFromAddrPort(s.at) }

func (s *relayedSocket) WriteTo(b []byte, to net.Addr) (int, error) {
	s.machine.send(s.process, s.at, to.(*net.UDPAddr).AddrPort(), b)
	return len(b), nil
}

func (s *relayedSocket) Close() error {
	s.machine.mu.Lock()
	defer s.machine.mu.Unlock()
	delete(s.process.relayed, s.at)
	return nil
}

// engine relays its flows without asking the server, as the kernel does.
type engine struct {
	turn.NoOffloader
	machine *machine
	process *process
}

func (e engine) Add(f turn.Flow) error {
	e.machine.mu.Lock()
	defer e.machine.mu.Unlock()
	e.process.flows[f] = true
	return nil
}

func (e engine) Remove(f turn.Flow) {
	e.machine.mu.Lock()
	defer e.machine.mu.Unlock()
	delete(e.process.flows, f)
}

func (engine) Count(turn.Flow) (up, down turn.Counters, ok bool) { return up, down, true }

// link is the place of a connection between two machines.
type link struct {
	ends        [2]*machine
	partitioned bool
	conn        net.Conn // nil: none
}

func (l *link) String() string { return fmt.Sprint(l.ends[0].name, "-", l.ends[1].name) }

// connect reports whether it has made a new connection.
func (l *link) connect() bool {
	a, b := l.ends[0], l.ends[1]
	if l.conn != nil || l.partitioned || a.process == nil || b.process == nil {
		return false
	}
	near, far := net.Pipe()
	l.conn = near
	first, second := a.replicator, b.replicator
	go func() { _ = first.Exchange(context.Background(), b.name, near) }() // ends with the connection
	go func() { _ = second.Exchange(context.Background(), a.name, far) }()
	return true
}

func (l *link) disconnect() {
	if l.conn != nil {
		_ = l.conn.Close()
		l.conn = nil
	}
}
