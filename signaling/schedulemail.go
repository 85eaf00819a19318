package signaling

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const mailInviteesTimeout = 5 * time.Second

// mailEdit follows a stored edit. The remaining invitees get an update only if the meeting has changed.
func (s *Schedule) mailEdit(ctx context.Context, caller Caller, old, e scheduleEntry, before, after []string) {
	i := ical.MeetingMail{Added: subtractAccounts(after, before), Canceled: subtractAccounts(before, after)}
	if e.ScheduleRequest != old.ScheduleRequest {
		i.Updated = subtractAccounts(after, i.Added)
	}
	e.uid, e.revision = old.uid, old.revision
	s.mailInvitees(ctx, caller, e, i)
}

// mailCancellation follows the closing of a meeting's room.
func (s *Schedule) mailCancellation(ctx context.Context, caller Caller, e scheduleEntry) {
	var i ical.MeetingMail
	if err := s.store.rooms.db.View(ctx, func(tx *store.Tx) (err error) {
		i.Canceled, err = readInvitees(tx, e)
		return err
	}); err != nil {
		s.svc.log.Warn("signaling: mailing invitees failed", slog.String("room", e.room), slog.Any("cause", err))
	} else if e.ends.After(time.Now()) {
		s.mailInvitees(ctx, caller, e, i)
	}
}

// mailInvitees announces the revision after that of e to the recipients in i. The application lists
// the change too, so a failure does not fail the request.
func (s *Schedule) mailInvitees(ctx context.Context, caller Caller, e scheduleEntry, i ical.MeetingMail) {
	accounts := s.svc.cfg.Accounts
	if accounts == nil || len(i.Added)+len(i.Updated)+len(i.Canceled) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), mailInviteesTimeout)
	defer cancel()
	err := e.completeInvitation(ctx, caller, s.svc, accounts.GetHostName(), &i)
	if err == nil {
		err = accounts.MailInvitation(ctx, i)
	}
	if err != nil {
		s.svc.log.Warn("signaling: mailing invitees failed", slog.String("room", e.room), slog.Any("cause", err))
	}
}

// completeInvitation adds the meeting, and removes the recipients that a contact rule separates from
// the organizer.
func (e scheduleEntry) completeInvitation(ctx context.Context, caller Caller, svc *Service, host string, i *ical.MeetingMail) error {
	separated, err := svc.cfg.listSeparated(ctx, caller, slices.Concat(i.Updated, i.Canceled)...)
	if err != nil {
		return err
	}
	event, err := e.buildEvent()
	if err != nil {
		return err
	}
	i.Organizer, i.Updated, i.Canceled = e.account, subtractAccounts(i.Updated, separated), subtractAccounts(i.Canceled, separated)
	i.UID, i.Sequence, i.Title, i.Room, i.Code = e.uid, e.revision+1, e.Title, e.room, e.code
	i.Start, i.Minutes, i.TimeZone, i.Repeat = event.Start.UTC(), e.Minutes, e.TimeZone, string(e.Repeat)
	i.Rule, i.FirstLocal, i.Last = event.Recurrence.Rule, event.Recurrence.FirstLocal, event.Recurrence.Last.UTC()
	if len(i.Added)+len(i.Updated) == 0 { // the room may be closed
		return nil
	}
	policy, err := Encryption{svc}.Policy(ctx, e.room)
	i.Fragment, i.DialIn = policy.LinkFragment(), DescribeDialIn(FindDialIn(ctx, svc, host), e.code, policy)
	return err
}
