package signaling

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/wire"
	labmust "github.com/sotto-edge/sotto/test/lab/must"
)

// townHall is a host with a viewer link that allows questions.
type townHall struct {
	at   *region
	host *visitor
	link *e2eeformat.ViewerLink
}

func openTownHall(at *region, host *visitor) *townHall {
	h := &townHall{at, host, e2eeformat.NewViewerLink(at.room)}
	must[*wire.ViewerLinkOK](host.client, &wire.ViewerLink{Link: h.link.ID()})
	return h
}

// withTownHall gives the link a leaf, so that it lasts.
func withTownHall(t *testing.T, test func(*testing.T, *sites, *townHall)) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host := s.newHost("host")
		s.gather(s.center, host)
		host.createGroup()
		h := openTownHall(s.center, host)
		must[*wire.E2EECommitOK](host.client, &wire.E2EECommit{Task: see[*wire.E2EETask](host.client).Task, Commit: "commit", ViewerKey: keyOfEpoch2})
		test(t, s, h)
	})
}

// invitee is a viewer who has asked to speak, and then its client in the meeting.
type invitee struct {
	*visitor
	stream            *Stream
	question, guest   string
	invitation, nonce string
}

func (h *townHall) askToSpeak(name string) *invitee {
	t, svc := h.at.t, h.at.svc
	must[*wire.QuestionsKeyOK](h.host.client, &wire.QuestionsKey{Link: h.link.ID(), Key: "k", Announcement: "a", Statement: "s"})
	must[*wire.QuestionsAllowOK](h.host.client, &wire.QuestionsAllow{Allowed: true})
	stream, _, err := svc.Watch(t.Context(), StreamRequest{Room: id.FormatReference(h.at.room), Caller: Caller{Bearer: h.link.Token()}})
	labmust.Succeed(t, err)
	labmust.Succeed(t, stream.Commit(t.Context(), []byte("state")))
	r := svc.room(h.at.room)
	r.mu.Lock()
	r.broadcast.findViewer(stream.ID()).connected = true
	r.mu.Unlock()
	known := must[*wire.QuestionsListOK](h.host.client, &wire.QuestionsList{}).Questions
	labmust.Get(stream.Request(t.Context(), "", &wire.Ask{Sealed: id.Secret(), Keys: []wire.ContentKey{{Key: "k", Wrapped: "w"}}}))(t)
	v := &invitee{visitor: h.host.sites.newVisitor(name), stream: stream, nonce: id.Secret()}
	for _, q := range must[*wire.QuestionsListOK](h.host.client, &wire.QuestionsList{}).Questions {
		if !slices.ContainsFunc(known, func(old wire.QuestionEntry) bool { return old.ID == q.ID }) {
			v.question = q.ID
		}
	}
	return v
}

// readInvitation returns the invitation in a snapshot of the viewer's feed, or "".
func (v *invitee) readInvitation() string {
	t := v.sites.t
	feed := labmust.Get(v.stream.OpenFeed(FeedRequest{Cursor: "none"}))(t)
	var event wire.StageInvitation
	for _, body := range labmust.Get(feed.Next(t.Context(), time.Second))(t).Events {
		labmust.Succeed(t, json.Unmarshal(body.AppendObject(nil), &event))
	}
	return event.Invitation
}

func (h *townHall) invite(name string) *invitee { return h.inviteViewer(h.askToSpeak(name)) }

func (h *townHall) inviteViewer(v *invitee) *invitee {
	guests := must[*wire.StageOK](h.host.client, &wire.Stage{Action: wire.StageInvite, Question: v.question}).Guests
	v.guest, v.invitation = guests[len(guests)-1].ID, v.readInvitation()
	return v
}

// promote returns a guest who is in the meeting.
func (h *townHall) promote(name, account string) *invitee {
	v := h.invite(name)
	v.account = account
	v.sites.want(v.accept(h.at), entered)
	v.sites.gather(h.at, v.visitor)
	return v
}

func (h *townHall) endGuest(guest string) {
	must[*wire.StageOK](h.host.client, &wire.Stage{Action: wire.StageEnd, Guest: guest})
}

func (h *townHall) wantStates(want ...wire.StageState) {
	h.at.t.Helper()
	var got []wire.StageState
	for _, g := range must[*wire.StageOK](h.host.client, &wire.Stage{Action: wire.StageList}).Guests {
		got = append(got, g.State)
	}
	if !slices.Equal(got, want) {
		h.at.t.Fatalf("the stage has %v, want %v", got, want)
	}
}

