// Package chanclient implements the client side of the secure channel (docs/reference/kms-protocol.md §3).
//
// Call FetchPeer to authenticate the server, Open to perform the handshake, and Session.Call for each
// request. Dialing, retries and client authentication are left to the caller.
//
// Guarantees:
//   - No message is sent to a server that is not certified for the domain.
//   - Concurrent requests are matched to their responses by ID.
//   - Plaintext is zeroized after use, and the session keys when the session ends.
package chanclient

import (
	"context"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/link"
)

// ResetError reports that the server sent a Reset frame.
type ResetError struct {
	Reason channel.Reason
	Err    error // set if the frame is malformed; Reason is then zero
}

func (e *ResetError) Error() string {
	if e.Err != nil {
		return "reset: " + e.Err.Error()
	}
	return "reset: " + e.Reason.String()
}

func (e *ResetError) Unwrap() error { return e.Err }

// FetchPeer requests the server's identity and verifies it. The result can be used for further
// connections until it expires or Open fails with channel.ReasonIdentity.
func FetchPeer(ctx context.Context, conn link.Conn, trust channel.Trust, now func() time.Time) (*channel.Peer, error) {
	frame, err := exchangeFrames(ctx, conn, channel.Identify(), channel.KindIdentity)
	if err != nil {
		return nil, err
	}
	return trust.Verify(frame, now())
}

// handshake establishes the session keys with a verified peer.
func handshake(ctx context.Context, conn link.Conn, peer *channel.Peer, suite channel.Suite) (*channel.Session, error) {
	opening, frame, err := channel.Open(peer, suite)
	if err != nil {
		return nil, err
	}
	defer opening.Wipe()
	accept, err := exchangeFrames(ctx, conn, frame, channel.KindAccept)
	if err != nil {
		return nil, err
	}
	return opening.Finish(accept)
}

// exchangeFrames sends a handshake frame and returns the reply, which must be of the wanted kind.
func exchangeFrames(ctx context.Context, conn link.Conn, frame []byte, want channel.Kind) ([]byte, error) {
	if err := conn.Send(ctx, frame); err != nil {
		return nil, fmt.Errorf("send: %w", err)
	}
	reply, err := conn.Receive(ctx)
	if err != nil {
		return nil, fmt.Errorf("receive: %w", err)
	}
	switch channel.KindOf(reply) {
	case want:
		return reply, nil
	case channel.KindReset:
		return nil, parseReset(reply)
	}
	return nil, channel.ErrMalformed
}

func parseReset(frame []byte) error {
	_, reason, err := channel.ParseReset(frame)
	if err != nil {
		return &ResetError{Err: err}
	}
	return &ResetError{Reason: reason}
}
