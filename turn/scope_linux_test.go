package turn_test

import (
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/auth"
	"github.com/sotto-edge/sotto/turn/policy"
	"github.com/sotto-edge/sotto/turn/relay"
)

func newMeetingAuthority(t *testing.T) *auth.Authority {
	return authorityOf(t, auth.Config{
		Realm: realm, MediaSecret: auth.NewSecret(rest), Users: []auth.User{{Name: name, Password: auth.NewSecret(password)}},
	})
}

// useMeetingCredentials gives a client the credentials of a participant with the static user's name.
func (c *client) useMeetingCredentials() *client {
	issued := must.Get(newMeetingAuthority(c.t.(*testing.T)).IssueMediaOnly(name, time.Now().Add(time.Hour)))(c.t)
	c.name, c.key = issued.Username, stun.NewLongTermIntegrity(issued.Username, realm, issued.Password)
	return c
}

func (c *client) expectCode(want int, method stun.Method, setters ...stun.Setter) {
	c.t.Helper()
	if _, code := c.ask(method, setters...); code != want {
		c.t.Fatalf("%s %v: code %d, want %d", method, setters, code, want)
	}
}

func countRefused(s *service, relayed netip.AddrPort) uint64 {
	for _, a := range s.Allocations() {
		if a.Relayed == relayed {
			return a.RefusedByPolicy
		}
	}
	return 0
}

// The peer policy opens both peers, but only one is the media port of a node, and only for a while.
func TestMeetingCredentialsReachOnlyMediaPorts(t *testing.T) {
	for engine, newWorld := range map[string]func(*testing.T) world{
		"tcx": inKernel(relay.NewTCX).world, "xdp": inKernel(relay.NewXDP).world, "batch": batchWorld,
		"server": func(*testing.T) world { return loopbackWorld() },
	} {
		for family, title := range []string{"IPv4", "IPv6"} {
			t.Run(engine+"/"+title, func(t *testing.T) {
				w := newWorld(t)
				s, listen := w.serve(t, netip.AddrPortFrom(netip.MustParseAddr(w.near[family]), 0), func(c *turn.Config) { c.Auth = newMeetingAuthority(t) })
				var c *client
				w.clients(func() { c = dial(t, listen, name).useMeetingCredentials() })
				relayed := c.allocate(attr(stun.AttrRequestedAddressFamily, byte(family+1), 0, 0, 0))
				var media netip.AddrPort
				var database *net.UDPConn
				w.peers(func() {
					media = echo(t, netip.MustParseAddr(w.far[family]))
					database = must.Get(net.ListenUDP("udp", &net.UDPAddr{IP: net.ParseIP(w.far[family])}))(t)
				})
				defer database.Close()
				other := database.LocalAddr().(*net.UDPAddr).AddrPort()
				awaitRefused := func(n uint64) {
					t.Helper()
					must.WaitFor(t, "refused datagrams", func() bool { return countRefused(s, relayed) == n })
				}

				c.expectCode(403, stun.MethodCreatePermission, peer(media))
				s.SetNodes([]turn.Node{{Media: []netip.AddrPort{media}}})
				c.expectCode(0, stun.MethodChannelBind, channelNumber(0x4000), peer(media))
				must.WaitFor(t, "the engine", func() bool { return s.Allocations()[0].Channels[0].Engine == engine })
				c.bounce(0x4000, media)

				c.expectCode(0, stun.MethodCreatePermission, peer(other))
				c.expectCode(403, stun.MethodChannelBind, channelNumber(0x4001), peer(other))
				for _, size := range []int{8, 3000} { // the larger one bypasses pion/turn
					c.indicate(other, make([]byte, size))
					must.Get(database.WriteToUDPAddrPort(make([]byte, size), relayed))(t)
				}
				awaitRefused(4)
				c.bounce(0x4000, media)

				s.SetNodes(nil)
				must.WaitFor(t, "the channel to leave the engine", func() bool { return !s.Allocations()[0].Channels[0].Offloaded })
				must.Get(c.conn.Write([]byte{0x40, 0, 0, 4, 1, 2, 3, 4}))(t)
				awaitRefused(5)
			})
		}
	}
}

func TestMeetingCredentialsReachNoAllocation(t *testing.T) {
	s := serve(t, func(c *turn.Config) { c.Auth = newMeetingAuthority(t) })
	s.SetNodes([]turn.Node{{
		Media: []netip.AddrPort{echo(t, loopback4)}, Addresses: []netip.Addr{loopback4}, FirstPort: 1000, LastPort: 1001, SharesNAT: true,
		Send: func(_, to netip.AddrPort, _ []byte) bool { t.Errorf("a datagram for %s", to); return true },
	}})
	guest, user := dial(t, s.udp, name).useMeetingCredentials(), dial(t, s.udp, name)
	guestAt, userAt := guest.allocate(), user.allocate()
	guest.expectCode(0, stun.MethodCreatePermission, peer(userAt))
	user.expectCode(0, stun.MethodCreatePermission, peer(guestAt))
	for _, to := range []netip.AddrPort{userAt, netip.AddrPortFrom(loopback4, 1000)} {
		guest.expectCode(403, stun.MethodChannelBind, channelNumber(0x4000), peer(to))
		guest.indicate(to, []byte("out"))
	}
	user.indicate(guestAt, []byte("in"))
	must.WaitFor(t, "refused datagrams", func() bool { return countRefused(s, guestAt) == 3 })

	dialTCP(t, s.tcp).useMeetingCredentials().expectCode(442, stun.MethodAllocate, wantTCP)
	dialTCP(t, s.tcp).expectCode(0, stun.MethodAllocate, wantTCP)
	user.useMeetingCredentials().expectCode(441, stun.MethodRefresh)
}

// Behind a NAT, allow_peers makes a port of the public address lead to this machine. For a participant
// it still leads to the node whose media port it is.
func TestMeetingCredentialsAreNotTranslated(t *testing.T) {
	public := netip.MustParseAddr("127.0.0.2")
	media := echo(t, public)
	s := serve(t, func(c *turn.Config) {
		c.Auth, c.Public4, c.Peers = newMeetingAuthority(t), public, policy.NewPeers(nil, nil)
		c.Peers.AllowPorts(public, media.Port(), media.Port())
	})
	s.SetNodes([]turn.Node{{Media: []netip.AddrPort{media}}})
	c := dial(t, s.udp, name).useMeetingCredentials()
	c.allocate()
	c.expectCode(0, stun.MethodChannelBind, channelNumber(0x4000), peer(media))
	c.bounce(0x4000, media)
}