func (v *invitee) answer(at *region, q wire.StageAnswer) (wire.StageTokens, wire.Code) {
	tokens, err := AnswerInvitation(v.sites.t.Context(), at.svc, Caller{}, id.FormatReference(at.room), q)
	if refusal, ok := errors.AsType[*wire.Error](err); ok {
		return tokens, refusal.Code
	}
	return tokens, entered
}

func (v *invitee) accept(at *region) wire.Code {
	tokens, code := v.answer(at, wire.StageAnswer{Invitation: v.invitation, Nonce: v.nonce})
	if v.pass == "" {
		v.pass = tokens.Pass
	}
	return code
}

// acceptCopy presents the invitation as somebody else would.
func (v *invitee) acceptCopy(at *region) wire.Code {
	_, code := v.answer(at, wire.StageAnswer{Invitation: v.invitation, Nonce: id.Secret()})
	return code
}

func TestAGuestPassesTheLockAndGetsNoEarlierChat(t *testing.T) {
	withTownHall(t, func(t *testing.T, s *sites, h *townHall) {
		line := must[*wire.ChatOK](h.host.client, &wire.Chat{Text: "draft"}).ID
		h.host.createPoll("old?")
		other, ann := h.askToSpeak("other"), h.askToSpeak("ann")
		h.host.setDoor(true, true)
		h.inviteViewer(ann)
		if other.readInvitation() != "" {
			t.Error("another viewer has got the invitation")
		}
		h.wantStates(wire.StageInvited)
		tokens, _ := ann.answer(s.center, wire.StageAnswer{Invitation: ann.invitation, Nonce: ann.nonce})
		h.wantStates(wire.StageAccepted)
		if credential.ReadClaims(s.tokens.Signer, tokens.Pass, token.Pass).Room != "" {
			t.Error("the guest's rejoin token passes for a participant's")
		}
		join := &wire.Join{Version: 1, Token: tokens.Token, Pass: tokens.Pass, Name: "Ann"}
		s.center.dial().refused(wire.Forbidden, join)
		join.E2EE, join.Features, ann.client = wire.E2EEVersion, []string{wire.FeatureViewers}, s.center.dial()
		ann.join = must[*wire.JoinOK](ann.client, join)
		ann.pass = ann.join.Pass
		h.wantStates(wire.StageJoined)
		if own := ann.join.Roster[len(ann.join.Roster)-1]; !own.OnStage {
			t.Errorf("the roster has %+v", own)
		}

		h.host.forget()
		must[*wire.E2EEKeyOK](ann.client, &wire.E2EEKey{KeyPackage: "k"})
		advanceClock(6 * time.Second)
		task := see[*wire.E2EETask](h.host.client)
		must[*wire.E2EECommitOK](h.host.client, &wire.E2EECommit{Task: task.Task, Commit: "c", Welcome: "w", ChatKeys: "keys", ViewerKey: "AAAAAwAA"})
		if welcome := see[*wire.E2EEWelcome](ann.client); !task.OmitChatKeys || welcome.ChatKeys != "" {
			t.Errorf("task %+v, Welcome %+v", task, welcome)
		}
		must[*wire.ChatEditOK](h.host.client, &wire.ChatEdit{Line: line, Text: "old"})
		unseen[*wire.ChatEdited](ann.client)
		must[*wire.ChatOK](h.host.client, &wire.Chat{Text: "new"})
		ann.expectHistory("new")

		ann.refused(wire.Forbidden, &wire.Stage{Action: wire.StageInvite, Question: other.question})
		h.host.refused(wire.BadRequest, &wire.Moderate{Action: wire.ActionMakeHost, Participant: ann.join.Participant})
		h.host.refused(wire.Conflict, &wire.SetDoor{Door: wire.Door{History: wire.HistoryShown}})
		must[*wire.SetDoorOK](h.host.client, &wire.SetDoor{})
		s.center.takeOver()
		s.want(h.host.recover(s.center), resumed)
		s.want(ann.attemptJoin(s.center, true), entered)
		ann.expectHistory("")
		secondTab := s.newVisitor("somebody")
		s.want(secondTab.knockAndEnter(s.center, h.host), entered)
		secondTab.expectHistory("")
		h.host.expectHistory("old new old?")
	})
}

