package compliance

import (
	"fmt"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	insertReaction      = Domain.Query(`INSERT INTO msg_reaction (space, sequence, sender, version, key_uri, content) VALUES (?, ?, ?, ?, ?, ?)`)
	setReactionsVersion = Domain.Query(`UPDATE msg_message SET reactions_version = ? WHERE sequence = ?`)
)

// sendWithReactions sends a message that has further reactions, and one more that is newer than its state.
func (f fixture) sendWithReactions(count, size int) {
	m := f.send(0)[0]
	f.update(func(tx *store.Tx) error {
		for i := range count + 1 {
			if _, err := tx.Exec(insertReaction, space, m.Sequence, fmt.Sprintf("u_%d@%s", i, domain), i+1, sealed.Key, make([]byte, size)); err != nil {
				return err
			}
		}
		_, err := tx.Exec(setReactionsVersion, count, m.Sequence)
		return err
	})
}

// A content process before 1.2.0 exports only the reactions that a state carries.
func TestExportedStatesCarryAllReactions(t *testing.T) {
	runOnEachEngine(t, func(f fixture) {
		const many = wire.MaxReactionChanges + 50 // which also fill a page
		f.sendWithReactions(many, wire.MaxReactionsBytes)
		f.sendWithReactions(3, 10)
		f.sendWithReactions(2, maxAttachedBytes/2)
		f.send(0)
		want := []string{fmt.Sprint(many, " 0"), "end", "3 0", "0 2", "end", "0 0", "end"}
		describe := func(page []wire.Message) (states []string) {
			for _, m := range page {
				if m.Kind == wire.Text {
					states = append(states, fmt.Sprint(len(m.Reactions), m.ReactionsVersion))
				}
			}
			return append(states, "end")
		}
		var scanned, archived []string
		for request := (ScanRequest{Domain: domain}); ; {
			page, err := contentlink.View(f.db, scan)(f.Context(), request)
			if f.check(nil, err); page.Done {
				break
			}
			var messages []wire.Message
			for _, s := range page.States {
				messages = append(messages, s.Message)
			}
			scanned, request.After = append(scanned, describe(messages)...), page.Next
		}
		archive := Subscription{Domain: domain, Service: wire.ArchiveService, Name: "vault"}
		f.update(func(tx *store.Tx) error { _, err := tx.Exec(skipHistory, archive.CursorName(), domain); return err })
		f.moveCursor(0)
		for more := true; more; {
			batch, err := contentlink.View(f.db, readChanges)(f.Context(), contentlink.Cursor{Service: archive.CursorName(), Space: space})
			f.check(nil, err)
			archived, more = append(archived, describe(batch.Messages.Messages)...), batch.More
			f.moveCursor(batch.Version)
		}
		if !slices.Equal(scanned, want) || !slices.Equal(archived, want) {
			f.Errorf("scanned %q and archived %q, want %q", scanned, archived, want)
		}
	})
}
