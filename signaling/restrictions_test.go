package signaling

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
	labmust "github.com/sotto-edge/sotto/test/lab/must"
)

func (s *sites) issueHostToken(prefix string) string {
	return labmust.Get(roomTokens{s.center.svc, s.center.room}.issueHostAs(s.t.Context(), Caller{}, time.Now().Add(300*24*time.Hour), prefix))(s.t)
}

func (s *sites) requestToken(q wire.TokenRequest) (wire.TokenReply, error) {
	return s.center.svc.JoinToken(s.t.Context(), Caller{}, s.center.room, q)
}

func (s *sites) copyHostLink(hostToken string) string {
	return labmust.Get(s.requestToken(wire.TokenRequest{HostToken: hostToken, HostLink: true}))(s.t).HostLink
}

func (s *sites) newBearer(name, hostToken string) *visitor {
	return &visitor{sites: s, name: name, hostToken: hostToken}
}

func (v *visitor) wantRole(want wire.Role) {
	v.sites.t.Helper()
	if v.join.Role != want {
		v.sites.t.Fatalf("%s has the role %q, want %q", v.name, v.join.Role, want)
	}
}

func TestAfterARemovalNewcomersWaitUntilTheMeetingEnds(t *testing.T) {
	ends := map[string]func(*sites, *visitor){
		"ended": func(s *sites, _ *visitor) {
			labmust.Succeed(s.t, s.center.svc.EndMeeting(s.t.Context(), s.center.room))
		},
		"left": func(_ *sites, host *visitor) { host.leave(); advanceClock(outageGrace + time.Minute) },
	}
	for name, interrupt := range interruptions {
		for how, end := range ends {
			t.Run(name+" "+how, func(t *testing.T) {
				withSites(t, false, func(t *testing.T, s *sites) {
					host, ann := s.newHost("host"), s.newVisitor("ann")
					s.gather(s.center, host, ann)
					host.remove(ann)
					if !see[*wire.DoorChanged](host.client).Door.AfterRemoval {
						t.Error("the host is not told that newcomers wait")
					}
					interrupt(s.center)
					s.want(ann.enter(s.center), wire.InLobby)
					s.want(s.newVisitor("ann in a new window").enter(s.center), wire.InLobby)

					s.want(host.enter(s.center), entered)
					if door := host.join.Door; door.Lobby || !door.AfterRemoval {
						t.Errorf("%+v", door)
					}
					late := s.newVisitor("latecomer")
					s.want(late.knockAndEnter(s.center, host), entered)
					late.leave()
					end(s, host)
					s.want(ann.enter(s.center), entered)
				})
			})
		}
	}
}

func TestOnlyAHostsWordReopensAMeeting(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host, ann := s.newHost("host"), s.newVisitor("ann")
		s.gather(s.center, host, ann)
		host.remove(ann)
		waiting := s.center.dial()
		must[*wire.KnockOK](waiting, &wire.Knock{Version: 1, Token: ann.fetchToken(), Name: "ann", E2EE: wire.E2EEVersion})
		see[*wire.Lobby](waiting)
		host.setDoor(false, true)
		host.setDoor(false, false)
		must[*wire.SetDoorOK](host.client, &wire.SetDoor{Door: wire.Door{AfterRemoval: true}})
		if n := s.center.svc.room(s.center.room).lobby.queue.Len(); n != 1 {
			t.Fatalf("%d wait after the meeting was unlocked", n)
		}

		must[*wire.SetDoorOK](host.client, &wire.SetDoor{Reopen: true})
		if state := see[*wire.Lobby](waiting).State; state != wire.LobbyAdmitted {
			t.Errorf("the knock is %q", state)
		}
		s.center.restart()
		bob := s.newVisitor("bob")
		s.gather(s.center, host, bob)
		host.remove(bob)
		s.want(bob.enter(s.center), wire.InLobby)
	})
}

func TestAnApplicationsTokenPassesAfterARemoval(t *testing.T) {
	withSites(t, true, func(_ *testing.T, s *sites) {
		host, ann := s.newHost("host"), s.newVisitor("ann")
		s.gather(s.center, host, ann)
		host.remove(ann)
		s.want(s.newVisitor("bob").enter(s.center), entered)
	})
}

