package faults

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

// TestCommand runs the benchmark through the binary. It asserts what is counted, not how long it took.
// Rows A12 and N8.
func TestCommand(t *testing.T) {
	suite.Require(t, suite.Cluster)
	page := filepath.Join(t.TempDir(), "report.html")
	cmd := exec.CommandContext(t.Context(), lab.Binary(t), "bench", "failover", "-sessions", "2", "-participants", "2", "-rounds", "2", "-json", "-report", page)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %s", err, &stderr)
	}
	var got struct {
		Gap            float64 `json:"gap_seconds_p99"`
		ReconnectGap   float64 `json:"reconnect_gap_seconds_p99"`
		Renegotiations *int    `json:"renegotiations"`
		Rejoins        int     `json:"rejoins"`
	}
	if err := json.Unmarshal(out, &got); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	const audioInterval = 0.02
	if got.Gap < audioInterval || got.ReconnectGap < audioInterval || got.Renegotiations == nil || *got.Renegotiations != 0 || got.Rejoins != 0 {
		t.Errorf("result: %s", out)
	}
	if html, err := os.ReadFile(page); err != nil || !strings.Contains(string(html), "ms after the fault") {
		t.Errorf("the report has no timeline: %v", err)
	}
}

// Clients that discard their media do not count as gaps, and must have it again in the end.
func TestSampledClients(t *testing.T) {
	suite.Require(t, suite.Cluster)
	out, err := exec.CommandContext(t.Context(), lab.Binary(t), "bench", "failover", "--light", "--sample", "2",
		"--sessions", "4", "--rounds", "1", "--no-baseline", "--json").Output()
	var got result
	if err != nil || json.Unmarshal(out, &got) != nil || got.Sample != 2 || got.Rejoins != 0 || got.GapMax == 0 || got.GapP50 != got.GapMax {
		t.Errorf("want the gap of one client: %v: %s", err, out)
	}
}
