package supervisor

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/health"
)

// A service with an EnableFile is invisible until the file exists. From then on it is a fault, after
// the grace period, for as long as it does not run.
func TestEnabledServiceBecomesFault(t *testing.T) {
	dir, now := t.TempDir(), time.Now()
	file := filepath.Join(dir, "enabled")
	set := NewSet(Config{DataDir: dir, Log: slog.New(slog.DiscardHandler), Descriptors: Descriptors{
		{Service: Service{Name: "off"}},
		{Service: Service{Name: "late"}, Configured: true, EnableFile: file, Remedy: "ask for consent"},
	}})
	if set.Demand("off") || set.Demand("late") || len(set.States()) > 0 || len(set.ListFaults(now)) > 0 {
		t.Fatalf("services that are turned off have states: %v", set.States())
	}
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if lines := set.StatusLines(nil); len(lines) != 1 || lines[0] != "late: not ready: not started" {
		t.Errorf("status: %q", lines)
	}
	if faults := set.ListFaults(now); len(faults) > 0 {
		t.Errorf("faults within the grace period: %v", faults)
	}
	faults := set.ListFaults(now.Add(health.StartupGrace))
	if len(faults) != 1 || faults[0].Kind != health.ServiceNotReady || faults[0].Subject != "late" || !strings.HasPrefix(faults[0].Remedy, "ask for consent; otherwise see") {
		t.Errorf("faults: %v", faults)
	}
}

func TestRequirementDelaysReadiness(t *testing.T) {
	down, unmet := errors.New("down"), errors.New("unmet")
	for _, c := range []struct{ probe, requirement, want error }{{down, unmet, down}, {nil, unmet, unmet}, {nil, nil, nil}} {
		set := NewSet(Config{Descriptors: Descriptors{{Service: Service{Name: "identity"}, Configured: true}}})
		set.Require("identity", func() error { return c.requirement })
		check := set.findMember("identity").addRequirement(func(context.Context) error { return c.probe })
		if err := check(t.Context()); !errors.Is(err, c.want) {
			t.Errorf("probe %v, requirement %v: got %v", c.probe, c.requirement, err)
		}
	}
}
