package calendartest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	signalingwire "github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/radicaletest"
	"github.com/sotto-edge/sotto/test/lab/secretscan"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestMain(m *testing.M) { storetest.Main(m) }

var (
	roomPattern = regexp.MustCompile(`/m/([\w-]+)`)
	uidPattern  = regexp.MustCompile(`UID:(m_\w+)@sotto`)
)

func createSpace(owner, member *user) *messaging.Space {
	return must.Get(owner.CreateGroup(must.Context(owner.t), messaging.Group{Title: "Board", Members: []string{member.Account()}}))(owner.t)
}

// Rows P7 and K14.
// Requirement P4.
func TestConnectorAndFeed(t *testing.T) {
	alice, bob := prepareSite(t, messaginglab.Start(t, ""))
	site, agenda := alice.site, envelope.Agenda{Title: "Merger with Tsubame", Agenda: "買収価格の検討"}
	must.Succeed(t, site.EnableService(must.Context(t), wire.CalendarService))
	space := createSpace(alice, bob)
	room, _ := alice.scheduleInSpace(space, agenda)
	bob.putEvent("own-event-5512.ics", "SUMMARY:Salary negotiation", "LOCATION:@sotto")
	bob.connectCalendar(radicaletest.Password)
	bob.awaitObject("", "SUMMARY:"+agenda.Title, agenda.Agenda, "/m/"+room, "DTSTART:"+formatDay(3, "20060102")+"T090000Z", "!LOCATION:@sotto")
	reserved := roomPattern.FindStringSubmatch(bob.readObject("own-event-5512.ics"))[1]
	var grants any
	bob.callAPI(http.MethodGet, "/grants", nil, &grants)
	must.Succeed(t, matchText(fmt.Sprint(grants), "!"+reserved))
	var token signalingwire.TokenReply
	if bob.callAPI(http.MethodPost, "/meetings/"+reserved+"/token", signalingwire.TokenRequest{Name: "Bob"}, &token); token.HostToken == "" {
		t.Error("the owner of the event does not host its meeting")
	}

	var first, second struct{ ID, Path string }
	expectFeed := func(path string, patterns ...string) {
		t.Helper()
		status, body := bob.sendRequest(site.Transport, http.MethodGet, path, nil)
		must.Succeed(t, matchText(fmt.Sprintln("status", status, ical.Unfold(string(body))), patterns...))
	}
	bob.callAPI(http.MethodPost, "/calendar-feeds", nil, &first)
	bob.callAPI(http.MethodPost, "/calendar-feeds", nil, &second)
	expectFeed(second.Path, "SUMMARY:Sotto meeting", room, "!"+reserved)
	expectFeed(first.Path, "status 404")
	expectFeed(strings.Replace(first.Path, first.ID, second.ID, 1), "status 404")
	bob.callAPI(http.MethodDelete, "/grants/"+second.ID, nil, nil)
	expectFeed(second.Path, "status 404")

	needles, logged := secretscan.New(map[string][]byte{
		"title": []byte(agenda.Title), "agenda": []byte(agenda.Agenda), "event": []byte("Salary negotiation"), "UID": []byte("own-event-5512"),
		"password": []byte(radicaletest.Password), "control": []byte(room),
	}), map[string]bool{}
	needles.Search([]byte(site.Log()+room), logged)
	for place, found := range map[string]map[string]bool{"memory": needles.SearchMemory(t, site.PID()), "files": needles.SearchFiles(t, site.DataDir), "log": logged} {
		if len(found) != 1 || !found["control"] {
			t.Errorf("in the appliance's %s: %v, want only the control", place, found)
		}
	}

	officers := must.Get(site.OfficerFiles(must.Context(t)))(t)
	must.Get(site.Run(must.Context(t), "kms", "consent", "caldav", "off", "--config", site.ConfigFile, "--officer-file", officers[0]))(t)
	must.Succeed(t, site.AwaitService(must.Context(t), wire.CalendarService, false))
	alice.scheduleInSpace(space, envelope.Agenda{Title: "After the withdrawal"})
	<-time.After(2 * time.Second) // two rounds
	must.Succeed(t, matchText(bob.readObject(""), agenda.Title, "!After the withdrawal"))
}

