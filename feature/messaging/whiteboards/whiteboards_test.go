package whiteboards

import (
	"errors"
	"net/http/httptest"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/compliance"
	"github.com/sotto-edge/sotto/feature/messaging/files"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/feature/messaging/settings"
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

// fixture is a whiteboard in a space of Alice, Bob and Carol.
type fixture struct {
	*testing.T
	*Service
	spaces     *spaces.Service
	board      Board
	epoch      int64
	content    wire.Sealed
	recipients []string
	relayed    []wire.WhiteboardEntry
}

func runOnEngines(t *testing.T, test func(f *fixture)) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		f := &fixture{T: t, content: wire.Sealed{Key: "kms://example.org/keys/" + spaceID, Data: []byte("ciphertext")}}
		db, preserver := storetest.Open(t, e.Fresh(t), spaces.Domain, retention.Domain, settings.Domain, compliance.Domain, Domain), retention.Preserver{Removers: []retention.Remover{Remove}}
		f.spaces = spaces.New(spaces.Config{Database: db, Observers: []func(*store.Tx, spaces.Change) error{preserver.Observe}})
		f.Service = &Service{Database: db, Rules: f.spaces.Rules, Publishers: []spaces.Publisher{f}, IsEnabled: func(string) bool { return true }}
		members := []wire.Member{{Account: bob, Role: wire.Participant}, {Account: carol, Role: wire.Participant}}
		f.epoch = must.Get(f.spaces.Spaces.Create(t.Context(), alice, wire.NewSpace{ID: spaceID, Kind: wire.Group, Members: members}))(t).Epoch
		card := must.Get(f.spaces.Messages.Send(t.Context(), alice, spaceID, wire.NewMessage{ID: "card", Epoch: f.epoch, Content: f.content}))(t)
		f.board = Board{spaceID, card.Sequence}
		test(f)
	})
}

func (f *fixture) Publish(recipients []string, e wire.Event) {
	f.recipients, f.relayed = recipients, e.Whiteboard.Entries
}

func newRequester(account string) (who Requester) {
	who.Account, who.Client = account, files.ClientBrowser
	return who
}

func (f *fixture) updateDatabase(change func(*store.Tx) error) {
	f.Helper()
	must.Succeed(f, f.Database.Update(f.Context(), change))
}

func (f *fixture) writeEntry(account, id, element string, replaces ...string) error {
	entry := wire.WhiteboardEntry{ID: id, Element: element, Replaces: replaces, Content: f.content}
	return f.Write(f.Context(), newRequester(account), f.board, wire.WhiteboardWrite{Epoch: f.epoch, Entries: []wire.WhiteboardEntry{entry}})
}

// expectEntries compares the IDs of the current entries, and of all that are stored.
func (f *fixture) expectEntries(current, retained string) {
	f.Helper()
	for withReplaced, want := range map[bool]string{false: current, true: retained} {
		var got string
		must.Succeed(f, f.Database.View(f.Context(), func(tx *store.Tx) error {
			page, err := readPage(tx, Cursor{Board: f.board}, withReplaced)
			for _, e := range page.Entries {
				got += e.ID
			}
			return err
		}))
		if got != want {
			f.Errorf("entries (with replaced: %v) = %q, want %q", withReplaced, got, want)
		}
	}
}

func (f *fixture) expectCode(err error, code string) {
	f.Helper()
	if problem, ok := errors.AsType[*wire.Problem](err); !ok || problem.Code != code {
		f.Errorf("got %v, want %s", err, code)
	}
}

func TestWhiteboardFollowsMembership(t *testing.T) {
	runOnEngines(t, func(f *fixture) {
		must.Get(f.Read(f.Context(), newRequester(bob), f.board, 0))(f)
		if must.Succeed(f, f.writeEntry(alice, "a", "1")); !slices.Equal(f.recipients, []string{bob}) {
			f.Errorf("recipients = %v, want the only viewer", f.recipients)
		}
		must.Succeed(f, f.spaces.Members.Change(f.Context(), alice, spaceID, wire.MemberChange{Remove: []string{bob}}))
		_, err := f.Read(f.Context(), newRequester(bob), f.board, 0)
		f.expectCode(err, wire.CodeNotFound)
		f.expectCode(f.writeEntry(alice, "b", "2"), wire.CodeStaleEpoch)
		f.epoch++
		f.expectCode(f.writeEntry(bob, "b", "2"), wire.CodeNotFound)
		if must.Succeed(f, f.writeEntry(alice, "b", "2")); len(f.recipients) > 0 {
			f.Errorf("recipients after the removal = %v", f.recipients)
		}
		f.IsEnabled = func(string) bool { return false }
		f.expectCode(f.writeEntry(alice, "c", "3"), wire.CodeFeatureDisabled)
	})
}

