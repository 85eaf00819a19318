package signaling

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/wire"
)

var (
	moveRoomName  = Domain.Query(`UPDATE room_name SET room = ? WHERE room = ?`)
	copyScheduled = Domain.Query(`INSERT INTO scheduled_meeting (` + scheduleColumns + `)
		SELECT CAST(? AS TEXT), CAST(? AS TEXT), uid, CAST(? AS TEXT), title, local_start, time_zone, minutes, repeat_rule, repeat_until, ends, revision + 1
		FROM scheduled_meeting WHERE room = ?`)
	// A removed invitee stays behind, because the notice of the cancellation names the room.
	moveInvitees = Domain.Query(`UPDATE scheduled_invitee SET room = ? WHERE room = ? AND NOT removed`)
)

// createSuccessor returns a new room with the settings of another, without a lock that was set during the
// meeting that ends with that room. The caller stores its owner.
func (r *Rooms) createSuccessor(ctx context.Context, room, account string) (string, error) {
	origin, originErr := r.loadOrigin(ctx, room, nil)
	admission, admissionErr := r.Door(ctx, room)
	encryption, encryptionErr := r.EncryptionPolicy(ctx, room)
	var access accessRecord
	accessErr := r.db.View(ctx, func(tx *store.Tx) (err error) {
		access, err = readAccess(tx, room)
		return err
	})
	if err := errors.Join(originErr, admissionErr, encryptionErr, accessErr); err != nil {
		return "", err
	}
	access.meeting.expire()
	admission.Locked = admission.Locked && !restrictions{admission.parseRemovals(), &access.meeting}.includesLock()
	successor, err := r.createWithOrigin(ctx, origin, admission.Lobby || encryption.Level == wire.EncryptionRequired)
	if err == nil {
		err = r.chargeRoom(ctx, account, successor)
	}
	if err == nil {
		_, err = r.mergeOrigin(ctx, successor, origin)
	}
	if err == nil {
		admission.Barred = admission.parseRemovals().SelectUsers().Format(time.Now()) // all tokens name the old room
		err = r.SetDoor(ctx, successor, admission)
	}
	if err == nil && encryption.Level != "" {
		err = r.SetEncryptionPolicy(ctx, successor, encryption)
	}
	return successor, err
}

// replaceLink prepares a successor that nobody knows, and then switches to it in one transaction. In a
// space, the caller becomes the organizer, who alone can announce the new link.
func (r managedRoom) replaceLink(ctx context.Context) (link wire.ReplacedLink, err error) {
	if err := r.rooms.checkOpen(ctx, r.id); err != nil {
		return link, err
	}
	if err := r.svc.cfg.Policy.Open(ctx, r.caller, r.account == ""); err != nil {
		return link, err
	}
	if link.Room, err = r.rooms.createSuccessor(ctx, r.id, r.account); err != nil {
		return link, err
	}
	var expires time.Time
	if link.Code, expires, err = r.renewCode(ctx, link.Room); err != nil {
		return link, err
	}
	if link.HostToken, err = (roomTokens{r.svc, link.Room}).issueHost(ctx, r.caller, expires); err != nil {
		return link, err
	}
	if err := r.rooms.db.Update(ctx, func(tx *store.Tx) error { return r.switchRoom(tx, link) }); err != nil {
		return link, r.rooms.quota.countRefusal(err)
	}
	r.announceClosure(ctx, "replace-link")
	r.updateInvitees(ctx, link.Room)
	return link, nil
}

// renewCode gives the successor a code that lasts as long as the room's, if that has one.
func (r managedRoom) renewCode(ctx context.Context, successor string) (string, time.Time, error) {
	var expires int64
	err := r.rooms.db.View(ctx, func(tx *store.Tx) error { return tx.One(codeOf, []any{r.id}, new(string), &expires) })
	if errors.Is(err, store.ErrNone) {
		return "", time.Time{}, nil
	} else if err != nil {
		return "", time.Time{}, err
	}
	return r.rooms.Code(ctx, successor, store.Time(max(expires, store.Micros(time.Now().Add(CodeLife)))))
}

func (r managedRoom) switchRoom(tx *store.Tx, link wire.ReplacedLink) error {
	var current ownership
	if err := tx.One(selectOwnership, []any{r.id}, &current.account, &current.space, &current.closure); err != nil {
		return err
	}
	if closed, err := tx.Exec(closeWithReason, r.id, store.Micros(time.Now()), reasonReplaced); err != nil {
		return err
	} else if closed == 0 || current.account != r.owner.account {
		return refuse(wire.Conflict, "the room was changed by another request", "look the room up again")
	}
	if r.account != r.owner.account {
		if err := makeScheduleSpace(tx, r.account); err != nil {
			return err
		}
	}
	for _, statement := range []struct {
		query store.Query
		args  []any
	}{
		{insertOwnership, []any{link.Room, r.account, r.owner.space, false}},
		{movePersonal, []any{link.Room, r.id}},
		{moveRoomName, []any{link.Room, r.id}},
		{copyScheduled, []any{link.Room, r.account, link.Code, r.id}},
		{moveInvitees, []any{link.Room, r.id}},
		{deleteScheduledRoom, []any{r.id}},
	} {
		if _, err := tx.Exec(statement.query, statement.args...); err != nil {
			return err
		}
	}
	if spaces := (ownerStore{r.svc}).findSpaces(); spaces != nil {
		return spaces.MoveAnnouncement(tx, r.id, link.Room)
	}
	return nil
}

// updateInvitees sends the new link to the invitees of an upcoming meeting. Their lists have it already.
func (r managedRoom) updateInvitees(ctx context.Context, successor string) {
	schedule := r.getSchedule()
	if e, invitees, err := schedule.loadForEditing(ctx, r.caller, successor); err == nil && e.ends.After(time.Now()) {
		schedule.notifyInvitees(ctx, r.caller, successor)
		e.revision-- // mailInvitees announces the next one
		schedule.mailInvitees(ctx, r.caller, e, ical.MeetingMail{Updated: invitees})
	}
}
