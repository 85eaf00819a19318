package signaling

import (
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
	labmust "github.com/sotto-edge/sotto/test/lab/must"
)

func (s *sites) wantKeyHolders(visitors ...*visitor) {
	s.t.Helper()
	var want []string
	for _, v := range visitors {
		want = append(want, v.join.Participant)
	}
	if got := s.center.listKeyHolders(); !slices.Equal(got, want) {
		s.t.Fatalf("the group has %q, want %q", got, want)
	}
}

func TestLockedMeetingIsNotMergedIntoAStrangers(t *testing.T) {
	// In a long cut, the center takes the meeting for ended, and the stranger starts another.
	for _, cut := range []time.Duration{time.Second, 2 * outageGrace} {
		for _, rules := range []wire.Door{{Locked: true}, {Lobby: true}} {
			withSites(t, false, func(t *testing.T, s *sites) {
				host, early, late, stranger := s.newHost("host"), s.newVisitor("early"), s.newVisitor("late"), s.newVisitor("stranger")
				s.gather(s.branch, host, early)
				s.cutLink()
				s.gather(s.branch, late)
				host.setDoor(rules.Lobby, rules.Locked)
				advanceClock(cut)
				s.gather(s.center, stranger)
				s.restoreLink()

				s.want(early.recover(s.center), entered)
				s.wantKeyHolders(early)
				s.want(late.recover(s.center), entered)
				s.want(host.recover(s.center), entered)
				refusal := map[bool]wire.Code{true: wire.RoomLocked, false: wire.InLobby}[rules.Locked]
				s.want(stranger.recover(s.center), refusal)
				s.want(s.newVisitor("newcomer").enter(s.center), refusal)
				if host.join.Door != rules {
					t.Errorf("the merged meeting has %+v", host.join.Door)
				}

				host.setDoor(true, false)
				s.want(stranger.knockAndEnter(s.center, host), entered)
				advanceClock(5 * time.Second)
				s.center.restart()
				for _, v := range []*visitor{stranger, late, early, host} {
					s.want(v.recover(s.center), entered)
				}
			})
		}
	}
}

func TestCentersLockHoldsForThoseWhoEnteredTheBranch(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host, early, stranger, colleague := s.newHost("host"), s.newVisitor("early"), s.newVisitor("stranger"), s.newVisitor("colleague")
		s.gather(s.center, host, early)
		s.cutLink()
		s.want(early.recover(s.branch), entered)
		s.gather(s.branch, stranger)
		s.gather(s.center, colleague)
		host.setDoor(false, true)
		s.want(stranger.attemptJoin(s.center, true), wire.RoomLocked) // by another route
		s.restoreLink()
		s.want(stranger.recover(s.center), wire.RoomLocked)
		s.want(early.recover(s.center), entered)
		s.wantKeyHolders(host, colleague, early)
	})
}

func TestBranchsMeetingTakesUpTheCentersChanges(t *testing.T) {
	withSites(t, true, func(t *testing.T, s *sites) {
		host, stays, leaver, late := s.newHost("host"), s.newVisitor("stays"), s.newVisitor("leaver"), s.newVisitor("late")
		s.gather(s.branch, host, stays, leaver)
		s.cutLink()
		s.gather(s.branch, late)
		s.removeSubject(s.center, "leaver")
		other := s.newHost("other")
		s.gather(s.center, other)
		other.setDoor(true, false)
		other.leave()
		s.branch.cut.Store(false)
		advanceClock(3 * time.Second)
		if door := see[*wire.DoorChanged](host.client).Door; !door.Lobby {
			t.Errorf("the meeting has %+v", door)
		}
		s.want(leaver.describeEnd(), wire.ParticipantRemoved)
		s.want(late.recover(s.branch), wire.InLobby)
		s.want(stays.recover(s.branch), resumed)
	})
}

