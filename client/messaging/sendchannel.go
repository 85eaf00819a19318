package messaging

import (
	"context"
	"encoding/json"
	"net/http"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

const (
	// A client opens the send socket after busySends messages within busyPeriod, and closes it after
	// a busyPeriod without any.
	busySends  = 50
	busyPeriod = 10 * time.Second
	// replyTimeout is how long a send waits for the socket before it uses HTTP.
	replyTimeout = 2 * time.Second
	// commandOverhead bounds the bytes of a send command besides its body.
	commandOverhead = 256
)

// sendChannel carries the messages of a busy client over the send socket, which saves signing and
// verifying a DPoP proof for each. A Watcher's socket would not do: its replies would wait behind
// events that the application has not read.
type sendChannel struct {
	dial    func(context.Context) (*socket, error)
	running sync.WaitGroup

	mu          sync.Mutex
	closed      bool
	periodStart time.Time
	periodSends int
	disconnect  context.CancelFunc // nil unless connecting or connected
	socket      *socket            // nil unless connected
	lastRequest int64
	waiting     map[int64]chan wire.Event
}

func newSendChannel(dial func(context.Context) (*socket, error)) *sendChannel {
	return &sendChannel{dial: dial, waiting: map[int64]chan wire.Event{}}
}

// send reports whether the appliance has answered. If not, the caller sends the message over HTTP,
// where its ID prevents a duplicate.
func (c *sendChannel) send(ctx context.Context, space string, in wire.NewMessage, out *wire.Message) (answered bool, err error) {
	replies := make(chan wire.Event, 1)
	s, request := c.registerRequest(replies)
	if s == nil {
		return false, nil
	}
	defer c.takeRequest(request)
	body, err := json.Marshal(in)
	if err != nil || len(body) > wire.MaxCommandBytes-commandOverhead || ctx.Err() != nil {
		return false, err
	}
	defer time.AfterFunc(replyTimeout, s.cancel).Stop()
	if err := s.send(ctx, wire.Command{Type: wire.TypeSend, Request: request, Space: space, Body: body}); err != nil {
		return false, err
	}
	select {
	case reply := <-replies:
		switch e := reply.Error; {
		case reply.Message != nil:
			*out = *reply.Message
			return true, nil
		case e != nil && e.Status < http.StatusInternalServerError:
			return true, convertProblem(e)
		}
		s.cancel() // another node may be able to serve
	case <-s.done:
	case <-ctx.Done():
	}
	return false, nil
}

// registerRequest counts a send, and returns the socket if it is connected.
func (c *sendChannel) registerRequest(replies chan wire.Event) (*socket, int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.socket != nil {
		c.lastRequest++
		c.waiting[c.lastRequest] = replies
		return c.socket, c.lastRequest
	}
	if time.Since(c.periodStart) > busyPeriod {
		c.periodStart, c.periodSends = time.Now(), 0
	}
	// Once a period, so that not every message repeats a failed attempt.
	if c.periodSends++; c.periodSends == busySends && c.disconnect == nil && !c.closed {
		var ctx context.Context
		ctx, c.disconnect = context.WithCancel(context.Background())
		c.running.Go(func() { c.runSocket(ctx) })
	}
	return nil, 0
}

func (c *sendChannel) takeRequest(request int64) chan<- wire.Event {
	c.mu.Lock()
	defer c.mu.Unlock()
	replies := c.waiting[request]
	delete(c.waiting, request)
	return replies
}

func (c *sendChannel) runSocket(ctx context.Context) {
	if s, err := c.dial(ctx); err == nil {
		defer s.close()
		c.mu.Lock()
		c.socket = s
		c.mu.Unlock()
		c.dispatchReplies(ctx, s)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.disconnect()
	c.socket, c.disconnect = nil, nil
}

// dispatchReplies returns when the socket has ended or is idle.
func (c *sendChannel) dispatchReplies(ctx context.Context, s *socket) {
	for idle := time.NewTimer(busyPeriod); ; idle.Reset(busyPeriod) {
		select {
		case reply, ok := <-s.events:
			if !ok {
				return
			}
			if replies := c.takeRequest(reply.Request); replies != nil {
				replies <- reply
			}
		case <-idle.C:
			return
		case <-ctx.Done():
			return
		}
	}
}

func (c *sendChannel) close() {
	c.mu.Lock()
	if c.closed = true; c.disconnect != nil {
		c.disconnect()
	}
	c.mu.Unlock()
	c.running.Wait()
}
