package signaling

import (
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/wire"
	labmust "github.com/sotto-edge/sotto/test/lab/must"
)

var everySource = []wire.Publication{{Source: wire.Microphone}, {Source: wire.Camera}, {Source: wire.Screen}, {Source: wire.ScreenAudio}}

func (c *client) setRule(ability string, allowed bool, participant string) {
	c.w.t.Helper()
	must[*wire.SetRulesOK](c, &wire.SetRules{Rules: newRules(ability, allowed), Participant: participant})
}

func (w *world) wantForwarded(participant string, want ...sfu.Source) {
	w.t.Helper()
	slices.Sort(want)
	if got := w.media.Endpoint(participant).ListForwarded(); !slices.Equal(got, want) {
		w.t.Fatalf("the SFU forwards %v, want %v", got, want)
	}
}

func (c *client) wantForbidden(cause string, q wire.Request) {
	c.w.t.Helper()
	if f, ok := c.ask(q).(*wire.Failure); !ok || f.Error.Code != wire.Forbidden || f.Error.Cause != cause {
		c.w.t.Fatalf("%s: %+v, want the cause %s", q.Kind(), f, cause)
	}
}

func (c *client) newUnmute() *wire.Mute { return &wire.Mute{Track: c.join.Tracks[0].Track} }

// C10, C19: a rule stops published tracks and new ones, also in a breakout and for a former host.
func TestRulesStopMedia(t *testing.T) {
	w := newWorld(t, nil)
	host, ann := w.member("Host", true, everySource...), w.member("Ann", false, everySource...)
	id := ann.join.Participant
	ann.refused(wire.Forbidden, &wire.SetRules{})
	host.refused(wire.NotFound, &wire.SetRules{Participant: "p_gone"})
	host.refused(wire.BadRequest, &wire.SetRules{Participant: id, Rules: wire.Rules{JoinMuted: new(true)}})

	host.setRule("microphone", false, "")
	if e := see[*wire.RulesChanged](ann); *e.Rules.Microphone || e.Rules.Camera != nil || e.By != host.join.Participant {
		t.Errorf("event %+v", e)
	}
	w.wantForwarded(id, sfu.Camera, sfu.Screen) // the screen's audio could carry her voice
	ann.wantForbidden(causes.HostRule, ann.newUnmute())
	ann.wantForbidden(causes.HostRule, &wire.Mute{Track: ann.join.Tracks[3].Track})
	must[*wire.UnpublishOK](ann, &wire.Unpublish{Tracks: w.tracksOf(id, wire.Microphone, wire.Screen, wire.ScreenAudio)})
	ann.wantForbidden(causes.HostRule, &wire.Publish{Publications: everySource[:1]})
	must[*wire.PublishOK](ann, &wire.Publish{Publications: everySource[2:]})
	w.wantForwarded(id, sfu.Camera, sfu.Screen)
	must[*wire.OwnCaptionsOK](ann, &wire.OwnCaptions{Language: "en"})
	ann.wantForbidden(causes.HostRule, &wire.Caption{Speaker: id, Language: "en", Text: "x", Final: true})

	must[*wire.BreakoutOpenOK](host, &wire.BreakoutOpen{Rooms: []wire.BreakoutPlan{{Name: "Aside", Participants: []string{id}}}})
	must[*wire.SetRulesOK](host, &wire.SetRules{Rules: wire.Rules{Camera: new(false), Screen: new(false)}})
	w.wantForwarded(id)
	ann.wantForbidden(causes.HostRule, &wire.Publish{Publications: []wire.Publication{{Source: wire.Screen, Muted: true}}})

	late := w.member("Late", false, everySource...)
	if w.wantForwarded(late.join.Participant); *late.join.Rules.Screen || !see[*wire.TrackMuted](late).Muted || len(w.tracksOf(late.join.Participant)) != 2 {
		t.Errorf("the latecomer has the rules %+v and the tracks %v", late.join.Rules, w.tracksOf(late.join.Participant))
	}
	host.setRule("microphone", true, "")
	w.wantForwarded(late.join.Participant) // only its user turns a microphone on
	must[*wire.MuteOK](late, late.newUnmute())

	second := w.member("Second", true, everySource...)
	w.wantForwarded(second.join.Participant, sfu.Microphone, sfu.Camera, sfu.Screen, sfu.ScreenAudio)
	host.moderate(wire.ActionMakeParticipant, second)
	w.wantForwarded(second.join.Participant, sfu.Microphone)
	if n := w.svc.Stats().RuleRefusals; n != 5 {
		t.Errorf("%d refusals were counted", n)
	}
}

