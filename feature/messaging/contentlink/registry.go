package contentlink

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/redundancy"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/cadence"
)

const (
	registryPrefix   = "content/services/"
	registryInterval = time.Second
)

// Registry stores which services each node of a cluster runs. Only a content process can ask the KMS
// for consent, so this is how the other nodes tell a service that is down from one without consent.
type Registry struct {
	Database spaces.Database
	Node     string
	// ListDown returns the members that are not running.
	ListDown func() []string
}

// listStranded returns the services that ran on nodes that are down. g may be nil.
func (g *Registry) listStranded(ctx context.Context) ([]string, error) {
	if g == nil {
		return nil, nil
	}
	return g.readServices(ctx, g.ListDown())
}

func (g *Registry) readServices(ctx context.Context, nodes []string) (all []string, err error) {
	if len(nodes) == 0 {
		return nil, nil
	}
	err = g.Database.Poll(ctx, func(tx *store.Tx) error {
		all = nil
		for _, name := range nodes {
			var services []string
			if _, err := sharedstate.Get(tx, registryPrefix+name, time.Now(), &services); err != nil {
				return err
			}
			all = append(all, services...)
		}
		return nil
	})
	return all, err
}

// RegisterServices keeps this node's entry in the Registry current until the context ends.
func (h *Hub) RegisterServices(ctx context.Context) error {
	g := h.cfg.Registry
	var stored []string // nil until the first write
	for cadence.Await(ctx, registryInterval) {
		found, err := h.newRoute(false).listServices(ctx, struct{}{})
		if err != nil || stored != nil && slices.Equal(stored, found.Services) {
			continue
		}
		write := func(tx *store.Tx) error {
			return sharedstate.Put(tx, registryPrefix+g.Node, found.Services, time.Time{})
		}
		if g.Database.Update(ctx, write) == nil { // the monitor of the database logs an outage
			stored = found.Services
		}
	}
	return nil
}

// CheckRedundancy is the redundancy.Check of the content services.
func (h *Hub) CheckRedundancy(ctx context.Context, r *redundancy.Report) {
	addServices := func(names []string, instances ...string) {
		for _, name := range names {
			r.AddService(redundancy.Service{
				Kind: redundancy.Content, Name: fmt.Sprintf("the content service %q", name), Instances: instances,
				Remedy: fmt.Sprintf("have two officers run `sotto content enable %s` on another node", name),
			})
		}
	}
	// Whatever does not answer is not counted.
	for _, p := range h.newRoute(false).processes {
		found, _ := ListServices.Call(ctx, p, struct{}{})
		addServices(found.Services, p.remote)
		tasks, _ := ListTasks.Call(ctx, p, struct{}{})
		for _, task := range tasks {
			r.AddService(redundancy.Service{
				Kind: redundancy.Content, Name: task, Instances: []string{p.remote},
				Remedy: "configure it for the content process of another node too (docs/operate/cluster.md#redundant-services)",
			})
		}
	}
	g := h.cfg.Registry
	registered, _ := g.readServices(ctx, append(g.ListDown(), g.Node))
	addServices(registered)
}
