package relay

import (
	"context"
	"sync/atomic"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/kms/internal/notice"
	"github.com/sotto-edge/sotto/kms/link"
)

// channelCost is the goroutines of a client, and its connection to the service.
const channelCost = 24 << 10

// pumpMetered carries a client's frames. The relay cannot see a credential, so the client stays in the
// budget until the service reports one.
func pumpMetered(ctx context.Context, client, service link.Conn, counted *budget.Conn) error {
	counted.Charge(channelCost)
	if counted.IsCounted() {
		service = &noticingService{Conn: service, counted: counted}
		_ = service.Send(ctx, []byte(notice.Request)) // after a failure, the client still gets the service's reset
	}
	return link.Pump(ctx, &meteredClient{Conn: client, counted: counted}, service)
}

// noticingService removes the frames that are meant for the relay.
type noticingService struct {
	link.Conn
	counted  *budget.Conn
	answered bool // the first frame has arrived
}

// Receive implements link.Conn.
func (s *noticingService) Receive(ctx context.Context) ([]byte, error) {
	for {
		frame, err := s.Conn.Receive(ctx)
		isFirst := !s.answered
		s.answered = true
		switch {
		case isFirst && len(frame) > 0 && frame[0] == notice.KindIdentity:
		case string(frame) == notice.Credential:
			s.counted.Release()
		default:
			return frame, err
		}
	}
}

// meteredClient charges a client's frames until the service has answered them.
type meteredClient struct {
	link.Conn
	counted    *budget.Conn
	unanswered atomic.Int32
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
