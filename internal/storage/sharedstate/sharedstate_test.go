package sharedstate_test

import (
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestValues(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		db, now := storetest.Open(t, e.Fresh(t), sharedstate.Domain), time.Now()
		if err := db.Check(t.Context()); err != nil {
			t.Fatal(err)
		}
		expect := func(what string, want bool, f func(*store.Tx) (bool, error)) {
			t.Helper()
			var got bool
			if err := db.Update(t.Context(), func(tx *store.Tx) (err error) { got, err = f(tx); return err }); err != nil || got != want {
				t.Fatalf("%s: %v, %v; want %v", what, got, err, want)
			}
		}
		var value int
		add := func(tx *store.Tx) (bool, error) { return sharedstate.Add(tx, "a", 7, now.Add(time.Hour)) }
		expect("first Add", true, add)
		expect("second Add", false, add)
		expect("Get", true, func(tx *store.Tx) (bool, error) { return sharedstate.Get(tx, "a", now, &value) })
		if value != 7 {
			t.Errorf("value %d, want 7", value)
		}
		expect("Get after expiry", false, func(tx *store.Tx) (bool, error) { return sharedstate.Get(tx, "a", now.Add(time.Hour), &value) })

		agreed := make([]string, 4)
		var instances sync.WaitGroup
		for i := range agreed {
			instances.Go(func() {
				var err error
				if agreed[i], err = sharedstate.Agree(t.Context(), db, "b", strconv.Itoa(i)); err != nil {
					t.Error(err)
				}
			})
		}
		instances.Wait()
		for _, got := range agreed {
			if got == "" || got != agreed[0] {
				t.Fatalf("the instances disagree: %q", agreed)
			}
		}

		if err := sharedstate.Purge(t.Context(), db, now.Add(time.Hour)); err != nil {
			t.Fatal(err)
		}
		expect("Delete of a purged value", false, func(tx *store.Tx) (bool, error) { return sharedstate.Delete(tx, "a") })
		expect("Delete of a permanent value", true, func(tx *store.Tx) (bool, error) { return sharedstate.Delete(tx, "b") })
	})
}
