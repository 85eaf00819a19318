package appliance

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/control/component"
	"github.com/sotto-edge/sotto/internal/control/health"
	"github.com/sotto-edge/sotto/internal/feature/operations/reconfigure"
	"github.com/sotto-edge/sotto/internal/httpserver"
	"github.com/sotto-edge/sotto/internal/kms/approvals"
	"github.com/sotto-edge/sotto/internal/obs"
	"github.com/sotto-edge/sotto/internal/run"
)

const (
	drainTimeout    = 2 * time.Second  // for active requests at shutdown
	shutdownTimeout = 15 * time.Second // after which the process exits without waiting
)

// host runs the parts of features: their routes, tasks, health checks and shutdown steps.
type host struct {
	opts    Options
	cfg     config.Config
	dir     string
	log     *slog.Logger
	logs    *obs.LogControl
	metrics *obs.Metrics

	settings *reconfigure.Manager // nil until the database is open, and on a witness

	health      *health.Monitor
	approvals   *approvals.Reader
	isRemoteKMS func(domain, token string) bool // nil if no KMS may dial in

	mux   *http.ServeMux // of the HTTPS port
	group *run.Group
	// exclusive runs what two processes must not run at once during an upgrade: the child services and
	// the backups. It starts when release is closed.
	exclusive *run.Group
	release   chan struct{}
	checks    []func() error
	closers   component.Closers
	stopping  atomic.Bool
}

func newHost(ctx context.Context, opts Options, log *slog.Logger, logs *obs.LogControl) *host {
	h := &host{
		opts: opts, cfg: opts.Config, dir: opts.DataDir, log: log, logs: logs, metrics: obs.NewMetrics(opts.Version),
		mux: http.NewServeMux(), group: run.NewGroup(ctx), release: make(chan struct{}),
	}
	h.exclusive = run.NewHeldGroup(h.group.Context(), h.release)
	h.group.Go("services", func(context.Context) error {
		<-h.exclusive.Context().Done()
		return h.exclusive.Wait()
	})
	h.health, h.approvals = health.NewMonitor(log), approvals.NewReader(locateKMSAccounts(h.cfg.KMS, h.dir))
	h.closers.AddFunc(h.approvals.Close)
	h.closers.Add(h.group.Stop)
	return h
}

// add serves the routes of a feature, starts its tasks, and registers its check and its Close.
func (h *host) add(p component.Parts) {
	for pattern, handler := range p.Routes {
		h.mux.Handle(pattern, handler)
	}
	for _, task := range p.Tasks {
		if task.Exclusive {
			h.exclusive.Go(task.Name, task.Run)
		} else {
			h.group.Go(task.Name, task.Run)
		}
	}
	if p.Ready != nil {
		h.checks = append(h.checks, p.Ready)
	}
	if p.Findings != nil {
		h.health.AddCheck(health.Interval, p.Findings)
	}
	if p.Close != nil {
		h.closers.Add(p.Close)
	}
}

// writeWhenPossible calls write. If the disk is full, it keeps trying in the background instead of failing.
func (h *host) writeWhenPossible(write func() error) error {
	err := write()
	if !errors.Is(err, syscall.ENOSPC) && !errors.Is(err, syscall.EDQUOT) {
		return err
	}
	h.log.Warn("a file is written once the disk has space", "err", err)
	h.exclusive.Go("delayed write", func(ctx context.Context) error {
		for err != nil && run.Sleep(ctx, time.Second) {
			err = write()
		}
		return nil
	})
	return nil
}

// isSuccessor reports whether this process is the new one of an in-place upgrade.
func (h *host) isSuccessor() bool { return h.opts.Process.Predecessor() != nil }

func (h *host) startExclusive() { close(h.release) }

// checkReady returns the reason why a load balancer should skip this node.
func (h *host) checkReady() error {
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
func (h *host) stopWith(err error) {
	h.group.Go("cluster", func(context.Context) error { return err })
}

// stop runs the shutdown steps.
func (h *host) stop() error {
	h.stopping.Store(true)
	h.log.Info("stopping")
	// Exit with an error if shutdown hangs. A second signal also ends the process.
	limit := time.AfterFunc(shutdownTimeout, func() {
		h.log.Error("shutdown timed out", "running", h.group.Running())
		h.opts.Process.Abort()
	})
	defer limit.Stop()
	return h.closers.Close()
}

// closeServer waits for the active requests of a server, which may be nil.
func closeServer(s *httpserver.Server) error {
	if s == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), drainTimeout)
	defer cancel()
	return s.Close(ctx)
}