func TestTheEndOfASentenceFollowsATurnToSpeak(t *testing.T) {
	inBubble(t, nil, func(_ *testing.T, p *nodePair) {
		host, ann := p.member("Host", true), p.member("Ann", false, everySource[0])
		host.setRule("microphone", false, "")
		must[*wire.CaptionsOK](host, &wire.Captions{Language: "en"})
		must[*wire.OwnCaptionsOK](ann, &wire.OwnCaptions{Language: "en"})
		final := &wire.Caption{Speaker: ann.join.Participant, Language: "en", Text: "the end", Final: true}
		takeTurn := func() {
			host.moderate(wire.ActionAskUnmute, ann)
			must[*wire.MuteOK](ann, ann.newUnmute())
			must[*wire.MuteOK](ann, &wire.Mute{Track: ann.join.Tracks[0].Track, Muted: true})
		}

		takeTurn()
		advanceClock(time.Second)
		ann.wantForbidden(causes.HostRule, ann.newUnmute())
		ann.wantForbidden(causes.HostRule, &wire.Caption{Speaker: final.Speaker, Language: "en", Text: "more"})
		must[*wire.CaptionOK](ann, final)
		if line := see[*wire.CaptionLine](host); line.Text != final.Text {
			t.Errorf("the host reads %+v", line)
		}
		advanceClock(captionGrace)
		ann.wantForbidden(causes.HostRule, final)

		takeTurn()
		host.moderate(wire.ActionMute, ann)
		ann.wantForbidden(causes.HostRule, final)
	})
}

func TestEachRuleStopsOnlyItsMessages(t *testing.T) {
	requests := map[string]wire.Request{
		"chat": &wire.Chat{Text: "x"}, "react": &wire.React{Emoji: "👍"}, "draw": newWhiteboardWrite("a", 4), "poll": &wire.PollCreate{Text: "x"},
	}
	for forbidden := range requests {
		w := newWorld(t, func(c *Config) { c.Accounts = optedInAccounts{} })
		host := w.member("Host", true)
		host.setRule(forbidden, false, "")
		late := w.member("Late", false)
		for ability, q := range requests {
			if _, refused := late.ask(q).(*wire.Failure); refused != (ability == forbidden) {
				t.Errorf("without %s, %s is refused: %t", forbidden, ability, refused)
			}
		}
		must[*wire.PollVoteOK](late, &wire.PollVote{Poll: must[*wire.PollCreateOK](host, &wire.PollCreate{Text: "x"}).Poll, Text: "1"})
	}
}

func TestChatBanHoldsForLatecomers(t *testing.T) {
	w := newWorld(t, nil)
	host, ann := w.member("Host", true), w.member("Ann", false)
	host.moderate(wire.ActionQuiet, ann)
	host.moderate(wire.ActionQuiet, nil)
	late := w.member("Late", false)
	if late.wantForbidden(causes.ChatDisabled, &wire.Chat{Text: "x"}); !late.join.Roster[2].Quiet {
		t.Error("the latecomer is not listed as quiet")
	}
	host.moderate(wire.ActionUnquiet, late)
	late.write("x")
	host.setRule("chat", true, "")
	ann.wantForbidden(causes.ChatDisabled, &wire.Chat{Text: "her own ban stays"})
}

// wantAllowed checks which of chat, draw, poll and react the server allows. They are given in that order.
func (c *client) wantAllowed(want ...string) {
	c.w.t.Helper()
	var got []string
	for ability, q := range map[string]wire.Request{
		"chat": &wire.Chat{Text: "x"}, "react": &wire.React{Emoji: "👍"}, "draw": newWhiteboardWrite("a", 4), "poll": &wire.PollCreate{Text: "x"},
	} {
		if f, failed := c.ask(q).(*wire.Failure); !failed || f.Error.Code != wire.Forbidden {
			got = append(got, ability)
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		c.w.t.Fatalf("the participant may %v, want %v", got, want)
	}
}

func (w *world) changeRules(svc *Service, r *wire.Rules) (wire.RoomRules, error) {
	return ChangeRules(w.t.Context(), svc, Caller{}, w.room, wire.RoomRulesRequest{HostToken: w.host, Rules: r})
}

func (w *world) wantStoredRules(want wire.Rules) {
	w.t.Helper()
	if diff := cmp.Diff(want, labmust.Get(w.changeRules(w.svc, nil))(w.t).Rules); diff != "" {
		w.t.Errorf("stored rules (-want +got):\n%s", diff)
	}
}

func TestUnquietKeepsTheOtherRules(t *testing.T) {
	for name, isBulk := range map[string][2]bool{"one": {false, false}, "all": {true, true}, "all, then one": {true, false}, "one, then all": {false, true}} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, func(c *Config) { c.Accounts = optedInAccounts{} })
			host, ann := w.member("Host", true), w.member("Ann", false)
			targets := map[bool]*client{false: ann}
			host.setRule("draw", false, "")
			host.setRule("poll", false, ann.join.Participant)
			host.moderate(wire.ActionQuiet, targets[isBulk[0]])
			ann.wantAllowed()
			host.moderate(wire.ActionUnquiet, targets[isBulk[1]])
			ann.wantAllowed("chat", "react")
			w.wantStoredRules(wire.Rules{Draw: new(false)})
		})
	}
}

