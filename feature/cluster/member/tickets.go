package member

import (
	"context"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/proxy"
	"github.com/sotto-edge/sotto/feature/cluster/tickets"
)

// exchangeTicketKeys accepts the other nodes' ticket keys, and sends them this one's.
func (r *Routing) exchangeTicketKeys(keys *tickets.Keys, peers func() []node.Info) {
	add := proxy.NewProcedure(r.Proxy, "ticket-key", func(_ context.Context, key tickets.Key) (struct{}, error) {
		keys.Add(key)
		return struct{}{}, nil
	})
	r.AddClusterTask("ticket keys", func(ctx context.Context) error {
		keys.Distribute(ctx, peers, func(ctx context.Context, to node.ID, key tickets.Key) error {
			return add.Call(ctx, []node.ID{to}, key)[0].Err
		})
		return nil
	})
}
