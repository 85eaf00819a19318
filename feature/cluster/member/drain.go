package member

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/replica"
	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/sfu"
)

const (
	drainPath = "/replication/drain" // on the links between nodes

	maxDrainResponseBytes = 4096

	drainCallTimeout  = 3 * time.Second
	drainPollInterval = 20 * time.Millisecond
	// evacuationTimeout is how long a node that is told to stop tries to move its meetings.
	evacuationTimeout = 8 * time.Second
)

// drains implements admin.Drains for every node of the cluster.
type drains struct {
	member  *Member
	manager *replica.Manager
	media   *sfu.Node // nil on a witness-only node, like relay
	relay   admin.LocalRelay
	log     *slog.Logger
}

// IsDraining reports whether this node is being drained, or has been.
func (m *Member) IsDraining() bool { return m.Members.Self().State == node.Draining }

// StartDrain drains this node, even if no other can take its meetings yet. It may precede [Member.Start].
func (m *Member) StartDrain() { m.replicas.drains.apply(http.MethodPut) }

// serveLinks lets the other nodes read and change this node's drain.
func (d *drains) serveLinks() {
	d.member.Links.Handle(drainPath, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = json.NewEncoder(w).Encode(d.apply(r.Method)) // the caller sees a failure
	}))
}

// Drain implements admin.Drains.
func (d *drains) Drain(ctx context.Context, name string) (admin.Drain, error) {
	return d.call(ctx, d.resolve(name), http.MethodGet)
}

// SetDraining implements admin.Drains.
func (d *drains) SetDraining(ctx context.Context, name string, on bool) (admin.Drain, error) {
	id := d.resolve(name)
	if !on {
		return d.call(ctx, id, http.MethodDelete)
	}
	if _, known := d.member.Members.Get(id); known && !d.hasDestination(id) {
		return admin.Drain{}, fmt.Errorf("%w: no other node can take its meetings", admin.ErrRefused)
	}
	return d.call(ctx, id, http.MethodPut)
}

func (d *drains) resolve(name string) node.ID {
	if name == "self" {
		return d.member.Members.Self().ID
	}
	return node.ID(name)
}

func (d *drains) hasDestination(source node.ID) bool {
	return slices.ContainsFunc(d.member.Members.List(), func(n node.Info) bool { return n.ID != source && n.Eligible() })
}

// call executes a request on the node that it concerns.
func (d *drains) call(ctx context.Context, id node.ID, method string) (progress admin.Drain, err error) {
	switch member, known := d.member.Members.Get(id); {
	case !known:
		return progress, admin.ErrNotFound
	case member.WitnessOnly:
		return progress, fmt.Errorf("%w: a witness-only node serves no meetings, and can be stopped at any time", admin.ErrRefused)
	case id == d.member.Members.Self().ID:
		return d.apply(method), nil
	}
	client := rpc.Client{Send: d.member.Links.Transport(id).RoundTrip, MaxResponseBytes: maxDrainResponseBytes, Timeout: drainCallTimeout}
	if err := client.Call(ctx, method, "http://node"+drainPath, nil, &progress); err != nil {
		return progress, &admin.UnavailableError{Reason: "the node does not answer: " + err.Error(), RetryAfter: time.Second}
	}
	return progress, nil
}

// apply starts this node's drain for PUT and cancels it for DELETE. It returns the progress.
func (d *drains) apply(method string) admin.Drain {
	if method == http.MethodPut || method == http.MethodDelete {
		d.member.Members.SetDraining(method == http.MethodPut)
		d.manager.SetDraining(method == http.MethodPut)
		d.relay.SetDraining(method == http.MethodPut)
	}
	self, stats := d.member.Members.Self(), d.manager.Stats()
	progress := admin.Drain{
		Node: string(self.ID), Draining: self.State == node.Draining,
		Meetings: stats.Owned, Immovable: stats.Immovable, Sessions: d.media.Load().Sessions, Standby: stats.Standby,
	}
	if relay, running := d.relay.DescribeDrain(); running {
		progress.Allocations = relay.Allocations
	}
	progress.Done = progress.Draining && progress.Meetings+progress.Sessions+progress.Standby == 0
	return progress
}

// evacuate drains a node that is about to stop, for as long as that can help.
func (d *drains) evacuate() {
	if stats := d.manager.Stats(); stats.Owned+stats.Edges == 0 {
		return
	}
	self := d.member.Members.Self().ID
	for deadline := time.Now().Add(evacuationTimeout); d.hasDestination(self); time.Sleep(drainPollInterval) {
		progress := d.apply(http.MethodPut)
		if progress.Meetings == progress.Immovable && d.manager.Stats().Edges == 0 {
			return
		}
		if time.Now().After(deadline) {
			d.log.Warn("stopping before all meetings have moved", "meetings", progress.Meetings)
			return
		}
	}
}
