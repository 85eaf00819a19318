package calls

import (
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestQueries(t *testing.T) { storetest.Check(t, spaces.Domain, Domain) }

const (
	alice, bob, carol = "u_alice@example.org", "u_bob@example.org", "u_carol@example.org"
	spaceID           = "00000000-0000-4000-8000-000000000001"
)

// fixture is a space of Alice, Bob and Carol.
type fixture struct {
	*testing.T
	*Service
	spaces *spaces.Service
	now    time.Time
	events atomic.Int64
}

func each(t *testing.T, test func(f *fixture)) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		f := &fixture{T: t, now: time.Now()}
		db, now := e.Open(t, spaces.Domain, Domain), func() time.Time { return f.now }
		f.spaces = spaces.New(spaces.Config{
			Database: db, Now: now, CheckMember: func(*store.Tx, wire.Space, string, string) error { return nil },
			Observers: []func(*store.Tx, spaces.Change) error{ProtectCards(now)},
		})
		f.Service = New(Config{Database: db, Spaces: f.spaces.Spaces, Messages: f.spaces.Messages, Publishers: []spaces.Publisher{f}, Now: now})
		members := []wire.Member{{Account: bob, Role: wire.Participant}, {Account: carol, Role: wire.Participant}}
		must.Get(f.spaces.Spaces.Create(t.Context(), alice, wire.NewSpace{ID: spaceID, Kind: wire.Group, Members: members}))(t)
		test(f)
	})
}

func (f *fixture) Publish([]string, wire.Event) { f.events.Add(1) }

func (f *fixture) getSpace() wire.Space {
	return must.Get(f.spaces.Spaces.Get(f.Context(), alice, spaceID))(f)
}

func (f *fixture) newCard() wire.NewMessage {
	return wire.NewMessage{ID: rand.Text(), Epoch: f.getSpace().Epoch, Content: wire.Sealed{Key: "kms://example.org/keys/" + spaceID, Data: []byte("ciphertext")}}
}

func (f *fixture) startCall() wire.CallState {
	return must.Get(f.Start(f.Context(), alice, spaceID, f.newCard()))(f)
}

func (f *fixture) tryAction(c wire.CallState, account, action string) error {
	_, err := f.Change(f.Context(), account, spaceID, c.Sequence, wire.CallChange{Action: action})
	return err
}

// expectStates compares the states of the parties, and returns the call as Bob sees it.
func (f *fixture) expectStates(c wire.CallState, want string) wire.CallState {
	f.Helper()
	c = must.Get(f.Get(f.Context(), bob, spaceID, c.Sequence))(f)
	var states []string
	for _, p := range c.Parties {
		states = append(states, p.State)
	}
	if got := strings.Join(states, " "); got != want || c.Active != strings.Contains(want, wire.PartyJoined) {
		f.Errorf("got %q, active %v; want %q", got, c.Active, want)
	}
	return c
}

func (f *fixture) expectCode(err error, code string) {
	f.Helper()
	if problem, ok := errors.AsType[*wire.Problem](err); !ok || problem.Code != code {
		f.Errorf("got %v, want %s", err, code)
	}
}

func TestAnsweredCall(t *testing.T) {
	each(t, func(f *fixture) {
		c := f.startCall()
		f.expectStates(c, "joined ringing ringing")
		f.now = f.now.Add(3 * time.Second)
		must.Succeed(f, errors.Join(f.tryAction(c, bob, wire.CallJoin), f.tryAction(c, carol, wire.CallDecline)))
		must.Succeed(f, errors.Join(f.tryAction(c, bob, wire.CallDecline), f.tryAction(c, alice, wire.CallRenew)))
		if f.expectStates(c, "joined joined declined"); f.events.Load() != 3 {
			f.Errorf("%d events for three changes", f.events.Load())
		}
		f.now = f.now.Add(20 * time.Second)
		must.Succeed(f, f.tryAction(c, bob, wire.CallLeave))
		f.now = f.now.Add(time.Hour)
		if got := f.expectStates(c, "left left declined"); got.Seconds != 20 || got.Unseen {
			f.Errorf("after the call: %+v", got)
		}
		f.expectCode(f.tryAction(c, carol, wire.CallRenew), wire.CodeConflict)
		must.Succeed(f, f.tryAction(c, alice, wire.CallRenew))
		f.expectStates(c, "joined left declined")
	})
}

