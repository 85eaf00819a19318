package signaling

import (
	"encoding/json"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/membership"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
	labmust "github.com/sotto-edge/sotto/test/lab/must"
)

// linkClosed is the outcome for a new viewer after a removal.
const linkClosed wire.Code = causes.LinkClosed

// watcher is a viewer's page, which keeps its rejoin token from one session to the next.
type watcher struct {
	t              *testing.T
	bearer, rejoin string
	stream         *Stream
	feed           *Feed
}

func (h *townHall) newWatcher() *watcher { return &watcher{t: h.at.t, bearer: h.link.Token()} }

func (w *watcher) watch(at *region) wire.Code {
	stream, err := at.stream(sfu.RecvOnly, func(r *StreamRequest) {
		r.Room, r.Caller, r.Rejoin = id.FormatReference(at.room), Caller{Bearer: w.bearer}, w.rejoin
	})
	if refusal, ok := errors.AsType[*wire.Error](err); ok && refusal.Cause == causes.LinkClosed {
		return linkClosed
	} else if err != nil {
		return code(err)
	}
	w.follow(stream)
	return entered
}

func (w *watcher) follow(stream *Stream) {
	w.stream, w.feed = stream, labmust.Get(stream.OpenFeed(FeedRequest{}))(w.t)
	w.readFeed()
}

func (w *watcher) readFeed() {
	for _, body := range labmust.Get(w.feed.Next(w.t.Context(), time.Millisecond))(w.t).Events {
		var event struct{ Type, Token string }
		if labmust.Succeed(w.t, json.Unmarshal(body.AppendObject(nil), &event)); event.Type == "rejoin" {
			w.rejoin = event.Token
		}
	}
}

// probe is watch for a copy of the page, which leaves at once.
func (w watcher) probe(at *region) wire.Code {
	got := w.watch(at)
	if got == entered {
		w.stream.Close()
	}
	return got
}

// survive does what the host's tab does after an interruption. A tab of release 1.3.0 cannot mark its request.
func (h *townHall) survive(interruption string) {
	interruptions[interruption](h.at)
	h.host.sites.gather(h.at, h.host)
	if interruption == "restart" {
		must[*wire.ViewerLinkOK](h.host.client, &wire.ViewerLink{Link: h.link.ID()})
	}
}

func (h *townHall) wantClosure(want wire.LinkClosure) {
	h.at.t.Helper()
	h.host.wantClosure(h.link.ID(), want)
}

func (v *visitor) wantClosure(entry string, want wire.LinkClosure) {
	v.sites.t.Helper()
	v.drain()
	entries := slices.Clone(v.join.Roster)
	for _, event := range v.events {
		switch e := event.(type) {
		case *wire.Joined:
			entries = append(entries, e.Participant)
		case *wire.Updated:
			entries = append(entries, e.Participant)
		}
	}
	entries = slices.DeleteFunc(entries, func(p wire.Participant) bool { return p.ID != entry })
	if len(entries) == 0 || entries[len(entries)-1].ClosedBy != want {
		v.sites.t.Fatalf("the host knows the link as %+v, want it closed by %q", entries, want)
	}
}

func (v *visitor) removeWith(other *visitor, choice wire.AudienceChoice) {
	must[*wire.ModerateOK](v.client, &wire.Moderate{Action: wire.ActionRemove, Participant: other.join.Participant, Audience: choice})
}

func forEachInterruption(t *testing.T, test func(s *sites, h *townHall, interruption string)) {
	for _, interruption := range []string{"three seconds", "restart", "takeover"} {
		t.Run(interruption, func(t *testing.T) {
			withTownHall(t, func(_ *testing.T, s *sites, h *townHall) { test(s, h, interruption) })
		})
	}
}

