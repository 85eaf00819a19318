package relay

import (
	"context"
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/kms/link"
)

// channelCost is the goroutines of a client, and its connection to the service.
const channelCost = 24 << 10

// meteredClient charges a client's frames until the service has answered them. The relay cannot see a
// credential, so the client stays in the budget; it opens a new channel if an idle one is evicted.
type meteredClient struct {
	link.Conn
	counted    *budget.Conn
	unanswered atomic.Int32
}

func meterClient(client link.Conn, counted *budget.Conn) link.Conn {
	counted.Charge(channelCost)
	return &meteredClient{Conn: client, counted: counted}
}

// Receive implements link.Conn.
func (c *meteredClient) Receive(ctx context.Context) ([]byte, error) {
	frame, err := c.Conn.Receive(ctx)
	c.unanswered.Add(1)
	c.counted.NoteProgress()
	return frame, err
}

// Send implements link.Conn.
func (c *meteredClient) Send(ctx context.Context, frame []byte) error {
	c.counted.Charge(len(frame))
	err := c.Conn.Send(ctx, frame)
	c.counted.Charge(-len(frame))
	if c.unanswered.Add(-1) <= 0 {
		c.counted.Settle()
	}
	return err
}
