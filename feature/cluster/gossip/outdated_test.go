package gossip

import (
	"errors"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestOutdatedNodeIsRefusedUntilItIsUpgraded(t *testing.T) {
	const remedy = "node c runs version 1.2.0, which is too old for this cluster: upgrade it to 1.3.0 first"
	a, b, c := startCluster(t)
	c.kill()
	waitForView(t, "a=alive b=alive c=failed", a, b)
	old := openNode(t, c.dir, func(cfg *Config) { cfg.Self.Version = "1.2.0" }).start(t)
	must.WaitFor(t, "the refusal of a link", func() bool {
		_, err := old.cfg.Links.Dial(t.Context(), "a", "unknown")
		refusal, ok := errors.AsType[*link.Refusal](err)
		return ok && refusal.Reason == link.BadVersion && strings.Contains(refusal.Message, remedy)
	})
	waitForView(t, "a=alive b=alive c=failed", a, b)

	must.WaitFor(t, "the old node's address", func() bool {
		addr, _ := b.Resolve("c")
		return addr == old.Self().Link
	})
	b.kill()
	if err := openNode(t, b.dir).CheckPeers(t.Context()); err == nil || !strings.Contains(err.Error(), remedy) {
		t.Errorf("a start beside the old node: %v", err)
	}

	old.kill()
	upgraded := openNode(t, c.dir)
	must.Succeed(t, upgraded.CheckPeers(t.Context()))
	waitForView(t, "a=alive b=failed c=alive", a, upgraded.start(t))
	must.Succeed(t, a.CheckLink("c", "unknown"))
}

func TestOutdatedWitnessKeepsNoNodeFromStarting(t *testing.T) {
	a, b, c := startCluster(t)
	c.kill()
	waitForView(t, "a=alive b=alive c=failed", a, b)
	old := openNode(t, c.dir, func(cfg *Config) { cfg.Self.Version, cfg.Self.WitnessOnly = "1.2.0", true }).start(t)
	must.WaitFor(t, "the witness's address", func() bool {
		addr, _ := b.Resolve("c")
		return addr == old.Self().Link
	})
	b.kill()
	must.Succeed(t, openNode(t, b.dir).CheckPeers(t.Context()))
}
