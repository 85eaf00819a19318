package compliance

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

var insertTestMessage = Domain.Query(`INSERT INTO msg_message
	(space, sequence, version, id, kind, sender, thread, replies, revision, created, key_uri, content, accounts, reactions, deleted_by)
	VALUES (?, ?, ?, ?, ?, ?, 0, 0, 0, 1, '', ?, ?, '', '')`)

// countReadBytes returns how much a transaction reads from SQLite's files.
func countReadBytes(t *testing.T, db *store.Store, read func(*store.Tx) error) int {
	t.Helper()
	var before, after int
	readCounter := func(bytes *int) {
		must.Get(fmt.Sscanf(string(must.Get(os.ReadFile("/proc/thread-self/io"))(t)), "rchar: %d", bytes))(t)
	}
	must.Succeed(t, db.View(t.Context(), func(tx *store.Tx) error {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		readCounter(&before)
		defer readCounter(&after)
		return read(tx)
	}))
	return after - before
}

func TestPageDoesNotReadWholeSpace(t *testing.T) {
	const messages, messageBytes, bob = 30 * pageSize, 1500, "u_bob@example.org" // more than SQLite caches
	db := storetest.Open(t, filepath.Join(t.TempDir(), "core.db"), spaces.Domain, retention.Domain)
	must.Get(spaces.New(spaces.Config{Database: db}).Spaces.Create(t.Context(), alice, wire.NewSpace{ID: space, Kind: wire.Group}))(t)
	must.Succeed(t, db.Update(t.Context(), func(tx *store.Tx) (err error) {
		for i := 1; i <= messages && err == nil; i++ {
			kind, accounts := wire.Text, alice
			if i == messages/2 {
				kind, accounts = wire.Left, bob
			}
			_, err = tx.Exec(insertTestMessage, space, i, i, rand.Text(), kind, alice, make([]byte, messageBytes), accounts)
		}
		return err
	}))

	var page ScanPage
	var described StoredSpace
	for name, read := range map[string]func(*store.Tx) error{
		"the first page for a former member": func(tx *store.Tx) (err error) {
			page, err = scan(tx, ScanRequest{Domain: domain, Members: []string{bob}})
			return err
		},
		"the description of the space": func(tx *store.Tx) (err error) {
			described, err = describeSpace(tx, SpaceRequest{Space: space, FormerMembers: true})
			return err
		},
	} {
		if bytes := countReadBytes(t, db, read); bytes > messages*messageBytes/5 {
			t.Errorf("%s reads %d bytes of a history of %d", name, bytes, messages*messageBytes)
		}
	}
	if len(page.States) != pageSize || page.Next.Through != messages {
		t.Errorf("the page has %d states and continues at %+v", len(page.States), page.Next)
	}
	if former := described.Record.FormerMembers; !slices.Equal(former, []string{bob}) {
		t.Errorf("the former members are %q, want %s", former, bob)
	}
}
