package turn

import (
	"bytes"
	"cmp"
	"context"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn/auth"
	"github.com/sotto-edge/sotto/turn/policy"
	"github.com/sotto-edge/sotto/turn/records"
)

var testRelay6 = netip.MustParseAddr("2001:db8::1")

// silentListener is a UDP port at which nothing arrives.
type silentListener struct {
	closed chan struct{}
	once   sync.Once
}

func (l *silentListener) Read([]byte) (int, udp.Path, error) {
	<-l.closed
	return 0, udp.Path{}, net.ErrClosed
}
func (*silentListener) Write([]byte, udp.Path) error { return nil }
func (*silentListener) LocalAddr() netip.AddrPort    { return testListener }
func (l *silentListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

// savingServer is a server with a store and without sockets.
type savingServer struct {
	*Server
	t     testing.TB
	store *records.Store
	path  string
}

// startSaving opens a file, or a new one for "". Unless it is a standby, the server has its addresses.
func startSaving(t testing.TB, path string, standby bool, edit func(*Config)) *savingServer {
	s := &savingServer{t: t, path: cmp.Or(path, filepath.Join(t.TempDir(), "records"))}
	s.store = records.Open(records.Config{Path: s.path})
	cfg := Config{
		Auth:   must.Get(auth.New(auth.Config{Realm: "example.org", Secrets: []auth.Secret{auth.NewSecret("north")}}))(t),
		Peers:  policy.NewPeers([]netip.Prefix{netip.MustParsePrefix("198.18.0.0/24")}, nil),
		Limits: Limits{UserAllocations: -1}, Records: s.store,
		Relay4: testListener.Addr(), Relay6: testRelay6, ListenPeers: func(at netip.AddrPort) (net.PacketConn, error) { return idleSocket{at: at}, nil },
	}
	if edit != nil {
		edit(&cfg)
	}
	s.Server = must.Get(New(cfg))(t)
	t.Cleanup(s.stop)
	s.setPresent(!standby)
	must.Get(s.Attach([]Socket{&silentListener{closed: make(chan struct{})}}, nil))(t)
	return s
}

func (s *savingServer) setPresent(present bool) {
	a := Addresses{Relay4: s.cfg.Relay4, Relay6: testRelay6, Local: []netip.Addr{}}
	if present {
		a.Local = []netip.Addr{testListener.Addr(), testRelay6}
	}
	s.SetAddresses(a)
}

func (s *savingServer) stop() {
	must.Succeed(s.t, s.Close())
	s.store.Close()
}

func (s *savingServer) restart(edit func(*Config)) *savingServer {
	s.stop()
	return startSaving(s.t, s.path, false, edit)
}

// findClient returns one of many clients; those of one network share an address.
func (s *savingServer) findClient(network, port int) source {
	client := netip.AddrPortFrom(netip.AddrFrom4([4]byte{198, 19, byte(network >> 8), byte(network)}), uint16(port))
	return source{fiveTuple: fiveTuple{client: client, server: testListener}, transport: UDP, path: udp.Path{Remote: client, Local: testListener.Addr()}, port: s.network.topology.Load().sockets[testListener]}
}

func (s *savingServer) expect(code int, from source, method stun.Method, lifetime time.Duration, r request) response {
	s.t.Helper()
	r.source, r.method, r.realm, r.user, r.credential = from, method, s.realms[0], "alice", auth.NewSecret("north").Fingerprint()
	if lifetime > 0 {
		r.expires = time.Now().Add(lifetime)
	}
	res := s.execute(&r)
	if res.code != code {
		s.t.Fatalf("method %#x: code %d, want %d", method, res.code, code)
	}
	return res
}

// sendSnapshot merges all records into another server's store.
func (s *savingServer) sendSnapshot(to *savingServer) {
	sub := s.store.Subscribe(nil)
	defer sub.Close()
	for b := (records.Batch{}); !b.EndsSnapshot; {
		b = must.Get(sub.Next(context.Background()))(s.t)
		to.store.Merge(b.Frames, b.Encoded, nil)
	}
}

func TestReplayKeepsDeadlines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSaving(t, "", false, nil)
		c := s.findClient(1, 1)
		s.expect(0, c, methodAllocate, maxLifetime, request{})
		s.expect(0, c, methodRefresh, 12*time.Minute, request{})
		s.expect(0, c, methodCreatePermission, permissionLifetime, request{peers: []netip.AddrPort{otherPeer}})
		s.expect(0, c, methodChannelBind, channelLifetime, request{channel: 0x4000, peers: []netip.AddrPort{testPeer}})
		start := time.Now()
		for _, step := range []struct {
			at                                 time.Duration
			allocations, permissions, channels int
		}{{4 * time.Minute, 1, 2, 1}, {5 * time.Minute, 1, 1, 1}, {9 * time.Minute, 1, 1, 1}, {10 * time.Minute, 1, 0, 0}, {12 * time.Minute, 0, 0, 0}, {13 * time.Minute, 0, 0, 0}} {
			time.Sleep(time.Until(start.Add(step.at - time.Second)))
			s = s.restart(nil)
			time.Sleep(time.Until(start.Add(step.at)))
			synctest.Wait()
			all := append(s.Allocations(), Allocation{})
			if len(all)-1 != step.allocations || len(all[0].Permissions) != step.permissions || len(all[0].Channels) != step.channels {
				t.Fatalf("after %v: %+v", step.at, all[:len(all)-1])
			}
		}
	})
}

