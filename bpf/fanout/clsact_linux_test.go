package fanout

import (
	"bytes"
	"os/exec"
	"testing"

	"github.com/sotto-edge/sotto/bpf/tc"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestClsact(t *testing.T) {
	detect := tc.NeedsClsact
	tc.NeedsClsact = func() bool { return true }
	defer func() { tc.NeedsClsact = detect }()
	runForBothFamilies(t, func(t *testing.T, _ family, s *subscriber) {
		s.awaitOutcome(udp.InKernel, 1200, 1200, 300)
		if filters := must.Get(exec.Command("tc", "filter", "show", "dev", "lo", "egress").Output())(t); !bytes.Contains(filters, []byte("sotto-lease-")) {
			t.Errorf("the loopback device has the filters %q", filters)
		}
	})
}
