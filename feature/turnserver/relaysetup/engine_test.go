package relaysetup

import (
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/bpf/tc"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func simulateKernel(t *testing.T, clsact bool) {
	detect := tc.NeedsClsact
	tc.NeedsClsact = func() bool { return clsact }
	t.Cleanup(func() { tc.NeedsClsact = detect })
}

func TestOnlyANewConfigurationGetsClsact(t *testing.T) {
	simulateKernel(t, true)
	for name, p := range map[string]plan{"new": {isNew: true}, "imported": {}, "existing": {previous: []byte("[turn]\n")}} {
		p.file, p.CanStartEngine = must.Get(tomledit.Parse([]byte("[turn]\n")))(t), func(config.Config) bool { return true }
		must.Succeed(t, p.selectEngine(t.Context()))
		if engine := p.file.Get("turn.engine"); (engine != nil) != (name == "new") {
			t.Errorf("%s: the engine is %v", name, engine)
		}
	}
}

func TestImportWarnsOfFirewallBypass(t *testing.T) {
	for _, c := range []struct {
		engine       string
		clsact, want bool
	}{{"", false, true}, {"", true, false}, {"tcx", true, true}, {"batch", false, false}} {
		simulateKernel(t, c.clsact)
		var report strings.Builder
		p := plan{Config: Config{Stderr: &report, Set: map[string]string{"turn.engine": c.engine}}}
		if p.reportImportedEngine(); strings.Contains(report.String(), "will bypass") != c.want {
			t.Errorf("%+v: got %q", c, &report)
		}
	}
}