// Rows TD8 and P4. Two connectors run apart from the appliance, and one takes over from the other.
func TestMeetingsFollowChanges(t *testing.T) {
	suite.Require(t, suite.Services)
	tokenFile, dirs := lab.WriteFile(t, "token", strings.Repeat("k", 40)), []string{lab.TempDir(t), lab.TempDir(t)}
	alice, bob := prepareSite(t, messaginglab.Start(t, fmt.Sprintf("[messaging]\ncontent_token_file = %q", tokenFile)))
	site := alice.site
	startConnector := func(dir string) *lab.Process {
		must.Succeed(t, site.ApproveService(must.Context(t), wire.CalendarService, "--dir", dir))
		return lab.StartProcess(t, nil, lab.Command(t, "content", "serve", "--dir", dir, "--server", site.URL, "--token-file", tokenFile,
			"--kms-roots", datadir.KMSCertificate(site.DataDir), "--server-roots", tlscert.CertFile(datadir.TLS(site.DataDir))))
	}
	first := startConnector(dirs[0])
	bob.putEvent("own.ics", "SUMMARY:Dentist", "LOCATION:desk@sotto.example")
	own := bob.readObject("own.ics")
	alice.connectCalendar(radicaletest.Password)
	bob.connectCalendar(radicaletest.Password)
	q := newRequest("Weekly; review")
	q.TimeZone, q.Repeat, q.RepeatUntil = "Europe/Berlin", signalingwire.RepeatWeekly, formatDay(283, time.DateOnly)
	room := alice.scheduleMeeting(q, bob.id)
	text := bob.awaitObject("", `SUMMARY:Weekly\; review`, "RRULE:FREQ=WEEKLY;COUNT=41", "DTSTART;TZID=Europe/Berlin:"+formatDay(3, "20060102")+"T180000")
	name := "sotto-" + uidPattern.FindStringSubmatch(text)[1] + ".ics"
	startConnector(dirs[1])

	t.Log("the invitee's exception and reminder outlast a new title, but the exception not a new time")
	bob.editObject(name, "-PT5M", "-PT20M", "RRULE:FREQ=WEEKLY", "EXDATE;TZID=Europe/Berlin:"+formatDay(10, "20060102")+"T180000\nRRULE:FREQ=WEEKLY")
	q.Title = "Renamed"
	alice.editMeeting(room, q, bob.id)
	bob.awaitObject(name, "SUMMARY:Renamed", "!review", "EXDATE", "-PT20M")
	first.Kill()
	q.TimeZone = "America/New_York"
	alice.editMeeting(room, q, bob.id)
	bob.awaitObject(name, "DTSTART;TZID=America/New_York", "!EXDATE", "-PT20M")

	t.Log("a deleted event returns only with a change")
	bob.dav.Send(http.MethodDelete, bob.locateObject(name), "")
	other := alice.scheduleMeeting(newRequest("Other"), bob.id)
	must.Succeed(t, matchText(bob.awaitObject("", other), "!"+room))
	q.Minutes = 50
	alice.editMeeting(room, q, bob.id)
	bob.awaitObject("", "DURATION:PT50M")

	t.Log("removal and cancellation, also of events that an earlier connection has written")
	bob.callAPI(http.MethodDelete, "/messaging/calendar/connection", nil, nil)
	alice.editMeeting(room, q)
	alice.callAPI(http.MethodDelete, "/meetings/"+other+"/schedule", struct{}{}, nil)
	bob.connectCalendar(radicaletest.Password)
	bob.awaitObject("", "!"+room, "!"+other)
	alice.awaitObject("", room, "!"+other)

	checkSpaceMeetings(t, alice, bob)
	if diff := cmp.Diff(own, bob.readObject("own.ics")); diff != "" {
		t.Errorf("the user's own event changed:\n%s", diff)
	}
}

func checkSpaceMeetings(t *testing.T, alice, bob *user) {
	space := createSpace(alice, bob)
	room, stored := alice.scheduleInSpace(space, envelope.Agenda{Title: "Withdrawn title"})
	bob.awaitObject("", "Withdrawn title")
	forged := stored
	forged.Sequence = must.Get(must.Get(bob.Space(must.Context(t), space.ID()))(t).Send(must.Context(t), messaging.Draft{Text: "Mine"}))(t).Sequence
	if status, _ := bob.sendRequest(bob.Identity().Appliance(bob.site.Transport), http.MethodPut, wire.BasePath+"/calendar/meetings/"+space.ID()+"/"+room, forged); status != http.StatusForbidden {
		t.Errorf("a member replaces another's agenda: status %d", status)
	}
	must.Succeed(t, space.Delete(must.Context(t), stored.Sequence))
	bob.awaitObject("", room, "!Withdrawn title")
	if status, _ := alice.sendRequest(alice.Identity().Appliance(alice.site.Transport), http.MethodPut, wire.BasePath+"/calendar/meetings/"+space.ID()+"/"+room, stored); status != http.StatusConflict {
		t.Errorf("an agenda whose announcement is deleted: status %d", status)
	}

	ofBob, _ := bob.scheduleInSpace(must.Get(bob.Space(must.Context(t), space.ID()))(t), envelope.Agenda{Title: "Retrospective"})
	alice.awaitObject("", ofBob)

	t.Log("a member whom only the appliance lists gets no title")
	_, resource := alice.fetchSpace(space)
	for _, a := range resource.Authorizations {
		if strings.HasPrefix(a.AuthID, bob.id) {
			must.Get(alice.KMS().Deauthorize(must.Context(t), a.URI))(t)
		}
	}
	room, _ = alice.scheduleInSpace(space, envelope.Agenda{Title: "Members only"})
	alice.awaitObject("", "Members only")
	must.Succeed(t, matchText(bob.awaitObject("", room), "!Members only"), space.Members().Remove(must.Context(t), bob.Account()))

	t.Log("a meeting stays in the space without its organizer, until a moderator closes its room")
	bob.awaitObject("", "!/m/")
	alice.awaitMeetings(room, ofBob)
	alice.callAPI(http.MethodDelete, "/rooms/"+ofBob, struct{}{}, nil)
	alice.awaitObject("", room, "!"+ofBob)
}

