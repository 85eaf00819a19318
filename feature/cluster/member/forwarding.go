package member

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/directory"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/proxy"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/system/cadence"
)

const (
	// minGain is how much faster another node's statements must be for it to get this node's requests.
	minGain = 10 * time.Millisecond
	// A distant node asks for offers at this interval, which also keeps its link open.
	offerInterval = time.Second
	offerTimeout  = 2 * time.Second
)

// ForwardedRequests describes requests that any node can serve, and that mostly wait for the database.
type ForwardedRequests struct {
	Matches func(*http.Request) bool
	// Refuse tells the client to repeat a request that the other node has not answered.
	Refuse func(http.ResponseWriter)
	// MovesSockets closes the matching WebSockets that this node serves once it can forward them.
	MovesSockets bool
}

// forwardingOffer is a node's answer to one that may be farther from the database.
type forwardingOffer struct {
	Latency  time.Duration // of its statements; 0 if it takes no requests now
	Requests []string      // the kinds that it serves
}

// nearNode is a node of another region that is nearer to the database than this one.
type nearNode struct {
	id node.ID
	forwardingOffer
}

// forwarder makes a request at a node far from the database cost one round trip instead of one for each
// statement (docs/design/failover.md#a-distant-node).
type forwarder struct {
	routing *Routing
	latency func() time.Duration         // 0 if it is unknown
	kinds   map[string]ForwardedRequests // constant once the node serves
	offers  proxy.Procedure[struct{}, forwardingOffer]
	assigns proxy.Procedure[directory.Assignment, directory.AssignmentResult]
	near    atomic.Pointer[nearNode]
	local   localSockets
}

func (f *forwarder) open(r *Routing, latency func() time.Duration) {
	f.routing, f.latency, f.kinds = r, latency, map[string]ForwardedRequests{}
	f.offers = proxy.NewProcedure(r.Proxy, "forwarding-offer", func(context.Context, struct{}) (offer forwardingOffer, _ error) {
		if f.isConnected() && r.Members.Self().State == node.Alive {
			offer = forwardingOffer{f.latency(), slices.Collect(maps.Keys(f.kinds))}
		}
		return offer, nil
	}).OnSharedLink()
	f.assigns = proxy.NewProcedure(r.Proxy, "assign", r.directory.Assign).OnSharedLink()
	if r.cfg.Settings.Cluster.Region != "" {
		r.AddClusterTask("forwarding", f.followOffers)
	}
}

// AddForwardedRequests lets a distant node forward a kind of requests. Call it before the node serves.
func (m *Member) AddForwardedRequests(kind string, requests ForwardedRequests) {
	m.forwarder.kinds[kind] = requests
}

// isConnected reports whether the database has all that this node knows, and the reverse.
func (f *forwarder) isConnected() bool {
	return f.routing.cfg.Database.Available() && !f.routing.site.isBehind.Load() && !f.routing.site.rooms.HasAnyChanges()
}

// findNear returns the node that gets this one's requests now, or nil.
func (f *forwarder) findNear() *nearNode {
	if near := f.near.Load(); near != nil && f.isConnected() {
		return near
	}
	return nil
}

// followOffers keeps a near node for as long as it answers, and tries one other at each interval.
func (f *forwarder) followOffers(ctx context.Context) error {
	for r := f.routing; cadence.Await(ctx, offerInterval); {
		var asked []node.ID
		previous, limit := f.near.Load(), f.latency()-minGain
		if previous != nil {
			asked = append(asked, previous.id)
		}
		others := slices.DeleteFunc(r.directory.Peers(), func(id node.ID) bool {
			n, _ := r.Members.Get(id)
			return n.Region == r.cfg.Settings.Cluster.Region || slices.Contains(asked, id)
		})
		if len(others) > 0 && limit > 0 {
			asked = append(asked, others[rand.IntN(len(others))])
		}
		var near *nearNode
		bounded, cancel := context.WithTimeout(ctx, offerTimeout)
		for _, offer := range f.offers.Call(bounded, asked, struct{}{}) {
			if offer.Err == nil && offer.Value.Latency > 0 && offer.Value.Latency < limit {
				near, limit = &nearNode{offer.Node, offer.Value}, offer.Value.Latency-minGain
			}
		}
		cancel()
		if f.near.Store(near); near != nil && (previous == nil || previous.id != near.id) {
			r.log.Info("forwarding requests to a node that is nearer to the database", "node", near.id, "latency", near.Latency, "own_latency", f.latency())
		} else if near == nil && previous != nil {
			r.log.Info("no longer forwarding requests", "node", previous.id)
		}
		if near := f.findNear(); near != nil {
			f.local.closeKinds(near.Requests)
		}
	}
	return nil
}