func TestReplayOfMobileDualStackAllocation(t *testing.T) {
	s := startSaving(t, "", false, nil)
	allocate := request{tx: stun.TxID{7}, mobile: true, allocateOptions: allocateOptions{dualStack: true}}
	first := s.expect(0, s.findClient(1, 1), methodAllocate, defaultLifetime, allocate)
	s = s.restart(nil)
	if bytes.Contains(must.Get(os.ReadFile(s.path))(t), []byte(first.ticket)) {
		t.Error("the file has a mobility ticket")
	}
	if again := s.expect(0, s.findClient(1, 1), methodAllocate, defaultLifetime, allocate); again.relayed != first.relayed || !again.relayed[1].IsValid() {
		t.Errorf("a retransmission gets %v, want %v", again.relayed, first.relayed)
	}
	s.expect(codeAllocationMismatch, s.findClient(1, 1), methodAllocate, defaultLifetime, request{})

	s = s.restart(nil)
	s.expect(0, s.findClient(2, 2), methodRefresh, defaultLifetime, request{mobile: true, ticket: first.ticket})
	s = s.restart(nil) // between the announcement and the move
	s.relayChannelData([]byte{0x40, 0, 0, 0}, new(s.findClient(2, 2)))
	s = s.restart(nil)
	s.expect(codeAllocationMismatch, s.findClient(1, 1), methodRefresh, defaultLifetime, request{})
	res := s.expect(0, s.findClient(2, 2), methodRefresh, defaultLifetime, request{mobile: true})
	if n := len(s.Allocations()); n != 2 {
		t.Fatalf("%d relayed addresses, want 2", n)
	}

	secure := s.findClient(3, 3)
	secure.transport = DTLS
	s.expect(0, secure, methodRefresh, defaultLifetime, request{mobile: true, ticket: res.ticket})
	s.relayChannelData([]byte{0x40, 0, 0, 0}, &secure)
	standby := startSaving(t, "", false, nil)
	if s.sendSnapshot(standby); standby.HasAllocations() || s.restart(nil).HasAllocations() {
		t.Error("an allocation that has moved to DTLS returns")
	}
}

// A crowded network that came first has more than its share of what the others have left.
func TestReplayKeepsFairShares(t *testing.T) {
	limit := func(c *Config) { c.Limits.Allocations = 16 }
	s := startSaving(t, "", false, limit)
	for i := range 16 {
		s.expect(0, s.findClient(max(i, 7), 1+i), methodAllocate, defaultLifetime, request{})
	}
	if s = s.restart(limit); len(s.Allocations()) != 16 {
		t.Errorf("%d of 16 allocations were replayed", len(s.Allocations()))
	}
	s = s.restart(func(c *Config) { c.Limits.Allocations = 4 })
	if n, skipped := len(s.Allocations()), s.store.CountSkipped(records.Quota); n != 4 || skipped != 12 {
		t.Errorf("%d allocations and %d skipped under a quota of 4", n, skipped)
	}
	s = s.restart(func(c *Config) { c.FirstPort, c.LastPort = 2000, 3000 })
	if n, skipped := len(s.Allocations()), s.store.CountSkipped(records.Port); n != 0 || skipped != 4 {
		t.Errorf("%d allocations and %d skipped outside the port range", n, skipped)
	}
}

