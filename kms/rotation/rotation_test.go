package rotation

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/decision"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

const (
	host = "example.org"
	day  = 24 * time.Hour
)

var (
	alice           = wire.Caller{User: "u_alice", Domain: host}
	countMasterKeys = seal.Domain.Query(`SELECT (SELECT count(*) FROM seal_root) + (SELECT count(*) FROM seal_kek)`)
	agePeriod       = keyring.Domain.Query(`UPDATE kr_rotation SET since = since - ?`)
	markPending     = keyring.Domain.Query(`UPDATE kr_rotation SET pending = TRUE`)
)

type node struct {
	Schedule
	t *testing.T
}

// openNode initializes the database if the seal key file does not exist.
func openNode(t *testing.T, database, sealKey string) node {
	s, barrier := storetest.Open(t, database, keyring.Domains()...), seal.New(time.Now)
	if _, err := os.Stat(sealKey); err != nil {
		keeper := must.Get(seal.NewFile(sealKey, t.TempDir()))(t)
		must.Succeed(t, errors.Join(barrier.Init(t.Context(), s, keeper), keeper.Close()))
	}
	must.Succeed(t, barrier.Unseal(t.Context(), s, must.Get(seal.OpenFile(sealKey, t.TempDir()))(t)))
	must.Get(s.NewRetentionClock(time.Now(), nil).Advance(t.Context(), time.Now()))(t)
	ring := must.Get(keyring.Open(keyring.Config{Host: host, Store: s, Barrier: barrier, Hurry: time.Minute}))(t)
	t.Cleanup(func() { must.Succeed(t, errors.Join(ring.Close(), barrier.Seal())) })
	return node{Schedule{decision.Ledger{Host: host, Keyring: ring, Store: s}, barrier, 30}, t}
}

func (n node) createKey() wire.Key {
	space := must.Get(n.Keyring.CreateResource(n.t.Context(), alice, wire.NewResource{Count: 1}))(n.t)
	return must.Get(n.Keyring.Key(n.t.Context(), alice, space.Current))(n.t)
}

func (n node) execute(query store.Query, args ...any) {
	must.Succeed(n.t, n.Store.Update(n.t.Context(), func(tx *store.Tx) error {
		_, err := tx.Exec(query, args...)
		return err
	}))
}

// expectVersion runs the schedule with a clock error, and checks that only the master keys of one
// version exist and that they open the key.
func (n node) expectVersion(clockError time.Duration, want int64, key wire.Key) {
	t, ctx := n.t, n.t.Context()
	t.Helper()
	must.Succeed(t, n.RotateIfDue(ctx, time.Now().Add(clockError)))
	var count int
	must.Succeed(t, n.Store.View(ctx, func(tx *store.Tx) error { return tx.One(countMasterKeys, nil, &count) }))
	if state := must.Get(n.Keyring.State(ctx))(t); state.Root.Version != want || state.KEK.Version != want || count != 3 {
		t.Fatalf("root %d, KEK %d, %d master keys; want version %d and 3 keys", state.Root.Version, state.KEK.Version, count, want)
	}
	if got := must.Get(n.Keyring.Key(ctx, alice, key.URI))(t); !bytes.Equal(got.Material.Expose(), key.Material.Expose()) {
		t.Fatal("the content key changed")
	}
}

// The master keys rotate once in each period, despite two nodes, wrong clocks and a crash (FI6).
func TestScheduledRotation(t *testing.T) {
	storetest.Each(t, func(t *testing.T, engine storetest.Engine) {
		database, sealKey := engine.Fresh(t), filepath.Join(t.TempDir(), "key")
		a, b := openNode(t, database, sealKey), openNode(t, database, sealKey)
		key := a.createKey()
		a.expectVersion(0, 1, key)
		a.execute(agePeriod, (29 * day).Microseconds())
		for _, clockError := range []time.Duration{0, 400 * day, -400 * day, 0} {
			b.expectVersion(clockError, 1, key)
		}
		a.execute(agePeriod, day.Microseconds())
		var running sync.WaitGroup
		var errs [2]error
		for i, n := range []node{a, b} {
			running.Go(func() { errs[i] = n.RotateIfDue(t.Context(), time.Now()) })
		}
		running.Wait()
		must.Succeed(t, errors.Join(errs[:]...))
		a.expectVersion(0, 2, key)

		must.Succeed(t, a.Store.Update(t.Context(), a.createKeys)) // and crashes before rewrapping
		a.execute(markPending)
		b.expectVersion(0, 3, key)

		a.execute(agePeriod, (-4000 * day).Microseconds()) // written under a clock that was ahead
		a.expectVersion(0, 3, key)
		a.execute(agePeriod, (30 * day).Microseconds())
		b.Days = 0
		b.expectVersion(0, 3, key)
		a.expectVersion(0, 4, key)
		for _, report := range must.Get(b.Keyring.Audit().VerifyAll(t.Context(), b.Store))(t) {
			if len(report.Problems) > 0 {
				t.Errorf("audit chain: %+v", report)
			}
		}
	})
}

func TestSealKeyOpensEarlierAndLaterCopies(t *testing.T) {
	dir, backup, sealKey := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "key")
	n := openNode(t, filepath.Join(dir, "kms.db"), sealKey)
	key := n.createKey()
	n.expectVersion(0, 1, key)
	must.Succeed(t, n.Keyring.Close())
	must.Succeed(t, os.CopyFS(backup, os.DirFS(dir)))
	n.execute(agePeriod, (30 * day).Microseconds())
	for range 2 { // rotates, then unseals the result
		openNode(t, filepath.Join(dir, "kms.db"), sealKey).expectVersion(0, 2, key)
	}
	openNode(t, filepath.Join(backup, "kms.db"), sealKey).expectVersion(0, 1, key)
}
