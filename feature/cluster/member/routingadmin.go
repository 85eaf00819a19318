package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/proxy"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// GatherTimeout is how long a cluster-wide admin request waits for the other nodes.
const GatherTimeout = 3 * time.Second

// clusterMeetings answers the admin API for the whole cluster. It gathers lists from all nodes, and
// leaves the calls about one meeting, which routeAdmin forwards to its owner, to this node.
type clusterMeetings struct {
	localConferences
	relay         admin.Relay
	routing       *Routing
	conferences   proxy.Procedure[struct{}, []admin.Conference]
	allocations   proxy.Procedure[struct{}, []admin.Allocation]
	endAllocation proxy.Procedure[string, any] // see endOwnAllocation
}

// localConferences names the embedded field, because Conferences is also a method.
type localConferences = admin.Conferences

// NewAdminHandler returns the admin API of a cluster node. cfg describes the node alone.
func (r *Routing) NewAdminHandler(cfg admin.Config) adminaccess.API {
	c := &clusterMeetings{localConferences: cfg.Conferences, relay: cfg.Relay, routing: r}
	c.conferences = proxy.NewProcedure(r.Proxy, "conferences", c.listOwnConferences)
	c.allocations = proxy.NewProcedure(r.Proxy, "allocations", c.listOwnAllocations)
	c.endAllocation = proxy.NewProcedure(r.Proxy, "end-allocation", c.endOwnAllocation)
	cfg.Conferences, cfg.Relay, cfg.Drains = c, c, r.replicas.drains
	local := admin.New(cfg, r.log)
	r.Proxy.Register(serviceAdmin, adminaccess.AcceptForwarded(local)) // the sender has authorized and audits the request
	return adminaccess.API{Handler: r.routeAdmin(local, cfg.Authorized), Routes: local.Routes}
}

// routeAdmin forwards the authorized calls that need a running meeting to its owner.
func (r *Routing) routeAdmin(local http.Handler, authorized func(token string) bool) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", local)
	for _, pattern := range []string{
		"/admin/v1/conferences/{room}", "/admin/v1/conferences/{room}/participants", "/admin/v1/conferences/{room}/participants/{participant}",
		"/admin/v1/conferences/{room}/recording", "/admin/v1/conferences/{room}/quality", "PUT /admin/v1/conferences/{room}/encryption",
		"POST /admin/v1/conferences/{room}/reset-links", "POST /admin/v1/conferences/{room}/end",
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, req *http.Request) {
			room, ok := r.cfg.RoomIDs.Parse(req.PathValue("room"))
			if !ok || !authorized(readCredentials(req)) {
				local.ServeHTTP(w, req)
				return
			}
			err := adminaccess.AttachIssuer(req)
			if err == nil {
				err = r.Proxy.Serve(w, req, serviceAdmin, proxy.Target{Room: room}, local)
			}
			if err != nil {
				DescribeUnavailable(r.describeFailure(err)).Write(w)
			}
		})
	}
	return mux
}

// Conference implements admin.Conferences.
func (c *clusterMeetings) Conference(ctx context.Context, room string) (admin.Conference, error) {
	conference, err := c.localConferences.Conference(ctx, room)
	if err == nil {
		c.addNodes(&conference)
	}
	return conference, err
}

func (c *clusterMeetings) addNodes(conference *admin.Conference) {
	conference.Node, conference.Standby = string(c.routing.Links.Self()), string(c.routing.replicas.Standby(conference.Room))
	for i := range conference.Participants {
		if p := &conference.Participants[i]; p.Media.State != "none" {
			p.Media.Node = string(c.routing.plane.Cascade.NodeOf(conference.Room, sfu.ParticipantID(p.ID)))
		}
	}
}

func (c *clusterMeetings) listOwnConferences(ctx context.Context, _ struct{}) ([]admin.Conference, error) {
	own, err := c.localConferences.Conferences(ctx)
	for i := range own {
		c.addNodes(&own[i])
	}
	return own, err
}

