package signaling

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/internal/question"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// questionScene is a meeting with an encrypted viewer link, whose host Ann reads questions with the key "ann".
type questionScene struct {
	*nodePair
	ann  *client
	link *e2eeformat.ViewerLink
}

func withQuestions(t *testing.T, test func(*testing.T, *questionScene)) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		s := &questionScene{nodePair: p, ann: p.encrypting("Ann", true)}
		var task *wire.E2EETask
		s.link, task = s.ann.requestLink()
		must[*wire.E2EECommitOK](s.ann, &wire.E2EECommit{Task: task.Task, Commit: "commit", ViewerKey: keyOfEpoch2})
		s.announce(s.ann, "ann", "statement-ann")
		must[*wire.QuestionsAllowOK](s.ann, &wire.QuestionsAllow{Allowed: true})
		test(t, s)
	})
}

func (s *questionScene) joinWithLinks(name string, host bool) *client {
	s.t.Helper()
	c := s.connect()
	c.join = must[*wire.JoinOK](c, &wire.Join{
		Version: wire.Version, Token: s.joinToken(host), Name: name, E2EE: wire.E2EEVersion, Features: []string{wire.FeatureViewers},
	})
	return c
}

func (s *questionScene) announce(host *client, key, statement string) {
	s.t.Helper()
	must[*wire.QuestionsKeyOK](host, &wire.QuestionsKey{Link: s.link.ID(), Key: key, Announcement: "leaf", Statement: statement})
}

func (s *questionScene) connectViewer() *Stream {
	s.t.Helper()
	st, _, err := s.svc.Watch(s.t.Context(), StreamRequest{
		Room: s.room, Caller: Caller{Bearer: s.link.Token()}, Remote: "198.18.0.1:1", Offer: soundAndPicture(sfu.RecvOnly),
	})
	if err != nil {
		s.t.Fatal(err)
	}
	if err := st.Commit(s.t.Context(), []byte("state")); err != nil {
		s.t.Fatal(err)
	}
	s.media.Endpoint(st.ID()).State(sfu.StateConnected)
	synctest.Wait()
	return st
}

// sendQuestion returns the cause of the refusal, or else its code, or "".
func (s *questionScene) sendQuestion(st *Stream, sealed string, keys ...string) string {
	request := &wire.Ask{Sealed: sealed}
	for _, key := range keys {
		request.Keys = append(request.Keys, wire.ContentKey{Key: key, Wrapped: "for-" + key})
	}
	_, err := st.Request(s.t.Context(), "198.18.0.1:1", request)
	if refusal, ok := errors.AsType[*wire.Error](err); ok && refusal.Cause != "" {
		return refusal.Cause
	} else if ok {
		return string(refusal.Code)
	}
	return ""
}

// readSnapshot returns the events of a new feed as JSON.
func (s *questionScene) readSnapshot(st *Stream) string {
	s.t.Helper()
	feed, err := st.OpenFeed(FeedRequest{})
	if err != nil {
		s.t.Fatal(err)
	}
	batch, err := feed.Next(s.t.Context(), 0)
	if err != nil {
		s.t.Fatal(err)
	}
	var text []byte
	for _, e := range batch.Events {
		if event := e.AppendObject(nil); !strings.Contains(string(event), `"type":"rejoin"`) { // whose token is new each time
			text = append(text, event...)
		}
	}
	return string(text)
}

func listQuestions(host *client) *wire.QuestionsListOK {
	return must[*wire.QuestionsListOK](host, &wire.QuestionsList{})
}

