package relay

import (
	"errors"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/bpf"
	"github.com/sotto-edge/sotto/bpf/tc"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestClsactRelaysAndFilters(t *testing.T) {
	detect := tc.NeedsClsact
	tc.NeedsClsact = func() bool { return true }
	defer func() { tc.NeedsClsact = detect }()
	l, f := newLab(t, NewTCX), flow(false)
	l.add(t, f)
	var g *Guard
	var err error
	l.server.Do(func() {
		if g, err = NewGuard(bpf.GuardConfig{Ports: 1, Sessions: 1, Sources: 8, Rate: 100, Burst: 100}); err == nil {
			err = g.Watch([]netip.AddrPort{f.Server}, 0)
		}
	})
	must.Succeed(t, err)
	defer g.Close()

	client, peer := l.ends(t, f)
	must.Get(client.Write(channelData([]byte("lost"))))(t)
	must.WaitFor(t, "the filter to drop the packet", func() bool { return must.Get(g.Verdicts())(t)["stray"] == 1 })
	must.Succeed(t, g.Admit(f.Client, f.Server))
	if got := must.Get(carry(client, peer, channelData([]byte("kept"))))(t); string(got) != "kept" {
		t.Errorf("the peer received %q", got)
	}
	if !detect() && len(attached(t, l.server, "s0")) > 0 {
		t.Error("a program is attached through tcx")
	}
}

func TestXDPIsRetriedOnlyAtAnotherMTU(t *testing.T) {
	l := newLab(t, NewXDP)
	attach := func() (err error) {
		l.server.Do(func() {
			l.engine.Reconcile(nil)
			err = l.engine.Attach(must.GetOrPanic(net.InterfaceByName("s0")).Index)
		})
		return err
	}
	l.server.IP("link set s0 mtu 9001")
	l.client.IP("link set c0 mtu 9001") // veth checks its peer's
	if err := attach(); !errors.Is(err, ErrDriver) || !strings.Contains(err.Error(), "MTU of 9001") {
		t.Fatalf("got %v", err)
	}
	l.client.IP("link set c0 mtu 1500")
	if attach() == nil {
		t.Error("the driver was asked again at the same MTU")
	}
	l.server.IP("link set s0 mtu 1500")
	must.Succeed(t, attach())
}
