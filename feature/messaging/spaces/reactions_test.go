package spaces_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

var (
	setCarried    = spaces.Domain.Query(`UPDATE msg_message SET reactions = ? WHERE sequence = 1`)
	insertFurther = spaces.Domain.Query(`INSERT INTO msg_reaction (space, sequence, sender, version, key_uri, content) VALUES (?, 1, ?, ?, ?, ?)`)
)

// crowd is a group whose members have all reacted to its first message, except Alice and a bot.
type crowd struct {
	fixture
	db         *store.Store
	accounts   []string
	event      wire.Event
	recipients []string
}

const crowdBot = "b_helper@example.org"

func (c *crowd) Publish(recipients []string, event wire.Event) {
	c.recipients, c.event = recipients, event
}

func eachCrowd(t *testing.T, size int, test func(c *crowd)) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c := &crowd{db: e.Open(t, spaces.Domain)}
		c.fixture = fixture{t, spaces.New(spaces.Config{Database: c.db, Publishers: []spaces.Publisher{c}})}
		for i := range size {
			c.accounts = append(c.accounts, fmt.Sprintf("u_%04d@example.org", i))
		}
		must.Get(c.Spaces.Create(t.Context(), alice, wire.NewSpace{ID: group, Kind: wire.Group, Members: append(participants(crowdBot), participants(c.accounts...)...)}))(t)
		must.Get(c.send(alice, "first", 1, 0))(t)
		for _, account := range c.accounts {
			c.react(account, &content)
		}
		test(c)
	})
}

func (c *crowd) react(account string, content *wire.Sealed) wire.Message {
	c.Helper()
	return must.Get(c.Messages.React(c.Context(), account, group, 1, wire.Replacement{Epoch: 1, Content: content}))(c.T)
}

func (c *crowd) listReactions(after int64) wire.ReactionChanges {
	c.Helper()
	return must.Get(c.Messages.ListReactions(c.Context(), alice, group, 1, after))(c.T)
}

func TestFurtherReactionsAreListedAsChanges(t *testing.T) {
	eachCrowd(t, 103, func(c *crowd) {
		before := c.listReactions(0)
		if len(before.Changes) != 3 || before.More || before.Changes[2].Sender != c.accounts[102] {
			c.Fatalf("further reactions: %+v", before)
		}
		m := c.react(c.accounts[101], nil)
		want := wire.ReactionEvent{ReactionChange: wire.ReactionChange{Sender: c.accounts[101], Version: before.Version + 1}, Previous: before.Version}
		if e := c.event; e.Message != nil || e.Sequence != 1 || *e.Reactions != want || len(c.recipients) != 104 || slices.Contains(c.recipients, crowdBot) {
			c.Errorf("the event for %d members: %+v", len(c.recipients), e)
		}
		if got := c.listReactions(before.Version).Changes; len(m.Reactions) != 100 || m.ReactionsVersion != want.Version || !slices.Equal(got, []wire.ReactionChange{want.ReactionChange}) {
			c.Errorf("%d carried reactions, version %d, changes %+v", len(m.Reactions), m.ReactionsVersion, got)
		}
		if again := c.react(c.accounts[101], nil); again.Version != m.Version {
			c.Error("a repeated removal has changed the message")
		}
		// A client that ignores the event finds the version among the changes.
		if changes := must.Get(c.Messages.Changes(c.Context(), alice, group, before.Version, 10))(c.T).Messages; len(changes) != 1 || changes[0].ReactionsVersion != m.Version {
			c.Errorf("%d changed messages", len(changes))
		}
		if c.react(c.accounts[0], nil); c.event.Message == nil || len(c.event.Message.Reactions) != 99 {
			c.Error("a change of a carried reaction has not sent the message")
		}
		if m = c.react(alice, &content); len(m.Reactions) != 99 || c.event.Reactions == nil {
			c.Error("a new reaction has sent the message")
		}

		for _, account := range []string{carol, crowdBot} {
			_, err := c.Messages.ListReactions(c.Context(), account, group, 1, 0)
			c.expect(err, wire.CodeNotFound)
		}
		_, err := c.Messages.React(c.Context(), alice, group, 1, wire.Replacement{Epoch: 2, Content: &content})
		c.expect(err, wire.CodeStaleEpoch)
		must.Get(c.Messages.Delete(c.Context(), alice, group, 1))(c.T)
		if m = must.Get(c.Messages.Get(c.Context(), alice, group, 1))(c.T); m.ReactionsVersion != 0 || len(c.listReactions(0).Changes) != 0 {
			c.Errorf("the deleted message has reactions: %+v", m)
		}
	})
}

func TestPageOfReactionsIsBounded(t *testing.T) {
	eachCrowd(t, 0, func(c *crowd) {
		must.Succeed(c.T, c.db.Update(c.Context(), func(tx *store.Tx) error {
			for i := range 2000 {
				data := make([]byte, max(1, i/1000*wire.MaxReactionsBytes)) // the second thousand is of the largest size
				if _, err := tx.Exec(insertFurther, group, fmt.Sprintf("u_%04d@example.org", i), i+1, content.Key, data); err != nil {
					return err
				}
			}
			return nil
		}))
		var sizes []int
		for page := (wire.ReactionChanges{More: true}); page.More; {
			page = c.listReactions(page.Version)
			sizes = append(sizes, len(page.Changes))
		}
		if len(sizes) != 3 || sizes[0] != 1000 || sizes[1]+sizes[2] != 1000 {
			c.Errorf("pages of %v changes", sizes)
		}
	})
}

// A node of an earlier release puts a member's reactions into the message, although they are among the further ones.
func TestRemovalCoversAReactionThatIsStoredTwice(t *testing.T) {
	eachCrowd(t, 101, func(c *crowd) {
		carried := must.Get(json.Marshal([]wire.Reactions{{Sender: c.accounts[100], Content: content}}))(c.T)
		must.Succeed(c.T, c.db.Update(c.Context(), func(tx *store.Tx) error {
			_, err := tx.Exec(setCarried, string(carried))
			return err
		}))
		if m := c.react(c.accounts[100], nil); len(m.Reactions) != 0 || c.listReactions(0).Changes[0].Content != nil {
			c.Errorf("a reaction remains: %+v", m)
		}
	})
}