func TestARemovedGuestDoesNotReturnThroughASiteThatWasCutOff(t *testing.T) {
	withSites(t, false, func(_ *testing.T, s *sites) {
		host, ann := s.newHost("host"), s.newVisitor("ann")
		s.gather(s.center, host, ann)
		s.cutLink()
		early := s.newVisitor("early")
		s.gather(s.center, early)
		host.remove(ann)
		again := s.newVisitor("ann again")
		s.gather(s.branch, again)
		s.restoreLink()
		s.want(again.attemptJoin(s.center, true), wire.InLobby)
		must[*wire.PingOK](early.client, &wire.Ping{})
	})
}

func TestARemovedHostsLinkEnds(t *testing.T) {
	// What the co-host does before she is removed.
	tricks := map[string]func(s *sites, owner, ann *visitor){
		"nothing": func(*sites, *visitor, *visitor) {},
		"rejoins without the link": func(s *sites, _, ann *visitor) {
			link := ann.hostToken
			ann.hostToken = ""
			s.gather(s.center, ann)
			ann.hostToken = link
		},
		"is made a participant": func(_ *sites, owner, ann *visitor) {
			must[*wire.ModerateOK](owner.client, &wire.Moderate{Action: wire.ActionMakeParticipant, Participant: ann.join.Participant})
		},
		"copies the link": func(s *sites, _, ann *visitor) { ann.hostToken = s.copyHostLink(ann.hostToken) },
		"is taken over": func(s *sites, owner, ann *visitor) {
			s.center.takeOver()
			s.want(owner.recover(s.center), resumed)
			s.want(ann.recover(s.center), resumed)
		},
	}
	for name, trick := range tricks {
		t.Run(name, func(t *testing.T) {
			withSites(t, false, func(t *testing.T, s *sites) {
				owner := s.newBearer("owner", s.issueHostToken(credential.PrivateHostPrefix))
				link, otherLink := s.copyHostLink(owner.hostToken), s.copyHostLink(owner.hostToken)
				ann, bob := s.newBearer("ann", link), s.newBearer("bob", link)
				s.gather(s.center, owner, ann, bob)
				ann.wantRole(wire.RoleHost)
				trick(s, owner, ann)
				early := ann.newJoin(false)
				owner.remove(ann)
				owner.setDoor(false, true)
				if reply, ok := s.center.dial().ask(early).(*wire.Failure); !ok || reply.Error.Code != wire.RoomLocked {
					t.Errorf("a join token from before the removal gets %+v", reply)
				}
				bob.hostToken = "" // a page forgets a refused token
				s.gather(s.center, bob)
				bob.wantRole(wire.RoleHost)

				labmust.Succeed(t, s.center.svc.EndMeeting(t.Context(), s.center.room))
				s.center.restart()
				advanceClock(time.Minute)
				_, joinErr := s.requestToken(wire.TokenRequest{HostToken: ann.hostToken})
				_, resetErr := ResetLinks(t.Context(), s.center.svc, Caller{}, s.center.room, wire.ResetLinksRequest{HostToken: ann.hostToken})
				_, watchErr := s.center.svc.WatchToken(t.Context(), Caller{}, s.center.room, wire.WatchRequest{HostToken: ann.hostToken})
				for _, err := range []error{joinErr, resetErr, watchErr} {
					if err == nil || err.Error() != errHostLinkEnded.Error() {
						t.Errorf("the link gets %v", err)
					}
				}
				s.gather(s.center, s.newBearer("owner", owner.hostToken), s.newBearer("carol", otherLink))
			})
		})
	}
}