func TestALockKeepsOutNewViewersOnly(t *testing.T) {
	forEachInterruption(t, func(s *sites, h *townHall, interruption string) {
		ann := h.newWatcher()
		s.want(ann.watch(h.at), entered)
		h.host.setDoor(false, true)
		h.wantClosure(wire.ClosedByLock)
		s.want(ann.probe(h.at), wire.RoomLocked) // her token is in use
		ann.stream.Close()

		h.survive(interruption)
		s.want(h.newWatcher().probe(h.at), wire.RoomLocked)
		h.wantClosure(wire.ClosedByLock)
		s.want(ann.watch(h.at), entered)
		s.want(ann.probe(h.at), wire.RoomLocked)
	})
}

func TestALinkFromDuringTheLockKeepsAdmitting(t *testing.T) {
	forEachInterruption(t, func(s *sites, h *townHall, interruption string) {
		h.host.setDoor(false, true)
		must[*wire.ViewerLinkOK](h.host.client, &wire.ViewerLink{Link: h.link.ID(), Revoke: true})
		h = openTownHall(h.at, h.host)
		h.survive(interruption)
		s.want(h.newWatcher().probe(h.at), entered)
		h.wantClosure("")
	})
}

func TestALockClosesALinkFromAnEarlierLock(t *testing.T) {
	forEachInterruption(t, func(s *sites, h *townHall, interruption string) {
		replaceLink := func() {
			advanceClock(time.Second)
			must[*wire.ViewerLinkOK](h.host.client, &wire.ViewerLink{Link: h.link.ID(), Revoke: true})
			h = openTownHall(h.at, h.host)
		}
		h.host.setDoor(false, true)
		replaceLink()
		ann := h.newWatcher()
		s.want(ann.watch(h.at), entered)
		h.host.setDoor(false, false)
		h.host.setDoor(false, true)
		s.want(h.newWatcher().probe(h.at), wire.RoomLocked)
		h.wantClosure(wire.ClosedByLock)
		ann.stream.Close()

		h.survive(interruption)
		s.want(h.newWatcher().probe(h.at), wire.RoomLocked)
		h.wantClosure(wire.ClosedByLock)
		s.want(ann.probe(h.at), entered)

		replaceLink()
		h.host.setDoor(true, true) // the lock continues
		s.want(h.newWatcher().probe(h.at), entered)
	})
}

func TestALockClosesAViewerTokenFromAnEarlierLock(t *testing.T) {
	for _, interruption := range []string{"restart", "takeover"} {
		t.Run(interruption, func(t *testing.T) {
			withSites(t, false, func(_ *testing.T, s *sites) {
				at, host, ben := s.center, s.startPlaintextMeeting(), s.newVisitor("ben")
				s.gather(at, ben)
				host.setDoor(false, true)
				earlier := at.copyPlaintextLink()
				s.want(earlier.probe(at), entered)
				host.setDoor(false, false)
				host.setDoor(false, true)
				later := at.copyPlaintextLink()
				s.want(earlier.probe(at), wire.RoomLocked)
				s.want(later.probe(at), entered)

				interruptions[interruption](at)
				s.gather(at, host, ben)
				s.want(earlier.probe(at), wire.RoomLocked)
				s.want(later.probe(at), entered)
				host.remove(ben)
				s.want(later.probe(at), linkClosed)
			})
		})
	}
}

func TestAnUnknownLinkIsNotRestored(t *testing.T) {
	withTownHall(t, func(_ *testing.T, s *sites, h *townHall) {
		h.at.restart()
		s.gather(h.at, h.host)
		h.host.refused(wire.Forbidden, &wire.ViewerLink{Link: e2eeformat.NewViewerLink(h.at.room).ID(), Restore: true})
		must[*wire.ViewerLinkOK](h.host.client, &wire.ViewerLink{Link: h.link.ID(), Restore: true})
	})
}

