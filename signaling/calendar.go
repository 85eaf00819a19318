package signaling

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/internal/recurrence"
	"github.com/sotto-edge/sotto/signaling/wire"
)

var (
	selectOpenScheduled = Domain.Query(`SELECT ` + scheduleColumns + ` FROM scheduled_meeting WHERE room = ? AND ends > ? AND ` + roomIsOpen)
	selectInvitedTo     = Domain.Query(`SELECT ` + scheduleColumns + ` FROM scheduled_invitee JOIN scheduled_meeting USING (room)
		WHERE invitee = ? AND NOT removed AND ends > ? AND ` + roomIsOpen + ` ORDER BY ends DESC, room LIMIT 1000`)
)

// placeholderTitle is the stored title of a meeting whose real title is encrypted.
const placeholderTitle = "Sotto meeting"

// ErrMeetingCanceled is the error of Reserve for a meeting that was canceled in Sotto.
var ErrMeetingCanceled = errors.New("signaling: the room is closed")

// ErrOtherSpace is the error of AssignSpace for a room that belongs to another space.
var ErrOtherSpace = errors.New("signaling: the room belongs to another space")

// Calendar gives calendar feeds and the calendar connector access to the Schedule. Its callers come
// from auth.Accounts.ActFor.
type Calendar struct{ Schedule *Schedule }

// CalendarMeeting is a scheduled meeting or series.
type CalendarMeeting struct {
	Room      string `json:"room"`
	UID       string `json:"uid"`
	Revision  int64  `json:"revision"`
	Organizer string `json:"organizer"` // account ID
	Title     string `json:"title"`
	Code      string `json:"code"`
	Link      string `json:"link,omitempty"`
	Access    string `json:"access,omitempty"` // lines with the link, the code and the dial-in numbers

	// The starts of the first, the current or next, and the last occurrence.
	Start      time.Time `json:"start"`
	Next       time.Time `json:"next"`
	Last       time.Time `json:"last"`
	Minutes    int       `json:"minutes"`
	TimeZone   string    `json:"timeZone"`
	Repeat     string    `json:"repeat,omitempty"`
	Rule       string    `json:"rule,omitempty"`
	FirstLocal time.Time `json:"firstLocal"`
}

// IsOver reports whether the last occurrence has ended.
func (m CalendarMeeting) IsOver(now time.Time) bool {
	return !m.Last.Add(time.Duration(m.Minutes) * time.Minute).After(now)
}

// BuildEvent returns the calendar event of the meeting.
func (m CalendarMeeting) BuildEvent(now time.Time) (ical.Event, error) {
	zone, err := ical.LoadZone(m.TimeZone)
	return ical.Event{
		UID: m.UID, Sequence: m.Revision, Stamp: now, Start: m.Start, End: m.Start.Add(time.Duration(m.Minutes) * time.Minute),
		Summary: m.Title, Description: m.Access, URL: m.Link,
		Recurrence: ical.Recurrence{Rule: m.Rule, Zone: zone, FirstLocal: m.FirstLocal, Last: m.Last},
	}, err
}

