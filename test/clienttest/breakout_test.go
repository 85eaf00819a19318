package clienttest

import (
	"context"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// C10: people who go into a breakout room hear those who are there, and nobody else, over the connection that they have; when they are
// called back they hear everybody again.
func TestBreakouts(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	host := m.join("Host", with(m.host, publish(microphone), auto))
	people := []*member{host}
	for _, name := range []string{"Ann", "Bob", "Cy"} {
		people = append(people, m.join(name, with(publish(microphone), auto)))
	}
	for _, p := range people {
		talk(t, p.Local(wire.Microphone), nil)
	}
	// hears waits until somebody has begun to hear these, each once, and returns their streams.
	hears := func(who *member, others ...*member) {
		t.Helper()
		var want, got []string
		for _, o := range others {
			want = append(want, o.Participant())
		}
		for range others {
			s := who.stream(wire.Microphone)
			got = append(got, s.Participant)
			receive(t, "a packet", s.Packets())
		}
		slices.Sort(want)
		slices.Sort(got)
		if !slices.Equal(want, got) {
			t.Errorf("%s hears %v, want %v", who.Participant(), got, want)
		}
	}
	host, ann, bob, cy := people[0], people[1], people[2], people[3]
	hears(ann, host, bob, cy)
	hears(cy, host, ann, bob)
	callWithTimeout(t, "open breakout rooms", func(ctx context.Context) error {
		return host.OpenBreakouts(ctx, 0, wire.BreakoutPlan{Name: "One", Participants: []string{ann.Participant(), bob.Participant()}})
	})
	event(ann, func(e *wire.Moved) bool { return e.Room == "b1" })
	event(bob, func(e *wire.Moved) bool { return e.Room == "b1" })
	hears(ann, bob)
	if all := ann.Roster(); len(all) != 2 {
		t.Errorf("roster %+v", all)
	}
	callWithTimeout(t, "visit", func(ctx context.Context) error { return host.GoTo(ctx, "b1") })
	hears(ann, host)
	if _, in := host.Breakouts(); in != "b1" {
		t.Errorf("the host is in %q", in)
	}
	callWithTimeout(t, "announce", func(ctx context.Context) error { return host.Announce(ctx, "come back") })
	if e := event[*wire.ChatLine](cy, nil); e.Text != "come back" {
		t.Errorf("chat %+v", e)
	}
	callWithTimeout(t, "call back", func(ctx context.Context) error { return host.CloseBreakouts(ctx, 0) })
	event(ann, func(e *wire.Moved) bool { return e.Room == "" })
	hears(cy, host, ann, bob)
	for _, p := range people {
		must.WaitFor(t, "everybody in the roster", func() bool { return len(p.Roster()) == 4 })
		if err := p.Err(); err != nil {
			t.Error(err)
		}
	}
	if n := m.svc.Stats().Joins; n != 4 {
		t.Errorf("%d seats were taken by four people", n)
	}
}