func TestUnquietExemptsOnlyFromTheChatRule(t *testing.T) {
	w := newWorld(t, func(c *Config) { c.Accounts = optedInAccounts{} })
	host, ann := w.member("Host", true), w.member("Ann", false)
	must[*wire.SetRulesOK](host, &wire.SetRules{Rules: wire.Rules{Chat: new(false), React: new(false), Draw: new(false), Poll: new(false)}})
	host.moderate(wire.ActionUnquiet, nil)
	ann.wantAllowed()
	host.moderate(wire.ActionUnquiet, ann)
	ann.wantAllowed("chat")
}

func TestQuietEndsWithTheMeeting(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		host := p.member("Host", true)
		host.moderate(wire.ActionQuiet, nil)
		p.move()
		host.follow()
		late := p.member("Late", false)
		if late.wantForbidden(causes.ChatDisabled, &wire.Chat{Text: "x"}); late.join.Rules == nil {
			t.Error("the latecomer is not told")
		}
		must[*wire.EndMeetingOK](host, &wire.EndMeeting{})
		advanceClock(time.Minute)
		p.member("Host", true)
		p.member("Ann", false).write("x")
	})
}

func TestPersonalBanOutlastsTheRoomRule(t *testing.T) {
	w := newWorld(t, nil)
	host, ann, ben := w.member("Host", true), w.member("Ann", false), w.member("Ben", false)
	host.setRule("chat", false, "")
	host.setRule("chat", false, ann.join.Participant)
	host.setRule("chat", true, ben.join.Participant)
	host.setRule("chat", false, ben.join.Participant) // only ends his exemption
	host.setRule("chat", true, "")
	ann.wantForbidden(causes.ChatDisabled, &wire.Chat{Text: "x"})
	ben.write("x")
}

// Row C19.
func TestRuleSetDuringATakeoverHolds(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		host, ann := p.member("Host", true), p.member("Ann", false, everySource[:2]...)
		host.setRule("chat", false, "")
		checkpoint := p.replicate()
		p.meeting().Abandon()
		change := &wire.Rules{Microphone: new(false), Chat: new(true)}
		_, err := p.changeRules(p.svc, change)
		if refusal, ok := errors.AsType[*wire.Error](err); !ok || refusal.Code != wire.Unavailable {
			t.Errorf("a node that knows of the takeover replies %v", err)
		}
		labmust.Get(p.changeRules(p.other, change))(t)
		p.activate(checkpoint)
		advanceClock(time.Second)
		p.wantForwarded(ann.join.Participant, sfu.Camera)
		p.wantStoredRules(wire.Rules{Microphone: new(false)})
		host.follow()
		ann.follow()
	})
}

func TestRuleSetDuringAnOutageIsStoredLater(t *testing.T) {
	for _, event := range []string{"the room empties", "the meeting moves"} {
		t.Run(event, func(t *testing.T) {
			var down atomic.Bool
			inBubble(t, failPolicyWrites(&down), func(t *testing.T, p *nodePair) {
				host := p.member("Host", true)
				down.Store(true)
				host.setRule("chat", false, "")
				if event == "the meeting moves" {
					p.move()
					host.follow()
				} else {
					must[*wire.LeaveOK](host, &wire.Leave{})
				}
				advanceClock(5 * time.Second)
				labmust.Get(p.changeRules(p.svc, &wire.Rules{Camera: new(false)}))(t)
				down.Store(false)
				advanceClock(2 * time.Second)
				p.wantStoredRules(wire.Rules{Camera: new(false), Chat: new(false)})
			})
		})
	}
}