// findDelegate implements the function of directory.Config.
func (f *forwarder) findDelegate() func(context.Context, directory.Assignment) (directory.AssignmentResult, error) {
	near := f.findNear()
	if near == nil {
		return nil
	}
	return func(ctx context.Context, a directory.Assignment) (result directory.AssignmentResult, err error) {
		ctx, cancel := f.routing.directory.Watch(ctx, "", near.id)
		defer cancel()
		err = f.routing.cfg.Database.Do(ctx, func(ctx context.Context) error {
			answer := f.assigns.Call(ctx, []node.ID{near.id}, a)[0]
			result = answer.Value
			return answer.Err
		})
		return result, err
	}
}

// ForwardRequests returns the handler of the HTTPS port, given the one that serves it on this node. The
// Routing of a single node is nil.
func (r *Routing) ForwardRequests(local http.Handler) http.Handler {
	if r == nil {
		return local
	}
	r.Proxy.AcceptForwarded(local)
	return http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if !r.forwarder.forward(w, req) {
			local.ServeHTTP(r.forwarder.trackSocket(w, req), req)
		}
	})
}

// isLoopback reports whether a request comes from this node's own host, which only this node may trust.
func isLoopback(req *http.Request) bool {
	client, _ := netip.ParseAddrPort(req.RemoteAddr)
	return client.Addr().IsLoopback()
}

// trackSocket returns the writer for a request that this node serves. A WebSocket that a near node could serve
// is closed once there is one.
func (f *forwarder) trackSocket(w http.ResponseWriter, req *http.Request) http.ResponseWriter {
	if req.Header.Get("Upgrade") == "" || f.routing.cfg.Settings.Cluster.Region == "" || isLoopback(req) {
		return w
	}
	for kind, requests := range f.kinds {
		if requests.MovesSockets && requests.Matches(req) {
			return f.local.track(w, kind)
		}
	}
	return w
}

// authenticatedAfter is the age at which a forwarded WebSocket leaves the memory budget. This node does
// not see its credential, but the other one closes it after ten seconds without one.
const authenticatedAfter = 15 * time.Second

// forward reports whether it has answered a request.
func (f *forwarder) forward(w http.ResponseWriter, req *http.Request) bool {
	near := f.findNear()
	if near == nil {
		return false
	}
	i := slices.IndexFunc(near.Requests, func(kind string) bool { return f.kinds[kind].Matches != nil && f.kinds[kind].Matches(req) })
	if i < 0 || isLoopback(req) {
		return false
	}
	body, ok := proxy.BufferBody(req)
	if !ok {
		return false
	}
	ctx, cancel := context.WithCancel(req.Context())
	defer cancel()
	defer context.AfterFunc(f.routing.Context(), cancel)() // for a WebSocket
	if req.Header.Get("Upgrade") != "" {
		defer time.AfterFunc(authenticatedAfter, func() { budget.Release(ctx) }).Stop()
	}
	var wasSent bool
	err := f.routing.cfg.Database.Do(ctx, func(ctx context.Context) (err error) {
		wasSent, err = f.routing.Proxy.Forward(w, req.WithContext(ctx), body, near.id)
		return err
	})
	if err == nil || errors.Is(req.Context().Err(), context.Canceled) {
		return true
	}
	f.near.CompareAndSwap(near, nil)
	if wasSent && req.Method != http.MethodGet && f.routing.cfg.Database.Available() { // it could take effect twice
		f.kinds[near.Requests[i]].Refuse(w)
		return true
	}
	return false
}