func TestAViewersRejoinTokenServesNothingElse(t *testing.T) {
	withTownHall(t, func(t *testing.T, s *sites, h *townHall) {
		ann := h.newWatcher()
		s.want(ann.watch(h.at), entered)
		must[*wire.ViewerLinkOK](h.host.client, &wire.ViewerLink{Link: h.link.ID(), Revoke: true})
		h = openTownHall(h.at, h.host)
		h.host.setDoor(false, true)
		s.want(ann.probe(h.at), wire.NotFound)
		s.want(watcher{t: t, bearer: h.link.Token(), rejoin: ann.rejoin}.probe(h.at), wire.RoomLocked)
		s.want(watcher{t: t, bearer: h.link.Token(), rejoin: "malformed"}.probe(h.at), wire.RoomLocked)
		s.want(watcher{t: t, bearer: ann.rejoin}.probe(h.at), wire.Unauthorized)
		s.want((&visitor{sites: s, name: "ann", pass: ann.rejoin}).enter(h.at), wire.RoomLocked)
	})
}

// returnToAudience returns the page of a guest, with the last token that the guest has received.
func (h *townHall) returnToAudience(guest *invitee) *watcher {
	w := h.newWatcher()
	for _, e := range eventsOf[*wire.StageRejoin](guest.client) {
		w.rejoin = e.Token
	}
	guest.stream.Close()
	return w
}

func TestAGuestReturnsToTheAudienceOfALockedMeeting(t *testing.T) {
	withTownHall(t, func(_ *testing.T, s *sites, h *townHall) {
		ann := h.askToSpeak("ann")
		h.host.setDoor(false, true)
		s.want(h.inviteViewer(ann).accept(h.at), entered)
		s.gather(h.at, ann.visitor)
		h.endGuest(ann.guest)
		h.wantClosure(wire.ClosedByLock)
		s.want(h.returnToAudience(ann).watch(h.at), entered)
	})
}

func TestARemovedGuestDoesNotReturnToTheAudience(t *testing.T) {
	withTownHall(t, func(_ *testing.T, s *sites, h *townHall) {
		ann, ben := h.promote("ann", ""), h.promote("ben", "")
		h.host.remove(ben.visitor)
		s.want(h.returnToAudience(ben).probe(h.at), linkClosed)
		h.endGuest(ann.guest)
		s.want(h.returnToAudience(ann).probe(h.at), entered)
	})
}

// Row N17.
func TestARemovalClosesTheLinkToNewViewers(t *testing.T) {
	removals := map[string]func(s *sites, h *townHall, ben *visitor){
		"by a host who does not decide": func(_ *sites, h *townHall, ben *visitor) { h.host.remove(ben) },
		"by the operator": func(s *sites, h *townHall, ben *visitor) {
			labmust.Succeed(s.t, h.at.svc.Remove(h.at.room, ben.join.Participant))
		},
		"with the account": func(s *sites, _ *townHall, ben *visitor) {
			s.tokens.ended.Store(ben.account, grant.AccountEnded)
			advanceClock(time.Second)
		},
	}
	for name, remove := range removals {
		t.Run(name, func(t *testing.T) {
			forEachInterruption(t, func(s *sites, h *townHall, interruption string) {
				ann, secondTab, ben := h.newWatcher(), h.newWatcher(), s.newVisitor("ben")
				ben.account = "u_ben"
				s.gather(h.at, ben)
				s.want(ann.watch(h.at), entered)
				s.want(secondTab.watch(h.at), entered)
				secondTab.stream.Close()
				remove(s, h, ben)
				h.wantClosure(wire.ClosedByRemoval)
				ann.readFeed()
				ann.stream.Close()

				h.survive(interruption)
				s.want(h.newWatcher().probe(h.at), linkClosed)
				s.want(secondTab.probe(h.at), linkClosed)
				s.want(ann.probe(h.at), entered)

				must[*wire.ViewerLinkOK](h.host.client, &wire.ViewerLink{Link: h.link.ID(), Reopen: true})
				h.wantClosure("")
				h.survive(interruption)
				s.want(h.newWatcher().probe(h.at), entered)
			})
		})
	}
}