func TestQuestionsReachOnlyHostsUntilPublished(t *testing.T) {
	withQuestions(t, func(t *testing.T, s *questionScene) {
		ben, vic := s.joinWithLinks("Ben", false), s.connectViewer()
		listQuestions(s.ann)
		s.ann.forget()
		if refusal := s.sendQuestion(vic, "ciphertext", "ann", "nobody"); refusal != "" {
			t.Fatal(refusal)
		}
		s.sendQuestion(s.connectViewer(), "another", "ann")
		see[*wire.QuestionsChanged](s.ann)
		unseen[*wire.QuestionsChanged](s.ann) // one event for each list
		unseen[*wire.QuestionsChanged](ben)
		id := listQuestions(s.ann).Questions[0].ID
		for _, request := range []wire.Request{
			&wire.QuestionsKey{Link: s.link.ID(), Key: "ben"}, &wire.QuestionsGrant{}, &wire.QuestionsAllow{}, &wire.QuestionsList{},
			&wire.QuestionsRead{Questions: []string{id}}, &wire.QuestionsShare{Keys: []wire.SharedQuestionKey{}},
			&wire.QuestionsPublish{Question: id}, &wire.QuestionsDismiss{Question: id},
		} {
			ben.refused(wire.Forbidden, request)
		}
		read := must[*wire.QuestionsReadOK](s.ann, &wire.QuestionsRead{Questions: []string{id, "unknown"}})
		if want := []wire.SealedQuestion{{ID: id, Sealed: "ciphertext", Wrapped: "for-ann"}}; !slices.Equal(read.Questions, want) {
			t.Errorf("read %+v", read.Questions)
		}

		must[*wire.QuestionsPublishOK](s.ann, &wire.QuestionsPublish{Question: id, Sealed: "public"})
		want := wire.PublishedQuestion{ID: id, Sealed: "public"}
		if got := see[*wire.QuestionPublished](ben).Question; got != want {
			t.Errorf("a participant got %+v", got)
		}
		if got := must[*wire.QuestionsPublishedOK](ben, &wire.QuestionsPublished{}).Questions; len(got) != 1 || got[0] != want {
			t.Errorf("published: %+v", got)
		}
		if feed := s.readSnapshot(vic); !strings.Contains(feed, `"public"`) || strings.Contains(feed, "ciphertext") || strings.Contains(feed, "another") {
			t.Errorf("a viewer's feed: %s", feed)
		}
		must[*wire.QuestionsPublishOK](s.ann, &wire.QuestionsPublish{Question: id})
		must[*wire.QuestionsDismissOK](s.ann, &wire.QuestionsDismiss{Question: id})
		s.ann.refused(wire.NotFound, &wire.QuestionsPublish{Question: id, Sealed: "public"})
		if e := see[*wire.QuestionPublished](ben); e.Question.Sealed != "" || strings.Contains(s.readSnapshot(vic), "public") {
			t.Errorf("the withdrawn question stays: %+v", e)
		}
	})
}

func TestQuestionRefusalsHaveCauses(t *testing.T) {
	withQuestions(t, func(t *testing.T, s *questionScene) {
		vic := s.connectViewer()
		expect := func(want string, st *Stream, sealed, key string) {
			t.Helper()
			if got := s.sendQuestion(st, sealed, key); got != want {
				t.Errorf("question %q: refusal %q, want %q", sealed, got, want)
			}
		}
		expect(string(wire.BadRequest), vic, "<b>", "ann")
		expect(causes.QuestionUnreadable, vic, "one", "nobody")
		expect("", vic, "one", "ann")
		expect("", vic, "one", "ann") // a repeated request is stored once
		expect(causes.QuestionTooSoon, vic, "two", "ann")
		for _, sealed := range []string{"two", "three"} {
			advanceClock(question.ViewerInterval)
			expect("", vic, sealed, "ann")
		}
		advanceClock(question.ViewerInterval)
		expect(causes.QuestionViewerLimit, vic, "four", "ann")
		for i := range question.SourceBurst {
			expect("", s.connectViewer(), fmt.Sprint("burst", i), "ann")
		}
		expect(causes.QuestionAddressRate, s.connectViewer(), "five", "ann")
		must[*wire.QuestionsAllowOK](s.ann, &wire.QuestionsAllow{})
		expect(causes.QuestionsOff, vic, "six", "ann")
		if st := s.svc.Stats(); st.Questions != 3+question.SourceBurst || st.ViewerRefusals != 6 {
			t.Errorf("%d questions and %d refusals", st.Questions, st.ViewerRefusals)
		}
		if _, refusal := wire.DecodeViewerRequest([]byte(`{"type":"ask","keys":[],"sealed":"` + strings.Repeat("A", 3111) + `"}`)); refusal == nil {
			t.Error("an oversized question is accepted")
		}
	})
}

func TestLateHostGetsQuestionsUntilItsDemotion(t *testing.T) {
	withQuestions(t, func(t *testing.T, s *questionScene) {
		vic := s.connectViewer()
		s.sendQuestion(vic, "early", "ann")
		ben := s.joinWithLinks("Ben", true)
		s.announce(ben, "ben", "")
		if refusal := s.sendQuestion(s.connectViewer(), "for-a-waiting-host", "ben"); refusal != causes.QuestionUnreadable {
			t.Errorf("a question for a host without the seed: %q", refusal)
		}
		must[*wire.QuestionsGrantOK](s.ann, &wire.QuestionsGrant{Participant: ben.join.Participant, Seed: "seed"})
		list := listQuestions(ben)
		if list.Seed != "seed" || listQuestions(s.ann).Seed != "" || list.Questions[0].Readers != 0b01 {
			t.Fatalf("list: %+v", list)
		}
		s.announce(ben, "ben", "statement-ben")
		id := list.Questions[0].ID
		must[*wire.QuestionsShareOK](s.ann, &wire.QuestionsShare{Keys: []wire.SharedQuestionKey{{Question: id, Key: "ben", Wrapped: "shared"}}})
		read := &wire.QuestionsRead{Questions: []string{id}}
		if got := must[*wire.QuestionsReadOK](ben, read).Questions; len(got) != 1 || got[0].Wrapped != "shared" || !strings.Contains(s.readSnapshot(vic), "statement-ben") {
			t.Errorf("the late host reads %+v", got)
		}

		must[*wire.ModerateOK](s.ann, &wire.Moderate{Action: wire.ActionMakeParticipant, Participant: ben.join.Participant})
		ben.refused(wire.Forbidden, read)
		if feed := s.readSnapshot(vic); strings.Contains(feed, "statement-ben") || !strings.Contains(feed, "statement-ann") {
			t.Errorf("after a demotion: %s", feed)
		}
		must[*wire.LeaveOK](s.ann, &wire.Leave{})
		if feed := s.readSnapshot(vic); strings.Contains(feed, "statement-") {
			t.Errorf("after the host has left: %s", feed)
		}
	})
}

