package signaling

import (
	"context"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	maxListedInvitations = 200
	// sawCancellation is the value of the column seen once the invitee has been told of the cancellation. A
	// revision cannot say that, because a meeting's revisions go on after an invitee was removed.
	sawCancellation = -2
)

var (
	selectInvitations = Domain.Query(`SELECT ` + scheduleColumns + `, seen, removed OR NOT (` + roomIsOpen + `)
		FROM scheduled_invitee JOIN scheduled_meeting USING (room)
		WHERE invitee = ? AND account <> invitee AND ends > ? ORDER BY local_start, room LIMIT ?`)
	acknowledgeInvitation = Domain.Query(`UPDATE scheduled_invitee SET seen = ? WHERE room = ? AND invitee = ?
		AND ? = (SELECT revision FROM scheduled_meeting WHERE scheduled_meeting.room = scheduled_invitee.room)`)
	acknowledgeCancellation = Domain.Query(`UPDATE scheduled_invitee SET seen = ? WHERE room = ? AND invitee = ?
		AND (removed OR EXISTS (SELECT 1 FROM closed_room WHERE closed_room.room = scheduled_invitee.room))`)
	deleteInvitation = Domain.Query(`DELETE FROM scheduled_invitee WHERE room = ? AND invitee = ?`)
)

type invitationRow struct {
	meeting   scheduleEntry
	notice    string
	announced bool
}

func scanInvitation(row store.Row) (r invitationRow, err error) {
	var seen int64
	var cancelled bool
	r.meeting, err = scanScheduleColumns(row, &seen, &cancelled)
	switch {
	case cancelled:
		r.notice, r.announced = "cancelled", seen == sawCancellation
	case seen < 0:
		r.notice = "invited"
	case seen < r.meeting.revision:
		r.notice = "changed"
	}
	return r, err
}

// readInvitations omits the meetings of organizers that a contact rule separates from the caller.
func (s *Schedule) readInvitations(ctx context.Context, caller Caller) (rows []invitationRow, err error) {
	account, err := requireAccount(caller)
	if err != nil {
		return nil, err
	}
	if err := s.store.rooms.db.View(ctx, func(tx *store.Tx) (err error) {
		rows, err = store.All(tx, selectInvitations, []any{account, store.Micros(time.Now()), int64(maxListedInvitations)}, scanInvitation)
		return err
	}); err != nil {
		return nil, s.svc.public(err, "read the invitations")
	}
	var organizers []string
	for _, r := range rows {
		organizers = append(organizers, r.meeting.account)
	}
	separated, err := s.svc.cfg.listSeparated(ctx, caller, organizers...)
	if err != nil {
		return nil, s.svc.public(err, "check the contact rules")
	}
	return slices.DeleteFunc(rows, func(r invitationRow) bool { return slices.Contains(separated, r.meeting.account) }), nil
}

// Invitations returns the first 200 meetings that the calling account is invited to and that are
// not over. A cancelled one stays until the account removes it.
func (s *Schedule) Invitations(ctx context.Context, caller Caller) (wire.Invitations, error) {
	rows, err := s.readInvitations(ctx, caller)
	if err != nil {
		return wire.Invitations{}, err
	}
	list := make([]wire.Invitation, len(rows))
	for i, r := range rows {
		list[i] = wire.Invitation{Organizer: r.meeting.account, Revision: r.meeting.revision, Notice: r.notice, Announced: r.announced}
		if list[i].Meeting, err = s.describe(ctx, caller, r.meeting); err != nil {
			return wire.Invitations{}, err
		}
	}
	return wire.Invitations{Invitations: list}, nil
}

// Reply acknowledges or removes an invitation of the calling account. Acknowledging an outdated
// revision has no effect.
func (s *Schedule) Reply(ctx context.Context, caller Caller, room string, q wire.InvitationReply) error {
	account, err := requireAccount(caller)
	if err != nil {
		return err
	}
	if _, err := s.refuseStranger(ctx, account, room); err != nil {
		return s.svc.public(err, "read the schedule")
	}
	e, err := s.lookupEvenIfClosed(ctx, room)
	if err != nil {
		return err
	}
	if err := s.store.rooms.db.Update(ctx, func(tx *store.Tx) (err error) {
		switch {
		case q.Remove:
			_, err = tx.Exec(deleteInvitation, e.room, account)
		case q.Announced:
			_, err = tx.Exec(acknowledgeCancellation, int64(sawCancellation), e.room, account)
		default:
			_, err = tx.Exec(acknowledgeInvitation, q.Revision, e.room, account, q.Revision)
		}
		return err
	}); err != nil {
		return s.svc.public(err, "reply to the invitation")
	}
	return nil
}

// Cancellation returns the iCalendar file that marks the event of Calendar as canceled. It is only
// for an account whose Invitations list the meeting as canceled.
func (s *Schedule) Cancellation(ctx context.Context, caller Caller, room string) ([]byte, error) {
	rows, err := s.readInvitations(ctx, caller)
	if err != nil {
		return nil, err
	}
	canonical, _ := s.store.rooms.parseStored(room)
	i := slices.IndexFunc(rows, func(r invitationRow) bool { return r.meeting.room == canonical && r.notice == "cancelled" })
	if i < 0 {
		return nil, refuse(wire.NotFound, "you have no canceled invitation to this room", "")
	}
	event, err := rows[i].meeting.buildEvent()
	if err != nil {
		return nil, s.svc.public(err, "read the schedule")
	}
	event.Cancelled = true
	return ical.Append(nil, event), nil
}

func (s *Schedule) lookupEvenIfClosed(ctx context.Context, room string) (scheduleEntry, error) {
	canonical, ok := s.store.rooms.parseStored(room)
	if !ok {
		return scheduleEntry{}, errUnscheduled
	}
	e, err := s.store.findRoom(ctx, canonical)
	if isUnscheduled(err) {
		return e, errUnscheduled
	} else if err != nil {
		return e, s.svc.public(err, "read the schedule")
	}
	return e, nil
}
