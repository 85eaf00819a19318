package calendar

import (
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/signaling"
)

// The procedures of the connector. Each refuses an account without a connection as wire.CodeAccountGone.
const (
	// ListAccounts returns the accounts that have a connection.
	ListAccounts contentlink.Procedure[struct{}, []string] = "calendar/accounts"
	// ReadSnapshot returns what an account's calendar should contain.
	ReadSnapshot contentlink.Procedure[SnapshotRequest, Snapshot] = "calendar/snapshot"
	// Reserve schedules or moves the meeting of an event. With a Room whose meeting was canceled in Sotto,
	// it drops the reservation and returns a zero Meeting.
	Reserve contentlink.Procedure[ReservationRequest, signaling.CalendarMeeting] = "calendar/reserve"
	// Release removes the meeting of an event from the schedule. Reserve brings it back with the same link.
	Release contentlink.Procedure[ReservationRequest, struct{}] = "calendar/release"
	// SaveReport records the result of a synchronization.
	SaveReport contentlink.Procedure[Report, struct{}] = "calendar/report"
)

// SnapshotRequest is the input of ReadSnapshot.
type SnapshotRequest struct {
	Account   string `json:"account"`
	WithLinks bool   `json:"withLinks,omitempty"`
}

// Snapshot is the state of one account.
type Snapshot struct {
	Connection   *wire.CalendarConnection    `json:"connection"`
	Meetings     []signaling.CalendarMeeting `json:"meetings"` // ordered by room
	Agendas      []wire.Agenda               `json:"agendas"`
	Reservations []Reservation               `json:"reservations"`
}

// FindMeeting returns the meeting in a room.
func (s Snapshot) FindMeeting(room string) (signaling.CalendarMeeting, bool) {
	i, found := slices.BinarySearchFunc(s.Meetings, room, func(m signaling.CalendarMeeting, room string) int { return strings.Compare(m.Room, room) })
	if !found {
		return signaling.CalendarMeeting{}, false
	}
	return s.Meetings[i], true
}

// ListExported returns the meetings that do not come from the account's calendar.
func (s Snapshot) ListExported() []signaling.CalendarMeeting {
	return slices.DeleteFunc(slices.Clone(s.Meetings), func(m signaling.CalendarMeeting) bool {
		return slices.ContainsFunc(s.Reservations, func(r Reservation) bool { return r.Room == m.Room })
	})
}

// Reservation ties a room to an event of a user's calendar.
type Reservation struct {
	Event string       `json:"event"` // MAC of the UID
	Room  string       `json:"room,omitempty"`
	Title *wire.Sealed `json:"title,omitempty"` // under the key of the connection
}

// ReservationRequest is the input of Reserve and Release.
type ReservationRequest struct {
	Reservation
	Account string    `json:"account"`
	Start   time.Time `json:"start"`
	Minutes int       `json:"minutes"`
}

// Report is the input of SaveReport.
type Report struct {
	Account string       `json:"account"`
	Content *wire.Sealed `json:"content,omitempty"` // nil: unchanged
	Stats   Stats        `json:"stats"`
}

// Stats counts the work of the connector.
type Stats struct {
	Writes    uint64 `json:"writes" metric:"writes_total" help:"Events that the calendar connector created, changed or deleted."`
	Conflicts uint64 `json:"conflicts" metric:"conflicts_total" help:"Writes that the CalDAV server refused because the event had changed."`
	Refused   uint64 `json:"refused" metric:"refused_events_total" help:"Events that could not be synchronized, and were reported to their user."`
	Failures  uint64 `json:"failures" metric:"failures_total" help:"Failed attempts to synchronize a user's calendar."`
}
