package turntest

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/pion/stun/v4"
)

func TestRefusalsAreLogged(t *testing.T) {
	l := newTopology(t)
	l.startRelay(relayConfig + "users = ['bob:another']\ndeny_peers = ['198.19.7.0/24']\nuser_allocations = 1\nfirst_port = 50000\nlast_port = 50000\n")
	expectLine := func(reason, rest string) {
		t.Helper()
		l.waitForLog(`msg="TURN request refused" for=turn reason="` + reason + `[^"]*" client=198.18.1.2:\d+ over=udp realm=sotto user=` + rest + "\n")
	}
	for username, line := range map[string][2]string{
		"bob":   {"wrong password", "bob"},
		"1:ann": {"expired credentials", "1:ann"},
		"eve\nmsg=forged" + strings.Repeat("x", 400): {"unknown user", `"eve\\nmsg=forgedx{82}\.\.\."`},
	} {
		c := l.dial("udp", server, "")
		c.Username = username
		for range 20 {
			c.Expect(401, stun.MethodAllocate, UDP)
		}
		expectLine(line[0], line[1])
	}
	c := l.dial("udp", server, "ann").Allocate(UDP)
	c.Expect(403, stun.MethodCreatePermission, peerAt(5000))
	expectLine("peer is private", "ann peer="+peerIP)
	c.Expect(403, stun.MethodChannelBind, Channel(0x4000), Peer(netip.MustParseAddrPort("198.19.7.7:5000")))
	expectLine("peer is in deny_peers", "ann peer=198.19.7.7:5000")
	l.dial("udp", server, "ann").Expect(486, stun.MethodAllocate, UDP)
	expectLine("user has reached user_allocations; raise it if clients share a user name", "ann")
	l.dial("udp", server, "cy").Expect(508, stun.MethodAllocate, UDP)
	expectLine("no relay port", "cy")
	if n := strings.Count(l.log(), "TURN request refused"); n > 25 {
		t.Errorf("%d lines for 64 refusals:\n%s", n, l.log())
	}
}

// An office behind one address makes 100 allocations without a retransmission.
func TestAllocationBurstFromOneAddress(t *testing.T) {
	l := newTopology(t)
	l.startRelay(relayConfig)
	for i := range 100 {
		l.dial("udp", server, fmt.Sprint("user", i)).Allocate(UDP)
	}
}
