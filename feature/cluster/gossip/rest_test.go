package gossip

import (
	"runtime/pprof"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/system/cadence"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// The rest depends on where memberlist makes its callbacks, which an upgrade could change.
func TestIdleClusterRestsAndStillGossips(t *testing.T) {
	a, b, c := startCluster(t, func(cfg *Config) { cfg.Load, cfg.IsLinked = nil, func(node.ID) bool { return true } })
	for ctx := must.Context(t); ; {
		var stacks strings.Builder
		must.Succeed(t, pprof.Lookup("goroutine").WriteTo(&stacks, 1))
		var rounds, probes bool
		for stack := range strings.SplitSeq(stacks.String(), "\n\n") {
			resting := strings.Contains(stack, "(*activity).rest")
			rounds = rounds || resting && strings.Contains(stack, "(*Memberlist).gossip")
			probes = probes || resting && strings.Contains(stack, "NotifyPingComplete")
			if resting && strings.Contains(stack, "sendMsg") {
				t.Fatalf("a message waits:\n%s", stack)
			}
		}
		if rounds && probes {
			break
		} else if !run.Sleep(ctx, 50*time.Millisecond) {
			t.Fatalf("rounds rest: %v; probes rest: %v", rounds, probes)
		}
	}
	b.SetDraining(true)
	c.kill()
	waitForView(t, "a=alive b=draining c=failed", a, b)
}

func TestDelayOfNextProbe(t *testing.T) {
	identity := must.GetOrPanic(pki.NewIdentity(must.GetOrPanic(pki.NewAuthority()), "a", pki.NewKey()))
	for name, tt := range map[string]struct {
		prepare func(m *Members, peer *node.Info)
		want    time.Duration
	}{
		"idle":              {func(*Members, *node.Info) {}, 5 * time.Second},
		"meeting elsewhere": {func(_ *Members, peer *node.Info) { peer.Load.Sessions = 1 }, 0},
		"no link":           {func(_ *Members, peer *node.Info) { peer.ID = "c" }, 0},
		"known failure":     {func(_ *Members, peer *node.Info) { peer.ID, peer.State = "c", node.Failed }, 5 * time.Second},
		"waiting request":   {func(m *Members, _ *node.Info) { m.KeepProbing() }, 0},
		"finished request":  {func(m *Members, _ *node.Info) { m.KeepProbing()() }, 5 * time.Second},
		"link lost before":  {func(m *Members, _ *node.Info) { m.ReportLostLink() }, 0},
		"link lost later":   {func(m *Members, _ *node.Info) { time.AfterFunc(time.Second/3, m.ReportLostLink) }, time.Second / 3},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := &Members{cfg: Config{Identity: identity, IsLinked: func(id node.ID) bool { return id == "b" }}}
			list := []node.Info{{ID: "a", State: node.Alive}, {ID: "b", State: node.Alive}}
			m.view.list.Store(&list)
			cadence.Await(t.Context(), tickInterval)
			tt.prepare(m, &list[1])
			start := time.Now()
			delegate{m: m, ctx: t.Context()}.NotifyPingComplete(nil, 0, nil)
			if got := time.Since(start); got != tt.want {
				t.Errorf("%s: %v, want %v", name, got, tt.want)
			}
		})
	}
}
