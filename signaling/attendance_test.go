package signaling

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/internal/attendance"
	"github.com/sotto-edge/sotto/signaling/wire"
	labmust "github.com/sotto-edge/sotto/test/lab/must"
)

// wantAttendance compares the sorted list, in which an entry is a name and the finished time, with a
// plus sign for a person who is present.
func (c *client) wantAttendance(want string) *wire.AttendanceOK {
	c.w.t.Helper()
	reply := must[*wire.AttendanceOK](c, &wire.Attendance{})
	var got []string
	for _, a := range reply.Attendees {
		entry := fmt.Sprint(a.Name, " ", time.Duration(a.DurationMs)*time.Millisecond)
		if a.Since != 0 {
			entry += "+"
		}
		got = append(got, entry)
	}
	if slices.Sort(got); strings.Join(got, ", ") != want {
		c.w.t.Errorf("attendance: %q, want %s", got, want)
	}
	return reply
}

func (w *world) rejoinAs(name, pass string) *client {
	w.t.Helper()
	c := w.connect()
	c.join = must[*wire.JoinOK](c, &wire.Join{Version: 1, Token: w.joinToken(false), Name: name, Pass: pass})
	return c
}

func (w *world) joinSignedIn(name, account string) *client {
	w.t.Helper()
	claims := labmust.Get(w.tokens.verify(w.joinToken(false), token.Join, ""))(w.t)
	claims.Name, claims.Subject, claims.Domain = name, account, "example.org"
	c := w.connect()
	c.join = must[*wire.JoinOK](c, &wire.Join{Version: 1, Token: labmust.Get(w.tokens.Signer.Sign(claims))(w.t), Name: name})
	return c
}

// Row C19.
func TestAttendanceIsCompleteForALateHostAfterATakeover(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		ben, chie := p.member("Ben", false), p.member("Chie", false)
		laptop, phone := p.joinSignedIn("Dora", "u_1"), p.joinSignedIn("Dora", "u_1")
		time.Sleep(2 * time.Second)
		for _, c := range []*client{ben, chie, laptop} {
			must[*wire.LeaveOK](c, &wire.Leave{Returning: true})
		}
		time.Sleep(time.Second)
		chie = p.rejoinAs("Chie", chie.join.Pass)
		must[*wire.RenameOK](chie, &wire.Rename{Name: "Chie Sato"})
		chie.refused(wire.Forbidden, &wire.Attendance{})

		p.failOver(p.replicate())
		chie.follow()
		phone.follow()
		ann := p.member("Ann", true)
		before := ann.wantAttendance("Ann 0s+, Ben 2s, Chie Sato 2s+, Dora 0s+")
		for _, a := range before.Attendees {
			if want := map[string]string{"Chie Sato": "Chie"}[a.Name]; a.JoinedAs != want {
				t.Errorf("%s has joined as %q, want %q", a.Name, a.JoinedAs, want)
			}
		}
		time.Sleep(time.Second)
		must[*wire.LeaveOK](phone, &wire.Leave{})
		changed := must[*wire.AttendanceOK](ann, &wire.Attendance{After: before.Revision}).Attendees
		if len(changed) != 1 || changed[0].Domain != "example.org" || changed[0].DurationMs != 4000 || changed[0].LeftAt-changed[0].JoinedAt != 4000 {
			t.Errorf("changed: %+v", changed)
		}
	})
}

func TestAttendanceCountsViewersWithoutListingThem(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		ann := p.member("Ann", true)
		p.ingest("Encoder")
		p.watch() // whose media never connects
		_, first := p.watch()
		_, second := p.watch()
		for _, state := range []sfu.State{sfu.StateConnected, sfu.StateFailed} {
			first.State(state)
			second.State(state)
			time.Sleep(2 * summaryInterval)
		}
		if reply := ann.wantAttendance("Ann 0s+"); reply.PeakViewers != 2 {
			t.Errorf("%d viewers at the peak, want 2", reply.PeakViewers)
		}
	})
}

func TestAttendanceForgetsLeaversWithoutAHistory(t *testing.T) {
	var keeps atomic.Bool
	w := newWorld(t, func(c *Config) { c.KeepsHistory = keeps.Load })
	ann := w.member("Ann", true)
	must[*wire.LeaveOK](w.member("Ben", false), &wire.Leave{})
	if !ann.wantAttendance("Ann 0s+").PresentOnly {
		t.Error("the reply does not say that the list is limited")
	}
	must[*wire.LeaveOK](w.member("Chie", false), &wire.Leave{})
	keeps.Store(true)
	ann.wantAttendance("Ann 0s+")
}

