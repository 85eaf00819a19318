package signaling

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
	labmust "github.com/sotto-edge/sotto/test/lab/must"
)

func TestTheEndOfAMeetingClearsItsLock(t *testing.T) {
	ends := map[string]func(*sites, *visitor){
		"host": func(_ *sites, host *visitor) { must[*wire.EndMeetingOK](host.client, &wire.EndMeeting{}) },
		"operator": func(s *sites, _ *visitor) {
			labmust.Succeed(s.t, s.center.svc.EndMeeting(s.t.Context(), s.center.room))
		},
	}
	for name, interrupt := range interruptions {
		for by, end := range ends {
			t.Run(name+" "+by, func(t *testing.T) {
				withSites(t, false, func(t *testing.T, s *sites) {
					host, ann := s.newHost("host"), s.newVisitor("ann")
					s.gather(s.center, host)
					host.setDoor(true, true)
					host.disconnect()
					interrupt(s.center)
					s.want(ann.enter(s.center), wire.RoomLocked)
					s.want(host.enter(s.center), entered)
					if door := host.join.Door; !door.Locked || door.LockedEarlier {
						t.Errorf("during the meeting: %+v", door)
					}
					end(s, host)
					if stored := labmust.Get(s.center.rooms.Door(t.Context(), s.center.room))(t); stored.Locked {
						t.Error("the end was confirmed before the database had the cleared lock")
					}
					synctest.Wait()
					interrupt(s.center)
					s.want(ann.enter(s.center), wire.InLobby)
				})
			})
		}
	}
}

func TestAnEarlierMeetingsLockStays(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host, ann := s.newHost("host"), s.newVisitor("ann")
		holdMeeting := func(during func()) {
			host = s.newHost("host")
			s.want(host.enter(s.center), entered)
			if door := host.join.Door; !door.Locked || !door.LockedEarlier {
				t.Errorf("the host is told %+v", door)
			}
			during()
			must[*wire.EndMeetingOK](host.client, &wire.EndMeeting{})
			synctest.Wait()
		}
		s.gather(s.center, host)
		host.setDoor(false, true)
		host.leave()
		s.center.restart()
		s.want(ann.enter(s.center), wire.RoomLocked)

		holdMeeting(func() { host.setDoor(true, true) }) // another setting, with the lock as it was
		s.want(ann.enter(s.center), wire.RoomLocked)

		holdMeeting(func() {
			host.setDoor(false, false)
			host.setDoor(false, true)
		})
		s.want(ann.enter(s.center), entered)
	})
}

func TestATakeoverDoesNotRestoreAClearedLock(t *testing.T) {
	withSites(t, false, func(t *testing.T, s *sites) {
		host := s.newHost("host")
		s.gather(s.center, host)
		host.setDoor(false, true)
		checkpoint := s.center.replicate()
		if refusal := s.center.svc.room(s.center.room).admission.removals.recordEnd(t.Context(), roomgate.NoOperation); refusal != nil {
			t.Fatal(refusal)
		}
		s.center.failOver(checkpoint)
		synctest.Wait()
		s.want(host.recover(s.center), wire.MeetingEnded)
		s.center.restart()
		s.want(s.newVisitor("ann").enter(s.center), entered)
	})
}

func TestAnEndDuringAnOutageClearsTheLockLater(t *testing.T) {
	var down atomic.Bool
	inBubble(t, failPolicyWrites(&down), func(t *testing.T, p *nodePair) {
		host := p.member("Host", true)
		host.setDoor(false, true)
		down.Store(true)
		must[*wire.EndMeetingOK](host, &wire.EndMeeting{})
		p.failOver(p.replicate())
		advanceClock(5 * time.Second)
		down.Store(false)
		advanceClock(2 * time.Second)
		p.member("Ann", false)
	})
}

// The meeting's chat is still there while the database stores the end.
func TestNobodyEntersWhileALockedMeetingEnds(t *testing.T) {
	var slow atomic.Bool
	delayWrites := func(c *Config) {
		c.updateDoor = func(ctx context.Context, room string, change func(*Door)) error {
			if slow.Load() {
				time.Sleep(time.Second)
			}
			return c.Rooms.updateDoor(ctx, room, change)
		}
	}
	inBubble(t, delayWrites, func(t *testing.T, p *nodePair) {
		host := p.member("Host", true)
		host.setDoor(false, true)
		slow.Store(true)
		host.sendInBackground(100, &wire.EndMeeting{})
		advanceClock(100 * time.Millisecond)
		p.connect().refused(wire.Unavailable, &wire.Join{Version: 1, Token: p.joinToken(false), Name: "Ann"})
		slow.Store(false)
		advanceClock(2 * time.Second)
		p.member("Ann", false)
	})
}

func TestAHostsChangeKeepsThatOfAnother(t *testing.T) {
	w := newWorld(t, nil)
	ann, ben := w.member("Ann", true), w.member("Ben", true)
	must[*wire.SetDoorOK](ann, &wire.SetDoor{Door: wire.Door{Locked: true}, KeepLobby: true})
	must[*wire.SetDoorOK](ben, &wire.SetDoor{Door: wire.Door{Lobby: true}, KeepLock: true})
	must[*wire.SetDoorOK](ann, &wire.SetDoor{Door: wire.Door{History: wire.HistoryHidden}, KeepLobby: true, KeepLock: true})
	if door := w.member("Cy", true).join.Door; door != (wire.Door{Lobby: true, Locked: true, History: wire.HistoryHidden}) {
		t.Errorf("%+v", door)
	}
}
