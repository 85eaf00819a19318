// Package runner runs a benchmark of `sotto bench`. It provides the common flags, progress messages,
// interruption and the output as a table, JSON or HTML.
//
// A benchmark is a command that embeds [Flags] and passes its scenario to [Run], a result type that
// implements report.Result, and a field in bench.Commands. The scenario starts its server with
// child.Start, or with package lab if it needs a cluster or the services, and stops it before it
// returns.
package runner

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/proc"
	"github.com/sotto-edge/sotto/bench/internal/report"
	"github.com/sotto-edge/sotto/bench/internal/terminal"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// Flags are the flags of every benchmark.
type Flags struct {
	JSON   bool   `help:"Print one JSON object instead of the table."`
	Report string `placeholder:"F.html" help:"Write an HTML report with charts to this file."`
	Server string `hidden:"" help:"Server binary to measure (default: this one)." type:"path"`
}

// Env is what a scenario gets from the runner.
type Env struct {
	// Server is the binary to measure.
	Server string
	// Progress prints one line, unless the output is JSON.
	Progress func(format string, args ...any)
}

// Run runs a scenario and prints its result. The signals of [WatchSignals] cancel the scenario's context.
func Run[R report.Result](t terminal.Terminal, flags Flags, scenario func(context.Context, Env) (R, error)) error {
	if _, err := os.Stat(filepath.Dir(flags.Report)); err != nil && flags.Report != "" {
		return fmt.Errorf("bench: --report: %w", err)
	}
	ctx, stop := WatchSignals()
	defer stop()
	env := Env{Server: flags.Server, Progress: func(format string, args ...any) {
		if !flags.JSON {
			fmt.Fprintf(t.Err, format+"\n", args...)
		}
	}}
	if env.Server == "" {
		var err error
		if env.Server, err = os.Executable(); err != nil {
			return fmt.Errorf("bench: find this program: %w", err)
		}
	}
	began, before := time.Now(), proc.ReadOtherWork()
	result, err := scenario(ctx, env)
	switch {
	case err == nil:
		err = writeResult(t.Out, flags, result, warnOfOtherWork(proc.ReadOtherWork()-before, time.Since(began)))
	case ctx.Err() != nil:
		err = fmt.Errorf("no result: %w", context.Cause(ctx)) // the scenario's error is only a consequence
	}
	if err != nil && !strings.HasPrefix(err.Error(), "bench: ") {
		return fmt.Errorf("bench: %w", err)
	}
	return err
}

// warnOfOtherWork returns a warning if other work took a tenth of the cores, and at least 0.3 of one.
func warnOfOtherWork(work, elapsed time.Duration) string {
	cores := work.Seconds() / elapsed.Seconds()
	if elapsed < time.Second || cores < max(0.3, 0.1*float64(runtime.NumCPU())) {
		return ""
	}
	return fmt.Sprintf("Warning: other work used %.1f cores of this machine, so the times and rates are unreliable.\n", cores)
}

// writeResult prints the result even if the report cannot be saved.
func writeResult(out io.Writer, flags Flags, result report.Result, warning string) (err error) {
	if flags.JSON {
		err = json.NewEncoder(out).Encode(result)
	} else {
		_, err = io.WriteString(out, result.Text()+warning)
	}
	if flags.Report != "" {
		page := result.Page()
		page.Lead = warning + page.Lead
		err = errors.Join(err, report.Save(flags.Report, page))
	}
	return err
}

// WatchSignals returns a context that SIGINT, SIGTERM and, except under nohup, SIGHUP cancel. Further
// signals and SIGPIPE are ignored until stop is called, so that a benchmark always stops its child
// processes.
func WatchSignals() (ctx context.Context, stop context.CancelFunc) {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		signals = append(signals, syscall.SIGHUP)
	}
	brokenPipe := make(chan os.Signal, 1) // it must not cancel: a write to any closed socket raises it
	signal.Notify(brokenPipe, syscall.SIGPIPE)
	ctx, cancel := signal.NotifyContext(context.Background(), signals...)
	return ctx, func() {
		cancel()
		signal.Stop(brokenPipe)
	}
}

// Sleep waits for a duration. If the context ends, it returns the cause at once.
func Sleep(ctx context.Context, d time.Duration) error {
	run.Sleep(ctx, d)
	return context.Cause(ctx)
}
