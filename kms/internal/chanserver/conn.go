package chanserver

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/internal/notice"
	"github.com/sotto-edge/sotto/kms/link"
)

// writeTimeout bounds one write, so that a client that stops reading is disconnected.
const writeTimeout = 10 * time.Second

// Conn is one client connection, with at most one session at a time. Abort may be called from any
// goroutine, Send also from a function passed to Go, and the other methods only from a Handler method.
type Conn struct {
	server    *Server
	transport link.Conn
	handler   Handler
	cancel    context.CancelFunc

	requestSlots chan struct{}
	requests     sync.WaitGroup

	session *channel.Session // replaced only while no request is pending
	sendMu  sync.Mutex       // keeps frames in counter order; guards session.Seal

	account     atomic.Pointer[string] // see NoteCredential
	wantsNotice bool                   // guarded by sendMu, like noticed
	noticed     *string                // the account for which the relay has had a notice
}

// Session returns the ID of the current session and whether there is one.
func (c *Conn) Session() (channel.ID, bool) {
	if c.session == nil {
		return channel.ID{}, false
	}
	return c.session.ID(), true
}

// Reject returns a Rejection that names the current session, if any, and closes the connection.
func (c *Conn) Reject(reason channel.Reason) *Rejection {
	id, _ := c.Session()
	return &Rejection{Session: id, Reason: reason}
}

// Go runs a request in its own goroutine and aborts the connection if it returns false. Go blocks
// while MaxPending requests are running, and reports whether the request started before ctx ended.
func (c *Conn) Go(ctx context.Context, request func() bool) bool {
	select {
	case c.requestSlots <- struct{}{}:
	case <-ctx.Done():
		return false
	}
	c.requests.Go(func() {
		defer func() { <-c.requestSlots }()
		if !request() {
			c.Abort()
		}
	})
	return true
}

// Wait blocks until all requests started with Go have returned.
func (c *Conn) Wait() { c.requests.Wait() }

// Send encrypts and sends a message in the current session, then zeroizes plaintext.
func (c *Conn) Send(ctx context.Context, plaintext []byte) error {
	defer clear(plaintext)
	c.sendMu.Lock()
	defer c.sendMu.Unlock()
	if err := c.sendNotice(ctx); err != nil {
		return err
	}
	frame, err := c.session.Seal(nil, plaintext)
	if err != nil {
		return err
	}
	return c.sendFrame(ctx, frame)
}

// Abort cancels the connection's context, which makes Serve return. It does not wait.
func (c *Conn) Abort() { c.cancel() }

func (c *Conn) readLoop(ctx context.Context) {
	for {
		frame, err := c.receiveFrame(ctx)
		if err != nil {
			if c.server.cfg.ResetOnTimeout && errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
				c.sendRejection(ctx, c.Reject(channel.ReasonExpired))
			}
			return
		}
		if !c.handleFrame(ctx, frame) {
			return
		}
	}
}

func (c *Conn) receiveFrame(ctx context.Context) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, c.handler.ReadTimeout())
	defer cancel()
	frame, err := c.transport.Receive(ctx)
	if ctx.Err() != nil { // a frame that races with Abort or the timeout must not be answered
		return nil, ctx.Err()
	}
	return frame, err
}

// handleFrame processes one frame and reports whether to keep the connection open.
func (c *Conn) handleFrame(ctx context.Context, frame []byte) bool {
	if r := c.handler.CheckFrame(ctx, frame); r != nil {
		return c.sendRejection(ctx, r)
	}
	switch channel.KindOf(frame) {
	case channel.KindIdentify:
		c.sendMu.Lock()
		c.wantsNotice = c.wantsNotice || string(frame) == notice.Request
		c.sendMu.Unlock()
		return c.sendFrame(ctx, (*c.server.identities.Load())[0].Frame()) == nil
	case channel.KindOpen:
		return c.handleOpen(ctx, frame)
	case channel.KindData:
		return c.handleData(ctx, frame)
	}
	return c.sendRejection(ctx, c.Reject(channel.ReasonRefused))
}

func (c *Conn) handleOpen(ctx context.Context, frame []byte) bool {
	c.endSession()
	select {
	case c.server.handshakeSlots <- struct{}{}:
	case <-ctx.Done():
		return false
	}
	session, suite, accept, err := channel.Accept(*c.server.identities.Load(), frame)
	<-c.server.handshakeSlots
	switch {
	case errors.Is(err, channel.ErrIdentity): // the client can fetch the current identity and retry
		return c.sendRejection(ctx, &Rejection{Reason: channel.ReasonIdentity, KeepOpen: true})
	case errors.Is(err, channel.ErrSuite):
		return c.sendRejection(ctx, &Rejection{Reason: channel.ReasonVersion, KeepOpen: true})
	case err != nil:
		return c.sendRejection(ctx, &Rejection{Reason: channel.ReasonRefused})
	}
	c.server.handshakes.Add(1)
	c.session = session
	c.handler.SessionStarted(suite, session.Binding())
	return c.sendFrame(ctx, accept) == nil
}

func (c *Conn) handleData(ctx context.Context, frame []byte) bool {
	if c.session == nil {
		return c.sendRejection(ctx, &Rejection{Reason: channel.ReasonUnknown, KeepOpen: true})
	}
	plaintext, err := c.session.Open(nil, frame)
	if err != nil {
		c.server.cfg.Log.Warn("frame refused", slog.String("session", c.session.ID().String()), slog.Any("err", err))
		return c.sendRejection(ctx, c.Reject(channel.ReasonRefused))
	}
	return c.handler.HandleMessage(ctx, plaintext)
}

// endSession waits for pending requests and zeroizes the current session, if any.
func (c *Conn) endSession() {
	c.Wait()
	if c.session != nil {
		c.session.Wipe()
		c.session = nil
		c.handler.SessionEnded()
	}
}

// sendRejection sends r and reports whether to keep the connection open.
func (c *Conn) sendRejection(ctx context.Context, r *Rejection) bool {
	c.sendReset(ctx, r.Session, r.Reason)
	return r.KeepOpen
}

func (c *Conn) sendReset(ctx context.Context, id channel.ID, reason channel.Reason) {
	c.server.resets.Add(1)
	_ = c.sendFrame(ctx, channel.Reset(id, reason)) // if this fails, the client sees the connection close
}

func (c *Conn) sendFrame(ctx context.Context, frame []byte) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	return c.transport.Send(ctx, frame)
}