func TestMissedCalls(t *testing.T) {
	each(t, func(f *fixture) {
		c := f.startCall()
		f.now = f.now.Add(time.Duration(c.ValidForMs) * time.Millisecond) // the caller has vanished
		if got := f.expectStates(c, "left missed missed"); !got.Unseen || got.Answered {
			f.Errorf("a missed call: %+v", got)
		}
		f.expectCode(f.tryAction(c, bob, wire.CallJoin), wire.CodeConflict)
		must.Succeed(f, f.tryAction(c, bob, wire.CallAcknowledge))

		c = f.startCall()
		for end := f.now.Add(RingTime); f.now.Before(end); f.now = f.now.Add(time.Duration(c.RenewInMs) * time.Millisecond) {
			f.expectStates(c, "joined ringing ringing")
			must.Succeed(f, f.tryAction(c, alice, wire.CallRenew))
		}
		f.expectStates(c, "joined missed missed")
		if list := must.Get(f.List(f.Context(), bob, "", 10))(f).Calls; len(list) != 2 || !list[0].Unseen || list[1].Unseen {
			f.Errorf("Bob's calls: %+v", list)
		}
	})
}

func TestSimultaneousCallsBecomeOne(t *testing.T) {
	each(t, func(f *fixture) {
		want := f.getSpace().Sequence + 1
		var callers sync.WaitGroup
		for _, account := range []string{alice, bob, carol} {
			card := f.newCard()
			callers.Go(func() {
				for range 2 {
					if c, err := f.Start(f.Context(), account, spaceID, card); err != nil || c.Sequence != want {
						f.Errorf("%s got %+v, %v", account, c, err)
					}
				}
			})
		}
		if callers.Wait(); f.getSpace().Sequence != want || f.events.Load() != 1 {
			f.Errorf("sequence %d, %d events", f.getSpace().Sequence, f.events.Load())
		}
	})
}

func TestLimits(t *testing.T) {
	each(t, func(f *fixture) {
		for range startBurst {
			must.Succeed(f, f.tryAction(f.startCall(), alice, wire.CallLeave))
		}
		before := f.getSpace().Sequence
		_, err := f.Start(f.Context(), alice, spaceID, f.newCard())
		if f.expectCode(err, wire.CodeRateLimited); f.getSpace().Sequence != before || f.Stats() != (Stats{startBurst, 1}) {
			f.Errorf("a refused call left a card, or was not counted: %+v", f.Stats())
		}
		f.now = f.now.Add(startInterval + time.Second)
		var crowd wire.MemberChange
		for i := range maxRingingPeople - 2 {
			crowd.Add = append(crowd.Add, wire.Member{Account: fmt.Sprintf("u_%d@example.org", i), Role: wire.Participant})
		}
		must.Succeed(f, f.spaces.Members.Change(f.Context(), alice, spaceID, crowd))
		c := f.expectStates(f.startCall(), "joined")
		must.Succeed(f, f.tryAction(c, bob, wire.CallJoin))
		f.expectStates(c, "joined joined")
	})
}

