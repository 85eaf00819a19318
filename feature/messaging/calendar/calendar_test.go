package calendar

import (
	"errors"
	"testing"

	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

var countCiphertexts = Domain.Query(`SELECT (SELECT count(content) FROM msg_agenda) + (SELECT count(content) FROM msg_calendar_connection) + (SELECT count(content) FROM msg_calendar_event)`)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestQueries(t *testing.T) { storetest.Check(t, spaces.Domain, Domain) }

func TestRetentionAndErasureDeleteCiphertexts(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		db := storetest.Open(t, e.Fresh(t), spaces.Domain, Domain)
		s, ctx, data := New(Config{Database: db}), t.Context(), []byte("ciphertext")
		for i, account := range []string{"a@x", "b@x"} {
			must.Succeed(t, s.executeQuery(ctx, upsertAgenda, account, "space", i, account, "key", data, 0),
				s.executeQuery(ctx, upsertConnection, account, "device", 0, "resource", "key", data),
				s.executeQuery(ctx, upsertReservation, account, "event", "room", "key", data, 0))
		}
		var afterExpiry, afterErasure int
		must.Succeed(t, db.Update(ctx, func(tx *store.Tx) error {
			return errors.Join(RemoveAgendas(tx, "space", 1, 2), tx.One(countCiphertexts, nil, &afterExpiry), Forget(tx, "a@x"), tx.One(countCiphertexts, nil, &afterErasure))
		}))
		if afterExpiry != 5 || afterErasure != 2 {
			t.Errorf("%d and %d ciphertexts remain, want 5 and 2", afterExpiry, afterErasure)
		}
	})
}
