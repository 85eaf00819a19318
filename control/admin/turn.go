package admin

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/problem"
)

// Relay shows and ends what the node relays over TURN. Errors that wrap
// ErrNotFound tell that there is no such allocation.
type Relay interface {
	Allocations(ctx context.Context) ([]Allocation, error)
	// EndAllocation returns a *PartialError if it has succeeded without reaching some standbys.
	EndAllocation(ctx context.Context, id string) error
}

// Allocation is a relayed address that a TURN client holds.
type Allocation struct {
	ID        string    `json:"id"`
	Node      string    `json:"node,omitempty" doc:"In a cluster, the node that holds the allocation."`
	Realm     string    `json:"realm"`
	User      string    `json:"user" doc:"User that quotas are charged to. For time-limited credentials, the part of the username after the expiry time."`
	Transport string    `json:"transport" enum:"udp,tcp,tls,dtls" doc:"Transport between the client and the server."`
	Client    string    `json:"client" example:"198.18.0.7:50000"`
	Server    string    `json:"server" doc:"Server address that the client sends to."`
	Relayed   string    `json:"relayed" doc:"Relayed address that peers send to. A dual-stack client holds two allocations."`
	Protocol  string    `json:"protocol" enum:"udp,tcp" doc:"Transport between the server and peers; tcp means a TCP allocation (RFC 6062)."`
	Mobile    bool      `json:"mobile" doc:"Whether the allocation survives a change of the client's address (RFC 8016)."`
	Created   time.Time `json:"created"`
	Expires   time.Time `json:"expires" doc:"Time at which the allocation expires unless the client refreshes it."`

	SecretFingerprint string `json:"secretFingerprint,omitempty" doc:"Fingerprint of the shared secret from which the client's credentials derive. Absent for a static user and a join token."`

	Permissions []string  `json:"permissions" nullable:"false" doc:"Peer addresses that are permitted to reach the client."`
	Channels    []Channel `json:"channels" nullable:"false"`
	Relays      []Relayed `json:"relays" nullable:"false" doc:"Relayed payload per engine: the server itself, and the engine that bound channels are offloaded to, if any."`

	OverBandwidth uint64 `json:"overBandwidth" doc:"Packets dropped by the bandwidth limit of the user or the realm."`
	NoPermission  uint64 `json:"noPermission" doc:"Packets to and from peers that were dropped for lack of a permission."`
}

// Channel is bound to a peer.
type Channel struct {
	Number int    `json:"number"`
	Peer   string `json:"peer"`
	Engine string `json:"engine" enum:"server,batch,tcx,xdp" doc:"Engine that currently relays the channel."`
}

// Relayed is payload that an engine has relayed.
type Relayed struct {
	Engine      string `json:"engine" enum:"server,batch,tcx,xdp"`
	UpPackets   uint64 `json:"upPackets" doc:"Packets from the client. For TCP connections, the number of reads."`
	UpBytes     uint64 `json:"upBytes"`
	DownPackets uint64 `json:"downPackets" doc:"Packets to the client."`
	DownBytes   uint64 `json:"downBytes"`
}

// Allocations returns none.
func (None) Allocations(context.Context) ([]Allocation, error) { return nil, nil }

// EndAllocation finds none.
func (None) EndAllocation(context.Context, string) error { return ErrNotFound }

type (
	allocationList struct {
		Body struct {
			Allocations []Allocation `json:"allocations" nullable:"false"`
			Unreachable []string     `json:"unreachable,omitempty" nullable:"false" doc:"Nodes of the cluster that did not answer, and whose allocations are missing."`
		}
	}
	termination struct {
		Status int
		Body   *unreachedStandbys // nil with 204
	}
	unreachedStandbys struct {
		Unreachable []string `json:"unreachable" nullable:"false" doc:"Standbys that did not confirm the deletion. One that takes over before it is reached may restore the allocation."`
	}
	inAllocation struct {
		ID string `path:"id" maxLength:"64" doc:"Allocation ID."`
	}
)

func (o operations) registerRelay(api huma.API) {
	huma.Register(api, adminaccess.Require(adminaccess.TURNRead, huma.Operation{
		OperationID: "list-allocations", Method: http.MethodGet, Path: "/admin/v1/turn/allocations",
		Summary: "List TURN allocations, oldest first", Errors: []int{http.StatusUnauthorized},
	}), o.listAllocations)
	huma.Register(api, adminaccess.Require(adminaccess.TURNWrite, huma.Operation{
		OperationID: "end-allocation", Method: http.MethodDelete, Path: "/admin/v1/turn/allocations/{id}",
		Summary: "Delete a TURN allocation; its client may allocate again", Errors: []int{http.StatusUnauthorized, http.StatusNotFound, http.StatusServiceUnavailable},
		Description: "Responds when the deletion is on the disk: with 204, or with 200 if a standby was not reached. After 503, the detail says whether the allocation has ended.",
		Responses:   map[string]*huma.Response{"204": {Description: "No Content"}},
	}), o.endAllocation)
}

func (o operations) listAllocations(ctx context.Context, _ *nothing) (*allocationList, error) {
	list, err := o.cfg.Relay.Allocations(ctx)
	unreachable, err := splitPartial(err)
	if err != nil {
		return nil, o.refusal("list allocations", err)
	}
	out := &allocationList{}
	out.Body.Unreachable = unreachable
	out.Body.Allocations = make([]Allocation, len(list)) // [] rather than null, and within
	for i, a := range list {
		a.Permissions, a.Channels, a.Relays = append([]string{}, a.Permissions...), append([]Channel{}, a.Channels...), append([]Relayed{}, a.Relays...)
		out.Body.Allocations[i] = a
	}
	return out, nil
}

func (o operations) endAllocation(ctx context.Context, in *inAllocation) (*termination, error) {
	unreachable, err := splitPartial(o.cfg.Relay.EndAllocation(ctx, in.ID))
	if errors.Is(err, ErrNotFound) {
		return nil, problem.New(http.StatusNotFound, "delete allocation "+in.ID+": not found", "`ctl turn list` and GET /admin/v1/turn/allocations list the allocations")
	}
	if err != nil {
		return nil, o.refusal("delete allocation "+in.ID, err)
	}
	o.log.Info("admin deleted a TURN allocation", "allocation", in.ID)
	if len(unreachable) > 0 {
		return &termination{http.StatusOK, &unreachedStandbys{unreachable}}, nil
	}
	return &termination{Status: http.StatusNoContent}, nil
}