func TestASharedHostTokenIsSuspendedForTheMeeting(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		hostToken := s.issueHostToken(credential.SharedHostPrefix)
		owner, ann := s.newBearer("owner", hostToken), s.newBearer("ann", hostToken)
		s.gather(s.center, owner, ann)
		copied := s.newBearer("ann", s.copyHostLink(hostToken))
		owner.remove(ann)
		s.want(ann.enter(s.center), wire.InLobby)
		s.want(copied.enter(s.center), wire.InLobby)
		owner.setDoor(false, true)
		s.center.restart()
		s.want(ann.enter(s.center), wire.RoomLocked)
		_, resetErr := ResetLinks(t.Context(), s.center.svc, Caller{}, s.center.room, wire.ResetLinksRequest{HostToken: hostToken})
		_, linkErr := s.requestToken(wire.TokenRequest{HostToken: hostToken, HostLink: true})
		_, _, ingestErr := s.center.svc.Ingest(t.Context(), StreamRequest{Room: s.center.room, Caller: Caller{Bearer: hostToken}})
		_, metadataErr := s.requestToken(wire.TokenRequest{HostToken: hostToken, Metadata: "chair"})
		if role := labmust.Get(s.requestToken(wire.TokenRequest{HostToken: hostToken}))(t).Role; role != wire.RoleParticipant {
			t.Errorf("the join token has the role %q", role)
		}
		for _, err := range []error{resetErr, linkErr, ingestErr, metadataErr} {
			if err == nil || err.Error() != errHostTokenSuspended.Error() {
				t.Errorf("the token gets %v", err)
			}
		}

		s.gather(s.center, owner) // with its rejoin token
		owner.wantRole(wire.RoleHost)
		labmust.Succeed(t, s.center.svc.EndMeeting(t.Context(), s.center.room))
		owner.pass = ""
		s.gather(s.center, owner)
		owner.wantRole(wire.RoleHost)
	})
}

func TestAResetDoesNotEscapeASuspension(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		hostToken := s.issueHostToken(credential.SharedHostPrefix)
		owner, ann := s.newBearer("owner", hostToken), s.newBearer("ann", hostToken)
		s.gather(s.center, owner, ann)
		reset := labmust.Get(ResetLinks(t.Context(), s.center.svc, Caller{}, s.center.room, wire.ResetLinksRequest{HostToken: hostToken}))(t)
		owner.remove(ann)
		s.want(s.newBearer("ann", reset.HostToken).enter(s.center), wire.InLobby)
	})
}

func TestACoHostCannotLockOutTheOwner(t *testing.T) {
	for _, prefix := range []string{credential.PrivateHostPrefix, credential.SharedHostPrefix} {
		withSites(t, false, func(t *testing.T, s *sites) {
			owner := s.newBearer("owner", s.issueHostToken(prefix))
			ann := s.newBearer("ann", s.copyHostLink(owner.hostToken))
			s.gather(s.center, owner, ann)
			if _, err := ResetLinks(t.Context(), s.center.svc, Caller{}, s.center.room, wire.ResetLinksRequest{HostToken: ann.hostToken}); code(err) != wire.Forbidden {
				t.Errorf("a reset by a host link: %v", err)
			}
			ann.remove(owner)
			ann.setDoor(false, true)
			s.gather(s.center, owner)
			owner.wantRole(wire.RoleHost)
		})
	}
}

func TestASpareRejoinTokenEndsWithARemoval(t *testing.T) {
	for name, interrupt := range interruptions {
		t.Run(name, func(t *testing.T) {
			withSites(t, false, func(_ *testing.T, s *sites) {
				owner := s.newBearer("owner", s.issueHostToken(credential.PrivateHostPrefix))
				link := s.copyHostLink(owner.hostToken)
				ann, spareGuest, spareHost, bob := s.newBearer("ann", link), s.newVisitor("ann"), s.newBearer("ann", link), s.newVisitor("bob")
				s.gather(s.center, owner, spareGuest, spareHost, ann, bob)
				spareGuest.leave()
				spareHost.leave()
				spareHost.hostToken = ""
				owner.remove(ann)
				interrupt(s.center)
				s.want(spareGuest.enter(s.center), wire.InLobby)
				s.want(spareHost.enter(s.center), wire.InLobby)
				s.gather(s.center, bob, owner)

				must[*wire.SetDoorOK](owner.client, &wire.SetDoor{Reopen: true})
				s.gather(s.center, spareHost)
				spareHost.wantRole(wire.RoleParticipant)
			})
		})
	}
}

func TestNobodyKeepsWaitingAfterTheMeetingHasRunOut(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host, ann := s.newHost("host"), s.newVisitor("ann")
		s.gather(s.center, host, ann)
		host.remove(ann)
		host.leave()
		advanceClock(reloadGrace - 2*time.Second)
		waiting := s.center.dial()
		must[*wire.KnockOK](waiting, &wire.Knock{Version: 1, Token: ann.fetchToken(), Name: "bob", E2EE: wire.E2EEVersion})
		see[*wire.Lobby](waiting)
		advanceClock(4 * time.Second)
		if state := see[*wire.Lobby](waiting).State; state != wire.LobbyAdmitted {
			t.Errorf("the knock is %q", state)
		}
	})
}
