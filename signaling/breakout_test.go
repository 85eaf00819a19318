package signaling

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
	labmust "github.com/sotto-edge/sotto/test/lab/must"
)

// plan is breakout rooms with these people in them.
func plan(seconds int, rooms ...[]*client) *wire.BreakoutOpen {
	q := &wire.BreakoutOpen{Seconds: seconds}
	for i, people := range rooms {
		p := wire.BreakoutPlan{Name: "Room " + string(rune('A'+i))}
		for _, c := range people {
			p.Participants = append(p.Participants, c.join.Participant)
		}
		q.Rooms = append(q.Rooms, p)
	}
	return q
}

func names(people []wire.Participant) (out []string) {
	for _, p := range people {
		out = append(out, p.Name)
	}
	return out
}

// C10: a host sends people into breakout rooms, where they have only one another, visits them, writes to all, and calls everybody back.
// Nobody takes another seat for that.
func TestBreakouts(t *testing.T) {
	w := newWorld(t, nil)
	host, a, b, c := w.member("Host", true), w.member("Ada", false, mic), w.member("Bo", false, mic), w.member("Cy", false)
	must[*wire.SubscribeOK](b, &wire.Subscribe{Tracks: []string{a.join.Tracks[0].Track}})
	a.write("before")
	a.refused(wire.Forbidden, plan(0, []*client{a}))
	open := plan(0, []*client{a}, []*client{b, c})
	open.Rooms[0].Participants = append(open.Rooms[0].Participants, "p_gone")
	if ok := must[*wire.BreakoutOpenOK](host, open); !slices.Equal(ok.Missing, []string{"p_gone"}) {
		t.Errorf("missing %v", ok.Missing)
	}
	host.refused(wire.Conflict, plan(0, []*client{a}))
	in := see[*wire.Moved](b)
	if in.Room != "b2" || !slices.Contains(names(in.Roster), "Bo") || slices.Contains(names(in.Roster), "Ada") {
		t.Errorf("moved %+v", in)
	}
	if calls := b.endpoint().Calls(); calls[len(calls)-1] != "SetCircle b2" {
		t.Errorf("the media side was told %v", calls)
	}
	if len(b.endpoint().Shown()) != 0 {
		t.Error("a subscription outlives the room")
	}
	rooms := see[*wire.Breakouts](b).Breakouts.Rooms
	if diff := cmp.Diff([]wire.Breakout{{ID: "b1", Name: "Room A", Members: []wire.BreakoutMember{}}, {ID: "b2", Name: "Room B", Members: []wire.BreakoutMember{}}}, rooms); diff != "" {
		t.Errorf("breakouts (-want +got):\n%s", diff)
	}
	if rooms := see[*wire.Breakouts](host).Breakouts.Rooms; len(rooms[0].Members) != 1 || len(rooms[1].Members) != 2 || rooms[0].Members[0].Name != "Ada" {
		t.Errorf("breakouts for a host %+v", rooms)
	}

	// Nothing crosses but what a host writes to all.
	if ok := must[*wire.SubscribeOK](b, &wire.Subscribe{Tracks: []string{a.join.Tracks[0].Track}}); len(ok.Missing) != 1 {
		t.Error("a track of another room")
	}
	for _, x := range []*client{host, a, b, c} {
		x.forget()
	}
	a.write("in A")
	b.write("in B")
	must[*wire.HandOK](b, &wire.Hand{Raised: true})
	must[*wire.ReactOK](b, &wire.React{Emoji: "👍"})
	w.svc.Event(sfu.Event{Conference: w.room, Type: sfu.EventSpeaker, Speaker: sfu.ParticipantID(b.join.Participant), Circle: "b2"})
	a.drain()
	if len(a.events) != 1 || len(host.events) != 0 {
		t.Errorf("events of another room: %+v, %+v", a.events, host.events)
	}
	if s := see[*wire.Speaker](c).Participant; s != b.join.Participant {
		t.Errorf("speaker %q", s)
	}
	b.refused(wire.Forbidden, &wire.Chat{Text: "x", Everywhere: true})
	must[*wire.ChatOK](host, &wire.Chat{Text: "five minutes", Everywhere: true})
	if got := b.texts(); !slices.Equal(got, []string{"in B", "five minutes"}) {
		t.Errorf("history %q", got)
	}

	// A host sees from everywhere who is where, by the names that they have now; so does one who becomes a host.
	host.forget()
	must[*wire.RenameOK](b, &wire.Rename{Name: "Bodil"})
	if rooms := see[*wire.Breakouts](host).Breakouts.Rooms; rooms[1].Members[0].Name != "Bodil" {
		t.Errorf("breakouts after a new name %+v", rooms)
	}
	host.moderate(wire.ActionMakeHost, a)
	if rooms := see[*wire.Breakouts](a).Breakouts.Rooms; len(rooms[1].Members) != 2 {
		t.Errorf("breakouts for a new host %+v", rooms)
	}
	host.moderate(wire.ActionMakeParticipant, a)

	// The host visits, moves others; others go where they may.
	must[*wire.BreakoutMoveOK](host, &wire.BreakoutMove{Room: "b2"})
	if m := see[*wire.Moved](host); len(m.Roster) != 3 {
		t.Errorf("moved %+v", m)
	}
	if p := see[*wire.Joined](c).Participant; p.ID != host.join.Participant {
		t.Errorf("joined %+v", p)
	}
	host.moderate(wire.ActionMute, nil)
	if a.endpoint().Muted(a.join.Tracks[0].Track) || !b.endpoint().Muted(b.join.Tracks[0].Track) {
		t.Error("everybody else are those in the same room")
	}
	c.refused(wire.Forbidden, &wire.BreakoutMove{Room: "b1"})
	c.refused(wire.Forbidden, &wire.BreakoutMove{Participant: a.join.Participant})
	c.refused(wire.NotFound, &wire.BreakoutMove{Room: "b9"})
	must[*wire.BreakoutMoveOK](c, &wire.BreakoutMove{})
	must[*wire.BreakoutMoveOK](c, &wire.BreakoutMove{Room: "b2"})
	must[*wire.BreakoutMoveOK](host, &wire.BreakoutMove{Participant: c.join.Participant, Room: "b1"})
	if m := see[*wire.Moved](c); m.Room != mainRoom {
		t.Errorf("moved %+v", m)
	}

	// A lost seat is taken again where it was.
	must[*wire.LeaveOK](c, &wire.Leave{})
	again := w.member2(c.join.Pass)
	if m := see[*wire.Moved](again); m.Room != "b1" || len(again.join.Breakouts.Rooms) != 2 {
		t.Errorf("moved %+v, join.ok %+v", m, again.join)
	}

	must[*wire.BreakoutCloseOK](host, &wire.BreakoutClose{})
	for _, x := range []*client{host, a, b, again} {
		if m := see[*wire.Moved](x); m.Room != mainRoom {
			t.Errorf("moved %+v", m)
		}
		if s := see[*wire.Breakouts](x).Breakouts; len(s.Rooms) != 0 {
			t.Errorf("breakouts %+v", s)
		}
	}
	if got := b.texts(); !slices.Equal(got, []string{"before", "five minutes"}) {
		t.Errorf("history %q", got)
	}
	host.refused(wire.Conflict, &wire.BreakoutClose{})
	if late := w.member("Late", false); len(late.join.Roster) != 5 || len(late.join.Breakouts.Rooms) != 0 {
		t.Errorf("join.ok %+v", late.join)
	}
}

