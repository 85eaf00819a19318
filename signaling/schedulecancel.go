package signaling

import (
	"context"

	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Progress reports whether a cancellation would affect anyone now. Only the node with the meeting
// knows that. The host token is that of CancelAsCreator, or empty.
func (s *Schedule) Progress(ctx context.Context, caller Caller, room, hostToken string) (wire.MeetingProgress, error) {
	canonical, err := s.authorizeProgress(ctx, caller, room, hostToken)
	if err != nil {
		return wire.MeetingProgress{}, s.svc.public(err, "read the schedule")
	}
	r := s.svc.room(canonical)
	if r == nil {
		return wire.MeetingProgress{}, nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return wire.MeetingProgress{InProgress: r.people()+r.lobby.queue.Len() > 0}, nil
}

// authorizeProgress admits the creator, the organizer and the members of the meeting's space. It
// returns the canonical room ID.
func (s *Schedule) authorizeProgress(ctx context.Context, caller Caller, room, hostToken string) (string, error) {
	if hostToken != "" {
		return s.authorizeCreator(ctx, room, hostToken)
	}
	account, err := requireAccount(caller)
	if err != nil {
		return "", err
	}
	owner, err := s.refuseStranger(ctx, account, room)
	if err == nil && !owner.isManager(account) && !owner.members.Includes(account) {
		err = refuse(wire.Forbidden, "only the organizer may ask whether the meeting is in progress", "")
	}
	canonical, _ := s.store.rooms.parseStored(room)
	return canonical, err
}

// announceCancellation makes the room's meeting, on whichever node, read its rules again. If that
// fails, the meeting reads them within renewalInterval.
func (s *Schedule) announceCancellation(ctx context.Context) {
	s.svc.RefreshOwners()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()
	if grants := s.svc.cfg.Grants; grants != nil {
		if err := grants.AdvanceRevision(ctx); err != nil {
			_ = s.svc.public(err, "announce a cancellation")
		}
	}
}

// isCanceled takes the room's lock.
func (o *ownerRules) isCanceled() bool {
	o.room.mu.Lock()
	defer o.room.mu.Unlock()
	return o.canceled
}

// closeCanceledLobby ends the knocks of a canceled meeting. It runs before each sweep, so it also
// finds a knock that has raced the cancellation. It takes the room's lock.
func (o *ownerRules) closeCanceledLobby(ctx context.Context) {
	r := o.room
	r.mu.Lock()
	isDue := o.canceled && r.lobby.queue.Len() > 0
	r.mu.Unlock()
	if isDue {
		_, _ = r.lobby.resolveKnocks(ctx, roomgate.NoOperation, nil, wire.LobbyClosed, decider{}) // only an admission can fail
	}
}