func TestQuestionsSurviveATakeover(t *testing.T) {
	withQuestions(t, func(t *testing.T, s *questionScene) {
		vic, wes := s.connectViewer(), s.connectViewer()
		s.sendQuestion(vic, "one", "ann")
		s.sendQuestion(wes, "two", "ann")
		must[*wire.QuestionsPublishOK](s.ann, &wire.QuestionsPublish{Question: listQuestions(s.ann).Questions[1].ID, Sealed: "public"})
		before, feed := listQuestions(s.ann), s.readSnapshot(vic)
		since := vic.room.broadcast.findViewer(vic.ID()).asker.Since
		time.Sleep(time.Second)
		synctest.Wait() // for the timers of this instant

		s.failOver(s.replicate())
		s.ann.follow()
		streams := NewHandovers(s.svc).TakeStreams()
		vic = streams[slices.IndexFunc(streams, func(st *Stream) bool { return st.ID() == vic.ID() })]
		if restored := vic.room.broadcast.findViewer(vic.ID()).asker.Since; !restored.Equal(since) {
			t.Errorf("the viewer has waited since %v instead of %v", restored, since)
		}
		if refusal := s.sendQuestion(vic, "one", "ann"); refusal != "" { // as after a lost response
			t.Error(refusal)
		}
		if diff := cmp.Diff(before, listQuestions(s.ann)); diff != "" || s.readSnapshot(vic) != feed {
			t.Errorf("the questions differ (-before +after):\n%s", diff)
		}
		s.ann.forget()
		vic.Close()
		see[*wire.QuestionsChanged](s.ann)
		if list := listQuestions(s.ann).Questions; list[0].Watching || !list[1].Watching {
			t.Errorf("after a viewer has left: %+v", list)
		}

		must[*wire.ViewerLinkOK](s.ann, &wire.ViewerLink{Link: s.link.ID(), Revoke: true})
		s.ann.refused(wire.NotFound, &wire.QuestionsList{})
		must[*wire.ViewerLinkOK](s.ann, &wire.ViewerLink{Link: e2eeformat.NewViewerLink(s.ann.join.Room).ID()})
		if list := listQuestions(s.ann); list.Allowed || len(list.Hosts)+len(list.Questions) > 0 {
			t.Errorf("a new link starts with %+v", list)
		}
	})
}

func TestSnapshotsSharePublishedQuestions(t *testing.T) {
	withQuestions(t, func(t *testing.T, s *questionScene) {
		vic := s.connectViewer()
		s.sendQuestion(vic, "one", "ann")
		id := listQuestions(s.ann).Questions[0].ID
		countAllocations := func() float64 {
			vic.room.mu.Lock()
			defer vic.room.mu.Unlock()
			return testing.AllocsPerRun(100, func() { sendQuestions(vic.room, new(viewer)) })
		}
		without := countAllocations()
		for _, sealed := range []string{"first", "", "second"} {
			must[*wire.QuestionsPublishOK](s.ann, &wire.QuestionsPublish{Question: id, Sealed: sealed})
			if snapshot := s.readSnapshot(vic); strings.Contains(snapshot, id) != (sealed != "") || !strings.Contains(snapshot, sealed) {
				t.Errorf("after publishing %q: %s", sealed, snapshot)
			}
		}
		if with := countAllocations(); with > without {
			t.Errorf("a snapshot makes %v allocations with a published question, and %v without", with, without)
		}
	})
}

func TestTogglingCaptionsCausesFewRosterEvents(t *testing.T) {
	withQuestions(t, func(t *testing.T, s *questionScene) {
		vic := s.connectViewer()
		time.Sleep(summaryInterval / 2)
		changes, reported := 0, ""
		choose := func(language string) {
			vic.room.mu.Lock()
			vic.room.broadcast.findViewer(vic.ID()).reads = language
			vic.room.mu.Unlock()
			time.Sleep(summaryInterval)
			vic.room.mu.Lock()
			defer vic.room.mu.Unlock()
			if now := vic.room.broadcast.audience.session.captions.reads; now != reported {
				changes, reported = changes+1, now
			}
		}
		for range 10 {
			if choose("ja"); reported == "" {
				t.Fatal("the participants do not learn at once that a viewer reads captions")
			}
			choose("")
		}
		if changes > 3 {
			t.Errorf("%d roster events in 20 s", changes)
		}
		for range 30 {
			choose("")
		}
		if reported != "" {
			t.Error("the participants never learn that nobody reads captions")
		}
	})
}