func TestCallsFollowMembersAndCards(t *testing.T) {
	each(t, func(f *fixture) {
		c := f.startCall()
		must.Succeed(f, f.spaces.Members.Change(f.Context(), alice, spaceID, wire.MemberChange{Remove: []string{carol}}))
		f.expectCode(f.tryAction(c, carol, wire.CallJoin), wire.CodeNotFound)
		if list := must.Get(f.List(f.Context(), carol, "", 10))(f).Calls; len(list) > 0 {
			f.Errorf("a removed member lists %+v", list)
		}
		must.Succeed(f, f.cfg.Database.Update(f.Context(), func(tx *store.Tx) error { return Forget(tx, carol) }))
		f.expectStates(c, "joined ringing")
		_, err := f.spaces.Messages.Delete(f.Context(), alice, spaceID, c.Sequence)
		f.expectCode(err, wire.CodeConflict)
		card := f.newCard()
		_, err = f.spaces.Messages.Edit(f.Context(), alice, spaceID, c.Sequence, wire.Edit{Revision: 1, Epoch: card.Epoch, Content: card.Content})
		f.expectCode(err, wire.CodeForbidden)
		must.Succeed(f, f.tryAction(c, alice, wire.CallLeave))
		must.Get(f.spaces.Messages.Delete(f.Context(), alice, spaceID, c.Sequence))(f)
		must.Succeed(f, f.cfg.Database.Update(f.Context(), func(tx *store.Tx) error { return Remove(tx, spaceID, c.Sequence) }))
		if list := must.Get(f.List(f.Context(), bob, "", 10))(f).Calls; len(list) != 1 || !list[0].Unseen {
			f.Errorf("after the caller has deleted the card, the missed calls are %+v", list)
		}
		f.expectCode(f.tryAction(c, bob, wire.CallJoin), wire.CodeConflict)
		must.Succeed(f, f.spaces.Spaces.Maintain(f.Context(), spaceID, func(e spaces.Editor) error {
			must.Succeed(f, e.Expire(c.Sequence))
			rows, err := store.All(e.Tx(), listParties, []any{spaceID, c.Sequence}, func(store.Row) (bool, error) { return true, nil })
			if len(rows) > 0 {
				f.Errorf("%d parties outlive their card", len(rows))
			}
			return err
		}))
	})
}

func TestModeratorDeletesTheCardOfAnActiveCall(t *testing.T) {
	each(t, func(f *fixture) {
		c := must.Get(f.Start(f.Context(), bob, spaceID, f.newCard()))(f)
		must.Get(f.spaces.Messages.Delete(f.Context(), alice, spaceID, c.Sequence))(f)
		f.expectCode(f.tryAction(c, bob, wire.CallRenew), wire.CodeConflict)
		f.expectStates(c, "missed left missed")
	})
}

func TestErasureRemovesTheCallOfADeletedCard(t *testing.T) {
	each(t, func(f *fixture) {
		c := f.startCall()
		must.Succeed(f, f.tryAction(c, alice, wire.CallLeave))
		must.Get(f.spaces.Messages.Delete(f.Context(), alice, spaceID, c.Sequence))(f)
		must.Succeed(f, f.cfg.Database.Update(f.Context(), func(tx *store.Tx) error { return Forget(tx, alice) }))
		if list := must.Get(f.List(f.Context(), bob, "", 10))(f).Calls; len(list) > 0 {
			f.Errorf("calls of an erased account: %+v", list)
		}
	})
}

func TestAnsweredCallAfterANoticeIsRead(t *testing.T) {
	each(t, func(f *fixture) {
		must.Succeed(f, f.spaces.Members.Change(f.Context(), alice, spaceID, wire.MemberChange{Remove: []string{carol}}))
		expectAllRead := func() {
			f.Helper()
			if unread := must.Get(f.spaces.Spaces.Get(f.Context(), bob, spaceID))(f).Unread.Threads; len(unread) > 0 {
				f.Errorf("unread: %+v", unread)
			}
		}
		expectAllRead()
		must.Succeed(f, f.tryAction(f.startCall(), bob, wire.CallJoin))
		expectAllRead()
	})
}

func TestSeparatedMemberIsNotRung(t *testing.T) {
	each(t, func(f *fixture) {
		f.cfg.CheckContact = func(_ *store.Tx, _ wire.Space, account string) error {
			if account == carol {
				return wire.Errorf(wire.CodeForbidden, "separated")
			}
			return nil
		}
		c := f.expectStates(f.startCall(), "joined ringing")
		f.expectCode(f.tryAction(c, carol, wire.CallJoin), wire.CodeForbidden)
		f.expectCode(f.tryAction(c, carol, wire.CallRenew), wire.CodeConflict)
	})
}

