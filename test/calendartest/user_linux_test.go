package calendartest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/format/agendakey"
	"github.com/sotto-edge/sotto/internal/format/ical"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	signalingwire "github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/radicaletest"
)

// user makes the requests of the web client, and those of a calendar application.
type user struct {
	*messaging.Client
	t          *testing.T
	site       *messaginglab.Lab
	dav        *radicaletest.Server
	name, id   string
	connection kmswire.Resource
}

// prepareSite starts Radicale, gives the connector its settings but no consent, and returns two users.
func prepareSite(t *testing.T, site *messaginglab.Lab) (alice, bob *user) {
	dav := radicaletest.Start(t, "alice", "bob")
	must.Succeed(t, site.ConfigureService(must.Context(t), wire.CalendarService, "url="+dav.URL, "roots=@"+dav.RootsFile, "interval=1"))
	newUser := func(name string, c *messaging.Client) *user {
		return &user{Client: c, t: t, site: site, dav: dav, name: name, id: strings.Split(c.Account(), "@")[0]}
	}
	return newUser("alice", site.Admin), newUser("bob", must.Get(site.SignUp(must.Context(t), "Bob"))(t))
}

func (u *user) sendRequest(transport http.RoundTripper, method, path string, in any) (int, []byte) {
	var body []byte
	if in != nil {
		body = must.Get(json.Marshal(in))(u.t)
	}
	request := must.Get(http.NewRequestWithContext(must.Context(u.t), method, u.site.URL+path, bytes.NewReader(body)))(u.t)
	request.Header.Set("Content-Type", "application/json")
	response := must.Get(transport.RoundTrip(request))(u.t)
	defer response.Body.Close()
	return response.StatusCode, must.Get(io.ReadAll(response.Body))(u.t)
}

func (u *user) callAPI(method, path string, in, out any) {
	u.t.Helper()
	if status, body := u.sendRequest(u.Identity().Appliance(u.site.Transport), method, "/api/v1"+path, in); status/100 != 2 {
		u.t.Fatalf("%s %s: %d %s", method, path, status, body)
	} else if out != nil {
		must.Succeed(u.t, json.Unmarshal(body, out))
	}
}

func (u *user) deriveKey(r kmswire.Resource, purpose, room string) ([]byte, envelope.Context) {
	key := must.Get(u.KMS().Key(must.Context(u.t), r.Current))(u.t)
	return must.Get(agendakey.Derive(key.Material.Expose()))(u.t), envelope.Context{Purpose: purpose, Resource: r.URI.String(), Key: r.Current.String(), Sender: u.Account(), Message: room}
}

func (u *user) sealContent(r kmswire.Resource, purpose, room string, content any) wire.Sealed {
	key, in := u.deriveKey(r, purpose, room)
	return wire.Sealed{Key: in.Key, Data: must.Get(envelope.Seal(key, in, content))(u.t)}
}

// connectCalendar stores a connection under a key that the given accounts have too.
func (u *user) connectCalendar(password string, sharedWith ...string) {
	resource := kmswire.NewResource{Moderated: true, Count: 1, AuthIDs: sharedWith}
	if sharedWith == nil {
		resource.ReservedFor = wire.CalendarService
	}
	u.connection = must.Get(u.KMS().CreateResource(must.Context(u.t), resource))(u.t)
	content := u.sealContent(u.connection, envelope.ForCalendarConnection, "", map[string]any{
		"server": u.dav.URL, "user": u.name, "password": password, "calendar": u.locateObject(""), "addresses": []string{messaginglab.Email(u.name)}, "timeZone": "Asia/Tokyo",
	})
	u.callAPI(http.MethodPut, "/messaging/calendar/connection", wire.CalendarConnection{Resource: u.connection.URI.ID.String(), Content: content}, nil)
}

func (u *user) fetchCalendar() (c wire.Calendar) {
	u.callAPI(http.MethodGet, "/messaging/calendar", nil, &c)
	return c
}

func (u *user) awaitReport(patterns ...string) {
	u.t.Helper()
	key, in := u.deriveKey(u.connection, envelope.ForCalendarReport, "")
	awaitText(u.t, func() string {
		var report struct {
			State   string `json:"state"`
			Notices any    `json:"notices"`
		}
		err := envelope.Open(key, in, u.fetchCalendar().Connection.Report, &report)
		return fmt.Sprint(report, err)
	}, patterns...)
}

