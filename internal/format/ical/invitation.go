package ical

import (
	"net/url"
	"strings"
	"time"
)

// Person is a calendar user.
type Person struct{ Name, Email string }

// MeetingMail is a change of a scheduled meeting, in the form in which the appliance asks the identity
// service to mail it. It has account IDs and a room ID, so it can choose neither addresses nor a host.
type MeetingMail struct {
	Organizer string   `json:"organizer" pattern:"^[a-z0-9_]{1,64}$"`
	Added     []string `json:"added,omitempty" maxItems:"100" doc:"Accounts that get an invitation."`
	Updated   []string `json:"updated,omitempty" maxItems:"100" doc:"Accounts that get an update."`
	Canceled  []string `json:"canceled,omitempty" maxItems:"100" doc:"Accounts that get a cancellation."`

	UID      string `json:"uid" pattern:"^[a-z0-9_@]{1,80}$"`
	Sequence int64  `json:"sequence" minimum:"0"`
	Title    string `json:"title" maxLength:"256"`
	Room     string `json:"room" pattern:"^[A-Za-z0-9_-]{1,80}$"`
	Fragment string `json:"fragment,omitempty" enum:"#e2ee=required,#e2ee=zero-trust" doc:"The encryption policy in the link."`
	Code     string `json:"code" pattern:"^[0-9-]{0,32}$"`
	DialIn   string `json:"dialIn,omitempty" maxLength:"8192" doc:"Lines with tel: and sip: URIs."`

	Start      time.Time `json:"start"`
	Minutes    int       `json:"minutes" minimum:"1" maximum:"1440"`
	TimeZone   string    `json:"timeZone" pattern:"^[A-Za-z0-9_+/-]{1,64}$"`
	Repeat     string    `json:"repeat,omitempty" enum:"daily,weekdays,weekly,biweekly,monthly"`
	Rule       string    `json:"rule,omitempty" pattern:"^[A-Z0-9=;,-]{1,128}$"`
	FirstLocal time.Time `json:"firstLocal"`
	Last       time.Time `json:"last"`
}

// SelectMethod returns the iTIP method (RFC 5546 §3.2), or "" for an event without an organizer.
func (e Event) SelectMethod() string {
	switch {
	case e.Organizer.Email == "":
		return ""
	case e.Cancelled:
		return "CANCEL"
	}
	return "REQUEST"
}

func describeMethod(e Event) [][2]string {
	if method := e.SelectMethod(); method != "" {
		return [][2]string{{"METHOD", method}}
	}
	return nil
}

// describePeople asks for no reply, because the server reads no mail.
func describePeople(e Event) [][2]string {
	if e.SelectMethod() == "" {
		return nil
	}
	return [][2]string{e.Organizer.describe("ORGANIZER"), e.Attendee.describe("ATTENDEE;ROLE=REQ-PARTICIPANT;PARTSTAT=NEEDS-ACTION;RSVP=FALSE")}
}

// describe encodes the name according to RFC 6868 §3.
func (p Person) describe(property string) [2]string {
	name := strings.NewReplacer("^", "^^", `"`, "^'").Replace(strings.Map(printable, p.Name))
	return [2]string{property + `;CN="` + name + `"`, "mailto:" + url.PathEscape(p.Email)}
}