func TestEndDuringACutReachesTheOtherSide(t *testing.T) {
	withSites(t, true, func(t *testing.T, s *sites) {
		before, after := s.newVisitor("before"), s.newVisitor("after")
		s.gather(s.branch, before)
		s.cutLink()
		labmust.Succeed(t, s.getApplication(s.center).EndMeeting(t.Context(), s.center.room))
		s.gather(s.branch, after)
		s.branch.cut.Store(false)
		advanceClock(3 * time.Second)
		s.want(before.describeEnd(), wire.MeetingEnded)
		s.want(after.recover(s.branch), resumed)
	})
}

func TestCutAloneChangesNothing(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host, guest := s.newHost("host"), s.newVisitor("guest")
		s.gather(s.branch, host)
		host.setDoor(true, false)
		s.cutLink()
		s.want(guest.knockAndEnter(s.branch, host), entered)
		s.branch.cut.Store(false)
		advanceClock(3 * time.Second)
		s.want(guest.recover(s.branch), resumed)
		s.branch.restart()
		s.want(guest.recover(s.center), entered)
	})
}

func TestRefusalAtTheBranchEvictsNobody(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host, guest := s.newHost("host"), s.newVisitor("guest")
		s.gather(s.center, host)
		host.setDoor(true, false)
		s.cutLink()
		s.want(s.newVisitor("other").enter(s.branch), wire.InLobby)
		s.want(guest.knockAndEnter(s.center, host), entered)
		s.restoreLink()
		advanceClock(3 * time.Second)
		s.wantKeyHolders(host, guest)
	})
}

func TestMergeKeepsTheStrongerEncryptionAndHiddenHistory(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host := s.newHost("host")
		s.gather(s.branch, host)
		s.cutLink()
		must[*wire.SetEncryptionOK](host.client, &wire.SetEncryption{Policy: wire.EncryptionRequired})
		must[*wire.SetDoorOK](host.client, &wire.SetDoor{Door: wire.Door{History: wire.HistoryHidden}})
		plain := s.center.dial()
		must[*wire.JoinOK](plain, &wire.Join{Version: 1, Token: s.center.joinToken(true), Name: "Plain"})
		must[*wire.RecordStartOK](plain, &wire.RecordStart{})
		s.gather(s.center, s.newVisitor("other"))
		s.restoreLink()
		s.want(host.recover(s.center), entered)
		if plain.drain(); plain.closing == nil || host.join.Encryption.Policy != wire.EncryptionRequired || host.join.Recording.Active || host.join.Door.History != wire.HistoryHidden {
			t.Errorf("the client without encryption has %+v, and the host %+v", plain.closing, host.join)
		}
	})
}

func TestRepeatedMergeKeepsALaterUnlock(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host := s.newHost("host")
		s.gather(s.branch, host)
		s.cutLink()
		host.setDoor(false, true)
		entry := s.branch.rooms.getCopy().ListEntries()[0] // as another node of the branch has it
		s.restoreLink()
		s.want(host.recover(s.center), entered)
		host.setDoor(false, false)
		guest := s.newVisitor("guest")
		s.gather(s.center, guest)
		labmust.Succeed(t, s.branch.MergeRoom(t.Context(), entry))
		advanceClock(3 * time.Second)
		s.wantKeyHolders(host, guest)
		s.center.restart()
		s.gather(s.center, s.newVisitor("newcomer"))
	})
}

func TestJoinMergesItsRoomAfterTheRevocations(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host, early := s.newHost("host"), s.newVisitor("early")
		s.gather(s.center, host, early)
		s.cutLink()
		s.want(early.recover(s.branch), entered)
		host.setDoor(false, true)
		advanceClock(3 * time.Second)
		s.branch.cut.Store(false)
		if s.branch.getSync().EndRevokedSessions(t.Context()); !s.branch.rooms.getCopy().HasChanges(s.branch.room) {
			t.Error("the joins of all rooms have waited for this one's merge")
		}
		s.want(s.newVisitor("newcomer").enter(s.branch), wire.RoomLocked)
	})
}