func formatDay(days int, layout string) string {
	return time.Now().UTC().AddDate(0, 0, days).Format(layout)
}

func newRequest(title string) signalingwire.ScheduleRequest {
	return signalingwire.ScheduleRequest{Title: title, Start: formatDay(3, time.DateOnly) + "T18:00", TimeZone: "Asia/Tokyo", Minutes: 30}
}

func (u *user) scheduleMeeting(q signalingwire.ScheduleRequest, invitees ...string) (room string) {
	var m signalingwire.ScheduledMeeting
	u.callAPI(http.MethodPost, "/schedule", q, &m)
	u.editMeeting(m.Room, q, invitees...)
	return m.Room
}

func (u *user) editMeeting(room string, q signalingwire.ScheduleRequest, invitees ...string) {
	u.callAPI(http.MethodPut, "/meetings/"+room+"/schedule/settings", signalingwire.ScheduleSettings{Meeting: q, Invitees: append([]string{}, invitees...)}, nil)
}

func (u *user) fetchSpace(space *messaging.Space) (state wire.Space, _ kmswire.Resource) {
	u.callAPI(http.MethodGet, "/messaging/spaces/"+space.ID(), nil, &state)
	uri, _ := kmswire.ParseURI(state.Resource())
	return state, must.Get(u.KMS().Resource(must.Context(u.t), uri))(u.t)
}

func (u *user) scheduleInSpace(space *messaging.Space, agenda envelope.Agenda) (room string, stored wire.NewAgenda) {
	room = u.scheduleMeeting(newRequest("Sotto meeting"))
	announcement := must.Get(space.Send(must.Context(u.t), messaging.Draft{Text: agenda.Title}))(u.t)
	state, resource := u.fetchSpace(space)
	stored = wire.NewAgenda{Epoch: state.Epoch, Sequence: announcement.Sequence, Content: u.sealContent(resource, envelope.ForAgenda, room, agenda)}
	u.callAPI(http.MethodPut, "/messaging/calendar/meetings/"+space.ID()+"/"+room, stored, nil)
	return room, stored
}

func (u *user) locateObject(name string) string { return "/" + u.name + "/work/" + name }

// readObject returns an unfolded object or, for "", the whole calendar.
func (u *user) readObject(name string) string {
	return ical.Unfold(u.dav.Send(http.MethodGet, u.locateObject(name), ""))
}

func (u *user) editObject(name string, replacements ...string) {
	u.dav.Send(http.MethodPut, u.locateObject(name), strings.NewReplacer(replacements...).Replace(u.readObject(name)))
}

// putEvent stores an event in five days, at 10:00 UTC.
func (u *user) putEvent(name string, lines ...string) {
	u.dav.Send(http.MethodPut, u.locateObject(name), "BEGIN:VCALENDAR\nVERSION:2.0\nPRODID:test\nBEGIN:VEVENT\nUID:"+name+
		"\nDTSTART:"+formatDay(5, "20060102")+"T100000Z\nDURATION:PT45M\n"+strings.Join(lines, "\n")+"\nEND:VEVENT\nEND:VCALENDAR\n")
}

func (u *user) awaitObject(name string, patterns ...string) string {
	u.t.Helper()
	return awaitText(u.t, func() string { return u.readObject(name) }, patterns...)
}

// awaitMeetings matches lines of the form "ROOM START MINUTES".
func (u *user) awaitMeetings(patterns ...string) {
	u.t.Helper()
	awaitText(u.t, func() (text string) {
		for _, m := range u.fetchCalendar().Meetings {
			text += fmt.Sprintln(m.Room, m.Next.UTC().Format("20060102T1504"), m.Minutes)
		}
		return text
	}, patterns...)
}

// matchText requires each pattern to occur or, if it starts with "!", not to occur.
func matchText(text string, patterns ...string) error {
	for _, pattern := range patterns {
		if part, absent := strings.CutPrefix(pattern, "!"); strings.Contains(text, part) == absent {
			return fmt.Errorf("want %q in:\n%s", pattern, text)
		}
	}
	return nil
}

func awaitText(t *testing.T, read func() string, patterns ...string) (text string) {
	t.Helper()
	pace := time.Tick(200 * time.Millisecond) // within the rate limits
	must.Eventually(t, func() error {
		<-pace
		text = read()
		return matchText(text, patterns...)
	})
	return text
}
