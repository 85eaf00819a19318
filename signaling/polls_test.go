package signaling

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/internal/poll"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func (c *client) createPoll(text string) string {
	c.w.t.Helper()
	return must[*wire.PollCreateOK](c, &wire.PollCreate{Text: text}).Poll
}

func (c *client) listPolls() []wire.Poll {
	c.w.t.Helper()
	return must[*wire.PollListOK](c, &wire.PollList{}).Polls
}

// C11: each participant votes once, and a poll outlasts its creator.
func TestPolls(t *testing.T) {
	w := newWorld(t, nil)
	host, a, b := w.member("Host", true), w.member("Ada", false), w.member("Bo", false)
	id := a.createPoll("question")
	if !see[*wire.PollCreated](a).Poll.Own || see[*wire.PollCreated](b).Poll.Own {
		t.Error("the poll is not marked for its creator alone")
	}
	vote := &wire.PollVote{Poll: id, Text: "1"}
	must[*wire.PollVoteOK](b, vote)
	if see[*wire.PollVoted](a).Vote.Own || !see[*wire.PollVoted](b).Vote.Own {
		t.Error("the vote is not marked for its voter alone")
	}
	b.refused(wire.Conflict, vote)
	b.refused(wire.Forbidden, &wire.PollEnd{Poll: id})
	must[*wire.LeaveOK](a, &wire.Leave{})
	must[*wire.LeaveOK](b, &wire.Leave{})
	b = w.member2(b.join.Pass)
	b.refused(wire.Conflict, vote)
	must[*wire.ModerateOK](host, &wire.Moderate{Action: wire.ActionQuiet, Participant: b.join.Participant})
	b.refused(wire.Forbidden, &wire.PollCreate{Text: "question"})
	must[*wire.ModerateOK](host, &wire.Moderate{Action: wire.ActionMakeHost, Participant: b.join.Participant})
	b.refused(wire.Conflict, vote)

	must[*wire.PollEndOK](w.member2(a.join.Pass), &wire.PollEnd{Poll: id})
	late := w.member("Cy", false)
	late.refused(wire.Conflict, vote)
	want := []wire.Poll{{ID: id, Name: "Ada", Text: "question", Ended: true, Votes: []wire.Vote{{Text: "1"}}}}
	if diff := cmp.Diff(want, late.listPolls()); diff != "" {
		t.Errorf("polls (-want +got):\n%s", diff)
	}
	must[*wire.PollEndOK](host, &wire.PollEnd{Poll: id, Delete: true})
	late.refused(wire.NotFound, vote)
}

func TestDevicesShareAVote(t *testing.T) {
	for _, laptop := range []Principal{{Account: "u_1"}, {application: &apptoken.Session{Subject: "ada"}}} {
		phone := laptop
		laptop.pass.Holder, phone.pass.Holder = "h_1", "h_2"
		if laptop.identifyVoter() != phone.identifyVoter() {
			t.Errorf("voters %q and %q", laptop.identifyVoter(), phone.identifyVoter())
		}
	}
}

func TestPollsStayInTheirBreakout(t *testing.T) {
	w := newWorld(t, nil)
	host, a := w.member("Host", true), w.member("Ada", false)
	must[*wire.BreakoutOpenOK](host, &wire.BreakoutOpen{Rooms: []wire.BreakoutPlan{{Name: "One", Participants: []string{a.join.Participant}}}})
	host.refused(wire.NotFound, &wire.PollVote{Poll: a.createPoll("inside"), Text: "0"})
	unseen[*wire.PollCreated](host)
	host.createPoll("outside")
	if got := a.listPolls(); len(got) != 1 || got[0].Text != "inside" {
		t.Errorf("polls in the breakout: %+v", got)
	}
	must[*wire.BreakoutCloseOK](host, &wire.BreakoutClose{})
	if got := a.listPolls(); len(got) != 1 || got[0].Text != "outside" {
		t.Errorf("polls in the main room: %+v", got)
	}
}

func TestPollLimitsCountEscapes(t *testing.T) {
	const escapeBytes = len(`\u003c`)
	a := newWorld(t, nil).member("Ada", false)
	question, vote := strings.Repeat("<", maxEscapedPollBytes/escapeBytes), strings.Repeat("<", maxEscapedVoteBytes/escapeBytes)
	a.refused(wire.BadRequest, &wire.PollCreate{Text: question + "<"})
	id := a.createPoll(question)
	a.refused(wire.BadRequest, &wire.PollVote{Poll: id, Text: vote + "<"})
	must[*wire.PollVoteOK](a, &wire.PollVote{Poll: id, Text: vote})
}

func TestPollsAtTheirLimitsSurviveAMove(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		a := p.member("Ada", false)
		var ids []string
		for range poll.MaxPolls {
			ids = append(ids, a.createPoll(strings.Repeat(`"`, maxEscapedPollBytes/2)))
			advanceClock(time.Second / roomEventsPerSecond)
		}
		a.refused(wire.TooMany, &wire.PollCreate{Text: "question"})
		r := p.meeting().room
		r.mu.Lock()
		first := &r.chat.polls.set[0]
		for i := range poll.MaxVotes - 1 {
			first.Votes = append(first.Votes, poll.Entry{Author: strconv.Itoa(i), Sealed: strings.Repeat("x", 128)})
		}
		r.mu.Unlock()
		must[*wire.PollVoteOK](a, &wire.PollVote{Poll: ids[0], Text: "0"})
		want := a.listPolls()
		p.move()
		a.follow()
		if !cmp.Equal(want, a.listPolls()) {
			t.Error("the move changed the polls")
		}
		a.refused(wire.Conflict, &wire.PollVote{Poll: ids[0], Text: "0"})
		a.refused(wire.TooMany, &wire.PollVote{Poll: ids[1], Text: "0"})
	})
}
