package signaling

import (
	"context"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/wire"
)

var countOwnInvitations = Domain.Query(`SELECT count(*) FROM scheduled_invitee WHERE room = ? AND invitee = ?`)

// authorizeOrganizer returns the meeting in a room if the account organizes it. The verb names the
// request in a refusal.
func (s *Schedule) authorizeOrganizer(ctx context.Context, account, room, verb string) (scheduleEntry, error) {
	owner, err := s.refuseStranger(ctx, account, room)
	if err != nil {
		return scheduleEntry{}, err
	}
	room, _ = s.store.rooms.parseStored(room)
	if err := s.store.rooms.checkOpen(ctx, room); err != nil {
		return scheduleEntry{}, err
	}
	e, err := s.store.findRoom(ctx, room)
	switch {
	case isUnscheduled(err):
		return scheduleEntry{}, errUnscheduled
	case err == nil && (e.account != account || owner.excludes(account)):
		return scheduleEntry{}, refuse(wire.Forbidden, "only the organizer may "+verb+" the meeting", "")
	}
	return e, err
}

// refuseStranger answers as for an unknown room, unless the account owns the room, is a member of its
// space, or has an invitation to it, even a canceled one.
func (s *Schedule) refuseStranger(ctx context.Context, account, room string) (ownership, error) {
	owners := ownerStore{s.svc}
	canonical, ok := s.store.rooms.parseStored(room)
	if !ok {
		return ownership{}, owners.countRefusal(errUnscheduled)
	}
	o, err := owners.load(ctx, canonical, nil)
	if err != nil || o.isManager(account) || o.members.Includes(account) {
		return o, err
	}
	var invitations int64
	err = s.store.rooms.db.View(ctx, func(tx *store.Tx) error {
		return tx.One(countOwnInvitations, []any{canonical, account}, &invitations)
	})
	if err == nil && invitations == 0 {
		err = owners.countRefusal(errUnscheduled)
	}
	return o, err
}