func (c *clusterMeetings) listOwnAllocations(ctx context.Context, _ struct{}) ([]admin.Allocation, error) {
	own, err := c.relay.Allocations(ctx)
	for i := range own {
		own[i].Node = string(c.routing.Links.Self())
	}
	return own, err
}

// Conferences implements admin.Conferences.
func (c *clusterMeetings) Conferences(ctx context.Context) ([]admin.Conference, error) {
	own, err := c.listOwnConferences(ctx, struct{}{})
	if err != nil {
		return nil, err
	}
	others, err := Gather(ctx, c.routing, c.conferences, struct{}{})
	all := slices.Concat(append(others, own)...)
	slices.SortFunc(all, func(a, b admin.Conference) int {
		return cmp.Or(cmp.Compare(a.Room, b.Room), cmp.Compare(a.Node, b.Node))
	})
	return all, err
}

// Allocations implements admin.Relay.
func (c *clusterMeetings) Allocations(ctx context.Context) ([]admin.Allocation, error) {
	own, err := c.listOwnAllocations(ctx, struct{}{})
	if err != nil {
		return nil, err
	}
	others, err := Gather(ctx, c.routing, c.allocations, struct{}{})
	all := slices.Concat(append(others, own)...)
	slices.SortStableFunc(all, func(a, b admin.Allocation) int { return a.Created.Compare(b.Created) })
	return all, err
}

// endOwnAllocation returns whether this node had the allocation, or a text that says why its end is not confirmed.
func (c *clusterMeetings) endOwnAllocation(ctx context.Context, id string) (any, error) {
	err := c.relay.EndAllocation(ctx, id)
	if unconfirmed, ok := errors.AsType[*admin.UnavailableError](err); ok {
		return unconfirmed.Reason, nil
	}
	return !errors.Is(err, admin.ErrNotFound), nil
}

// EndAllocation implements admin.Relay.
func (c *clusterMeetings) EndAllocation(ctx context.Context, id string) error {
	if err := c.relay.EndAllocation(ctx, id); !errors.Is(err, admin.ErrNotFound) {
		return err
	}
	results, err := Gather(ctx, c.routing, c.endAllocation, id)
	for _, result := range results {
		if reason, ok := result.(string); ok {
			return &admin.UnavailableError{Reason: reason}
		} else if result == true {
			return nil
		}
	}
	if err != nil {
		return &admin.UnavailableError{Reason: fmt.Sprintf("not found, but there was %v", err), RetryAfter: GatherTimeout}
	}
	return admin.ErrNotFound
}

// Gather calls a procedure on all other nodes. The error is an *admin.PartialError that names the
// nodes without a result. A node that is known to have failed is not waited for.
func Gather[In, Out any](ctx context.Context, r *Routing, procedure proxy.Procedure[In, Out], in In) (values []Out, _ error) {
	var asked []node.ID
	var unreachable []string
	connected := r.directory.Peers()
	for _, n := range r.ListOthers() {
		if n.Reachable() || slices.Contains(connected, n.ID) {
			asked = append(asked, n.ID)
		} else {
			unreachable = append(unreachable, string(n.ID))
		}
	}
	ctx, cancel := context.WithTimeout(ctx, GatherTimeout)
	defer cancel()
	for _, result := range procedure.Call(ctx, asked, in) {
		if result.Err != nil {
			r.log.Debug("node did not answer an admin request", "node", result.Node, "err", result.Err)
			unreachable = append(unreachable, string(result.Node))
		} else {
			values = append(values, result.Value)
		}
	}
	if len(unreachable) > 0 {
		slices.Sort(unreachable)
		return values, &admin.PartialError{Unreachable: unreachable}
	}
	return values, nil
}

// DescribeUnavailable converts a refusal with the code "unavailable" to the admin API's error.
func DescribeUnavailable(refusal *wire.Error) *admin.UnavailableError {
	return &admin.UnavailableError{Reason: refusal.Message, RetryAfter: time.Duration(refusal.RetryAfterMs) * time.Millisecond}
}
