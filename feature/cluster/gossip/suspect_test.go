package gossip

import (
	"net/netip"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestAnAddressHintIsAuthenticated(t *testing.T) {
	a, b, c := startCluster(t)
	for _, n := range []*testNode{a, b, c} {
		n.kill()
	}
	b = openNode(t, b.dir).start(t)
	a = openNode(t, a.dir, func(cfg *Config) {
		cfg.FindAddress = func(node.ID) netip.AddrPort { return b.Self().Link } // wrong for c
	}).start(t)
	waitForView(t, "a=alive b=alive c=failed", a, b)
	if addr, _ := a.Resolve("c"); addr != c.Self().Link {
		t.Errorf("c resolves to %s", addr)
	}
}

func TestASuspectThatAnswersHasNotFailed(t *testing.T) {
	a, b, _ := startCluster(t)
	changed, name := a.Changed(), b.view.selfProcess().memberlistName()
	a.view.markSuspect(name)
	// memberlist has not lost b, so it may never report b's return, which ends the verification.
	rejoin := time.AfterFunc(exchangeAttempts*tickInterval, func() { a.view.observe(b.view.selfProcess(), false) })
	defer rejoin.Stop()
	ctx := must.Context(t)
	for _, s := range a.view.takeSuspects() {
		a.agent.Load().verifyFailure(ctx, s)
	}
	must.Succeed(t, ctx.Err())
	select {
	case <-changed:
		t.Errorf("the view changed to %+v", a.List())
	default:
	}
}
