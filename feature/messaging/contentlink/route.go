package contentlink

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// listTimeout keeps a process or node that hangs from delaying the others. A node gets twice as
// long, because it waits for its own processes.
const listTimeout = 2 * time.Second

// route is the processes and nodes to try, in order.
type route struct {
	processes []process
	peers     []http.RoundTripper
	registry  *Registry // nil unless the route covers a cluster
	missing   bool      // an expected process is not connected
}

func (h *Hub) newRoute(withPeers bool) route {
	h.mu.Lock()
	r := route{processes: slices.Clone(h.processes)}
	h.mu.Unlock()
	r.missing = len(r.processes) == 0 && h.cfg.Expected()
	if withPeers && h.cfg.Peers != nil {
		r.peers, r.registry = h.cfg.Peers(), h.cfg.Registry
	}
	return r
}

func errUnavailable() error {
	return wire.Errorf(wire.CodeUnavailable, "the content process is not responding; repeat the request")
}

// visitTargets calls visit with the services of one target after the other, until it returns false.
// It reports whether every target that should have answered has done so.
func (r route) visitTargets(ctx context.Context, visit func(target http.RoundTripper, services []string) bool) (complete bool) {
	complete = !r.missing
	ask := func(target http.RoundTripper, timeout time.Duration) bool {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		found, err := ListServices.Call(ctx, target, struct{}{})
		complete = complete && err == nil
		return visit(target, found.Services)
	}
	for _, p := range r.processes {
		if !ask(p, listTimeout) {
			return complete
		}
	}
	for _, peer := range r.peers {
		if !ask(peer, 2*listTimeout) {
			break
		}
	}
	return complete
}

// listServices includes the services of nodes that are down, whose consent still stands.
func (r route) listServices(ctx context.Context, _ struct{}) (wire.Services, error) {
	names := []string{}
	complete := r.visitTargets(ctx, func(_ http.RoundTripper, services []string) bool {
		names = append(names, services...)
		return true
	})
	stranded, err := r.registry.listStranded(ctx)
	if len(names) == 0 && (!complete || err != nil || len(stranded) > 0) {
		return wire.Services{}, errUnavailable()
	}
	names = append(names, stranded...)
	slices.Sort(names)
	return wire.Services{Services: slices.Compact(names)}, nil
}

// forward sends a request to one target only, because a failed one may have executed it.
func (r route) forward(ctx context.Context, in ForwardedRequest) (wire.ServiceResponse, error) {
	target, err := r.selectTarget(ctx, in.Service)
	if err != nil {
		return wire.ServiceResponse{}, err
	}
	response, err := Forward.Call(ctx, target, in)
	if _, refused := errors.AsType[*wire.Problem](err); err != nil && !refused {
		err = errUnavailable()
	}
	return response, err
}

func (r route) selectTarget(ctx context.Context, service string) (selected http.RoundTripper, _ error) {
	if len(r.processes) == 1 && r.registry == nil {
		return r.processes[0], nil
	}
	complete := r.visitTargets(ctx, func(target http.RoundTripper, services []string) bool {
		if slices.Contains(services, service) {
			selected = target
		}
		return selected == nil
	})
	if selected != nil {
		return selected, nil
	}
	if stranded, err := r.registry.listStranded(ctx); !complete || err != nil || slices.Contains(stranded, service) {
		return nil, errUnavailable()
	}
	return nil, wire.NoConsent()
}
