package member

import (
	"context"
	"crypto/tls"

	"github.com/sotto-edge/sotto/internal/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/feature/cluster/proxy"
	"github.com/sotto-edge/sotto/internal/feature/cluster/tickets"
)

// ShareTLSSessions makes the public HTTPS server resume the TLS sessions of the other nodes.
func (m *Member) ShareTLSSessions(server *tls.Config) { m.tickets.Configure(server) }

// exchangeTicketKeys accepts the other nodes' ticket keys, and sends them this one's.
func (m *Member) exchangeTicketKeys(r *Routing) {
	add := proxy.NewProcedure(r.Proxy, "ticket-key", func(_ context.Context, key tickets.Key) (struct{}, error) {
		m.tickets.Add(key)
		return struct{}{}, nil
	})
	r.AddClusterTask("ticket keys", func(ctx context.Context) error {
		m.tickets.Distribute(ctx, m.ListPeers, func(ctx context.Context, to node.ID, key tickets.Key) error {
			return add.Call(ctx, []node.ID{to}, key)[0].Err
		})
		return nil
	})
}