// ListMeetings returns the meetings that the account organizes or is invited to, and those in the
// given rooms, ordered by room. It includes those of the last 30 days, and none that is canceled.
func (l Calendar) ListMeetings(ctx context.Context, caller Caller, rooms []string) ([]CalendarMeeting, error) {
	account, err := requireAccount(caller)
	if err != nil {
		return nil, err
	}
	var organized, entries, invited []scheduleEntry
	since := store.Micros(time.Now().Add(-scheduleRetention))
	if err := l.Schedule.store.rooms.db.View(ctx, func(tx *store.Tx) (err error) {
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
	if organized, err = l.Schedule.omitFormerSpaces(ctx, organized); err != nil {
		return nil, err
	}
	entries = append(entries, organized...)
	var organizers []string
	for _, e := range invited {
		organizers = append(organizers, e.account)
	}
	separated, err := l.Schedule.svc.cfg.listSeparated(ctx, caller, organizers...)
	if err != nil {
		return nil, err
	}
	entries = append(entries, slices.DeleteFunc(invited, func(e scheduleEntry) bool { return slices.Contains(separated, e.account) })...)
	slices.SortFunc(entries, func(a, b scheduleEntry) int { return cmp.Compare(a.room, b.room) })
	entries = slices.CompactFunc(entries, func(a, b scheduleEntry) bool { return a.room == b.room })
	meetings := make([]CalendarMeeting, len(entries))
	for i, e := range entries {
		if meetings[i], err = e.describeForCalendar(); err != nil {
			return nil, err
		}
	}
	return meetings, nil
}

func (e scheduleEntry) describeForCalendar() (CalendarMeeting, error) {
	series, err := recurrence.Expand(e.ScheduleRequest)
	if err != nil {
		return CalendarMeeting{}, err
	}
	return CalendarMeeting{
		Room: e.room, UID: e.uid, Revision: e.revision, Organizer: e.account, Title: e.Title, Code: e.code,
		Start: series.First(), Next: series.Next(time.Now(), e.length()), Last: series.Last(), Minutes: e.Minutes,
		TimeZone: e.TimeZone, Repeat: string(e.Repeat), Rule: series.Rule, FirstLocal: series.FirstLocal,
	}, nil
}

// AddLinks sets Link and Access, which costs several queries for each meeting.
func (l Calendar) AddLinks(ctx context.Context, origin string, meetings []CalendarMeeting) error {
	u, err := url.Parse(origin)
	if err != nil {
		return err
	}
	dialIn := FindDialIn(ctx, l.Schedule.svc, u.Hostname())
	for i := range meetings {
		m := &meetings[i]
		policy, err := Encryption{l.Schedule.svc}.Policy(ctx, m.Room)
		if err != nil {
			return err
		}
		m.Link = origin + "/m/" + m.Room + policy.LinkFragment()
		m.Access = m.Link + "\n" + m.Code + DescribeDialIn(dialIn, m.Code, policy)
	}
	return nil
}

// Reserve schedules a single meeting in a room that it has returned to the same account, or in a new
// one if room is empty. It leaves a transferred meeting as it is.
func (l Calendar) Reserve(ctx context.Context, caller Caller, room string, start time.Time, minutes int) (_ CalendarMeeting, err error) {
	caller.Issuer = grant.Caller{} // the host token is discarded, so it must not be listed as a grant
	q := wire.ScheduleRequest{Title: placeholderTitle, Start: start.UTC().Format("2006-01-02T15:04"), TimeZone: "UTC", Minutes: minutes}
	if room == "" {
		var created wire.ScheduledMeeting
		q.AdmitColleagues = true
		created, err = l.Schedule.Create(ctx, caller, q)
		room = created.Room
	} else {
		err = l.moveMeeting(ctx, caller, room, q)
	}
	if err != nil {
		return CalendarMeeting{}, err
	}
	e, err := l.Schedule.store.findRoom(ctx, room)
	if err != nil {
		return CalendarMeeting{}, err
	}
	return e.describeForCalendar()
}

func (l Calendar) moveMeeting(ctx context.Context, caller Caller, room string, q wire.ScheduleRequest) error {
	s := l.Schedule
	account := caller.GetAccountID()
	old, err := s.lookup(ctx, room)
	switch refusal, refused := errors.AsType[*wire.Error](err); {
	case refused && refusal.Code == wire.RoomClosed:
		return ErrMeetingCanceled
	case isUnscheduled(err):
		return l.restoreMeeting(ctx, caller, account, room, q)
	case err != nil || old.account != account:
		return err
	}
	settings, err := s.Settings(ctx, caller, room)
	if q.Title = old.Title; err == nil && q != settings.Meeting {
		_, err = s.Edit(ctx, caller, room, wire.ScheduleSettings{Meeting: q, Invitees: settings.Invitees})
	}
	return err
}

// restoreMeeting schedules a meeting in a room whose previous one was released or has expired.
func (l Calendar) restoreMeeting(ctx context.Context, caller Caller, account, room string, q wire.ScheduleRequest) (err error) {
	cfg := l.Schedule.svc.cfg
	e, refusal := newScheduleEntry(q, account)
	if refusal != nil {
		return refusal
	}
	if err := cfg.Policy.Open(ctx, caller, false); err != nil {
		return err
	}
	e.room = room
	if e.code, _, err = cfg.Rooms.Code(ctx, room, e.ends.Add(CodeLife)); err != nil {
		return err
	}
	return l.Schedule.store.insert(ctx, e)
}

// Release removes a reserved meeting from the schedule. The room stays open, unless the meeting has
// invitees: then it is canceled.
func (l Calendar) Release(ctx context.Context, caller Caller, room string) error {
	if _, _, err := l.Schedule.loadForEditing(ctx, caller, room); err != nil {
		return err
	}
	var deleted int64
	if err := l.Schedule.store.rooms.db.Update(ctx, func(tx *store.Tx) (err error) {
		deleted, err = tx.Exec(deleteScheduledRoom, room)
		return err
	}); err != nil || deleted > 0 {
		return err
	}
	return l.Schedule.Cancel(ctx, caller, room)
}
