package content

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/net/reversehttp"
	"github.com/sotto-edge/sotto/internal/net/strictapi"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
	"github.com/sotto-edge/sotto/kms/door"
)

const dialTimeout = 15 * time.Second

var errDisconnected = errors.New("not connected to the appliance")

// Config configures Start.
type Config struct {
	Dir          string // holds the key files and the sockets
	Domain       string // of the KMS
	KMSRootsFile string
	// ServerURL is the appliance to dial, with Token and Transport. If it is empty, the appliance dials
	// the sockets in Dir.
	ServerURL, Token string
	Transport        http.RoundTripper
	Services         []Definition
	Log              *slog.Logger
	Dependencies     *dependency.Set
}

// host connects the services to the appliance.
type host struct {
	cfg      Config
	core     atomic.Pointer[http.ClientConn] // nil: not connected
	requests contentlink.Router
	runners  []*serviceRunner
}

// Start runs the services in the group. The handler answers every request with their states, and with
// 503 unless the process is ready. The caller must have locked cfg.Dir.
func Start(group *run.Group, cfg Config) (status http.Handler, _ error) {
	h := &host{cfg: cfg, requests: contentlink.Router{Log: cfg.Log}}
	for _, d := range cfg.Services {
		env := Env{Domain: cfg.Domain, Dir: cfg.Dir, Core: h, Log: cfg.Log.With("service", d.Name), Dependencies: cfg.Dependencies}
		h.runners = append(h.runners, &serviceRunner{Definition: d, cfg: cfg, env: env, state: stateStarting})
	}
	contentlink.ListServices.Handle(&h.requests, h.listServices)
	contentlink.ListTasks.Handle(&h.requests, h.listTasks)
	contentlink.ListFailures.Handle(&h.requests, h.listFailures)
	contentlink.ListDependencies.Handle(&h.requests, func(ctx context.Context, _ struct{}) ([]dependency.Status, error) {
		return cfg.Dependencies.List(ctx), nil
	})
	contentlink.CountUnknownInput.Handle(&h.requests, func(context.Context, struct{}) (strictapi.Stats, error) { return strictapi.ReadStats(), nil })
	contentlink.Forward.Handle(&h.requests, h.forward)
	for path, socket := range contentlink.ListSockets(cfg.Dir) {
		if cfg.ServerURL != "" {
			group.Go(path, func(ctx context.Context) error { return h.keepDialing(ctx, path) })
			continue
		}
		listener, err := door.Unix(socket)
		if err != nil {
			return nil, err
		}
		group.Go(path, func(ctx context.Context) error { return h.acceptAppliance(ctx, path, listener) })
	}
	if cfg.ServerURL == "" {
		h.offerServices(group)
	}
	for _, r := range h.runners {
		group.Go(r.Name, r.run)
	}
	return http.HandlerFunc(h.serveStatus), nil
}

// RoundTrip implements Env.Core.
func (h *host) RoundTrip(r *http.Request) (*http.Response, error) {
	if core := h.core.Load(); core != nil {
		return core.RoundTrip(r)
	}
	return nil, errDisconnected
}

// serveConnection returns when a connection of the link has ended.
func (h *host) serveConnection(ctx context.Context, path string, conn *reversehttp.Conn) {
	defer conn.Close()
	if path == contentlink.RequestsPath {
		reversehttp.Serve(ctx, conn, &h.requests)
		return
	}
	core, err := reversehttp.Open(ctx, conn)
	if err != nil {
		return // the connection is made again
	}
	h.core.Store(core)
	defer h.core.CompareAndSwap(core, nil)
	h.cfg.Log.Info("connected to the appliance")
	select {
	case <-conn.Closed():
		h.cfg.Log.Info("disconnected from the appliance")
	case <-ctx.Done():
	}
}

func (h *host) acceptAppliance(ctx context.Context, path string, listener net.Listener) error {
	var serving sync.WaitGroup
	defer serving.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	for {
		conn, err := listener.Accept()
		if ctx.Err() != nil {
			return nil
		} else if err != nil {
			return err
		}
		serving.Go(func() { h.serveConnection(ctx, path, reversehttp.Wrap(conn)) })
	}
}

func (h *host) keepDialing(ctx context.Context, path string) error {
	reversehttp.Dialer{
		URL: strings.TrimRight(h.cfg.ServerURL, "/") + path, Token: h.cfg.Token, Client: &http.Client{Transport: h.cfg.Transport}, Timeout: dialTimeout,
		Unauthorized: errors.New("the token does not match the appliance's messaging.content_token_file"),
		OnError: func(err error) {
			if path == contentlink.CorePath { // the other connection fails in the same way
				h.cfg.Log.Warn("cannot connect to the appliance", "err", err)
			}
		},
	}.Run(ctx, func(conn *reversehttp.Conn) { h.serveConnection(ctx, path, conn) })
	return nil
}

func (h *host) listServices(context.Context, struct{}) (running wire.Services, err error) {
	for _, r := range h.runners {
		switch r.readState() {
		case stateRunning:
			running.Services = append(running.Services, r.Name)
		case stateStarting:
			return running, wire.Errorf(wire.CodeUnavailable, "%s: %s", r.Name, stateStarting)
		}
	}
	return running, nil
}

func (h *host) listTasks(context.Context, struct{}) (tasks []string, _ error) {
	for _, r := range h.runners {
		if r.ListTasks != nil && r.readState() == stateRunning {
			tasks = append(tasks, r.ListTasks(h.cfg.Dir)...)
		}
	}
	return tasks, nil
}

func (h *host) listFailures(context.Context, struct{}) (map[string]string, error) {
	failures := map[string]string{}
	for _, r := range h.runners {
		if err := r.findFailure(); err != nil {
			failures[r.Name] = fmt.Sprintf("%.300v", err)
		}
	}
	return failures, nil
}

func (h *host) forward(ctx context.Context, request contentlink.ForwardedRequest) (wire.ServiceResponse, error) {
	i := slices.IndexFunc(h.runners, func(r *serviceRunner) bool { return r.Name == request.Service })
	if i < 0 {
		return wire.ServiceResponse{}, wire.NoConsent()
	}
	return h.runners[i].answer(ctx, request)
}

// serveStatus lists the states of the services. The process is ready if it is connected and every
// service is running or is not meant to.
func (h *host) serveStatus(w http.ResponseWriter, request *http.Request) {
	var lines strings.Builder
	servers := h.cfg.Dependencies.List(request.Context())
	ready := h.core.Load() != nil
	if !ready {
		fmt.Fprintln(&lines, errDisconnected)
	}
	for _, r := range h.runners {
		state := r.readState()
		ready = ready && state != stateStarting && !strings.HasPrefix(state, stateFailed)
		if state == stateRunning && r.ListTasks != nil && len(r.ListTasks(h.cfg.Dir)) == 0 {
			state += ", but it has no provider"
		} else if err := r.findFailure(); err != nil && state == stateRunning {
			state += ", but failing: " + err.Error()
		} else if i := slices.IndexFunc(servers, func(s dependency.Status) bool { return s.Failing && s.Name == r.Name }); i >= 0 {
			state += ", but failing: " + servers[i].Error
		}
		fmt.Fprintf(&lines, "%s: %s\n", r.Name, state)
	}
	if !ready {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	fmt.Fprint(w, lines.String())
}
