package signaling

import (
	"time"

	"github.com/sotto-edge/sotto/signaling/internal/reaction"
	"github.com/sotto-edge/sotto/signaling/internal/text"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// roomReactions handles the raised hands and emoji reactions of one room. The room's lock guards
// its state.
type roomReactions struct {
	room  *room
	board reaction.Board
}

func (rr *roomReactions) setHand(sess *Session, q *wire.Hand) (wire.Reply, *wire.Error) {
	if refusal := sess.limitRoomEvents(); refusal != nil {
		return nil, refusal
	}
	sess.update(func() bool {
		if q.Raised {
			return rr.board.RaiseHand(string(sess.participant), time.Now())
		}
		return rr.board.LowerHand(string(sess.participant))
	})
	return &wire.HandOK{}, nil
}

func (rr *roomReactions) sendEmoji(sess *Session, q *wire.React) (wire.Reply, *wire.Error) {
	if !text.Emoji(q.Emoji) {
		return nil, refuse(wire.BadRequest, "field emoji: want exactly one emoji", "")
	}
	if refusal := sess.limitRoomEvents(); refusal != nil {
		return nil, refusal
	}
	rr.room.mu.Lock()
	defer rr.room.mu.Unlock()
	if refusal := rr.room.chat.checkSender(sess); refusal != nil {
		return nil, refusal
	}
	sess.report(&wire.Reaction{Participant: string(sess.participant), Emoji: q.Emoji})
	return &wire.ReactOK{}, nil
}
