package signaling

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
)

type diary struct {
	events []LifeEvent
	wait   chan struct{} // nil: it does not
}

func (d *diary) Witness(e LifeEvent) {
	if d.wait != nil {
		<-d.wait
	}
	d.events = append(d.events, e)
}

// C10: life events, in their order, with who it was and for how long; nothing of what they wrote.
func TestLifeEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &diary{}
		w := newWorld(t, func(c *Config) { c.Witness = d })
		host := w.member("Ann", true)
		token, err := w.svc.JoinToken(t.Context(), Caller{}, w.room, wire.TokenRequest{HostToken: w.host, Role: wire.RoleParticipant, Name: "Ben", Metadata: `{"user":7}`})
		if err != nil {
			t.Fatal(err)
		}
		guest := w.connect()
		guest.join = must[*wire.JoinOK](guest, &wire.Join{Version: 1, Token: token.Token, Name: "x"})
		must[*wire.ChatOK](guest, &wire.Chat{Text: "secret"})
		w.svc.Event(sfu.Event{Conference: w.room, Type: sfu.EventRecording, Recording: &sfu.Recording{Active: true, By: host.join.Participant}})
		w.svc.Event(sfu.Event{Conference: w.room, Type: sfu.EventRecording, Recording: &sfu.Recording{Reason: "limit"}})
		time.Sleep(time.Minute)
		must[*wire.ModerateOK](host, &wire.Moderate{Action: wire.ActionRemove, Participant: guest.join.Participant})
		host.send(&wire.Leave{})
		w.connect().refused(wire.Unauthorized, &wire.Join{Version: 1, Token: token.Token + "x", Name: "Eve"})
		synctest.Wait()

		ann := Person{ID: host.join.Participant, Name: "Ann", Role: wire.RoleHost}
		ben := Person{ID: guest.join.Participant, Name: "Ben", Role: wire.RoleParticipant, Metadata: `{"user":7}`}
		want := []LifeEvent{
			{Type: MeetingOpened, Why: OpenedHere},
			{Type: MeetingStarted},
			{Type: ParticipantJoined, Who: ann},
			{Type: ParticipantJoined, Who: ben},
			{Type: RecordingStarted, By: Person{ID: ann.ID}},
			{Type: RecordingEnded, Why: "full"},
			{Type: ParticipantLeft, Who: ben, Why: "removed", For: time.Minute},
			{Type: Moderated, Who: ben, By: ann, Why: "remove"},
			{Type: ParticipantLeft, Who: ann, Why: "leave", For: time.Minute},
			{Type: MeetingEnded},
			{Type: EntryRefused, Why: "unauthorized", From: "198.18.0.9:1234"},
		}
		for i := range want[:len(want)-1] {
			want[i].Room = w.room
		}
		for i := range d.events {
			if d.events[i].At.IsZero() {
				t.Errorf("event %d has no time", i)
			}
			d.events[i].At = time.Time{}
		}
		if diff := cmp.Diff(want, d.events); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}

// C10: a recording that ends with its meeting, or with the server, is heard of, although the room is gone by then.
func TestRecordingEndsLast(t *testing.T) {
	d := &diary{}
	w := newWorld(t, func(c *Config) { recording(c); c.Witness = d })
	host := w.member("Ann", true)
	must[*wire.RecordStartOK](host, &wire.RecordStart{})
	must[*wire.LeaveOK](host, &wire.Leave{})
	host.disconnect()
	if err := w.svc.Close(); err != nil {
		t.Fatal(err)
	}
	w.svc.Event(sfu.Event{Conference: "another", Type: sfu.EventRecording, Recording: &sfu.Recording{Reason: "shutdown"}})
	if err := w.svc.Close(); err != nil {
		t.Fatal(err)
	}
	var ends []string
	for _, e := range d.events {
		if e.Type == RecordingEnded {
			ends = append(ends, e.Room+" "+e.Why)
		}
	}
	if diff := cmp.Diff([]string{w.room + " stopped", "another stopped"}, ends); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// A witness that stands still keeps nobody from joining, and hears of its backlog at the end.
func TestSlowWitness(t *testing.T) {
	d := &diary{wait: make(chan struct{})}
	w := newWorld(t, func(c *Config) { c.Witness = d })
	for range waitingLife / 4 { // four events each: one more than there is room for is not heard of, one is being told
		c := w.member("Ann", false)
		c.send(&wire.Leave{})
		c.disconnect()
	}
	last := w.member("Zoe", false)
	last.send(&wire.Leave{})
	last.disconnect()
	if n := w.svc.Stats().Missed; n < 1 || n > 4 {
		t.Errorf("%d events missed", n)
	}
	close(d.wait)
	if err := w.svc.Close(); err != nil {
		t.Fatal(err)
	}
	if n := len(d.events); n < waitingLife || n > waitingLife+1 {
		t.Errorf("%d events heard of", n)
	}
}

// C10: metadata of a participant is what the maker of the token says, that of the room a host's; both reach everybody, and who comes late.
func TestMetadata(t *testing.T) {
	w := newWorld(t, nil)
	host, guest := w.member("Ann", true), w.member("Ben", false)
	must[*wire.SetMetadataOK](host, &wire.SetMetadata{Text: `{"order":"a-17"}`})
	if e := see[*wire.MetadataChanged](guest); e.Text != `{"order":"a-17"}` || e.By != host.join.Participant {
		t.Errorf("event %+v", e)
	}
	guest.refused(wire.Forbidden, &wire.SetMetadata{Text: "mine"})

	ask := func(m string) (wire.TokenReply, error) {
		return w.svc.JoinToken(t.Context(), Caller{}, w.room, wire.TokenRequest{HostToken: w.host, Role: wire.RoleParticipant, Metadata: m})
	}
	if _, err := w.svc.JoinToken(t.Context(), Caller{}, w.room, wire.TokenRequest{Metadata: "x"}); err == nil {
		t.Error("somebody vouches for himself")
	}
	if _, err := ask(strings.Repeat("<", 200)); err == nil { // six bytes each in JSON
		t.Error("metadata that does not fit into a token is taken")
	}
	token, err := ask(strings.Repeat("m", maxMetadata-2))
	if err != nil {
		t.Fatal(err)
	}
	late := w.connect()
	late.join = must[*wire.JoinOK](late, &wire.Join{Version: 1, Token: token.Token, Name: strings.Repeat("名", 64)})
	if late.join.Metadata != `{"order":"a-17"}` {
		t.Errorf("who comes late reads %q", late.join.Metadata)
	}
	if p := see[*wire.Joined](guest).Participant; len(p.Metadata) != maxMetadata-2 {
		t.Errorf("%d bytes of metadata", len(p.Metadata))
	}
}