func TestKeywordEventsInCluster(t *testing.T) {
	suite.Require(t, suite.Services)
	alice, bob := prepareSite(t, messaginglab.StartBalanced(t))
	must.Succeed(t, alice.site.EnableService(must.Context(t), wire.CalendarService))
	checkDialects(t, alice)

	t.Log("the user edits the event between the connector's read and its write")
	editOnce := sync.OnceFunc(func() { bob.editObject("series.ics", "Draft", "Final") })
	bob.dav.Intercept.Store(new(func(r *http.Request) int {
		if r.Method == http.MethodPut {
			editOnce()
		}
		return 0
	}))
	bob.putEvent("series.ics", "SUMMARY:Draft", "LOCATION:@sotto", "RRULE:FREQ=DAILY")
	bob.connectCalendar(radicaletest.Password)
	room := roomPattern.FindStringSubmatch(bob.awaitObject("series.ics", "SUMMARY:Final", "/m/"))[1]
	if meetings := bob.fetchCalendar().Meetings; len(meetings) != 1 {
		t.Errorf("meetings after a conflict: %v", meetings)
	}

	t.Log("the meeting follows exceptions, a deletion and its undoing")
	day5, day6 := formatDay(5, "20060102"), formatDay(6, "20060102")
	bob.awaitMeetings(room + " " + day5 + "T1000 45")
	bob.editObject("series.ics", "RRULE", "EXDATE:"+day5+"T100000Z\nRRULE", "END:VCALENDAR", "BEGIN:VEVENT\nUID:series.ics\nRECURRENCE-ID:"+day6+
		"T100000Z\nDTSTART:"+day6+"T210000\nDURATION:PT2H\nLOCATION:@sotto\nEND:VEVENT\nEND:VCALENDAR")
	bob.awaitMeetings(room + " " + day6 + "T1200 120")
	saved := bob.awaitObject("series.ics", "!@sotto")
	bob.dav.Send(http.MethodDelete, bob.locateObject("series.ics"), "")
	bob.awaitMeetings("!" + room)
	bob.dav.Send(http.MethodPut, bob.locateObject("series.ics"), saved)
	bob.awaitMeetings(room)
	bob.callAPI(http.MethodDelete, "/meetings/"+room+"/schedule", struct{}{}, nil)

	checkFailures(t, alice, bob)
	if bob.readObject("series.ics") != saved {
		t.Error("a cancellation in Sotto changed the user's event")
	}
}

func TestInvitationCannotMoveMeeting(t *testing.T) {
	suite.Require(t, suite.Services)
	alice, bob := prepareSite(t, messaginglab.Start(t, ""))
	must.Succeed(t, alice.site.EnableService(must.Context(t), wire.CalendarService))
	bob.putEvent("own.ics", "SUMMARY:Own", "LOCATION:@sotto")
	bob.connectCalendar(radicaletest.Password)
	bob.awaitReport("{ok")
	if meetings := bob.fetchCalendar().Meetings; len(meetings) != 1 || meetings[0].Content == nil {
		t.Errorf("after the first pass: %v, want one meeting with a title", meetings)
	}
	room := roomPattern.FindStringSubmatch(bob.awaitObject("own.ics", "/m/"))[1]
	link, carol, day5 := alice.site.URL+"/m/"+room, "ORGANIZER:mailto:carol@mail.example", formatDay(5, "20060102")

	t.Log("earlier invitations have the link: one from Sotto, one from a calendar, and an unreadable one")
	alice.scheduleMeeting(newRequest("See "+link), bob.id)
	bob.awaitObject("", "SUMMARY:See ")
	bob.putEvent("invitation.ics", "LOCATION:"+link, carol)
	bob.putEvent("hourly.ics", "LOCATION:"+link, carol, "RRULE:FREQ=HOURLY;COUNT=3")
	bob.editObject("own.ics", "T100000Z", "T150000Z")
	bob.awaitMeetings(room + " " + day5 + "T1500")

	t.Log("the user's program names an alias as the organizer")
	bob.editObject("own.ics", "T150000Z", "T160000Z", "SUMMARY", "ORGANIZER:mailto:robert@mail.example\nSUMMARY")
	bob.awaitMeetings(room + " " + day5 + "T1600")

	t.Log("invitations neither keep the meeting of a deleted event nor take over its UID")
	bob.dav.Send(http.MethodDelete, bob.locateObject("own.ics"), "")
	bob.awaitMeetings("!" + room)
	bob.putEvent("own.ics", "LOCATION:"+link, carol)
	bob.putEvent("marker.ics", "SUMMARY:Marker", "LOCATION:@sotto", carol)
	bob.awaitReport("title:Marker")
	bob.awaitMeetings("!" + room)
}

