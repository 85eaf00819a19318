package compliance

import (
	"crypto/rand"
	"errors"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

const domain, alice, space = "example.org", "u_alice@example.org", "00000000-0000-4000-8000-000000000001"

var (
	sealed    = wire.Sealed{Key: "kms://example.org/keys/00000000-0000-4000-8000-00000000000f", Data: []byte("ciphertext")}
	provider  = Subscription{Domain: domain, Service: wire.DLPService, Name: "acme", SkipHistory: true}
	setCursor = Domain.Query(`UPDATE msg_cursor SET version = ?`)
	setSender = Domain.Query(`UPDATE msg_message SET sender = ? WHERE sequence > ? AND sequence < ?`)
)

// fixture is a held space of an organization with one DLP provider.
type fixture struct {
	*testing.T
	db      *store.Store
	service *spaces.Service
	journal *Journal
	epoch   int64
}

func runOnEachEngine(t *testing.T, test func(fixture)) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		f := fixture{T: t, db: e.Open(t, spaces.Domain, contentlink.Domain, retention.Domain, Domain)}
		f.check(nil, f.db.Check(t.Context()))
		f.journal = NewJournal(f.db, slog.New(slog.DiscardHandler))
		f.service = spaces.New(spaces.Config{Database: f.db, Observers: []func(*store.Tx, spaces.Change) error{new(retention.Preserver).Observe, f.journal.Observe}})
		state, err := f.service.Spaces.Create(t.Context(), alice, wire.NewSpace{ID: space, Kind: wire.Group})
		f.check(nil, err)
		f.epoch = state.Epoch
		f.check(retention.Holds{Database: f.db}.Place(t.Context(), alice, "case", wire.HoldScope{Spaces: []string{space}}))
		f.update(func(tx *store.Tx) error { return subscribe(tx, provider) })
		test(f)
	})
}

func (f fixture) check(_ any, err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f fixture) update(change func(*store.Tx) error) {
	f.Helper()
	f.check(nil, f.db.Update(f.Context(), change))
}

// send sends a message and edits it, and returns each of its states.
func (f fixture) send(edits int64) (states []wire.Message) {
	f.Helper()
	m, err := f.service.Messages.Send(f.Context(), alice, space, wire.NewMessage{ID: rand.Text(), Epoch: f.epoch, Content: sealed})
	for ; err == nil; m, err = f.service.Messages.Edit(f.Context(), alice, space, m.Sequence, wire.Edit{Epoch: f.epoch, Revision: m.Revision + 1, Content: sealed}) {
		if states = append(states, m); m.Revision == edits {
			return states
		}
	}
	f.Fatal(err)
	return nil
}

func (f fixture) moveCursor(version int64) {
	f.update(func(tx *store.Tx) error { _, err := tx.Exec(setCursor, version); return err })
}

func (f fixture) expectKept(now time.Time, want int64) {
	f.Helper()
	if got, err := f.journal.Prune(f.Context(), now); got != want || err != nil {
		f.Errorf("%d superseded states, want %d; %v", got, want, err)
	}
}

// The messages of other senders take no pages, and a page full of preserved states hides no match.
func TestScanBySender(t *testing.T) {
	const bob = "u_bob@example.org"
	runOnEachEngine(t, func(f fixture) {
		want := slices.Concat(f.send(1), f.send(pageSize+20), f.send(2))
		lastEdited := want[len(want)-1].Sequence
		for range 3 * pageSize {
			f.send(0)
		}
		want = append(want, f.send(0)...)
		f.update(func(tx *store.Tx) error {
			_, err := tx.Exec(setSender, bob, lastEdited, want[len(want)-1].Sequence)
			return err
		})

		var scanned []wire.Message
		pages := 0
		for request := (ScanRequest{Domain: domain, Senders: []string{"u_carol@example.org", alice}}); ; pages++ {
			page, err := contentlink.View(f.db, scan)(f.Context(), request)
			if f.check(nil, err); page.Done {
				break
			}
			for _, s := range page.States {
				scanned = append(scanned, s.Message)
			}
			request.After = page.Next
		}
		if !slices.EqualFunc(scanned, want, func(a, b wire.Message) bool { return a.Version == b.Version }) || pages != 2 {
			f.Errorf("%d pages have %+v, want 2 with %+v", pages, scanned, want)
		}
	})
}

