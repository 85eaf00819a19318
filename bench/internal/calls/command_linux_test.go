package calls

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// TestCommand runs the benchmark through the binary. It asserts no speed.
// Rows A12 and N15. Of six noisy lines, only the two speakers' are encoded.
func TestCommand(t *testing.T) {
	suite.Require(t, suite.SIP)
	page := filepath.Join(t.TempDir(), "report.html")
	cmd := exec.CommandContext(t.Context(), lab.Binary(t), "bench", "sip", "-calls", "6", "-participants", "3", "-duration", "3s", "-json", "-report", page)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %s", err, &stderr)
	}
	var got struct {
		Calls     int      `json:"calls"`
		Encoders  float64  `json:"encoders"`
		Encrypted bool     `json:"encrypted"`
		CPU       float64  `json:"cpu_ratio_per_call"`
		Answer    float64  `json:"answer_seconds_p99"`
		Delay     float64  `json:"added_delay_seconds_p50"`
		Loss      *float64 `json:"loss_ratio"`
	}
	if err := json.Unmarshal(out, &got); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if got.Calls != 6 || !got.Encrypted || got.Encoders < 1 || got.Encoders > 3 || got.CPU <= 0 || got.Answer <= 0 || got.Delay <= 0 || got.Loss == nil || *got.Loss > 0.25 {
		t.Errorf("result: %s", out)
	}
	if html, err := os.ReadFile(page); err != nil || !strings.Contains(string(html), "Delay from the speaker to a telephone") {
		t.Errorf("the report has no chart of the delay: %v", err)
	}
}
