package wire

import "time"

// CalendarService is the name of the calendar connector.
const CalendarService = "caldav"

// Limits of the ciphertexts of calendars.
const (
	MaxAgendaBytes         = 32 << 10
	MaxCalendarReportBytes = 512 << 10
)

// NewAgenda places a scheduled meeting in a space.
type NewAgenda struct {
	Epoch    int64  `json:"epoch"`
	Sequence int64  `json:"sequence" minimum:"1" doc:"Your message that announces the meeting. The content is deleted with it."`
	Content  Sealed `json:"content" doc:"The title and the agenda, under the agenda key."`
}

// Agenda is the encrypted title and agenda of a scheduled meeting.
type Agenda struct {
	Room     string  `json:"room"`
	Space    string  `json:"space,omitempty" doc:"Absent for a meeting that an event in your calendar has requested."`
	Sequence int64   `json:"sequence,omitempty" doc:"The message that announces the meeting."`
	Sender   string  `json:"sender"`
	Content  *Sealed `json:"content,omitempty" doc:"Absent once the announcement is deleted or has expired."`
}

// CalendarMeeting is a scheduled meeting with an encrypted title.
type CalendarMeeting struct {
	Agenda
	Organizer string    `json:"organizer"`
	Next      time.Time `json:"next" doc:"Start of the current or next occurrence."`
	Last      time.Time `json:"last" doc:"Start of the last occurrence."`
	Minutes   int       `json:"minutes"`
	TimeZone  string    `json:"timeZone"`
	Repeat    string    `json:"repeat,omitempty" enum:"daily,weekdays,weekly,biweekly,monthly"`
}

// CalendarConnection is a user's account on the CalDAV server, encrypted for the connector.
type CalendarConnection struct {
	Resource string `json:"resource" format:"uuid" maxLength:"36" doc:"ID of a KMS resource with one key, whose only member you are."`
	Content  Sealed `json:"content"`
	Report   []byte `json:"report,omitempty" readOnly:"true" doc:"The connector's report, under the same key."`
}

// Calendar is the response to GET /calendar.
type Calendar struct {
	Meetings   []CalendarMeeting   `json:"meetings" nullable:"false" doc:"Those that are not over, the next one first."`
	Connection *CalendarConnection `json:"connection,omitempty"`
}
