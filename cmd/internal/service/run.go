package service

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"path/filepath"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/trial"
	"github.com/sotto-edge/sotto/internal/net/httpserver"
	"github.com/sotto-edge/sotto/internal/system/capability"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/internal/version"
	"github.com/sotto-edge/sotto/kms/door"
	"github.com/sotto-edge/sotto/kms/seal"
)

// readinessInterval is how often a service checks its own readiness for its log.
const readinessInterval = 5 * time.Second

// Config configures Run.
type Config struct {
	Dir         string // the service's data directory, which Run creates and locks
	ReadySocket string // as in the descriptor
	Stderr      io.Writer
	Log         *slog.Logger // nil: one on Stderr that the environment configures
	// Admit, if not nil, runs before Dir is locked. It may wait until the service is allowed to start.
	Admit func(context.Context, *slog.Logger) error
}

// Process is a running service. Only the main function calls its methods, except Stop.
type Process struct {
	Log *slog.Logger
	// Group runs the tasks of the service. The first that fails stops the service.
	Group *run.Group
	// Dependencies has the outside services that this service uses. The appliance fetches their statuses.
	Dependencies *dependency.Set

	readySocket string
	cancel      context.CancelFunc
	closers     []func() error
}

// Run runs a service in this process, which must run nothing else: its memory is closed to debuggers
// and core dumps. main opens the components, starts their tasks in the Group and calls ServeStatus.
// It may return then, or block until its context ends.
//
// The service stops when the context ends, on SIGINT or SIGTERM, when a supervising appliance exits,
// or when main or a task fails. Run then waits for the tasks, calls the functions of OnClose and
// unlocks the directory.
func Run(ctx context.Context, cfg Config, main func(context.Context, *Process) error) (err error) {
	if dir := filepath.Join(cfg.Dir, ".."); trial.NeedsConfinement(dir) {
		return fmt.Errorf("%s belongs to a trial copy: start it with `sotto serve --config %s`", cfg.Dir, trial.LocateConfig(dir))
	}
	ctx, stop := run.UntilSignal(ctx)
	defer stop()
	if err := seal.Harden(); err != nil {
		return err
	}
	p := &Process{Log: cfg.Log, readySocket: cfg.ReadySocket}
	if p.Log == nil {
		p.Log = newLogger(cfg.Stderr)
	}
	capability.Limit(capability.Files|capability.LockedMemory|capability.LowPorts|capability.Users, 0, p.Log)
	if cfg.Admit != nil {
		if err := cfg.Admit(ctx, p.Log); err != nil || ctx.Err() != nil {
			return err
		}
	}
	lock, err := dirlock.Lock(cfg.Dir)
	if err != nil {
		return err
	}
	p.OnClose(lock.Release)
	ctx, p.cancel = context.WithCancel(ctx)
	defer p.cancel()
	p.Group, p.Dependencies = run.NewGroup(ctx), dependency.OpenSet(cfg.Dir)
	p.Group.Go("dependencies", p.Dependencies.Run)
	if err = main(p.Group.Context(), p); err == nil {
		<-p.Group.Context().Done()
	}
	err = errors.Join(err, p.Group.Stop())
	for _, closer := range slices.Backward(p.closers) {
		err = errors.Join(err, closer())
	}
	return err
}

// OnClose adds a function that runs after the tasks have ended. The last one added runs first.
func (p *Process) OnClose(closer func() error) { p.closers = append(p.closers, closer) }

// Stop stops the service without an error. It does not wait.
func (p *Process) Stop() { p.cancel() }

// ServeSocket serves HTTP on a Unix socket that only the service's user can connect to.
func (p *Process) ServeSocket(path string, handler http.Handler) error {
	l, err := door.Unix(path)
	if err != nil {
		return err
	}
	p.Group.Go(filepath.Base(path), httpserver.Service(l, version.Wrap(handler), p.Log))
	return nil
}

// ServeStatus opens the readiness socket, which tells systemd that the service has started. It answers
// GET /readyz from ready, logs each change, and passes other requests to handler. If ready is nil,
// handler must answer /readyz itself.
func (p *Process) ServeStatus(ready func() error, handler http.Handler) error {
	if ready != nil {
		handler = WithReadiness(ready, handler)
		p.Group.Go("readiness", func(ctx context.Context) error { return logReadiness(ctx, ready, p.Log) })
	}
	return p.ServeSocket(p.readySocket, handler)
}

// WithReadiness returns a handler that answers /readyz with 200, or with 503 and the error of ready.
func WithReadiness(ready func() error, other http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", other)
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, _ *http.Request) {
		if err := ready(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "ok")
	})
	return mux
}

// logReadiness logs each change of readiness until the context ends.
func logReadiness(ctx context.Context, ready func() error, log *slog.Logger) error {
	// It waits first, because at start-up a service may be waiting for another.
	for wasReady := true; run.Sleep(ctx, readinessInterval); {
		err := ready()
		switch {
		case err == nil && !wasReady:
			log.Info("ready again")
		case err != nil && wasReady:
			log.Warn("not ready", "why", err.Error())
		}
		wasReady = err == nil
	}
	return nil
}
