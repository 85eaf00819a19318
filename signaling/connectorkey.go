package signaling

import (
	"context"
	"encoding/base64"
	"errors"
	"log/slog"

	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// fileKeyDelivery is a record.key request in the connector's queue, where it follows the Welcome.
type fileKeyDelivery struct {
	wire.Event
	recording, account string
	sealed             []byte
	result             chan *wire.Error
}

func refuseAbsentConnector() *wire.Error {
	return refuse(wire.Conflict, "no such connector of this client is in the group", "send the key again after adding it")
}

// deliverFileKey executes record.key. It takes the room's lock.
func deliverFileKey(ctx context.Context, op *roomgate.Operation, sess *Session, q *wire.RecordKey) (wire.Reply, *wire.Error) {
	sealed, err := base64.RawURLEncoding.DecodeString(q.Sealed)
	if err != nil {
		return nil, refuse(wire.BadRequest, "field sealed: want base64url", "")
	}
	d := &fileKeyDelivery{recording: q.Recording, account: sess.currentPrincipal().getLibraryOwner(), sealed: sealed, result: make(chan *wire.Error, 1)}
	r := sess.room
	r.mu.Lock()
	c := r.encryption.connector
	admitted := c != nil && c.Participant == q.Connector && c.Sponsor == string(sess.participant)
	if admitted {
		c.enqueueEvent(d)
	}
	r.mu.Unlock()
	refusal := refuseAbsentConnector()
	if !admitted {
		return nil, refusal
	}
	op.YieldNow(func() {
		select {
		case refusal = <-d.result:
		case <-c.dismissed:
		case <-ctx.Done():
			refusal = refuse(wire.Unavailable, "the recording connector does not respond", "try again")
		}
	})
	if refusal != nil {
		return nil, refusal
	}
	return &wire.RecordKeyOK{}, nil
}

// setFileKey runs on the connector's goroutine. The recording continues even if it fails.
func (c *roomConnector) setFileKey(d *fileKeyDelivery) *wire.Error {
	err := c.call(func(ctx context.Context) error { return c.session.SetFileKey(ctx, d.recording, d.account, d.sealed) })
	if err == nil {
		return nil
	}
	c.room.log.Warn("signaling: file key not accepted", slog.String("room", c.Room), slog.Any("error", err))
	if refusal, ok := errors.AsType[*wire.Error](err); ok {
		return refusal
	}
	return refuse(wire.Unavailable, "the file key could not be passed on or stored", "try again")
}
