package client

import (
	"context"
	"fmt"
	"time"

	"github.com/pion/webrtc/v4"
)

const (
	flushTimeout = 5 * time.Second

	// The text messages that the client and the server exchange on the channel of reliable Messages.
	flushRequest = "flush"
	replyReady   = "ready"
	replyFlushed = "flushed"
)

// flush waits for the server to confirm the reliable messages. It is the last use of their channel.
func (m *messageChannels) flush(ctx context.Context, ended <-chan struct{}) error {
	channel := m.unflushed.Swap(nil)
	if channel == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, flushTimeout)
	defer cancel()
	isConfirmed := !m.isInFlight() && channel.Buffered() == 0 || awaitConfirmation(ctx, channel, ended)
	switch {
	case !isConfirmed && ctx.Err() != nil:
		return fmt.Errorf("client: queued messages were discarded: %w", ctx.Err())
	case !isConfirmed || m.mayLack.Load():
		return errInterrupted
	}
	return nil
}

// awaitConfirmation reports whether the server has confirmed the messages of a channel.
func awaitConfirmation(ctx context.Context, channel *DataChannel, ended <-chan struct{}) bool {
	dc, reply := channel.state.current.Load(), &channel.state.reply
	isClosed := func() bool { return dc.ReadyState() == webrtc.DataChannelStateClosed }
	await := func(isDone func() bool) bool {
		for !isDone() && !isClosed() {
			select {
			case <-time.After(pollInterval):
			case <-ended:
				return false
			case <-ctx.Done():
				return false
			}
		}
		return isDone()
	}
	return await(func() bool { return reply.Load() == replyReady }) && dc.SendText(flushRequest) == nil &&
		await(func() bool { return reply.Load() != replyReady }) && reply.Load() == replyFlushed
}
