//go:build linux

package messagingtest

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/client/messaging"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Rows A9, F6, R1, X3 and C17.
func TestConversation(t *testing.T) {
	t.Parallel()
	lab := messaginglab.Start(t, "")
	ctx := must.Context(t)
	alice, bob, carol := lab.Admin, must.Get(lab.SignUp(ctx, "Bob"))(t), must.Get(lab.SignUp(ctx, "Carol"))(t)

	t.Run("direct space, offline delivery and a new device", func(t *testing.T) {
		found := must.Get(alice.FindPeople(ctx, "bo"))(t)
		if len(found) != 1 || found[0].Account != bob.Account() {
			t.Fatalf("directory search: %+v", found)
		}
		if people := must.Get(bob.LookUpPeople(ctx, alice.Account(), "u_x@other.example"))(t); len(people) != 1 || people[0].Name != "Admin" {
			t.Errorf("directory lookup: %+v", people)
		}
		earlier := watch(t, bob, nil)
		earlier.Close()
		space := must.Get(alice.OpenDirect(ctx, bob.Account()))(t)
		first := send(t, space, "こんにちは")
		send(t, space, "second")
		must.Succeed(t, space.React(ctx, first, "👍")) // the first message now has the later version

		w := watch(t, bob, earlier.Cursor())
		if got := []string{awaitText(t, w).Message.Text, awaitText(t, w).Message.Text}; !slices.Equal(got, []string{"こんにちは", "second"}) {
			t.Errorf("after being offline: %q", got)
		}
		phone := must.Get(lab.SignIn(ctx, "Bob"))(t)
		same := must.Get(phone.OpenDirect(ctx, alice.Account()))(t)
		if got := readTexts(t, same); same.ID() != space.ID() || !slices.Equal(got, []string{"こんにちは", "second"}) {
			t.Errorf("on a new device: %q", got)
		}

		// A signed-out device loses its socket.
		phoneEvents := watch(t, phone, nil)
		must.Succeed(t, bob.Identity().Do(ctx, http.MethodDelete, "/v1/devices?others=true", nil, nil))
		for {
			send(t, space, "more")
			if _, err := phoneEvents.Next(ctx); err != nil {
				must.Succeed(t, ctx.Err())
				break
			}
		}

		resource, _ := kmswire.ParseURI(must.Get(space.Info(ctx))(t).Resource)
		if _, err := alice.KMS().Authorize(ctx, resource, kmswire.Participant, carol.Account()); !errors.Is(err, kmswire.Refuse(kmswire.StatusForbidden, "")) {
			t.Errorf("with a third account: %v", err)
		}
	})

	t.Run("threads, edits, reactions and read state", func(t *testing.T) {
		hers, his := watch(t, alice, nil), watch(t, bob, nil)
		space := must.Get(alice.CreateGroup(ctx, messaging.Group{Title: "企画", Members: []string{bob.Account()}}))(t)
		root := must.Get(space.Send(ctx, messaging.Draft{Text: "question", Mentions: []string{bob.Account()}}))(t)
		bobs := awaitText(t, his).Space
		if info := must.Get(bobs.Info(ctx))(t); info.Title != "企画" || info.Unread != 1 || !info.Mentioned {
			t.Errorf("before reading: %+v", info)
		}
		must.Succeed(t, bobs.MarkRead(ctx, root.Sequence))
		await(t, hers, func(e *messaging.ReadEvent) bool { return e.Account == bob.Account() && e.Sequence == root.Sequence })
		must.Succeed(t, his.AnnounceTyping(ctx, space.ID(), root.Sequence))
		await(t, hers, func(e *messaging.TypingEvent) bool { return e.Account == bob.Account() && e.Thread == root.Sequence })
		must.Succeed(t, hers.FollowPresence(ctx, bob.Account()))
		await(t, hers, func(e *messaging.PresenceEvent) bool { return e.State == "active" })
		must.Succeed(t, his.SetAway(ctx, true))
		await(t, hers, func(e *messaging.PresenceEvent) bool { return e.State == "away" })

		reply := must.Get(bobs.Send(ctx, messaging.Draft{Text: "anser", Thread: root.Sequence}))(t)
		must.Get(bobs.Edit(ctx, reply, messaging.Draft{Text: "answer"}))(t)
		must.Succeed(t, bobs.React(ctx, root, "🎉", "👍"))
		changed := await(t, hers, func(e *messaging.MessageEvent) bool { return len(e.Message.Reactions) > 0 })
		if diff := cmp.Diff(map[string][]string{"🎉": {bob.Account()}, "👍": {bob.Account()}}, changed.Message.Reactions); diff != "" || changed.Message.Replies != 1 {
			t.Errorf("root: %+v", changed.Message)
		}
		replies, _, err := space.History(ctx, messaging.Page{Thread: root.Sequence})
		if err != nil || len(replies) != 1 || replies[0].Text != "answer" || replies[0].Revision != 1 {
			t.Errorf("thread: %+v, %v", replies, err)
		}
		expectCode(t, bobs.Delete(ctx, root.Sequence), "forbidden")
		must.Succeed(t, space.Delete(ctx, reply.Sequence))
		await(t, his, func(e *messaging.MessageEvent) bool { return e.Message.Deleted && e.Message.Text == "" })
		_, err = space.Send(ctx, messaging.Draft{Text: strings.Repeat("x", 64<<10)})
		expectCode(t, err, "too_large")
	})

	t.Run("a removed member gets no key and no message", func(t *testing.T) {
		space := must.Get(alice.CreateGroup(ctx, messaging.Group{Members: []string{bob.Account()}, Moderated: true}))(t)
		bobs := must.Get(bob.Space(ctx, space.ID()))(t)
		send(t, bobs, "before Carol")
		if bobs.Members().Add(ctx, carol.Account()) == nil {
			t.Error("a participant added a member to a moderated space")
		}
		expectCode(t, bobs.SetTitle(ctx, "mine"), "forbidden")
		expectCode(t, space.Members().Add(ctx, "u_x@other.example"), "unknown_account")

		w := watch(t, carol, nil)
		must.Succeed(t, space.Members().Add(ctx, carol.Account()))
		carols := await(t, w, func(*messaging.SpaceEvent) bool { return true }).Space
		if got := readTexts(t, carols); !slices.Equal(got, []string{"before Carol"}) {
			t.Errorf("history of a new member: %q", got)
		}
		send(t, bobs, "with Carol") // Bob has the current key cached
		resource, _ := kmswire.ParseURI(must.Get(space.Info(ctx))(t).Resource)
		oldKey := must.Get(alice.KMS().Resource(ctx, resource))(t).Current
		must.Succeed(t, space.Members().Remove(ctx, carol.Account()))
		await(t, w, func(e *messaging.SpaceEvent) bool { return e.Left })
		after := send(t, bobs, "without Carol")

		current := must.Get(alice.KMS().Resource(ctx, resource))(t).Current
		if used := fetchStored(t, lab, bob, after).Content.Key; used != current.String() || current == oldKey {
			t.Errorf("the message is under %s; the old key is %s, the current one %s", used, oldKey, current)
		}
		for _, key := range []kmswire.URI{oldKey, current} {
			if _, err := carol.KMS().Key(ctx, key); !errors.Is(err, kmswire.Refuse(kmswire.StatusForbidden, "")) {
				t.Errorf("a removed member fetches a key: %v", err)
			}
		}
		if _, err := carol.KMS().ResourceKeys(ctx, resource, time.Time{}, time.Time{}, 0); err == nil {
			t.Error("a removed member lists the keys")
		}
		_, _, err := carols.History(ctx, messaging.Page{})
		expectCode(t, err, "not_found")

		// A change that reached only the KMS is repaired by the next listing.
		must.Get(alice.KMS().Authorize(ctx, resource, kmswire.Participant, carol.Account()))(t)
		if members := must.Get(space.Members().List(ctx))(t); len(members) != 3 {
			t.Errorf("members: %+v", members)
		}
		if got := readTexts(t, carols); len(got) != 3 {
			t.Errorf("after the repair: %q", got)
		}
		must.Succeed(t, space.Members().Remove(ctx, alice.Account()))
		must.Succeed(t, bobs.SetTitle(ctx, "Bob succeeds the last moderator"))
	})

	t.Run("a forged message hides no other", func(t *testing.T) {
		space := must.Get(alice.CreateGroup(ctx, messaging.Group{Members: []string{bob.Account()}}))(t)
		other := must.Get(bob.CreateGroup(ctx, messaging.Group{}))(t)
		for _, copied := range []messaging.Message{send(t, space, "genuine"), send(t, other, "elsewhere")} {
			postCopy(t, lab, bob, space, fetchStored(t, lab, bob, copied))
		}
		send(t, space, "last")
		messages, _, err := space.History(ctx, messaging.Page{})
		if must.Succeed(t, err); len(messages) != 4 || messages[0].Text != "genuine" || messages[3].Text != "last" {
			t.Fatalf("history: %+v", messages)
		}
		for _, m := range messages[1:3] {
			if !errors.Is(m.Err, messaging.ErrUnreadable) || m.Text != "" {
				t.Errorf("a copied ciphertext: %+v", m)
			}
		}
	})
}
