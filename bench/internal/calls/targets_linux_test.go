package calls

import (
	"bytes"
	"encoding/json"
	"os/exec"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func runBenchmark(t *testing.T, args ...string) (r result) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), lab.Binary(t), append([]string{"bench", "sip", "--json", "--duration=10s"}, args...)...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err == nil {
		err = json.Unmarshal(out, &r)
	}
	if err != nil {
		t.Fatalf("%v: %s", err, &stderr)
	}
	t.Logf("%s", out)
	return r
}

// At the target load, calls on noisy lines keep their audio. How many of them a core
// admits depends on the machine, so the benchmark compares that with the target.
func TestAdmittedNoisyCallsKeepTheirAudio(t *testing.T) {
	suite.Require(t, suite.Timing)
	r := runBenchmark(t, "--calls=400", "--rate=25")
	if r.Calls == 0 || r.Calls+r.Refused != 400 || r.FramesLost > 0 {
		t.Errorf("%d calls, %d refused, %d frames lost", r.Calls, r.Refused, r.FramesLost)
	}
}

// Driven past its capacity, the gateway refuses calls and the others keep their audio.
func TestCallsBeyondCapacityAreRefused(t *testing.T) {
	suite.Require(t, suite.Timing)
	r := runBenchmark(t, "--calls=600", "--participants=3", "--rate=25")
	if r.Refused == 0 || r.Calls+r.Refused != 600 || r.LossRatio > 0.001 {
		t.Errorf("%d calls, %d refused, loss %.4f", r.Calls, r.Refused, r.LossRatio)
	}
}