// Both readers return every state once and in order, wherever a page ends.
func TestPagesLoseNoState(t *testing.T) {
	runOnEachEngine(t, func(f fixture) {
		want := slices.Concat(f.send(0), f.send(pageSize+20))
		for range pageSize + 5 {
			want = append(want, f.send(0)...)
		}
		want = append(want, f.send(2)...)
		var scanned, fed []wire.Message
		for request := (ScanRequest{Domain: domain, Members: []string{alice}, From: want[0].Created}); ; {
			page, err := contentlink.View(f.db, scan)(f.Context(), request)
			if f.check(nil, err); page.Done {
				break
			}
			for _, s := range page.States {
				scanned = append(scanned, s.Message)
			}
			request.After = page.Next
		}
		for more := true; more; {
			batch, err := contentlink.View(f.db, readChanges)(f.Context(), contentlink.Cursor{Service: provider.CursorName(), Space: space})
			f.check(nil, err)
			fed, more = append(fed, batch.Messages.Messages...), batch.More
			f.moveCursor(batch.Version)
		}
		for name, got := range map[string][]wire.Message{"scan": scanned, "feed": fed} {
			if !slices.EqualFunc(got, want, func(a, b wire.Message) bool { return a.Version == b.Version }) {
				f.Errorf("the %s returns other states: %d, want %d", name, len(got), len(want))
			}
		}
	})
}

func TestSupersededStatesAreRemoved(t *testing.T) {
	runOnEachEngine(t, func(f fixture) {
		states := f.send(3)
		f.expectKept(time.Now(), 3)
		if backlog, err := f.journal.MeasureBacklog(f.Context()); backlog != (Backlog{DLP: 4}) || err != nil {
			f.Errorf("backlog %+v, %v", backlog, err)
		}
		f.moveCursor(states[0].Version)
		f.expectKept(time.Now(), 2)
		f.check(nil, f.service.Spaces.Maintain(f.Context(), space, func(e spaces.Editor) error { return e.Expire(states[0].Sequence) }))
		f.expectKept(time.Now(), 0)
		f.send(1)
		f.update(func(tx *store.Tx) error { return f.journal.Erase(tx, alice) })
		f.expectKept(time.Now(), 0)
		f.send(1)
		f.expectKept(time.Now().Add(MaxLag+time.Hour), 0)
		f.send(1)
		f.update(func(tx *store.Tx) error { return unsubscribe(tx, provider) })
		f.expectKept(time.Now(), 0)
	})
}

func TestVerdictIsAppliedOnce(t *testing.T) {
	runOnEachEngine(t, func(f fixture) {
		var announced int
		outage := errors.New("outage")
		alerts := &Alerts{Database: f.db, Spaces: f.service.Spaces, Announce: func(wire.Alert) error { announced++; return outage }}
		verdict := wire.Alert{Space: space, Sequence: f.send(1)[0].Sequence, Sender: alice, Provider: provider.Name, Action: wire.ActionDelete}
		if alerts.apply(f.Context(), verdict) == nil {
			f.Error("an alert that was not announced is acknowledged")
		}
		outage = nil
		for _, verdict.Revision = range []int64{0, 0, 1, 1} {
			f.check(nil, alerts.apply(f.Context(), verdict))
			if m, err := f.service.Messages.Get(f.Context(), alice, space, verdict.Sequence); err != nil || (m.Content == nil) != (verdict.Revision == 1) {
				f.Errorf("after the verdict on revision %d: %+v, %v", verdict.Revision, m, err)
			}
		}
		if page, err := alerts.List(f.Context(), domain, "", 10); len(page.Alerts) != 2 || announced != 3 || err != nil {
			f.Errorf("%+v after %d announcements, %v", page, announced, err)
		}
		if verdict.Provider = "unknown"; !contentlink.HasCode(alerts.apply(f.Context(), verdict), wire.CodeForbidden) {
			f.Error("the verdict of an unknown provider is accepted")
		}
	})
}

func TestBacklogIgnoresSkippedVersions(t *testing.T) {
	runOnEachEngine(t, func(f fixture) {
		expect := func(want int) {
			f.Helper()
			if backlog, err := f.journal.MeasureBacklog(f.Context()); backlog.DLP != want || err != nil {
				f.Errorf("backlog %+v, want %d; %v", backlog, want, err)
			}
		}
		before := f.send(1)[1]
		f.update(spaces.SkipLostChanges)
		expect(2)
		state, err := f.service.Spaces.Get(f.Context(), alice, space)
		f.check(nil, err)
		f.epoch = state.Epoch
		after := f.send(0)[0]
		f.update(spaces.SkipLostChanges)
		expect(3)
		lost := before.Version + 5
		for cursor, want := range map[int64]int{before.Version: 1, lost: 1, after.Version - 1: 1, after.Version: 0} {
			f.moveCursor(cursor)
			expect(want)
		}
	})
}