func TestMembersRenewForAnotherInstallation(t *testing.T) {
	each(t, func(f *fixture) {
		const dan = "u_dan@example.net"
		must.Succeed(f, f.spaces.Members.Change(f.Context(), alice, spaceID, wire.MemberChange{Add: []wire.Member{{Account: dan, Role: wire.Participant}}}))
		c := f.startCall()
		actFor := func(actor, account, action string) error {
			_, err := f.Change(f.Context(), actor, spaceID, c.Sequence, wire.CallChange{Action: action, Account: account})
			return err
		}
		f.expectCode(actFor(alice, dan, wire.CallJoin), wire.CodeForbidden)
		f.expectCode(actFor(alice, dan, wire.CallRenew), wire.CodeConflict)
		must.Succeed(f, errors.Join(f.tryAction(c, dan, wire.CallJoin), f.tryAction(c, bob, wire.CallJoin)))
		f.expectCode(actFor(alice, bob, wire.CallLeave), wire.CodeForbidden)
		f.expectCode(actFor(carol, dan, wire.CallLeave), wire.CodeForbidden)
		for range 3 {
			must.Succeed(f, errors.Join(f.tryAction(c, alice, wire.CallRenew), actFor(alice, dan, wire.CallRenew)))
			f.now = f.now.Add(lease / 2)
		}
		f.expectStates(c, "joined left missed joined")
		must.Succeed(f, actFor(alice, dan, wire.CallLeave))
		f.expectStates(c, "joined left missed left")
	})
}

func TestChatCopyIsUnreadOnlyIfUnseen(t *testing.T) {
	each(t, func(f *fixture) {
		c := f.startCall()
		postCopy := func(author string) error {
			m := f.newCard()
			_, err := f.PostChat(f.Context(), alice, spaceID, c.Sequence,
				wire.ChatCopy{ID: m.ID, Epoch: m.Epoch, Content: m.Content, Authors: []string{author}, Until: f.now.UnixMilli()})
			return err
		}
		expectUnread := func(account string, want int64) {
			f.Helper()
			var got int64
			for _, thread := range must.Get(f.spaces.Spaces.Get(f.Context(), account, spaceID))(f).Unread.Threads {
				if thread.Thread == c.Sequence {
					got = int64(thread.Count)
				}
			}
			if got != want {
				f.Errorf("%s has %d unread replies, want %d", account, got, want)
			}
		}
		must.Succeed(f, errors.Join(f.tryAction(c, bob, wire.CallJoin), f.tryAction(c, carol, wire.CallJoin), f.tryAction(c, carol, wire.CallLeave)))
		f.now = f.now.Add(time.Second)
		f.expectCode(postCopy(bob), wire.CodeBadRequest)
		must.Succeed(f, postCopy("u_bob"))
		expectUnread(bob, 0)
		expectUnread(carol, 1)

		reply := f.newCard()
		reply.Thread = c.Sequence
		must.Get(f.spaces.Messages.Send(f.Context(), alice, spaceID, reply))(f)
		must.Succeed(f, postCopy("u_alice"))
		expectUnread(bob, 2)
	})
}

func TestTranscriptIsDeletedWithItsCard(t *testing.T) {
	each(t, func(f *fixture) {
		messages := f.spaces.Messages
		card := must.Get(messages.Send(f.Context(), alice, spaceID, f.newCard()))(f).Sequence
		reply := f.newCard()
		reply.Thread = card
		postPart := func(part string) error {
			_, err := f.PostChat(f.Context(), bob, spaceID, card, wire.ChatCopy{ID: "transcript_r_" + part, Epoch: reply.Epoch, Content: reply.Content})
			return err
		}
		must.Succeed(f, postPart("0"), postPart("1"))
		must.Get(messages.Send(f.Context(), bob, spaceID, reply))(f)
		must.Get(messages.Delete(f.Context(), alice, spaceID, card))(f)
		f.expectCode(postPart("2"), wire.CodeForbidden)
		got := must.Get(messages.List(f.Context(), carol, spaceID, spaces.Range{Thread: card, Limit: 10}))(f).Messages
		if len(got) != 3 || got[0].Content != nil || got[1].Content != nil || got[2].Content == nil {
			f.Errorf("want two deleted parts and the reply: %+v", got)
		}
	})
}
