package signaling

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// updated returns the newest state of a participant that a client has heard of.
func (c *client) updated(participant string) wire.Participant {
	c.w.t.Helper()
	c.drain()
	for _, e := range slices.Backward(c.events) {
		if e, ok := e.(*wire.Updated); ok && e.Participant.ID == participant {
			return e.Participant
		}
	}
	c.w.t.Fatalf("nothing about %s", participant)
	return wire.Participant{}
}

// moderate has a host act on somebody, or on everybody else.
func (c *client) moderate(a wire.Action, target *client) {
	c.w.t.Helper()
	q := &wire.Moderate{Action: a}
	if target != nil {
		q.Participant = target.join.Participant
	}
	must[*wire.ModerateOK](c, q)
}

// C11: hands are up in the order in which they were raised, also for who comes later; a host lowers one, or all.
func TestHands(t *testing.T) {
	w := newWorld(t, nil)
	host, a, b := w.member("Host", true), w.member("Ada", false), w.member("Bo", false)
	for _, c := range []*client{b, a, a} { // the same moment, twice
		must[*wire.HandOK](c, &wire.Hand{Raised: true})
	}
	first, second := host.updated(b.join.Participant).Hand, host.updated(a.join.Participant).Hand
	if first == 0 || second <= first {
		t.Errorf("hands %d, %d", first, second)
	}
	if late := w.member("Cy", false); late.join.Roster[1].Hand != second {
		t.Errorf("roster %+v", late.join.Roster)
	}
	a.refused(wire.Forbidden, &wire.Moderate{Action: wire.ActionLowerHand})
	host.moderate(wire.ActionLowerHand, b)
	if p := b.updated(b.join.Participant); p.Hand != 0 {
		t.Errorf("hand %d", p.Hand)
	}
	must[*wire.HandOK](b, &wire.Hand{Raised: true})
	host.moderate(wire.ActionLowerHand, nil)
	for _, c := range []*client{a, b} {
		if p := host.updated(c.join.Participant); p.Hand != 0 {
			t.Errorf("hand of %s: %d", p.Name, p.Hand)
		}
	}
	host.forget()
	must[*wire.HandOK](a, &wire.Hand{})
	unseen[*wire.Updated](host) // it is down already
}

// C11: a reaction reaches everybody, and is one emoji.
func TestReactions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, nil)
		a, b := w.member("Ada", false), w.member("Bo", false)
		must[*wire.ReactOK](a, &wire.React{Emoji: "👏🏽"})
		want := &wire.Reaction{Participant: a.join.Participant, Emoji: "👏🏽"}
		for _, c := range []*client{a, b} {
			if diff := cmp.Diff(want, see[*wire.Reaction](c)); diff != "" {
				t.Errorf("reaction (-want +got):\n%s", diff)
			}
		}
		for _, s := range []string{"", "a", "<b>", "👏👏", "👏 "} {
			a.refused(wire.BadRequest, &wire.React{Emoji: s})
		}
		a.refused(wire.TooLarge, &wire.React{Emoji: strings.Repeat("👏", 17)})
		for range roomEventBurst - 1 {
			must[*wire.ReactOK](a, &wire.React{Emoji: "🎉"})
		}
		a.refused(wire.RateLimited, &wire.React{Emoji: "🎉"})
		time.Sleep(time.Second / roomEventsPerSecond)
		must[*wire.ReactOK](a, &wire.React{Emoji: "🎉"})
	})
}

func TestRename(t *testing.T) {
	w := newWorld(t, nil)
	a, b := w.member("Ada", false), w.member("Bo", false)
	must[*wire.RenameOK](a, &wire.Rename{Name: " Augusta "})
	if p := b.updated(a.join.Participant); p.Name != "Augusta" {
		t.Errorf("name %q", p.Name)
	}
	must[*wire.ChatOK](a, &wire.Chat{Text: "x"})
	if line := see[*wire.ChatLine](b); line.Name != "Augusta" {
		t.Errorf("line of %q", line.Name)
	}
	for _, name := range []string{"", "a\nb", "\u3164", "a\u202eb", "Z" + strings.Repeat("\u0301", 30)} {
		a.refused(wire.BadRequest, &wire.Rename{Name: name})
	}
	a.refused(wire.TooLarge, &wire.Rename{Name: strings.Repeat("x", 10_000)})
	reply, err := w.svc.JoinToken(t.Context(), Caller{}, w.room, wire.TokenRequest{Name: "Grace"})
	if err != nil {
		t.Fatal(err)
	}
	c := w.connect()
	must[*wire.JoinOK](c, &wire.Join{Version: 1, Token: reply.Token, Name: "x"})
	c.refused(wire.Forbidden, &wire.Rename{Name: "Mallory"})
}