func TestAGuestMaySpeakUnderTheRoomsRules(t *testing.T) {
	withTownHall(t, func(_ *testing.T, _ *sites, h *townHall) {
		no := new(false)
		must[*wire.SetRulesOK](h.host.client, &wire.SetRules{Rules: wire.Rules{Microphone: no, Camera: no, Chat: no}})
		ann := h.promote("ann", "")
		must[*wire.PublishOK](ann.client, &wire.Publish{Publications: []wire.Publication{{Source: "microphone"}, {Source: "camera"}}})
		for range 2 {
			if track := see[*wire.TrackAdded](h.host.client).Track; track.Muted {
				h.at.t.Errorf("the guest's track is %+v", track)
			}
		}
		ann.refused(wire.Forbidden, &wire.Chat{Text: "hello"})
	})
}

func TestAnInvitationIsUsedOnce(t *testing.T) {
	withTownHall(t, func(_ *testing.T, s *sites, h *townHall) {
		ann := h.invite("ann")
		_, code := ann.answer(s.center, wire.StageAnswer{Invitation: ann.invitation, Nonce: "short"})
		s.want(code, wire.BadRequest)
		earlier := s.center.replicate()
		s.want(ann.accept(s.center), entered)
		s.want(ann.acceptCopy(s.center), wire.NotFound)

		s.center.failOver(earlier) // and the reply was lost
		ann.pass = ""
		s.want(ann.acceptCopy(s.center), wire.NotFound)
		s.want(ann.accept(s.center), entered)
		s.gather(s.center, ann.visitor)
		if tokens, _ := ann.answer(s.center, wire.StageAnswer{Invitation: ann.invitation, Nonce: ann.nonce}); tokens.Pass != "" {
			s.t.Error("a guest who has joined gets a second rejoin token")
		}
	})
}

func TestAnInvitationEnds(t *testing.T) {
	for name, end := range map[string]func(*sites, *townHall, *invitee){
		"time":       func(*sites, *townHall, *invitee) { advanceClock(previewLife) },
		"withdrawal": func(_ *sites, h *townHall, v *invitee) { h.endGuest(v.guest) },
		"refusal": func(s *sites, _ *townHall, v *invitee) {
			v.answer(s.center, wire.StageAnswer{Invitation: v.invitation, Nonce: v.nonce, Decline: true})
		},
		"lock": func(_ *sites, h *townHall, _ *invitee) {
			h.host.setDoor(false, true)
			h.host.setDoor(false, false)
		},
		"reset": func(s *sites, _ *townHall, _ *invitee) { s.resetLinks(s.center) },
		"new link": func(_ *sites, h *townHall, _ *invitee) {
			must[*wire.ViewerLinkOK](h.host.client, &wire.ViewerLink{Link: h.link.ID(), Revoke: true})
			h.host.refused(wire.Forbidden, &wire.ViewerLink{Link: h.link.ID()})
			openTownHall(h.at, h.host)
		},
		"demotion": func(s *sites, h *townHall, _ *invitee) {
			other := s.newHost("other")
			s.gather(s.center, other)
			must[*wire.ModerateOK](other.client, &wire.Moderate{Action: wire.ActionMakeParticipant, Participant: h.host.join.Participant})
		},
		"removal of anyone": func(s *sites, h *townHall, _ *invitee) {
			other := s.newHost("other")
			s.gather(s.center, other)
			h.host.remove(other)
		},
		"end":     func(_ *sites, h *townHall, _ *invitee) { must[*wire.EndMeetingOK](h.host.client, &wire.EndMeeting{}) },
		"restart": func(s *sites, _ *townHall, _ *invitee) { s.center.restart() },
	} {
		for _, when := range []string{"before", "after"} {
			t.Run(name+" "+when+" acceptance", func(t *testing.T) {
				withTownHall(t, func(t *testing.T, s *sites, h *townHall) {
					ann := h.invite("ann")
					if when == "after" {
						s.want(ann.accept(s.center), entered)
					}
					end(s, h, ann)
					s.want(ann.accept(s.center), wire.NotFound)
					if when == "after" {
						s.want(ann.enter(s.center), wire.ParticipantRemoved)
					}
				})
			})
		}
	}
}

func TestAViewerLearnsThatItsInvitationHasExpired(t *testing.T) {
	withTownHall(t, func(t *testing.T, _ *sites, h *townHall) {
		ann := h.invite("ann")
		h.host.forget()
		advanceClock(invitationLife + sweepInterval)
		if guests := see[*wire.StageChanged](h.host.client).Guests; len(guests) > 0 || ann.readInvitation() != "" {
			t.Errorf("the stage has %+v", guests)
		}
		ann.stream.Close()
		h.host.refused(wire.NotFound, &wire.Stage{Action: wire.StageInvite, Question: ann.question})
	})
}

