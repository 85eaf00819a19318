package e2ee

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/terminal"
	"github.com/sotto-edge/sotto/test/lab"
)

func TestRun(t *testing.T) {
	if testing.Short() {
		t.Skip("it builds the program")
	}
	c := Command{
		Duration: 100 * time.Millisecond, Participants: 2, Members: 3, Rounds: 2,
		JSON: true, Report: filepath.Join(t.TempDir(), "report.html"), Server: lab.Binary(t),
	}
	if err := c.Validate(); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	if err := c.Run(terminal.Terminal{Out: &out, Err: io.Discard}); err != nil {
		t.Fatal(err)
	}
	var fields map[string]any
	var r result
	if json.Unmarshal(out.Bytes(), &fields) != nil || json.Unmarshal(out.Bytes(), &r) != nil {
		t.Fatalf("invalid JSON: %s", &out)
	}
	for _, name := range []string{"overhead_bytes_per_frame", "server_cpu_ratio", "join_seconds_p50", "rekey_seconds_p99", "rekey_frames_received"} {
		if value, _ := fields[name].(float64); value <= 0 {
			t.Errorf("%s = %v", name, fields[name])
		}
	}
	const tagSize = 16
	for codec := range frameHeaders {
		if r.OverheadByCodec[codec] <= tagSize {
			t.Errorf("overhead of %s = %d", codec, r.OverheadByCodec[codec])
		}
	}
	if r.Overhead > targetOverhead || r.FramesUndecryptable != 0 || r.Alarms != 0 || len(r.Joins) != c.Rounds || len(r.Rekeys) != c.Rounds {
		t.Errorf("result: %s", &out)
	}
	if text := r.Text(); !strings.Contains(text, "rekey, p99") {
		t.Errorf("table:\n%s", text)
	}
	if page, err := os.ReadFile(c.Report); err != nil || bytes.Count(page, []byte("<svg")) != 3 || bytes.Contains(page, []byte("NaN")) {
		t.Errorf("page of %d bytes, %v", len(page), err)
	}
	t.Log(r.Text())
}

func TestValidate(t *testing.T) {
	for flag, c := range map[string]Command{
		"-duration":     {Participants: 2, Members: 2, Rounds: 1},
		"-participants": {Duration: time.Second, Participants: 1, Members: 2, Rounds: 1},
		"-members":      {Duration: time.Second, Participants: 2, Members: maxMembers + 1, Rounds: 1},
		"-rounds":       {Duration: time.Second, Participants: 2, Members: 2},
	} {
		if err := c.Validate(); err == nil || !strings.Contains(err.Error(), flag) {
			t.Errorf("invalid %s: %v", flag, err)
		}
	}
}
