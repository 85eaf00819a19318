package turn

import (
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn/auth"
	"github.com/sotto-edge/sotto/turn/policy"
)

var (
	testListener = netip.MustParseAddrPort("198.18.0.1:3478")
	testPeer     = netip.MustParseAddrPort("198.18.0.2:5000")
	otherPeer    = netip.MustParseAddrPort("198.18.0.3:5000")
)

// idleSocket is a relayed socket at which nothing arrives.
type idleSocket struct {
	net.PacketConn
	at netip.AddrPort
}

func (idleSocket) SetHandler(func(netip.AddrPort, []byte)) {}
func (s idleSocket) LocalAddr() net.Addr                   { return net.UDPAddrFromAddrPort(s.at) }
func (idleSocket) Close() error                            { return nil }

// startWithoutSockets returns a server, and a function that executes a request of one client.
func startWithoutSockets(t testing.TB) (*Server, func(method stun.Method, lifetime time.Duration, r request) response) {
	s := must.Get(New(Config{
		Auth:   must.Get(auth.New(auth.Config{Realm: "example.org", Secrets: []auth.Secret{auth.NewSecret("north")}}))(t),
		Peers:  policy.NewPeers([]netip.Prefix{netip.MustParsePrefix("198.18.0.0/24")}, nil),
		Relay4: testListener.Addr(), ListenPeers: func(at netip.AddrPort) (net.PacketConn, error) { return idleSocket{at: at}, nil },
	}))(t)
	t.Cleanup(func() { must.Succeed(t, s.Close()) })
	client := netip.MustParseAddrPort("198.18.1.1:4000")
	from := source{fiveTuple: fiveTuple{client: client, server: testListener}, transport: UDP, path: udp.Path{Remote: client}, port: new(udpListener)}
	return s, func(method stun.Method, lifetime time.Duration, r request) response {
		r.source, r.method, r.realm, r.user = from, method, s.realms[0], "alice"
		if lifetime > 0 {
			r.expires = time.Now().Add(lifetime)
		}
		return s.execute(&r)
	}
}

// A request can ask for any lifetime, although pion/turn's timers are fixed.
func TestTableDecidesExpiry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, execute := startWithoutSockets(t)
		expect := func(want int, res response) {
			t.Helper()
			if res.code != want {
				t.Fatalf("code %d, want %d", res.code, want)
			}
		}
		expectAfter := func(wait time.Duration, permissions, channels int) {
			t.Helper()
			time.Sleep(wait)
			synctest.Wait()
			if all := s.Allocations(); len(all) != 1 || len(all[0].Permissions) != permissions || len(all[0].Channels) != channels {
				t.Fatalf("%+v, want %d permissions and %d channels", all, permissions, channels)
			}
		}
		toPeer := request{channel: 0x4000, peers: []netip.AddrPort{testPeer}}
		toOther := request{channel: 0x4000, peers: []netip.AddrPort{otherPeer}}
		expect(0, execute(methodAllocate, time.Minute, request{}))
		expect(0, execute(methodChannelBind, 30*time.Second, toPeer))
		expect(0, execute(methodCreatePermission, 10*time.Second, request{peers: []netip.AddrPort{testPeer, otherPeer}}))
		expect(codeBadRequest, execute(methodChannelBind, channelLifetime, toOther))
		expectAfter(10*time.Second-1, 2, 1)
		expectAfter(1, 1, 1) // the channel keeps its permission
		expectAfter(20*time.Second, 0, 0)

		expect(0, execute(methodChannelBind, channelLifetime, toOther))
		for range 3 { // longer than pion/turn accepts a nonce, and than it keeps an allocation
			expect(0, execute(methodRefresh, maxLifetime, request{}))
			expectAfter(maxLifetime-1, 0, 0)
		}
		time.Sleep(time.Nanosecond)
		if synctest.Wait(); s.HasAllocations() {
			t.Fatal("the allocation outlives its lifetime")
		}
		expect(codeAllocationMismatch, execute(methodRefresh, maxLifetime, request{}))
		expect(0, execute(methodAllocate, time.Minute, request{}))
	})
}

// BenchmarkExecute measures the table and pion/turn, without sockets and authentication.
func BenchmarkExecute(b *testing.B) {
	_, execute := startWithoutSockets(b)
	bind := request{channel: 0x4000, peers: []netip.AddrPort{testPeer}}
	b.ReportAllocs()
	for b.Loop() {
		if execute(methodAllocate, defaultLifetime, request{}).code != 0 || execute(methodChannelBind, channelLifetime, bind).code != 0 ||
			execute(methodRefresh, 0, request{}).code != 0 {
			b.Fatal("a request failed")
		}
	}
}