func TestLeftTellsASendBackFromARemoval(t *testing.T) {
	withTownHall(t, func(t *testing.T, _ *sites, h *townHall) {
		ann, ben := h.promote("ann", ""), h.promote("ben", "")
		h.endGuest(ann.join.Participant)
		if got, want := *see[*wire.Left](h.host.client), (wire.Left{Participant: ann.join.Participant, Reason: wire.LeftRemoved, SentBack: true}); got != want {
			t.Errorf("after a send-back the host got %+v, want %+v", got, want)
		}
		h.host.remove(ben.visitor)
		if got, want := *see[*wire.Left](h.host.client), (wire.Left{Participant: ben.join.Participant, Reason: wire.LeftRemoved}); got != want {
			t.Errorf("after a removal the host got %+v, want %+v", got, want)
		}
	})
}

func TestLeavingTheStageEndsTheAdmission(t *testing.T) {
	for name, end := range map[string]func(*townHall, *invitee){
		"sent back": func(h *townHall, v *invitee) {
			h.endGuest(v.join.Participant)
			see[*wire.Removed](v.client)
		},
		"sent back during a reload": func(h *townHall, v *invitee) {
			must[*wire.LeaveOK](v.client, &wire.Leave{Returning: true})
			h.endGuest(v.join.Participant)
		},
		"removed": func(h *townHall, v *invitee) { h.host.remove(v.visitor) },
		"left":    func(_ *townHall, v *invitee) { v.leave() },
		"vanished": func(_ *townHall, v *invitee) {
			v.disconnect()
			advanceClock(window + reloadGrace)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withTownHall(t, func(t *testing.T, s *sites, h *townHall) {
				ann := h.promote("ann", "")
				end(h, ann)
				synctest.Wait()
				if slices.Contains(s.center.listKeyHolders(), ann.join.Participant) {
					t.Error("the guest is still in the group")
				}
				h.wantStates()
				s.center.takeOver()
				s.want(ann.recover(s.center), wire.ParticipantRemoved)
				s.want(ann.enter(s.center), wire.ParticipantRemoved)
				s.want(ann.accept(s.center), wire.NotFound)
				s.want(s.newVisitor("ann again").enter(s.center), wire.InLobby)
			})
		})
	}
}

func TestSendingBackSparesOtherInvitationsButNotThoseOfTheAccount(t *testing.T) {
	withTownHall(t, func(_ *testing.T, s *sites, h *townHall) {
		ann, spare, bob := h.promote("ann", "u_ann"), h.invite("ann's second tab"), h.invite("bob")
		h.endGuest(ann.guest)
		spare.account = ann.account
		s.want(spare.accept(s.center), entered) // as a guest
		s.want(spare.enter(s.center), wire.ParticipantRemoved)
		s.want(bob.accept(s.center), entered)
		s.gather(s.center, bob.visitor)

		advanceClock(time.Second)
		h.host.removeWith(h.promote("ann again", "u_ann").visitor, wire.AudienceKeep)
		advanceClock(time.Second)
		last := h.invite("ann once more")
		last.account = ann.account
		s.want(last.accept(s.center), entered)
		s.want(last.enter(s.center), wire.ParticipantRemoved)
	})
}

