package runner

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/report"
	"github.com/sotto-edge/sotto/bench/internal/terminal"
)

type result struct {
	Server string `json:"server"`
}

func (r result) Text() string    { return r.Server + "\n" }
func (result) Page() report.Page { return report.Page{Title: "Example page"} }

func TestOutput(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	page := filepath.Join(t.TempDir(), "report.html")
	for _, c := range []struct {
		flags         Flags
		out, progress string
	}{
		{Flags{}, self + "\n", "step 1\n"},
		{Flags{JSON: true, Report: page, Server: "other"}, `{"server":"other"}` + "\n", ""},
	} {
		var out, progress strings.Builder
		err := Run(terminal.Terminal{Out: &out, Err: &progress}, c.flags, func(_ context.Context, env Env) (result, error) {
			env.Progress("step %d", 1)
			return result{env.Server}, nil
		})
		if err != nil || out.String() != c.out || progress.String() != c.progress {
			t.Errorf("%+v: output %q, progress %q, error %v", c.flags, &out, &progress, err)
		}
	}
	if html, err := os.ReadFile(page); err != nil || !strings.Contains(string(html), "Example page") {
		t.Errorf("the report lacks its title: %v", err)
	}
}

func TestFailurePrintsNoResult(t *testing.T) {
	for _, cause := range []error{errors.New("no server"), errors.New("bench: no server")} {
		var out strings.Builder
		err := Run(terminal.Terminal{Out: &out}, Flags{}, func(context.Context, Env) (result, error) { return result{}, cause })
		if !errors.Is(err, cause) || err.Error() != "bench: no server" || out.Len() > 0 {
			t.Errorf("%v: output %q, error %v", cause, &out, err)
		}
	}
}

func TestSignalInterruptsScenario(t *testing.T) {
	var out strings.Builder
	err := Run(terminal.Terminal{Out: &out}, Flags{}, func(ctx context.Context, _ Env) (result, error) {
		if err := syscall.Kill(os.Getpid(), syscall.SIGTERM); err != nil {
			t.Fatal(err)
		}
		return result{}, Sleep(ctx, time.Minute)
	})
	if err == nil || out.Len() > 0 {
		t.Errorf("output %q, error %v", &out, err)
	}
}

func TestUnwritableReportKeepsTheResult(t *testing.T) {
	var out strings.Builder
	if err := writeResult(&out, Flags{Report: t.TempDir()}, result{"server"}); err == nil || out.String() != "server\n" {
		t.Errorf("output %q, error %v", &out, err)
	}
}
