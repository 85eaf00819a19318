package spaces

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/bench/internal/terminal"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Row A12.
func TestRun(t *testing.T) {
	suite.Require(t, suite.Messaging)
	c := Command{
		Duration: 200 * time.Millisecond, Clients: 4, Rate: 20, Messages: 60, Spaces: 3, Queries: 5,
		Flags: runner.Flags{JSON: true, Report: filepath.Join(t.TempDir(), "report.html"), Server: lab.Binary(t)},
	}
	var out bytes.Buffer
	if err := c.Run(terminal.Terminal{Out: &out, Err: io.Discard}); err != nil || c.Validate() != nil {
		t.Fatal(err, c.Validate())
	}
	var fields map[string]any
	if err := json.Unmarshal(out.Bytes(), &fields); err != nil || fields["deliveries"] != 16.0 {
		t.Fatalf("want 4 messages at each of 4 clients: %s", &out)
	}
	for _, name := range []string{"messages_per_second", "delivery_seconds_p99", "search_seconds_p99", "open_ratio_long_history"} {
		if value, _ := fields[name].(float64); value <= 0 {
			t.Errorf("%s = %v", name, fields[name])
		}
	}
	if page, err := os.ReadFile(c.Report); err != nil || bytes.Count(page, []byte("<svg")) < 2 {
		t.Errorf("the report lacks its charts: %v", err)
	}
}