// setMembers makes the room that of a space with those accounts.
func (r *region) setMembers(accounts ...string) {
	members, room := membership.Members{}, r.svc.room(r.room)
	for _, account := range accounts {
		members[account] = membership.Member
	}
	room.mu.Lock()
	room.admission.owner.applyOwnership(ownership{space: "space", members: members})
	room.mu.Unlock()
	room.admission.sweeper.sweep(r.t.Context(), roomgate.NoOperation)
}

func TestARemovalFromTheSpaceClosesTheLink(t *testing.T) {
	for name, hasLeft := range map[string]bool{"present": false, "absent": true} {
		t.Run(name, func(t *testing.T) {
			forEachInterruption(t, func(s *sites, h *townHall, interruption string) {
				ben := s.newVisitor("ben")
				ben.account = "u_ben"
				if s.gather(h.at, ben); hasLeft {
					ben.leave()
				}
				if h.survive(interruption); !hasLeft {
					s.gather(h.at, ben)
				}
				h.at.setMembers("u_ben")
				h.at.setMembers("u_ben", "u_cat")
				h.wantClosure("")
				h.at.setMembers("u_cat")
				h.wantClosure(wire.ClosedByRemoval)
				s.want(h.newWatcher().probe(h.at), linkClosed)
			})
		})
	}
}

func TestAReturnWithAnEndedAccountClosesTheLinkOnce(t *testing.T) {
	withTownHall(t, func(_ *testing.T, s *sites, h *townHall) {
		ben := s.newVisitor("ben")
		ben.account = "u_ben"
		s.gather(h.at, ben)
		h.survive("restart")
		s.tokens.ended.Store(ben.account, grant.AccountEnded)
		ben.account = "" // his next token is a guest's
		s.want(ben.attemptJoin(h.at, true), wire.ParticipantRemoved)
		s.want(h.newWatcher().probe(h.at), linkClosed)
		advanceClock(time.Second)
		h.wantClosure(wire.ClosedByRemoval)

		must[*wire.ViewerLinkOK](h.host.client, &wire.ViewerLink{Link: h.link.ID(), Reopen: true})
		h.survive("restart")
		s.want(ben.attemptJoin(h.at, true), wire.ParticipantRemoved)
		s.want(h.newWatcher().probe(h.at), entered)
	})
}

func TestAnEndedAccountOfAnEarlierMeetingLeavesTheLinkOpen(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		at, ben := s.center, s.newVisitor("ben")
		ben.account = "u_ben"
		s.gather(at, ben)
		labmust.Succeed(t, at.svc.EndMeeting(t.Context(), at.room))
		advanceClock(time.Second)
		s.startPlaintextMeeting()
		link := at.copyPlaintextLink()
		s.tokens.ended.Store(ben.account, grant.AccountEnded)
		ben.account = ""
		s.want(ben.attemptJoin(at, true), wire.ParticipantRemoved)
		s.want(link.probe(at), entered)
	})
}

func TestAHostDecidesAboutTheAudienceOfARemoval(t *testing.T) {
	forEachInterruption(t, func(s *sites, h *townHall, interruption string) {
		ann, ben, cat := h.newWatcher(), s.newVisitor("ben"), s.newVisitor("cat")
		s.gather(h.at, ben, cat)
		s.want(ann.watch(h.at), entered)
		ben.refused(wire.Forbidden, &wire.ViewerLink{Link: h.link.ID(), Reopen: true})
		h.host.removeWith(ben, wire.AudienceKeep)
		s.want(h.newWatcher().probe(h.at), entered)
		if h.host.removeWith(cat, wire.AudienceDisconnect); !ann.stream.hasEnded() {
			s.t.Error("the viewer keeps watching")
		}
		interruptions[interruption](h.at)
		s.gather(h.at, h.host)
		h.host.refused(wire.Forbidden, &wire.ViewerLink{Link: h.link.ID()})
		h.host.refused(wire.NotFound, &wire.ViewerLink{Link: h.link.ID(), Reopen: true})
		s.want(ann.probe(h.at), wire.NotFound)
		s.want(openTownHall(h.at, h.host).newWatcher().probe(h.at), entered)
	})
}

