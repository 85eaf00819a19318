package kms

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/terminal"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// TestRun measures both engines for a moment: every request was answered, and the figures are there (A12).
func TestRun(t *testing.T) {
	suite.SkipIfShort(t)
	if runtime.GOOS != "linux" {
		suite.Missing(t, "/proc", "run the tests on Linux")
	}
	storetest.Need(t)
	postgres, err := storetest.StartServer()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = postgres.Close() }()
	c := Command{Clients: 4, Duration: 300 * time.Millisecond, Suite: "p256", JSON: true, Postgres: postgres.DSN("postgres"), Server: lab.Binary(t), Report: filepath.Join(t.TempDir(), "r.html")}
	if err := c.Validate(); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	if err := c.Run(terminal.Terminal{Out: &out, Err: &out}); err != nil {
		t.Fatal(err)
	}
	var r Result
	if err := json.Unmarshal(out.Bytes(), &r); err != nil || len(r.Engines) != 2 {
		t.Fatalf("%v: %s", err, out.String())
	}
	for _, e := range r.Engines {
		if len(e.Loads) != 3 || e.RSS <= 0 {
			t.Errorf("%+v", e)
		}
		for _, l := range e.Loads {
			if l.Requests == 0 || l.PerSecond <= 0 || l.LatencyP50 <= 0 || l.LatencyP99 < l.LatencyP50 {
				t.Errorf("%s: %+v", e.Engine, l)
			}
		}
	}
	if text := r.Text(); !strings.Contains(text, "postgresql") || strings.Count(text, "\n") != 9 {
		t.Errorf("table:\n%s", text)
	}
	if page, err := os.ReadFile(c.Report); err != nil || bytes.Count(page, []byte("<svg")) != 2 || bytes.Contains(page, []byte("NaN")) {
		t.Errorf("page of %d bytes, %v", len(page), err)
	}
}

func TestValidate(t *testing.T) {
	for name, c := range map[string]Command{"nobody": {Duration: time.Second}, "a crowd": {Clients: maxClients + 1, Duration: time.Second}, "no time": {Clients: 1}} {
		if c.Validate() == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}