func TestAddressMovesBetweenServers(t *testing.T) {
	a, b := startSaving(t, "", false, nil), startSaving(t, "", true, nil)
	for port := range 3 {
		a.expect(0, a.findClient(1, 1+port), methodAllocate, defaultLifetime, request{})
	}
	all := a.Allocations()
	if a.sendSnapshot(b); b.HasAllocations() || !b.awaitsReplay(methodRefresh, new(b.findClient(1, 1))) {
		t.Fatal("a standby must hold the records, and not refuse their clients")
	}

	// Both have the address for a while, and cannot reach each other.
	b.SetDraining(true)
	b.setPresent(true)
	b.expect(0, b.findClient(1, 1), methodChannelBind, channelLifetime, request{channel: 0x4000, peers: []netip.AddrPort{testPeer}})
	b.expect(0, b.findClient(1, 2), methodRefresh, defaultLifetime, request{})
	b.expect(0, b.findClient(1, 3), methodRefresh, 0, request{})
	if a.End(all[1].ID) != nil {
		t.Fatal("the allocation is not found")
	}
	a.sendSnapshot(b)
	b.sendSnapshot(a)
	for _, s := range []*savingServer{a, b} {
		if left := s.Allocations(); len(left) != 1 || left[0].ID != all[0].ID || len(left[0].Channels) != 1 {
			t.Errorf("left: %+v", left)
		}
	}

	b.setPresent(false)
	if b.sendSnapshot(a); b.HasAllocations() || !a.HasAllocations() {
		t.Error("losing an address must drop its allocations, and not end them")
	}
	if first, retry := b.End(all[0].ID), b.End(all[0].ID); first != nil || retry != nil || b.Stats().Allocations.Ended != 1 {
		t.Error("a held record must end once, and its termination must accept a retry")
	}
	if b.sendSnapshot(a); a.HasAllocations() {
		t.Error("the termination has not arrived")
	}
}

func TestRecordOutlastsAddressThatLeavesDuringReplay(t *testing.T) {
	hasLeft := true
	a, b := startSaving(t, "", false, nil), startSaving(t, "", true, func(c *Config) {
		c.ListenPeers = func(at netip.AddrPort) (net.PacketConn, error) {
			if hasLeft {
				return nil, syscall.EADDRNOTAVAIL
			}
			return idleSocket{at: at}, nil
		}
	})
	a.expect(0, a.findClient(1, 1), methodAllocate, defaultLifetime, request{})
	a.sendSnapshot(b)
	if b.setPresent(true); b.HasAllocations() || len(b.store.ListHeld()) != 1 {
		t.Fatal("the record must stay in the store")
	}
	b.setPresent(false)
	hasLeft = false
	if b.setPresent(true); !b.HasAllocations() {
		t.Error("the allocation has not returned with its address")
	}
}

func TestRefusalEndsWithTheAddress(t *testing.T) {
	a, b := startSaving(t, "", false, nil), startSaving(t, "", false, func(c *Config) { c.Limits.UserAllocations = 1 })
	for port := range 2 {
		a.expect(0, a.findClient(1, 1+port), methodAllocate, defaultLifetime, request{})
	}
	if a.sendSnapshot(b); len(b.Allocations()) != 1 || len(b.store.ListHeld()) != 0 {
		t.Fatal("the quota must refuse one record")
	}
	if b.setPresent(false); len(b.store.ListHeld()) != 2 {
		t.Error("a standby must hold all records that the other relay serves")
	}
	if len(b.restart(nil).Allocations()) != 2 {
		t.Error("the refusal has returned from the file")
	}
}

func TestNewerClaimWins(t *testing.T) {
	for title, second := range map[string]struct{ port, relayPort int }{"5-tuple": {1, 50001}, "relayed port": {2, 50000}} {
		t.Run(title, func(t *testing.T) {
			start := func(port, relayPort int) *savingServer {
				s := startSaving(t, "", false, func(c *Config) { c.FirstPort, c.LastPort = uint16(relayPort), uint16(relayPort) })
				s.expect(0, s.findClient(1, port), methodAllocate, defaultLifetime, request{})
				return s
			}
			older, newer := start(1, 50000), start(second.port, second.relayPort)
			for _, order := range [][]*savingServer{{older, newer}, {newer, older}} {
				for _, standby := range []bool{true, false} {
					s := startSaving(t, "", standby, nil)
					order[0].sendSnapshot(s)
					order[1].sendSnapshot(s)
					s.setPresent(true)
					if left := s.Allocations(); len(left) != 1 || left[0].ID != newer.Allocations()[0].ID {
						t.Errorf("standby %t: left %+v", standby, left)
					}
				}
			}
		})
	}
}

