package signaling

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/wire"
)

var (
	updateOrganizer = Domain.Query(`UPDATE scheduled_meeting SET account = ? WHERE room = ? AND account = ?`)
	errNotOrganizer = refuse(wire.Forbidden, "only the organizer may transfer the meeting", "")
)

// Transfer makes another account the organizer of a meeting of the calling account. The link, the
// code and the calendar entry stay the same.
func (s *Schedule) Transfer(ctx context.Context, caller Caller, room, to string) error {
	account, err := requireAccount(caller)
	if err != nil {
		return err
	}
	e, err := s.authorizeOrganizer(ctx, account, room, "transfer")
	switch {
	case err == nil && !s.canOrganize(ctx, to, e.room):
		return refuse(wire.BadRequest, "the new organizer must be a member of the meeting's space", "")
	case err == nil:
		err = s.svc.cfg.Accounts.CheckTransfer(ctx, account, to)
	}
	if err == nil {
		err = s.svc.cfg.checkContacts(ctx, caller, to)
	}
	if err != nil {
		return s.svc.public(err, "transfer the meeting")
	}
	return s.replaceOrganizer(ctx, caller, to, e)
}

// TransferAll gives all upcoming meetings of an account to another, or none, and returns their
// number. The caller authorizes the request and checks both accounts.
func (s *Schedule) TransferAll(ctx context.Context, from, to string) (int, error) {
	entries, err := s.store.listUpcoming(ctx, from)
	if err != nil {
		return 0, s.svc.public(err, "read the schedule")
	}
	if err := s.replaceOrganizer(ctx, Caller{}, to, entries...); err != nil {
		return 0, err
	}
	return len(entries), nil
}

// replaceOrganizer also resets the links of the rooms, which ends the former organizer's host tokens.
func (s *Schedule) replaceOrganizer(ctx context.Context, caller Caller, to string, entries ...scheduleEntry) error {
	err := s.store.rooms.db.Update(ctx, func(tx *store.Tx) error {
		for _, e := range entries {
			if err := makeScheduleSpace(tx, to); err != nil {
				return err
			}
			if changed, err := tx.Exec(updateOrganizer, to, e.room, e.account); err != nil {
				return err
			} else if changed == 0 {
				return errNotOrganizer
			}
			if _, err := tx.Exec(upsertOwner, e.room, to); err != nil {
				return err
			}
		}
		return nil
	})
	if errors.Is(s.store.rooms.quota.countRefusal(err), errScheduleFull) {
		return refuse(wire.Conflict, fmt.Sprintf("the recipient would have more than %d scheduled meetings", maxScheduled), "choose another account")
	} else if err != nil {
		return s.svc.public(err, "transfer the meeting")
	}
	for _, e := range entries {
		s.svc.log.Info("signaling: scheduled meeting transferred", slog.String("room", e.room), slog.String("from", e.account), slog.String("to", to))
		if _, failure := (roomTokens{s.svc, e.room}).reset(ctx, caller, ""); failure != nil {
			err = s.svc.public(failure, "reset the links of the transferred meeting")
		}
		s.notifyInvitees(ctx, caller, e.room)
	}
	return err
}