func TestMuteWithdrawsAnInvitationWithoutATrack(t *testing.T) {
	w := newWorld(t, nil)
	host, ann := w.member("Host", true), w.member("Ann", false)
	host.setRule("microphone", false, "")
	host.moderate(wire.ActionAskUnmute, ann)
	host.moderate(wire.ActionMute, ann)
	ann.wantForbidden(causes.HostRule, &wire.Publish{Publications: everySource[:1]})
}

func TestInvitationToUnmuteWorksOnce(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		host, ann := p.member("Host", true), p.member("Ann", false, everySource...)
		id := ann.join.Participant
		host.setRule("microphone", false, "")
		ann.refused(wire.Forbidden, &wire.Moderate{Action: wire.ActionAskUnmute, Participant: host.join.Participant})
		host.moderate(wire.ActionAskUnmute, ann)
		if p.wantForwarded(id, sfu.Camera, sfu.Screen); see[*wire.UnmuteAsked](ann).By != host.join.Participant {
			t.Error("the invitation names another host")
		}
		p.move()
		host.follow()
		ann.follow()
		must[*wire.MuteOK](ann, ann.newUnmute())
		must[*wire.MuteOK](ann, &wire.Mute{Track: ann.join.Tracks[3].Track})
		advanceClock(2 * unmuteInvitationLife)
		p.wantForwarded(id, sfu.Microphone, sfu.Camera, sfu.Screen, sfu.ScreenAudio)
		must[*wire.MuteOK](ann, &wire.Mute{Track: ann.join.Tracks[0].Track, Muted: true})
		p.wantForwarded(id, sfu.Camera, sfu.Screen)
		ann.wantForbidden(causes.HostRule, ann.newUnmute())

		for _, withdraw := range []func(){
			func() { advanceClock(unmuteInvitationLife) }, func() { host.moderate(wire.ActionMute, nil) }, func() { host.setRule("microphone", false, "") },
		} {
			host.moderate(wire.ActionAskUnmute, ann)
			withdraw()
			ann.wantForbidden(causes.HostRule, ann.newUnmute())
		}
	})
}

func TestDecliningEndsTheInvitationToUnmute(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		host, ann, ben := p.member("Host", true), p.member("Ann", false, everySource[0]), p.member("Ben", false)
		host.setRule("microphone", false, "")
		for _, c := range []*client{ann, ben} {
			host.moderate(wire.ActionAskUnmute, c)
			must[*wire.DeclineUnmuteOK](c, &wire.DeclineUnmute{})
		}
		ben.wantForbidden(causes.HostRule, &wire.Publish{Publications: everySource[:1]})
		p.move()
		host.follow()
		ann.follow()
		ann.wantForbidden(causes.HostRule, ann.newUnmute())

		host.moderate(wire.ActionAskUnmute, ann)
		must[*wire.MuteOK](ann, ann.newUnmute())
		must[*wire.DeclineUnmuteOK](ann, &wire.DeclineUnmute{}) // too late
		advanceClock(2 * unmuteInvitationLife)
		p.wantForwarded(ann.join.Participant, sfu.Microphone)
	})
}

func TestRosterMarksEncoders(t *testing.T) {
	w := newWorld(t, nil)
	w.member("Host", true)
	encoder := w.ingest("Encoder").ID()
	var marked []string
	for _, p := range w.member("Ann", false).join.Roster {
		if p.Encoder {
			marked = append(marked, p.ID)
		}
	}
	if !slices.Equal(marked, []string{encoder}) {
		t.Errorf("the roster marks %v as encoders, want %s", marked, encoder)
	}
}

func TestJoinMuted(t *testing.T) {
	w := newWorld(t, nil)
	must[*wire.SetRulesOK](w.member("Host", true), &wire.SetRules{Rules: wire.Rules{JoinMuted: new(true)}})
	w.wantForwarded(w.member("Second", true, everySource[0]).join.Participant, sfu.Microphone)
	w.wantForwarded(w.ingest("Encoder").ID(), sfu.Microphone, sfu.Camera)
	ann := w.member("Ann", false, everySource[:2]...)
	w.wantForwarded(ann.join.Participant, sfu.Camera)
	must[*wire.MuteOK](ann, ann.newUnmute())
	back := must[*wire.JoinOK](w.connect(), &wire.Join{Version: 1, Token: w.joinToken(false), Name: "Ann", Pass: ann.join.Pass, Rejoin: true, Publish: everySource[:1]})
	w.wantForwarded(back.Participant, sfu.Microphone) // a lost connection does not interrupt her
}