// meanwhile has a client ask for something, and does something else while the media side is at it.
func (c *client) meanwhile(method string, r wire.Request, act func()) {
	c.w.t.Helper()
	release := c.w.media.Block(method)
	through := make(chan struct{})
	go func() {
		defer close(through)
		c.send(r)
	}()
	<-c.w.media.Blocked()
	act()
	release()
	<-through
}

// C10: whoever is on the way when everybody is called back comes back, too; and roles change all the while.
func TestBreakoutsEndOnTheWay(t *testing.T) {
	w := newWorld(t, nil)
	host, second, a, b := w.member("Host", true), w.member("Cohost", true), w.member("Ada", false), w.member("Bo", false)
	must[*wire.BreakoutOpenOK](host, plan(0, []*client{b}))
	second.forget()
	host.meanwhile("SetCircle", &wire.BreakoutMove{Participant: a.join.Participant, Room: "b1"}, func() {
		w.media.Block("SetCircle")() // for this one alone
		must[*wire.BreakoutCloseOK](second, &wire.BreakoutClose{})
	})
	if back := see[*wire.Moved](a); back.Room != mainRoom || len(back.Roster) == 0 {
		t.Errorf("back in %+v", back) // media was over there already, and has to be asked for anew, on both sides
	}
	// Bo has come back before.
	if gone, again := see[*wire.Left](second), see[*wire.Joined](second); gone.Participant != a.join.Participant || again.Participant.ID != gone.Participant {
		t.Errorf("the others were told %+v, %+v", gone, again)
	}
	if calls := a.endpoint().Calls(); calls[len(calls)-1] != "SetCircle" {
		t.Errorf("the media side was told %v", calls)
	}
	a.forget()
	must[*wire.BreakoutOpenOK](host, plan(0, []*client{a}))
	host.meanwhile("SetCircle", &wire.BreakoutClose{}, func() { second.moderate(wire.ActionMakeHost, a) })
	if rooms := see[*wire.Breakouts](a).Breakouts.Rooms; len(rooms) != 1 {
		t.Errorf("breakouts %+v", rooms)
	}
	if len(w.member("Late", false).join.Roster) != 5 {
		t.Error("somebody is not back")
	}
}

