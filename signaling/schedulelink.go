package signaling

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/internal/recurrence"
	"github.com/sotto-edge/sotto/signaling/schedulelink"
	"github.com/sotto-edge/sotto/signaling/wire"
)

var (
	selectOpenScheduled = Domain.Query(`SELECT ` + scheduleColumns + ` FROM scheduled_meeting WHERE room = ? AND ends > ? AND ` + roomIsOpen)
	selectInvitedTo     = Domain.Query(`SELECT ` + scheduleColumns + ` FROM scheduled_invitee JOIN scheduled_meeting USING (room)
		WHERE invitee = ? AND NOT removed AND ends > ? AND ` + roomIsOpen + ` ORDER BY ends DESC, room LIMIT 1000`)
)

// scheduleUser is an Accounts that passes the schedule on to calendars.
type scheduleUser interface{ AttachSchedule(schedulelink.Schedule) }

// calendarLink implements schedulelink.Schedule.
type calendarLink struct {
	schedule *Schedule
	db       *roomStore
}

func (l calendarLink) ListMeetings(ctx context.Context, rooms []string) ([]schedulelink.Meeting, error) {
	account, err := l.schedule.requireAccount(ctx)
	if err != nil {
		return nil, err
	}
	var organized, entries, invited []scheduleEntry
	since := store.Micros(time.Now().Add(-scheduleRetention))
	if err := l.db.View(ctx, func(tx *store.Tx) (err error) {
		entries = nil
		if organized, err = store.All(tx, selectScheduledAccount, []any{account, since}, scanScheduleEntry); err != nil {
			return err
		}
		for _, room := range rooms {
			found, err := store.All(tx, selectOpenScheduled, []any{room, since}, scanScheduleEntry)
			if err != nil {
				return err
			}
			entries = append(entries, found...)
		}
		invited, err = store.All(tx, selectInvitedTo, []any{account, since}, scanScheduleEntry)
		return err
	}); err != nil {
		return nil, err
	}
	if organized, err = l.schedule.omitFormerSpaces(ctx, organized); err != nil {
		return nil, err
	}
	entries = append(entries, organized...)
	var organizers []string
	for _, e := range invited {
		organizers = append(organizers, e.account)
	}
	separated, err := listSeparated(ctx, l.schedule.svc.cfg.Accounts, organizers...)
	if err != nil {
		return nil, err
	}
	entries = append(entries, slices.DeleteFunc(invited, func(e scheduleEntry) bool { return slices.Contains(separated, e.account) })...)
	slices.SortFunc(entries, func(a, b scheduleEntry) int { return cmp.Compare(a.room, b.room) })
	entries = slices.CompactFunc(entries, func(a, b scheduleEntry) bool { return a.room == b.room })
	meetings := make([]schedulelink.Meeting, len(entries))
	for i, e := range entries {
		if meetings[i], err = e.describeForCalendar(); err != nil {
			return nil, err
		}
	}
	return meetings, nil
}

func (e scheduleEntry) describeForCalendar() (schedulelink.Meeting, error) {
	series, err := recurrence.Expand(e.ScheduleRequest)
	if err != nil {
		return schedulelink.Meeting{}, err
	}
	return schedulelink.Meeting{
		Room: e.room, UID: e.uid, Revision: e.revision, Organizer: e.account, Title: e.Title, Code: e.code,
		Start: series.First(), Next: series.Next(time.Now(), e.length()), Last: series.Last(), Minutes: e.Minutes,
		TimeZone: e.TimeZone, Repeat: string(e.Repeat), Rule: series.Rule, FirstLocal: series.FirstLocal,
	}, nil
}

func (l calendarLink) AddLinks(ctx context.Context, origin string, meetings []schedulelink.Meeting) error {
	u, err := url.Parse(origin)
	if err != nil {
		return err
	}
	dialIn := FindDialIn(ctx, l.schedule.svc, u.Hostname())
	for i := range meetings {
		m := &meetings[i]
		policy, err := Encryption{l.schedule.svc}.Policy(ctx, m.Room)
		if err != nil {
			return err
		}
		m.Link = origin + "/m/" + m.Room + policy.LinkFragment()
		m.Access = m.Link + "\n" + m.Code + DescribeDialIn(dialIn, m.Code, policy)
	}
	return nil
}

func (l calendarLink) Reserve(ctx context.Context, room string, start time.Time, minutes int) (_ schedulelink.Meeting, err error) {
	ctx = grant.WithCaller(ctx, grant.Caller{}) // the host token is discarded, so it must not be listed as a grant
	q := wire.ScheduleRequest{Title: schedulelink.PlaceholderTitle, Start: start.UTC().Format("2006-01-02T15:04"), TimeZone: "UTC", Minutes: minutes}
	if room == "" {
		var created wire.ScheduledMeeting
		q.AdmitColleagues = true
		created, err = l.schedule.Create(ctx, Caller{}, q)
		room = created.Room
	} else {
		err = l.moveMeeting(ctx, room, q)
	}
	if err != nil {
		return schedulelink.Meeting{}, err
	}
	e, err := l.schedule.store.findRoom(ctx, room)
	if err != nil {
		return schedulelink.Meeting{}, err
	}
	return e.describeForCalendar()
}

func (l calendarLink) moveMeeting(ctx context.Context, room string, q wire.ScheduleRequest) error {
	s := l.schedule
	account := s.svc.cfg.Accounts.Account(ctx)
	old, err := s.lookup(ctx, room)
	switch refusal, refused := errors.AsType[*wire.Error](err); {
	case refused && refusal.Code == wire.RoomClosed:
		return schedulelink.ErrRoomClosed
	case isUnscheduled(err):
		return l.restoreMeeting(ctx, account, room, q)
	case err != nil || old.account != account:
		return err
	}
	settings, err := s.Settings(ctx, room)
	if q.Title = old.Title; err == nil && q != settings.Meeting {
		_, err = s.Edit(ctx, Caller{}, room, wire.ScheduleSettings{Meeting: q, Invitees: settings.Invitees})
	}
	return err
}

// restoreMeeting schedules a meeting in a room whose previous one was released or has expired.
func (l calendarLink) restoreMeeting(ctx context.Context, account, room string, q wire.ScheduleRequest) (err error) {
	cfg := l.schedule.svc.cfg
	e, refusal := newScheduleEntry(q, account)
	if refusal != nil {
		return refusal
	}
	if err := cfg.Policy.Open(ctx, Caller{}, false); err != nil {
		return err
	}
	e.room = room
	if e.code, _, err = cfg.Addresses.Code(ctx, room, e.ends.Add(CodeLife)); err != nil {
		return err
	}
	return l.schedule.store.insert(ctx, e)
}

func (l calendarLink) Release(ctx context.Context, room string) error {
	if _, _, err := l.schedule.loadForEditing(ctx, room); err != nil {
		return err
	}
	var deleted int64
	if err := l.db.Update(ctx, func(tx *store.Tx) (err error) {
		deleted, err = tx.Exec(deleteScheduledRoom, room)
		return err
	}); err != nil || deleted > 0 {
		return err
	}
	return l.schedule.Cancel(ctx, room)
}
