package signaling

import (
	"context"
	"encoding/json"
	"strconv"

	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Metadata is text for the programs in a meeting: that of a participant is vouched for by whoever made the join token, that of a room
// is a host's. It is handed on as it came.

// maxMetadata bounds that of a participant, in bytes as JSON writes it: it stands in the join token beside a name.
const maxMetadata = 768

func properMetadata(s string) *wire.Error {
	text, err := json.Marshal(s)
	if err != nil || len(text) > maxMetadata {
		return refuse(wire.TooLarge, "the metadata exceeds "+strconv.Itoa(maxMetadata)+" bytes", "send an id and store the data elsewhere")
	}
	return nil
}

func (sess *Session) setMetadata(ctx context.Context, op *roomgate.Operation, q *wire.SetMetadata) (wire.Reply, *wire.Error) {
	if refusal := sess.authorizeModeration(ctx, op); refusal != nil {
		return nil, refusal
	}
	if refusal := sess.limitRoomEvents(); refusal != nil {
		return nil, refusal
	}
	r := sess.room
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.metadata != q.Text {
		r.metadata = q.Text
		r.sendToAll(everywhere, &wire.MetadataChanged{Text: q.Text, By: string(sess.participant)})
	}
	return &wire.SetMetadataOK{}, nil
}