// FI5.
func TestWhiteboardIsHeldErasedAndDeletedLikeMessages(t *testing.T) {
	runOnEngines(t, func(f *fixture) {
		must.Succeed(f, errors.Join(f.writeEntry(alice, "a", "1"), f.writeEntry(bob, "b", "1", "a"), f.writeEntry(bob, "c", "2", "b"), f.writeEntry(bob, "c", "2")))
		f.expectEntries("bc", "bc")
		holds := retention.Holds{Database: f.Database}
		must.Get(holds.Place(f.Context(), alice, "case", wire.HoldScope{Spaces: []string{spaceID}}))(f)
		must.Succeed(f, f.writeEntry(alice, "d", "2", "c"))
		must.Succeed(f, f.Database.Update(f.Context(), func(tx *store.Tx) error { return Forget(tx, bob) }))
		f.expectEntries("b", "bcd") // Alice's element stays, although Bob changed it last
		must.Get(holds.Release(f.Context(), alice, "case"))(f)
		must.Succeed(f, f.Database.Update(f.Context(), func(tx *store.Tx) error { return Expire(tx, time.Now()) }))
		f.expectEntries("b", "b")
		must.Get(f.spaces.Messages.Delete(f.Context(), alice, spaceID, f.board.Sequence))(f)
		f.expectEntries("", "")
		f.expectCode(f.writeEntry(alice, "e", "3"), wire.CodeNotFound)
	})
}

func TestFullWhiteboardAcceptsDeletionsAndExpires(t *testing.T) {
	runOnEngines(t, func(f *fixture) {
		f.content.Data = make([]byte, wire.MaxMessageBytes-entryOverhead)
		full := wire.WhiteboardWrite{Epoch: f.epoch}
		for i := range maxBoardBytes / wire.MaxMessageBytes {
			full.Entries = append(full.Entries, wire.WhiteboardEntry{ID: "a", Element: strconv.Itoa(i), Content: f.content})
		}
		must.Succeed(f, f.Write(f.Context(), newRequester(alice), f.board, full))
		f.content.Data = []byte("small")
		f.expectCode(f.writeEntry(bob, "b", "new"), wire.CodeTooLarge)
		must.Succeed(f, errors.Join(f.writeEntry(bob, "c", "0", "a"), f.writeEntry(bob, "b", "new")))
		count := 0
		for page := (wire.WhiteboardPage{More: true}); page.More; count += len(page.Entries) {
			page = must.Get(f.Read(f.Context(), newRequester(bob), f.board, page.Position))(f)
		}
		if count != len(full.Entries)+1 {
			f.Errorf("the pages have %d entries", count)
		}
		must.Succeed(f, f.spaces.Spaces.Maintain(f.Context(), spaceID, func(e spaces.Editor) error { return e.Expire(f.board.Sequence) }))
		f.expectEntries("", "")
	})
}

func TestCardDeletedByAnOlderNodeLosesItsWhiteboard(t *testing.T) {
	runOnEngines(t, func(f *fixture) {
		expire, holds := func(tx *store.Tx) error { return Expire(tx, time.Now()) }, retention.Holds{Database: f.Database}
		must.Succeed(f, f.writeEntry(alice, "a", "1"))
		must.Get(holds.Place(f.Context(), alice, "case", wire.HoldScope{Spaces: []string{spaceID}}))(f)
		must.Get(spaces.New(spaces.Config{Database: f.Database}).Messages.Delete(f.Context(), alice, spaceID, f.board.Sequence))(f)
		f.updateDatabase(expire)
		f.expectEntries("a", "a")
		must.Get(holds.Release(f.Context(), alice, "case"))(f)
		f.updateDatabase(expire)
		f.expectEntries("", "")
	})
}

func TestImagesFollowTheFilePolicy(t *testing.T) {
	runOnEngines(t, func(f *fixture) {
		f.content.Data = make([]byte, maxDeletionBytes+1)
		if must.Succeed(f, f.writeEntry(alice, "a", "image.0")); len(f.relayed) > 0 {
			f.Error("an event has the data of an image")
		}
		f.updateDatabase(func(tx *store.Tx) error {
			rule, before := files.Rule{Allow: true, Clients: []string{files.ClientMobile}}, must.Get(AllowsAllFiles(tx, "example.org"))(f)
			err := errors.Join(files.Uploads.Write(tx, "example.org", rule), files.Downloads.Write(tx, "example.org", rule))
			if after := must.Get(AllowsAllFiles(tx, "example.org"))(f); !before || after {
				f.Errorf("meetings have images without rules: %v, with rules: %v", before, after)
			}
			return err
		})
		f.expectCode(f.writeEntry(alice, "b", "image.1"), wire.CodeFilePolicy)
		must.Succeed(f, f.writeEntry(alice, "c", "stroke"))
		for client, want := range map[string]int{files.ClientBrowser: 1, files.ClientMobile: 2} {
			who := newRequester(bob)
			who.Client = client
			if page := must.Get(f.Read(f.Context(), who, f.board, 0))(f); len(page.Entries) != want || page.NoDownloads != (want == 1) {
				f.Errorf("%s: %d entries, %+v", client, len(page.Entries), page.WhiteboardRestrictions)
			}
		}
		f.content.Data = []byte("deleted")
		must.Succeed(f, f.writeEntry(alice, "d", "image.0", "a"))

		r := httptest.NewRequest("GET", "/?after=1&noUploads=false", nil)
		if must.Succeed(f, ImposeFilePolicy(f.Database, newRequester(bob).Caller, r)); r.URL.RawQuery != "after=1&noDownloads=true&noUploads=true" {
			f.Errorf("forwarded query = %s", r.URL.RawQuery)
		}
	})
}
