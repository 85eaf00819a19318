package metadata

import (
	"fmt"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/messaging/files"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

var (
	insertSpace = files.Domain.Query(`INSERT INTO msg_space (id, domain, moderated, title_sender, title_key, members, external, epoch, sequence, version, updated)
		VALUES (?, ?, FALSE, '', '', 2, FALSE, 0, 0, 0, 0)`)
	insertMessage = files.Domain.Query(`INSERT INTO msg_message (space, sequence, version, id, kind, sender, thread, replies, revision, created, key_uri, content, accounts, reactions, deleted_by)
		VALUES (?, ?, 0, ?, 'text', ?, 0, 0, 0, ?, 'key', ?, '', '', '')`)
	insertFile = files.Domain.Query(`INSERT INTO msg_file (id, space, sequence, owner, size, charge, received, state, updated) VALUES ('f1', 'b', 2, '', 500, 500, 1, 'sent', 0)`)
)

func TestEventsAndStorage(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		db, now := storetest.Open(t, e.Fresh(t), spaces.Domain, files.Domain), time.Now()
		must.Succeed(t, db.Update(t.Context(), func(tx *store.Tx) error {
			for space, domain := range map[string]string{"a": "own", "b": "own", "c": "other"} {
				must.Get(tx.Exec(insertSpace, space, domain))(t)
				for i, age := range []time.Duration{30_000 * time.Hour, 50 * time.Hour, time.Minute} {
					must.Get(tx.Exec(insertMessage, space, i+1, fmt.Sprint(i), fmt.Sprint("u_", i+1), store.Micros(now.Add(-age)), make([]byte, 10)))(t)
				}
			}
			_, err := tx.Exec(insertFile)
			return err
		}))
		reader := Reader{store.NewMonitor(db)}
		for q, want := range map[EventQuery]string{
			{}: "b3a3b2a2b1a1", {Search: "U_1"}: "b1a1", {Search: "f1"}: "b2", {Search: "%"}: "", {Event: "file.shared"}: "b2",
			{Since: now.Add(-50 * time.Hour), Until: now.Add(-time.Minute)}: "b2a2",
		} {
			got := ""
			for q.Limit = 3; ; {
				events := must.Get(reader.ListEvents(t.Context(), "own", q))(t).Events
				for _, e := range events {
					got, q.Before = got+fmt.Sprint(e.Space, e.Sequence), e.ID
				}
				if len(events) < q.Limit {
					break
				}
			}
			if got != want {
				t.Errorf("%+v: %s, want %s", q, got, want)
			}
		}
		if got := must.Get(reader.MeasureStorage(t.Context(), "own"))(t); got.Spaces != 2 || got.Volume != (Volume{6, 60, 1, 500}) || got.Largest[0].ID != "b" {
			t.Errorf("%+v", got)
		}
	})
}
