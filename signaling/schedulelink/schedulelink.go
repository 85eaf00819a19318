// Package schedulelink gives calendar feeds and the calendar connector access to scheduled meetings,
// without adding to the exported API of package signaling.
package schedulelink

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/internal/format/ical"
)

// PlaceholderTitle is the stored title of a meeting whose real title is encrypted.
const PlaceholderTitle = "Sotto meeting"

// ErrRoomClosed is the error of Reserve for a meeting that was canceled in Sotto.
var ErrRoomClosed = errors.New("schedulelink: the room is closed")

// ErrOtherSpace is the error of AssignSpace for a room that belongs to another space.
var ErrOtherSpace = errors.New("schedulelink: the room belongs to another space")

// Schedule acts for the account of the context; see auth.Accounts.ActFor.
type Schedule interface {
	// ListMeetings returns the meetings that the account organizes or is invited to, and those in the
	// given rooms, ordered by room. It includes those of the last 30 days, and none that is canceled.
	ListMeetings(ctx context.Context, rooms []string) ([]Meeting, error)
	// AddLinks sets Link and Access, which costs several queries for each meeting.
	AddLinks(ctx context.Context, origin string, meetings []Meeting) error
	// Reserve schedules a single meeting in a room that it has returned to the same account, or in a new
	// one if room is empty. It leaves a transferred meeting as it is.
	Reserve(ctx context.Context, room string, start time.Time, minutes int) (Meeting, error)
	// Release removes a reserved meeting from the schedule. The room stays open, unless the meeting has
	// invitees: then it is canceled.
	Release(ctx context.Context, room string) error
	// AssignSpace makes a space the owner of a room, permanently. The caller authorizes that.
	AssignSpace(ctx context.Context, room, space string) error
}

// Meeting is a scheduled meeting or series.
type Meeting struct {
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
func (m Meeting) IsOver(now time.Time) bool {
	return !m.Last.Add(time.Duration(m.Minutes) * time.Minute).After(now)
}

// BuildEvent returns the calendar event of the meeting.
func (m Meeting) BuildEvent(now time.Time) (ical.Event, error) {
	zone, err := ical.LoadZone(m.TimeZone)
	return ical.Event{
		UID: m.UID, Sequence: m.Revision, Stamp: now, Start: m.Start, End: m.Start.Add(time.Duration(m.Minutes) * time.Minute),
		Summary: m.Title, Description: m.Access, URL: m.Link,
		Recurrence: ical.Recurrence{Rule: m.Rule, Zone: zone, FirstLocal: m.FirstLocal, Last: m.Last},
	}, err
}
