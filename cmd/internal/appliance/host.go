package appliance

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/control/component"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/control/trial"
	"github.com/sotto-edge/sotto/feature/operations/reconfigure"
	"github.com/sotto-edge/sotto/internal/net/strictapi"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// shutdownTimeout is the time after which a stopping process exits without waiting.
const shutdownTimeout = 15 * time.Second

// Host runs the parts of features: their routes, tasks, health checks and shutdown steps.
type Host struct {
	Options  Options
	Settings config.Config
	DataDir  string
	Log      *slog.Logger
	logs     *obs.LogControl
	Metrics  *obs.Metrics

	settings *reconfigure.Manager // nil until the database is open, and on a witness

	Health *health.Monitor
	// Dependencies has the outside services of the appliance, and fetches those of its services.
	Dependencies *dependency.Set

	Mux   *http.ServeMux // of the HTTPS port
	Group *run.Group
	// Exclusive runs what two processes must not run at once during an upgrade: the child services and
	// the backups. It starts when release is closed.
	Exclusive *run.Group
	release   chan struct{}
	checks    []func() error
	Closers   component.Closers
	stopping  atomic.Bool
}

func newHost(ctx context.Context, opts Options, log *slog.Logger, logs *obs.LogControl) *Host {
	h := &Host{
		Options: opts, Settings: opts.Config, DataDir: opts.DataDir, Log: log, logs: logs, Metrics: obs.NewMetrics(opts.Version),
		Mux: http.NewServeMux(), Group: run.NewGroup(ctx), release: make(chan struct{}),
	}
	strictapi.ExposeMetrics(h.Metrics, "sotto")
	h.Exclusive = run.NewHeldGroup(h.Group.Context(), h.release)
	h.Group.Go("services", func(context.Context) error {
		<-h.Exclusive.Context().Done()
		return h.Exclusive.Wait()
	})
	h.Health, h.Dependencies = health.NewMonitor(log, opts.Edition), dependency.OpenSet(opts.DataDir)
	if !trial.IsCopy(opts.DataDir) { // which reaches no other server
		h.Health.WatchDependencies(h.Dependencies, h.Metrics)
		h.Exclusive.Go("dependencies", h.Dependencies.Run)
	}
	return h
}

// Add serves the routes of a feature, starts its tasks, and registers its check and its Close.
func (h *Host) Add(p component.Parts) {
	for pattern, handler := range p.Routes {
		h.Mux.Handle(pattern, handler)
	}
	for _, task := range p.Tasks {
		if task.Exclusive {
			h.Exclusive.Go(task.Name, task.Run)
		} else {
			h.Group.Go(task.Name, task.Run)
		}
	}
	if p.Ready != nil {
		h.checks = append(h.checks, p.Ready)
	}
	if p.Findings != nil {
		h.Health.AddCheck(health.Interval, p.Findings)
	}
	if p.Close != nil {
		h.Closers.Add(p.Close)
	}
}

// WriteWhenPossible calls write. If the disk is full, it keeps trying in the background instead of failing.
func (h *Host) WriteWhenPossible(write func() error) error {
	err := write()
	if !atomicfile.IsDiskFull(err) {
		return err
	}
	h.Log.Warn("a file is written once the disk has space", "err", err)
	h.Exclusive.Go("delayed write", func(ctx context.Context) error {
		for err != nil && run.Sleep(ctx, time.Second) {
			err = write()
		}
		return nil
	})
	return nil
}

// IsSuccessor reports whether this process is the new one of an in-place upgrade.
func (h *Host) IsSuccessor() bool { return h.Options.Process.Predecessor() != nil }

// checkReady returns the reason why a load balancer should skip this node.
func (h *Host) checkReady() error {
	if h.stopping.Load() {
		return errors.New("stopping")
	}
	for _, check := range h.checks {
		if err := check(); err != nil {
			return err
		}
	}
	return nil
}

// stopWith makes the process stop as if a task had failed with err.
func (h *Host) stopWith(err error) {
	h.Group.Go("cluster", func(context.Context) error { return err })
}

// stop runs the shutdown steps.
func (h *Host) stop() error {
	h.stopping.Store(true)
	h.Log.Info("stopping")
	// Exit with an error if shutdown hangs. A second signal also ends the process.
	limit := time.AfterFunc(shutdownTimeout, func() {
		h.Log.Error("shutdown timed out", "running", h.Group.Running())
		h.Options.Process.Abort()
	})
	defer limit.Stop()
	return h.Closers.Close()
}