func checkDialects(t *testing.T, u *user) {
	location := regexp.MustCompile(`(?m)^LOCATION.*`)
	before := map[string]string{}
	for _, name := range []string{"outlook.ics", "google.ics", "apple.ics", "thunderbird.ics"} {
		u.dav.Send(http.MethodPut, u.locateObject(name), string(must.Get(os.ReadFile(filepath.Join("../../internal/format/ical/testdata", name)))(t)))
		before[name] = u.readObject(name)
	}
	u.connectCalendar(radicaletest.Password)
	for name, text := range before {
		after := u.awaitObject(name, "/m/", "!sotto", "!Sotto")
		if diff := cmp.Diff(location.ReplaceAllString(text, ""), location.ReplaceAllString(after, "")); diff != "" {
			t.Errorf("%s changed outside its location:\n%s", name, diff)
		}
		original := must.Get(ical.Parse(must.Get(os.ReadFile(filepath.Join("../../internal/format/ical/testdata", name)))(t)))(t)
		next := must.Get(ical.ListOccurrences(original, time.UTC, time.Now(), time.Now().AddDate(1, 0, 0)))(t)[0]
		u.awaitMeetings(roomPattern.FindStringSubmatch(after)[1] + next.Start.UTC().Format(" 20060102T1504"))
	}
}

func checkFailures(t *testing.T, alice, bob *user) {
	site := alice.site
	must.Get(site.Ctl(must.Context(t), "policy", "set", "--meetings", "moderators"))(t)
	must.WaitFor(t, "the policy applies", func() bool {
		status, _ := bob.sendRequest(bob.Identity().Appliance(site.Transport), http.MethodPost, "/api/v1/meetings", struct{}{})
		return status == http.StatusForbidden
	})
	bob.putEvent("a.ics", "SUMMARY:Invited", "LOCATION:@sotto", "ORGANIZER:mailto:carol@mail.example")
	bob.putEvent("b.ics", "SUMMARY:Hourly", "LOCATION:@sotto", "RRULE:FREQ=HOURLY;COUNT=3")
	bob.putEvent("c.ics", "SUMMARY:Member", "LOCATION:@sotto")
	alice.putEvent("c.ics", "SUMMARY:Administrator", "LOCATION:@sotto")
	bob.awaitReport("not-organizer title:Invited", "unreadable title:Hourly", "forbidden title:Member")
	alice.awaitObject("c.ics", "/m/")
	readMetrics := func() string { return must.Get(site.Metrics(must.Context(t)))(t) }
	awaitText(t, readMetrics, "sotto_calendar_sync_conflicts_total 1\n", "sotto_calendar_sync_refused_events_total 3\n")

	t.Log("an outage is reported to users and operators, and loses nothing")
	bob.dav.Intercept.Store(new(func(*http.Request) int { return http.StatusBadGateway }))
	room := alice.scheduleMeeting(newRequest("During the outage"), bob.id)
	bob.awaitReport("unavailable")
	awaitText(t, func() string {
		return fmt.Sprint(site.Run(must.Context(t), "content", "status", "--config", site.ConfigFile))
	}, "2 of 2 calendars", "status 502")
	bob.dav.Intercept.Store(nil)
	bob.awaitObject("", room)

	bob.connectCalendar("wrong")
	bob.awaitReport("unauthorized")
	bob.connectCalendar(radicaletest.Password, alice.id)
	bob.awaitReport("reconnect")

	t.Log("a leaver's calendar gets nothing more")
	bob.connectCalendar(radicaletest.Password)
	bob.awaitReport("{ok")
	must.Get(site.Ctl(must.Context(t), "users", "disable", site.Email("Bob")))(t)
	for _, title := range []string{"Later 1", "Later 2"} { // the second round follows a complete first
		alice.editMeeting(room, newRequest(title), bob.id)
		alice.awaitObject("", title)
	}
	must.Succeed(t, matchText(bob.readObject(""), "!Later"))
}