func TestRulesHoldBackAnEncoder(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		host := p.member("Host", true)
		must[*wire.SetRulesOK](host, &wire.SetRules{Rules: wire.Rules{Microphone: new(false), Camera: new(false)}})
		connect := func() *Stream {
			return labmust.Get(p.stream(sfu.SendOnly, func(r *StreamRequest) { r.Caller.Bearer = p.host }))(t)
		}
		first := connect()
		labmust.Succeed(t, first.Commit(t.Context(), []byte("state")))
		p.wantForwarded(first.ID())
		host.refused(wire.BadRequest, &wire.Moderate{Action: wire.ActionAskUnmute, Participant: first.ID()})
		must[*wire.ModerateOK](host, &wire.Moderate{Action: wire.ActionMute, Participant: first.ID()})
		p.move()
		host.follow()
		must[*wire.SetRulesOK](host, &wire.SetRules{Participant: first.ID(), Rules: wire.Rules{Microphone: new(true), Camera: new(true)}})
		p.wantForwarded(first.ID(), sfu.Camera) // the host has muted its audio
		p.wantForwarded(connect().ID(), sfu.Microphone, sfu.Camera)
	})
}

func TestNoRuleGrantsMoreThanTheToken(t *testing.T) {
	withSites(t, true, func(t *testing.T, s *sites) {
		host := s.newHost("host")
		s.gather(s.center, host)
		claims := apptoken.Claims{Room: s.center.room, Permissions: &wire.Permissions{ReadChat: true, React: new(true)}}
		ann := s.center.dial()
		token := labmust.Get(apptoken.Keys{Signer: s.tokens.Signer}.Sign(s.key, claims, id.New(""), time.Now(), time.Now().Add(time.Hour)))(t)
		ann.join = must[*wire.JoinOK](ann, &wire.Join{Version: 1, Token: token, Name: "Ann", E2EE: wire.E2EEVersion})
		must[*wire.ReactOK](ann, &wire.React{Emoji: "👍"})
		for _, ability := range modelAbilities {
			host.setRule(ability, false, "")
			host.setRule(ability, true, ann.join.Participant)
		}
		host.wantForbidden(causes.NotPermitted, &wire.Moderate{Action: wire.ActionAskUnmute, Participant: ann.join.Participant})
		for _, q := range []wire.Request{&wire.Chat{Text: "x"}, &wire.PollCreate{Text: "x"}, newWhiteboardWrite("a", 4), &wire.Publish{Publications: everySource[:1]}} {
			ann.wantForbidden(causes.NotPermitted, q)
		}
		must[*wire.ReactOK](ann, &wire.React{Emoji: "👍"})
	})
}

// Row C19.
func TestRulesAreSetBeforehand(t *testing.T) {
	w := newWorld(t, nil)
	ctx := t.Context()
	opened := labmust.Get(w.svc.OpenMeeting(ctx, Caller{Loopback: true}, wire.MeetingRequest{Unguarded: true, Rules: &wire.Rules{Camera: new(false)}}))(t)
	otherToken := w.host
	w.room, w.host = opened.Room, opened.HostToken
	change := func(hostToken string, r *wire.Rules) (wire.RoomRules, error) {
		return ChangeRules(ctx, w.svc, Caller{}, w.room, wire.RoomRulesRequest{HostToken: hostToken, Rules: r})
	}
	for _, token := range []string{"", otherToken, w.joinToken(false)} {
		if _, err := change(token, &wire.Rules{Camera: new(true)}); err == nil {
			t.Errorf("the token %.8q changes the rules", token)
		}
	}
	labmust.Get(change(w.host, &wire.Rules{Chat: new(false)}))(t)
	ann := w.member("Ann", false, everySource[:2]...)
	w.wantForwarded(ann.join.Participant, sfu.Microphone)
	ann.wantForbidden(causes.ChatDisabled, &wire.Chat{Text: "x"})
	labmust.Get(change(w.host, &wire.Rules{Microphone: new(false), Chat: new(true)}))(t)
	w.wantForwarded(ann.join.Participant)
	if diff := cmp.Diff(wire.Rules{Microphone: new(false), Camera: new(false)}, labmust.Get(change(w.host, nil))(t).Rules); diff != "" {
		t.Errorf("rules (-want +got):\n%s", diff)
	}
}