func TestARemovalCoversALinkThatIsNotRestoredYet(t *testing.T) {
	withTownHall(t, func(_ *testing.T, s *sites, h *townHall) {
		ben := s.newVisitor("ben")
		h.at.restart()
		s.gather(h.at, h.host, ben)
		h.host.remove(ben)
		must[*wire.ViewerLinkOK](h.host.client, &wire.ViewerLink{Link: h.link.ID()})
		s.want(h.newWatcher().probe(h.at), linkClosed)
	})
}

func TestARemovalCoversTheViewerTokensOfHosts(t *testing.T) {
	for choice, want := range map[wire.AudienceChoice]wire.Code{"": linkClosed, wire.AudienceKeep: entered, wire.AudienceDisconnect: wire.Forbidden} {
		t.Run(string(choice), func(t *testing.T) {
			withSites(t, false, func(t *testing.T, s *sites) {
				at, host, ben := s.center, s.startPlaintextMeeting(), s.newVisitor("ben")
				operators, _, err := IssueStreamToken(t.Context(), at.svc, Caller{}, at.room, true, "", time.Hour)
				labmust.Succeed(t, err)
				earlier := at.copyPlaintextLink()
				ann := earlier
				s.gather(at, ben)
				s.want(ann.watch(at), entered)
				if host.removeWith(ben, choice); ann.stream.hasEnded() != (choice == wire.AudienceDisconnect) {
					t.Errorf("the viewer has ended: %t", ann.stream.hasEnded())
				}
				later := at.copyPlaintextLink()
				for range 2 {
					s.want(earlier.probe(at), want)
					s.want(later.probe(at), entered)
					s.want(watcher{t: t, bearer: operators}.probe(at), entered)
					at.restart()
					s.gather(at, host)
				}
				advanceClock(time.Second)
				labmust.Succeed(t, at.svc.EndMeeting(t.Context(), at.room))
				advanceClock(time.Second)
				s.want(later.probe(at), wire.RoomClosed)
			})
		})
	}
}

func (r *region) copyPlaintextLink() watcher {
	reply := labmust.Get(r.svc.WatchToken(r.t.Context(), Caller{}, r.room, wire.WatchRequest{HostToken: r.host}))(r.t)
	return watcher{t: r.t, bearer: reply.Token}
}

func TestAHostReopensOrRevokesAClosedPlaintextLink(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		at, host, ben, cat := s.center, s.startPlaintextMeeting(), s.newVisitor("ben"), s.newVisitor("cat")
		link := at.copyPlaintextLink()
		ann := link
		s.gather(at, ben, cat)
		s.want(ann.watch(at), entered)
		entry := at.findBroadcastEntry()
		labmust.Succeed(t, at.svc.Remove(at.room, ben.join.Participant))
		host.wantClosure(entry, wire.ClosedByRemoval)

		cat.refused(wire.Forbidden, &wire.ViewerLink{Link: entry, Reopen: true})
		host.refused(wire.BadRequest, &wire.ViewerLink{Link: entry})
		must[*wire.ViewerLinkOK](host.client, &wire.ViewerLink{Link: entry, Reopen: true})
		host.wantClosure(entry, "")
		s.want(link.probe(at), entered)

		host.remove(cat)
		host.wantClosure(entry, wire.ClosedByRemoval)
		s.want(link.probe(at), linkClosed)
		must[*wire.ViewerLinkOK](host.client, &wire.ViewerLink{Link: entry, Reopen: true})
		at.restart()
		s.gather(at, host)
		ann = link
		s.want(ann.watch(at), entered)

		if must[*wire.ViewerLinkOK](host.client, &wire.ViewerLink{Link: at.findBroadcastEntry(), Revoke: true}); !ann.stream.hasEnded() {
			t.Error("the viewer keeps watching")
		}
		at.restart()
		s.gather(at, host)
		s.want(ann.probe(at), wire.Forbidden)
		s.want(at.copyPlaintextLink().probe(at), entered)
	})
}