// A7, C10: what a host does about everybody else at once, and about a share.
func TestModerateEverybody(t *testing.T) {
	w := newWorld(t, nil)
	screen, sound := wire.Publication{Source: wire.Screen}, wire.Publication{Source: wire.ScreenAudio}
	host, a, b := w.member("Host", true, mic, screen), w.member("Ada", false, mic, screen, sound), w.member("Bo", false, mic, screen)
	host.moderate(wire.ActionMute, nil)
	for _, c := range []*client{a, b} {
		if !c.endpoint().Muted(c.join.Tracks[0].Track) {
			t.Errorf("%s is not muted", c.join.Participant)
		}
	}
	if host.endpoint().Muted(host.join.Tracks[0].Track) {
		t.Error("the host is muted")
	}
	a.forget()
	host.moderate(wire.ActionStopShare, a)
	for _, own := range a.join.Tracks[1:] {
		if e := see[*wire.TrackRemoved](a); e.Track != own.Track {
			t.Errorf("%+v, want %s", e, own.Track)
		}
	}
	host.moderate(wire.ActionStopShare, a) // there is none any more
	if left := w.tracksOf(b.join.Participant, wire.Screen); len(left) != 1 {
		t.Errorf("screens of somebody else: %v", left)
	}
	host.moderate(wire.ActionStopShare, nil)
	if left := w.tracksOf(b.join.Participant, wire.Screen); len(left) != 0 {
		t.Errorf("screens %v", left)
	}
	if left := w.tracksOf(host.join.Participant); len(left) != 2 {
		t.Errorf("tracks of the host %v", left)
	}
	must[*wire.PublishOK](a, &wire.Publish{Publications: []wire.Publication{screen}}) // it may be shared again

	for _, action := range []wire.Action{wire.ActionRemove, wire.ActionSpotlight, wire.ActionMakeHost, wire.ActionMuteData} {
		host.refused(wire.BadRequest, &wire.Moderate{Action: action})
	}
	host.moderate(wire.ActionSpotlight, host)
	host.moderate(wire.ActionSpotlight, b)
	if !a.updated(host.join.Participant).Spotlight || !a.updated(b.join.Participant).Spotlight {
		t.Error("no spotlight")
	}
	host.moderate(wire.ActionUnlight, nil)
	if a.updated(b.join.Participant).Spotlight {
		t.Error("the spotlight stays")
	}
}

// A7, C10: a host can be made, and unmade: then neither the seat nor a pass of it has the rights any more.
func TestRoles(t *testing.T) {
	w := newWorld(t, nil)
	host, a := w.member("Host", true), w.member("Ada", false)
	host.setDoor(true, false)
	w.knock("Cy")
	line := must[*wire.ChatOK](a, &wire.Chat{Text: "mine"}).ID
	host.moderate(wire.ActionMakeHost, a)
	made := see[*wire.RoleChanged](a)
	if made.Role != wire.RoleHost || made.Pass == "" {
		t.Errorf("role %+v", made)
	}
	see[*wire.Knocked](a)
	if host.updated(a.join.Participant).Role != wire.RoleHost {
		t.Error("the others see no host")
	}
	must[*wire.AdmitOK](a, &wire.Admit{Refuse: true})
	must[*wire.ChatEditOK](a, &wire.ChatEdit{Line: line, Text: "still mine"})
	if a = w.member2(made.Pass); a.join.Role != wire.RoleHost {
		t.Errorf("back as %s", a.join.Role)
	}
	host.moderate(wire.ActionMakeParticipant, a)
	unmade := see[*wire.RoleChanged](a)
	a.refused(wire.Forbidden, &wire.Admit{})
	must[*wire.PingOK](a, &wire.Ping{LastSeq: a.seq})
	for _, pass := range []string{a.join.Pass, made.Pass} {
		w.connect().refused(wire.InLobby, &wire.Join{Version: 1, Token: w.joinToken(false), Name: "x", Pass: pass})
	}
	if again := w.member2(unmade.Pass); again.join.Role != wire.RoleParticipant {
		t.Errorf("back as %s", again.join.Role)
	}
}

func TestReactionsNeedNoCheckpoint(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		var clients []*client
		for _, name := range []string{"Ann", "Bob"} {
			c := p.connect()
			c.join = must[*wire.JoinOK](c, &wire.Join{Version: 1, Token: p.joinToken(false), Name: name, TransientReactions: true})
			clients = append(clients, c)
		}
		m := p.failOver(p.replicate())
		for _, c := range clients {
			c.follow()
		}
		m.Hold()
		p.replicate()
		isSignalled(m.Pending())
		must[*wire.ReactOK](clients[0], &wire.React{Emoji: "🎉"})
		advanceClock(time.Second)
		if see[*wire.Reaction](clients[1]); isSignalled(m.Pending()) {
			t.Error("a reaction asked for a checkpoint")
		}
	})
}