// A node learns of the others only after its start, and a record may arrive before that of its peer.
func TestReplayKeepsChannelsToUnknownPeers(t *testing.T) {
	closed := func(c *Config) { c.Peers = policy.NewPeers(nil, nil) }
	s := startSaving(t, "", false, closed)
	nodes := []Node{{Media: []netip.AddrPort{testPeer}}}
	s.SetNodes(nodes)
	participant := s.findClient(1, 1)
	s.expect(0, participant, methodAllocate, defaultLifetime, request{mediaOnly: true, meeting: "m"})
	s.expect(0, participant, methodChannelBind, channelLifetime, request{mediaOnly: true, channel: 0x4000, peers: []netip.AddrPort{testPeer}})
	s = s.restart(closed)
	rel := s.table.get(participant.fiveTuple).rel
	isOpen := func() []bool {
		a, channel := rel.admitFromPeer(testPeer, 1)
		return []bool{a != nil && channel == 0x4000, rel.findRoute(testPeer).route != routeRefused}
	}
	if slices.Contains(isOpen(), true) {
		t.Error("a participant reaches an address that is no node's")
	}
	if s.SetNodes(nodes); slices.Contains(isOpen(), false) {
		t.Error("the channel to another node is lost")
	}
}

// BenchmarkSaving is BenchmarkExecute with a store.
func BenchmarkSaving(b *testing.B) {
	s := startSaving(b, "", false, nil)
	c, bind := s.findClient(1, 1), request{channel: 0x4000, peers: []netip.AddrPort{testPeer}}
	b.ReportAllocs()
	for b.Loop() {
		s.expect(0, c, methodAllocate, defaultLifetime, request{})
		s.expect(0, c, methodChannelBind, channelLifetime, bind)
		s.expect(0, c, methodRefresh, 0, request{})
	}
}

// BenchmarkRestart stops and starts a server that has 10 000 allocations with a channel, and no sockets.
func BenchmarkRestart(b *testing.B) {
	s := startSaving(b, "", false, nil)
	for i := range 10000 {
		s.expect(0, s.findClient(i, 1), methodAllocate, defaultLifetime, request{})
		s.expect(0, s.findClient(i, 1), methodChannelBind, channelLifetime, request{channel: 0x4000, peers: []netip.AddrPort{testPeer}})
	}
	for b.Loop() {
		s = s.restart(nil)
	}
}

// channelSet is an Offloader that only remembers its channels.
type channelSet struct {
	NoOffloader
	channels sync.Map
}

func (*channelSet) Count(Flow) (up, down Counters, ok bool) {
	return Counters{Packets: 1, Bytes: 100}, Counters{}, true
}
func (o *channelSet) Remove(f Flow) { o.channels.Delete(f.Channel) }
func (o *channelSet) Add(f Flow) error {
	o.channels.Store(f.Channel, true)
	return nil
}

func TestStopLeavesLastingFlowsToTheOffloader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const lasting, expiring = 0x4000, 0x4001
		offloader := new(channelSet)
		s := startSaving(t, "", false, func(c *Config) { c.Offloader = offloader })
		client, peer := s.findClient(1, 1000), netip.MustParseAddr("198.18.0.9")
		s.expect(0, client, methodAllocate, time.Hour, request{})
		s.expect(0, client, methodChannelBind, channelLifetime, request{channel: lasting, peers: []netip.AddrPort{netip.AddrPortFrom(peer, 1)}})
		s.expect(0, client, methodChannelBind, longestShutdown/2, request{channel: expiring, peers: []netip.AddrPort{netip.AddrPortFrom(peer, 2)}})
		synctest.Wait()
		next := s.restart(nil)
		for channel, want := range map[uint16]bool{lasting: true, expiring: false} {
			if _, has := offloader.channels.Load(channel); has != want {
				t.Errorf("the offloader has channel %#x: %t", channel, has)
			}
		}
		if all := next.Allocations(); len(all) != 1 || all[0].Up.Bytes != 200 {
			t.Errorf("restored %+v, want the usage of both flows", all)
		}
	})
}
