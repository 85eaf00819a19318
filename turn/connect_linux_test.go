package turn_test

import (
	"bytes"
	"fmt"
	"net"
	"net/netip"
	"os"
	"testing"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netlab"
)

func dialTCP(t *testing.T, to netip.AddrPort) *client {
	t.Helper()
	conn, err := net.Dial("tcp", to.String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return &client{t: t, conn: conn, name: name, key: stun.NewLongTermIntegrity(name, realm, password)}
}

// A Connect on any kind of UDP allocation is refused without a dial.
func TestConnectNeedsTCPAllocation(t *testing.T) {
	s, to := serve(t, nil), peer(netlab.Blackhole(t))
	for title, setters := range map[string][]stun.Setter{"plain": nil, "dual-stack": {bothFamilies}, "mobile": {attr(attrMobilityTicket)}} {
		for over, c := range map[string]*client{"UDP": dial(t, s.udp, name), "TCP": dialTCP(t, s.tcp)} {
			c.allocate(setters...)
			if _, code := c.ask(stun.MethodConnect, to); code != 400 {
				t.Errorf("%s allocation over %s: got %d, want 400", title, over, code)
			}
		}
	}
	if got := s.Stats().Requests.ConnectsRefused; got != 6 {
		t.Errorf("counted %d refusals, want 6", got)
	}
}

// A Connect to a silent peer delays only its own control connection, and ends with its allocation.
func TestPendingConnectBlocksNoListener(t *testing.T) {
	silent := netlab.Blackhole(t)
	s, to := serve(t, nil), peer(silent)
	pending := dialTCP(t, s.tcp)
	if _, code := pending.ask(stun.MethodAllocate, wantTCP); code != 0 {
		t.Fatalf("allocate: %d", code)
	}
	id := s.Allocations()[0].ID
	request := build(t, stun.MethodConnect, to, stun.NewUsername(name), pending.realm, pending.nonce, pending.key)
	answered := make(chan *stun.Message, 1)
	go func() { answered <- pending.raw(request, patience/2) }() // shorter than the dial timeout
	must.WaitFor(t, "dialing the peer", func() bool {
		sockets, err := os.ReadFile("/proc/net/tcp")
		return err == nil && bytes.Contains(sockets, fmt.Appendf(nil, ":%04X 02 ", silent.Port())) // remote port, SYN_SENT
	})

	dial(t, s.udp, name).allocate()
	dialTCP(t, s.tcp).allocate()
	dialTCP(t, s.tcp).allocate(attr(attrMobilityTicket))
	if len(answered) > 0 {
		t.Fatal("the Connect ended before the other clients were served")
	}
	_ = s.End(id)
	if answer := <-answered; answer == nil || codeOf(answer) != 447 {
		t.Errorf("after the allocation ended: got %v, want 447", answer)
	}
}