func TestTheRoomIDAdmitsNobodyAfterAPromotion(t *testing.T) {
	withTownHall(t, func(t *testing.T, s *sites, h *townHall) {
		early := s.newVisitor("early")
		s.gather(s.center, early)
		h.host.remove(h.promote("ann", "").visitor)
		must[*wire.SetDoorOK](h.host.client, &wire.SetDoor{Door: wire.Door{Colleagues: wire.ColleaguesAdmit}, Reopen: true})
		s.want(early.attemptJoin(s.center, true), entered)
		must[*wire.EndMeetingOK](h.host.client, &wire.EndMeeting{})
		s.center.restart()
		advanceClock(time.Hour)

		host, stranger := s.newHost("next host"), s.newVisitor("ann")
		s.gather(s.center, host)
		if door := host.join.Door; !door.AfterStage || door.History != "" {
			t.Errorf("the next meeting has %+v", door)
		}
		s.want(stranger.enter(s.center), wire.InLobby)
		phone := labmust.Get(IssueTelephoneToken(s.tokens.Tokens, Call{Room: s.center.room}))(t)
		s.center.dial().refused(wire.InLobby, &wire.Join{Version: 1, Token: phone, Name: "Phone", E2EE: wire.E2EEVersion})
		stream := StreamRequest{Room: s.center.room, Caller: Caller{Bearer: stranger.fetchToken()}}
		_, _, whip := s.center.svc.Ingest(t.Context(), stream)
		_, _, whep := s.center.svc.Watch(t.Context(), stream)
		_, watch := s.center.svc.WatchToken(t.Context(), Caller{}, s.center.room, wire.WatchRequest{})
		if whip == nil || whep == nil || watch == nil {
			t.Errorf("WHIP: %v; WHEP: %v; viewer token: %v", whip, whep, watch)
		}
		r := s.center.svc.room(s.center.room)
		r.mu.Lock()
		r.admission.guard.origin.organization = "example.com"
		colleague := r.admission.decide(admissionRequest{way: wayJoin, principal: &Principal{Account: "u_ann", Domain: "example.com"}})
		skips := r.admission.getColleagueRules().admits("u_ann", "example.com")
		later := time.Now().AddDate(10, 0, 0)
		stored := removal.Parse(r.admission.removals.Format(later), later)
		r.mu.Unlock()
		if colleague.refusal == nil || skips || !stored.ScreensAfterStage() {
			t.Errorf("a colleague gets %v and skips the queue: %t; in force after ten years: %t", colleague.refusal, skips, stored.ScreensAfterStage())
		}

		must[*wire.SetDoorOK](host.client, &wire.SetDoor{ReopenAfterStage: true})
		s.want(stranger.enter(s.center), entered)
	})
}

func TestTheRoomIDAdmitsNobodyThroughASiteThatWasCutOff(t *testing.T) {
	for _, meeting := range []string{"running", "over"} {
		t.Run(meeting, func(t *testing.T) {
			withTownHall(t, func(_ *testing.T, s *sites, h *townHall) {
				s.cutLink()
				ann := h.promote("ann", "")
				s.want(ann.acceptCopy(s.branch), wire.NotFound)
				if h.endGuest(ann.guest); meeting == "over" {
					h.host.leave()
					advanceClock(2 * linkGrace)
				}
				again, host := s.newVisitor("ann again"), s.newHost("branch host")
				s.gather(s.branch, host, again)
				question := openTownHall(s.branch, host).askToSpeak("bob").question
				host.refused(wire.Conflict, &wire.Stage{Action: wire.StageInvite, Question: question})
				s.restoreLink()
				s.want(again.attemptJoin(s.center, true), wire.InLobby)
			})
		})
	}
}

func TestASiteCannotReopenAfterAPromotionThatItHasNotSeen(t *testing.T) {
	withTownHall(t, func(_ *testing.T, s *sites, h *townHall) {
		s.cutLink()
		h.endGuest(h.promote("ann", "").guest)
		advanceClock(time.Second)
		host := s.newHost("branch host")
		s.gather(s.branch, host)
		must[*wire.SetDoorOK](host.client, &wire.SetDoor{ReopenAfterStage: true})
		s.restoreLink()
		s.want(s.newVisitor("ann again").attemptJoin(s.center, true), wire.InLobby)
	})
}

func TestNoTokenRevealsTheRoomWithoutTheDatabase(t *testing.T) {
	withTownHall(t, func(t *testing.T, s *sites, h *townHall) {
		ann, cfg := h.invite("ann"), &s.center.svc.cfg
		update := cfg.updateDoor
		cfg.updateDoor = func(context.Context, string, func(*Door)) error { return ErrDatabaseUnavailable }
		_, err := AnswerInvitation(t.Context(), s.center.svc, Caller{}, id.FormatReference(s.center.room), wire.StageAnswer{Invitation: ann.invitation, Nonce: ann.nonce})
		if !errors.Is(err, ErrDatabaseUnavailable) || strings.Contains(err.Error(), s.center.room) {
			t.Errorf("without the database: %v", err)
		}
		cfg.updateDoor = update
		s.want(ann.accept(s.center), entered)
	})
}

type mixedCluster struct{ testCluster }

func (*mixedCluster) HasMixedVersions() bool { return true }

func TestTheStageIsClosedDuringAnUpgrade(t *testing.T) {
	withTownHall(t, func(_ *testing.T, s *sites, h *townHall) {
		ann, svc := h.invite("ann"), s.center.svc
		svc.mu.Lock()
		svc.transfers.cluster = &mixedCluster{}
		svc.mu.Unlock()
		s.want(ann.accept(s.center), wire.Conflict)
		h.host.refused(wire.Conflict, &wire.Stage{Action: wire.StageInvite, Question: h.askToSpeak("bob").question})
	})
}
