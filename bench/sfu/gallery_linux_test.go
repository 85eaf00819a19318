package sfu

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/bench/internal/target"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// runGallery runs two meetings of four through the binary.
func runGallery(t *testing.T, flags ...string) Result {
	t.Helper()
	code, out, errs := lab.Run(t, append(strings.Fields("bench sfu --scenario gallery --rooms 2 --publishers 4 --duration 3s --json"), flags...)...)
	var r Result
	if err := json.Unmarshal([]byte(out), &r); code != 0 || err != nil {
		t.Fatalf("exit status %d, %v: %s", code, err, errs)
	}
	if r.PacketsLost > 0 || r.ForwardedRatio < 0.5 || r.ServerCPUNSPerPacket <= 0 || r.BusiestThreadRatio <= 0 || r.FinalRSS <= 0 {
		t.Errorf("result: %s", out)
	}
	return r
}

// Rows N8 and N9.
func TestGallery(t *testing.T) {
	suite.Require(t, suite.Tools)
	suite.RequireTool(t, "postgres")
	suite.RequireKernel(t, "network namespaces", netns.Possible())
	if r := runGallery(t, "--veth", "--unprivileged"); r.KernelRatio != 0 || r.FrameCompletionP99 <= 0 {
		t.Errorf("unprivileged: %g of the packets on the kernel path, frame completion %g s", r.KernelRatio, r.FrameCompletionP99)
	}
	if r := runGallery(t, "--veth", "--protected"); r.KernelRatio <= 0 || r.StandbyCPURatio <= 0 {
		t.Errorf("protected: %g of the packets on the kernel path, standbys at %g cores", r.KernelRatio, r.StandbyCPURatio)
	}
}

// Rows N8 and N9.
func TestMediasoup(t *testing.T) {
	suite.Require(t, suite.Tools)
	script := filepath.Join(suite.RequireTool(t, "mediasoup"), "..", "..", "server.ts")
	t.Run("without a worker", func(t *testing.T) {
		t.Setenv("MEDIASOUP_WORKER_BIN", filepath.Join(t.TempDir(), "absent"))
		if code, _, errs := lab.Run(t, "bench", "sfu", "--target", "mediasoup", "--peer", script); code == 0 || !strings.Contains(errs, "set MEDIASOUP_WORKER_BIN") {
			t.Errorf("exit status %d: %s", code, errs)
		}
	})
	t.Run("gallery", func(t *testing.T) {
		if _, err := target.CheckMediasoup(t.Context(), script); err != nil {
			suite.Inapplicable(t, "only make compare installs a worker: "+err.Error())
		}
		if r := runGallery(t, "--target", "mediasoup", "--peer", script, "--workers", "2"); r.Workers != 2 || r.FrameCompletionP99 <= 0 {
			t.Errorf("%d workers, frame completion %g s", r.Workers, r.FrameCompletionP99)
		}
	})
}
