package signaling

import (
	"context"
	"log/slog"

	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// prepareEnd authorizes a host's request to end the meeting. The caller queues the reply and then calls
// endMeeting.
func (r *room) prepareEnd(ctx context.Context, op *roomgate.Operation, host *Session) (wire.Reply, *wire.Error) {
	if refusal := host.authorizeModeration(ctx, op); refusal != nil {
		return nil, refusal
	}
	r.mu.Lock()
	host.isEnding = true // a sweep would close its connection before the reply
	r.mu.Unlock()
	_ = r.admission.removals.recordEnd(ctx, op) // a host must be able to end the meeting while the database is down
	return &wire.EndMeetingOK{}, nil
}

// endMeeting disconnects all participants, viewers and waiting clients. The next join starts a new
// meeting.
func (r *room) endMeeting(ctx context.Context, op *roomgate.Operation, host *Session) {
	if r.departed.Load() {
		return // the client repeats its request to the new owner
	}
	host.moderated("end", nil)
	r.log.Info("signaling: meeting ended by a host", slog.String("room", r.id), slog.String("by", string(host.participant)))
	r.endForAll(ctx, op)
}

// EndMeeting ends a room's meeting on behalf of the administrator. The room, its link and its schedule stay.
// The room ID must be canonical.
func (s *Service) EndMeeting(ctx context.Context, room string) error {
	r := s.room(room)
	if r == nil || !r.retain() {
		return refuse(wire.NotFound, "the room has no active meeting", "")
	}
	defer s.exit(r)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()
	if refusal := r.endFromOutside(ctx, Person{}); refusal != nil {
		return refusal
	}
	return r.output.awaitCommit(ctx)
}

// endFromOutside ends the meeting for an application's key or the administrator. It does so even if it fails
// to store the end.
func (r *room) endFromOutside(ctx context.Context, by Person) *wire.Error {
	unstored := r.admission.removals.recordEnd(ctx, roomgate.NoOperation)
	if r.departed.Load() {
		return refuseMoved()
	}
	r.mu.Lock()
	if len(r.members)+r.lobby.queue.Len() > 0 {
		r.noteLife(LifeEvent{Type: Moderated, Room: r.id, By: by, Why: "end"})
		r.log.Info("signaling: meeting ended through an API", slog.String("room", r.id), slog.String("key", by.ID))
	}
	r.mu.Unlock()
	r.endForAll(ctx, roomgate.NoOperation)
	return unstored
}

func (r *room) endForAll(ctx context.Context, op *roomgate.Operation) {
	r.admission.removals.keepUntilStored()
	r.admission.access.endMeeting(ctx, op)
	r.dismissAll(ctx, op)
}

// dismissAll tells everybody that the meeting has ended.
func (r *room) dismissAll(ctx context.Context, op *roomgate.Operation) {
	r.encryption.dismissJoiningConnector()
	r.disconnectAll(ctx, op, wire.LobbyEnded, ending{
		reason: wire.LeftRemoved, final: &wire.Removed{Reason: wire.RemovedEnded}, code: wire.CloseRemoved, text: "meeting ended",
	})
}

// refuseEnding answers a client that arrives while a meeting's sessions are being ended. Its retry
// starts a new meeting, or finds the room closed in the database.
func refuseEnding() *wire.Error {
	return &wire.Error{Code: wire.Unavailable, Message: "the previous meeting is ending", Hint: "try again", RetryAfterMs: 250}
}
