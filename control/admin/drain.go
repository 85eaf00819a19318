package admin

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/problem"
)

// Drains empties the nodes of a cluster. An error that wraps ErrNotFound means that there is no
// such node, and one that wraps ErrRefused that its meetings have nowhere to go.
type Drains interface {
	Drain(ctx context.Context, node string) (Drain, error)
	// SetDraining starts or cancels the drain of a node. It does not wait for the meetings to move.
	SetDraining(ctx context.Context, node string, on bool) (Drain, error)
}

// Drain is the progress of emptying a node.
type Drain struct {
	Node      string `json:"node"`
	Draining  bool   `json:"draining" doc:"Whether the node refuses new meetings and moves its own to other nodes."`
	Done      bool   `json:"done" doc:"Whether the node is draining and can be stopped without affecting a meeting."`
	Meetings  int    `json:"meetings" doc:"Meetings that the node still owns."`
	Immovable int    `json:"immovable" doc:"Those of the meetings that cannot be moved (PERC, or pinned to a region without another node). The drain waits for them to end."`
	Sessions  int    `json:"sessions" doc:"Media sessions that the node still serves."`
	Standby   int    `json:"standby" doc:"Meetings for which the node is still the hot standby."`

	Allocations int `json:"allocations" doc:"TURN allocations that the node still has. It accepts no new ones while it drains, but done does not wait for them."`
}

type drainOfNode struct {
	Name string `path:"name" maxLength:"63" doc:"Name of the node, or self."`
}

type oneDrain struct {
	Body Drain
}

func (o operations) registerDrains(api huma.API) {
	const path = "/admin/v1/nodes/{name}/drain"
	failures := []int{http.StatusUnauthorized, http.StatusNotFound, http.StatusConflict, http.StatusServiceUnavailable}
	huma.Register(api, adminaccess.Require(adminaccess.StatusRead, huma.Operation{
		OperationID: "get-drain", Method: http.MethodGet, Path: path, Summary: "Get the progress of a node's drain", Errors: failures,
	}), func(ctx context.Context, in *drainOfNode) (*oneDrain, error) { return o.drain(ctx, in.Name, nil) })
	huma.Register(api, adminaccess.Require(adminaccess.NodesWrite, huma.Operation{
		OperationID: "start-drain", Method: http.MethodPut, Path: path, Summary: "Move a node's meetings to other nodes, and give it no new ones", Errors: failures,
	}), func(ctx context.Context, in *drainOfNode) (*oneDrain, error) { return o.drain(ctx, in.Name, new(true)) })
	huma.Register(api, adminaccess.Require(adminaccess.NodesWrite, huma.Operation{
		OperationID: "cancel-drain", Method: http.MethodDelete, Path: path, Summary: "Let a draining node take meetings again", Errors: failures,
	}), func(ctx context.Context, in *drainOfNode) (*oneDrain, error) {
		return o.drain(ctx, in.Name, new(false))
	})
}

// drain reads a node's drain, after changing it unless on is nil.
func (o operations) drain(ctx context.Context, name string, on *bool) (*oneDrain, error) {
	const listNodes = "GET /admin/v1/nodes lists the nodes and their states"
	doing := "drain node " + name
	if o.cfg.Drains == nil {
		return nil, problem.New(http.StatusConflict, doing+": this node is not a member of a cluster", "a single node can be upgraded in place: sotto ctl node upgrade")
	}
	var d Drain
	var err error
	if on == nil {
		d, err = o.cfg.Drains.Drain(ctx, name)
	} else if d, err = o.cfg.Drains.SetDraining(ctx, name, *on); err == nil {
		o.log.Info("admin changed the drain of a node", "node", d.Node, "draining", *on)
	}
	switch {
	case errors.Is(err, ErrNotFound):
		return nil, problem.New(http.StatusNotFound, doing+": not found", listNodes)
	case errors.Is(err, ErrRefused):
		return nil, problem.New(http.StatusConflict, doing+": "+err.Error(), listNodes)
	case err != nil:
		return nil, o.refusal(doing, err)
	}
	return &oneDrain{d}, nil
}
