package relay

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// The lab's server has no socket, so whatever arrives has left the kernel engine without IPsec.
func TestIPsecPolicyIsNotBypassed(t *testing.T) { inKernel(t, testIPsecPolicyIsNotBypassed) }

func testIPsecPolicyIsNotBypassed(t *testing.T, l *lab) {
	const esp = " tmpl proto esp mode transport"
	for _, six := range []bool{false, true} {
		f := flow(six)
		client, peer := l.ends(t, f)
		up, down := channelData(content(100, 1)), content(100, 2)
		network := netip.PrefixFrom(f.Peer.Addr(), f.Peer.Addr().BitLen()-8).Masked()
		toPeer := fmt.Sprintf("src %s dst %s", f.Relayed.Addr(), network)
		awaitStranded := func(want int) {
			t.Helper()
			must.WaitFor(t, "the engine to follow the policy", func() bool { return l.engine.Stats().Stranded == want })
		}
		for _, policy := range []string{
			"add " + toPeer + " dir out" + esp,
			"add " + toPeer + " proto udp sport 50000 dport 4000 dir out action block",
			fmt.Sprintf("add src %s dst %s dir out", f.Server.Addr(), f.Client.Addr()) + esp,
			fmt.Sprintf("add src %s dst %s proto udp dport 3478 dir in", f.Client.Addr(), f.Server.Addr()) + esp,
			"setdefault out block",
		} {
			t.Log(policy)
			l.add(t, f)
			l.server.IP("xfrm policy " + policy) // during a call
			awaitStranded(1)
			l.engine.Remove(f)
			l.add(t, f) // a new call
			if entered := must.Get(l.engine.kernel.Keys())(t); len(entered) > 0 {
				t.Fatalf("the kernel relays %v", entered)
			}
			if name := NewStack(l.engine, new(Batch)).EngineOf(f); name != "batch" {
				t.Errorf("the flow is reported in the engine %s", name)
			}
			l.server.IP("xfrm policy flush")
			l.server.IP("xfrm policy setdefault out accept")
			awaitStranded(0)
			must.Get(carry(client, peer, up))(t)
			must.Get(carry(peer, client, down))(t)
		}

		// Policies for other traffic leave the flow in the kernel.
		for _, policy := range []string{
			toPeer + " proto tcp dir out" + esp,
			toPeer + " proto udp dport 4001 dir out" + esp,
			toPeer + " dir in" + esp,
			toPeer + " dir fwd" + esp,
			toPeer + " dir out if_id 7" + esp,
			toPeer + " dir out", // a bypass
		} {
			l.server.IP("xfrm policy add " + policy)
		}
		l.server.Do(func() { l.engine.Reconcile([]Flow{f}) })
		if s := l.engine.Stats(); s.Stranded != 0 {
			t.Fatalf("%+v", s)
		}
		must.Get(carry(client, peer, up))(t)
		l.server.IP("xfrm policy flush")
		l.engine.Remove(f)
	}
}