// interrupted does something while a request of a host is being looked at.
type interrupted struct {
	OpenHouse
	meanwhile func()
}

func (p *interrupted) Moderate(ctx context.Context, who Principal) error {
	if act := p.meanwhile; act != nil {
		p.meanwhile = nil
		act()
	}
	return p.OpenHouse.Moderate(ctx, who)
}

// C10: a host who is gone before the request is through leaves no timer behind, which the end of the server would wait for.
func TestBreakoutTimerOfNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		policy := &interrupted{}
		w := newWorld(t, func(c *Config) { c.Policy = policy })
		for _, q := range []wire.Request{plan(maxBreakoutSeconds, []*client{}), &wire.BreakoutClose{Seconds: maxBreakoutSeconds}} {
			w.host = labmust.Get(w.tokens.IssueHost(credential.Credential{}, w.room, time.Now().Add(HostLife)))(t) // the removal suspends it
			host := w.member("Host", true)
			if _, ends := q.(*wire.BreakoutClose); ends {
				must[*wire.BreakoutOpenOK](host, plan(0, []*client{}))
			}
			policy.meanwhile = func() {
				if err := w.svc.Remove(w.room, host.join.Participant); err != nil {
					t.Error(err)
				}
			}
			host.send(q)
			host.disconnect()
		}
		begin := time.Now()
		if err := w.svc.Close(); err != nil {
			t.Fatal(err)
		}
		if d := time.Since(begin); d > time.Minute {
			t.Errorf("the server ends after %v", d)
		}
	})
}

// C10: the timer calls everybody back, at the time that was said last.
func TestBreakoutTimer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, nil)
		host, a := w.member("Host", true), w.member("Ada", false)
		must[*wire.BreakoutOpenOK](host, plan(600, []*client{a}))
		if at := see[*wire.Breakouts](a).Breakouts.EndsAt; at != time.Now().Add(10*time.Minute).UnixMilli() {
			t.Errorf("ends at %d", at)
		}
		must[*wire.BreakoutCloseOK](host, &wire.BreakoutClose{Seconds: 60})
		a.forget()
		time.Sleep(59 * time.Second)
		unseen[*wire.Moved](a)
		time.Sleep(time.Second)
		synctest.Wait()
		if m := see[*wire.Moved](a); m.Room != mainRoom {
			t.Errorf("moved %+v", m)
		}
		time.Sleep(time.Hour)
		synctest.Wait()
		unseen[*wire.Moved](a)
		must[*wire.BreakoutOpenOK](host, plan(600, []*client{a})) // and a timer does not keep a room that everybody has left
		for _, q := range []*wire.BreakoutOpen{{}, plan(-1, []*client{a}), plan(maxBreakoutSeconds+1, []*client{a}), {Rooms: []wire.BreakoutPlan{{Name: "\n"}}}} {
			host.refused(wire.BadRequest, q)
		}
	})
}