func TestNextMeetingHasItsOwnAttendance(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		ann := p.member("Ann", true)
		must[*wire.LeaveOK](p.member("Ben", false), &wire.Leave{})
		must[*wire.ChatOK](ann, &wire.Chat{Text: "the room stays in memory for this"})
		must[*wire.LeaveOK](ann, &wire.Leave{Returning: true})
		ann = p.rejoin(ann.join.Pass)
		first := ann.wantAttendance("Ann 0s+, Ben 0s")
		must[*wire.LeaveOK](ann, &wire.Leave{Returning: true})
		if next := p.member("Eve", true).wantAttendance("Eve 0s+"); next.Meeting == first.Meeting {
			t.Errorf("both meetings are %d", next.Meeting)
		}
	})
}

func FuzzAttendanceField(f *testing.F) {
	var l attendance.List
	for i := range attendeesPerSlot + 1 {
		l.Join(attendance.Person{ID: fmt.Sprint(i), Name: "Ann"}, 1000)
	}
	seed := fieldMap{}
	asAttendance.write(fieldSlot{values: seed}, &l)
	f.Add(seed["0"], seed["1"])
	f.Fuzz(func(t *testing.T, first, second string) {
		var l, again attendance.List
		asAttendance.read(fieldSlot{values: fieldMap{"0": first, "1": second}}, &l)
		l.Join(attendance.Person{ID: "new"}, 2000)
		l.Leave("0", 3000)
		written := fieldMap{}
		asAttendance.write(fieldSlot{values: written}, &l)
		if asAttendance.read(fieldSlot{values: written}, &again); !slices.Equal(again.GetRecords(), l.GetRecords()) {
			t.Errorf("the slots %q do not restore the list", slices.Collect(maps.Keys(written)))
		}
	})
}

func (c *client) wantCause(cause string, r wire.Request) {
	c.w.t.Helper()
	if f, failed := c.ask(r).(*wire.Failure); !failed || f.Error.Cause != cause {
		c.w.t.Errorf("%+v: got %+v, want %s", r, f, cause)
	}
}

func renameTo(c *client, name string) *wire.Moderate {
	return &wire.Moderate{Action: wire.ActionRename, Participant: c.join.Participant, Name: name}
}

func TestAssignedNameLastsThroughATakeoverAndARejoin(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		ann, ben := p.member("Ann", true), p.member("iPad", false)
		ben.refused(wire.Forbidden, renameTo(ann, "Nobody"))
		ann.refused(wire.BadRequest, renameTo(ben, "two\nlines"))
		ann.refused(wire.BadRequest, renameTo(ben, ""))
		ben.forget()
		must[*wire.ModerateOK](ann, renameTo(ben, " Ben "))
		if got := see[*wire.Updated](ben).Participant; got.Name != "Ben" || !got.NameAssigned {
			t.Errorf("updated: %+v", got)
		}
		must[*wire.LeaveOK](ben, &wire.Leave{Returning: true})

		p.failOver(p.replicate())
		ann.follow()
		ann.forget()
		ben = p.rejoinAs("iPad", ben.join.Pass)
		if got := see[*wire.Joined](ann).Participant; got.Name != "Ben" || !got.NameAssigned {
			t.Errorf("rejoined: %+v", got)
		}
		ben.wantCause(causes.NameAssigned, &wire.Rename{Name: "iPad"})
		ann.wantAttendance("Ann 0s+, Ben 0s+")

		must[*wire.ModerateOK](ann, &wire.Moderate{Action: wire.ActionMakeHost, Participant: ben.join.Participant})
		must[*wire.RenameOK](ben, &wire.Rename{Name: "Benjamin"})
	})
}

func TestHostCannotAssignOrChangeAVerifiedName(t *testing.T) {
	w := newWorld(t, nil)
	ann, ben, dora := w.member("Ann", true), w.member("Ben", false), w.joinSignedIn("Dora Lind", "u_1")
	ann.wantCause(causes.NameAttested, renameTo(dora, "The director"))
	for _, name := range []string{"Dora Lind", "dora  lind", "Ｄｏｒａ Lind", "Dora\u200b Línd"} {
		ann.wantCause(causes.NameVerified, renameTo(ben, name))
		ben.wantCause(causes.NameVerified, &wire.Rename{Name: name})
	}
	must[*wire.ModerateOK](ann, renameTo(ben, "Dora Lind (tablet)"))
}
