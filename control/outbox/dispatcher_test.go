package outbox

import (
	"context"
	"log/slog"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

func TestDispatcher(t *testing.T) {
	simulate(t, func(t *testing.T, db *store.Store, r *receiver) {
		d := NewDispatcher(DispatcherConfig{Store: db, Transport: r, Log: slog.New(slog.DiscardHandler), Resolve: func(_ context.Context, name string) (Endpoint, error) {
			if name == "deleted" {
				return Endpoint{}, ErrNoEndpoint
			}
			return Endpoint{URL: "https://hooks.example"}, nil
		}})
		enqueue := func(name string, kinds ...string) (status Status) {
			t.Helper()
			if err := db.Update(t.Context(), func(tx *store.Tx) (err error) {
				for _, kind := range kinds {
					if err := d.Enqueue(tx, name, "", kind, time.Now(), nil); err != nil {
						return err
					}
				}
				status, err = d.ReadStatus(tx, name)
				return err
			}); err != nil {
				t.Fatal(err)
			}
			return status
		}
		// Events of an earlier process are found without Wake.
		enqueue("hook", "a")
		if status := enqueue("deleted", slices.Repeat([]string{"x"}, MaxQueued+1)...); status.Queued != MaxQueued || d.Stats().GivenUp != 1 {
			t.Errorf("full queue: %+v, %+v", status, d.Stats())
		}
		r.respond(http.StatusInternalServerError, "")
		ctx, cancel := context.WithCancel(t.Context())
		defer synctest.Wait()
		defer cancel()
		go d.Run(ctx)
		time.Sleep(time.Minute)
		r.expect(t, "a", "a")
		if hook, deleted := enqueue("hook"), enqueue("deleted"); hook.Queued != 1 || hook.LastError != "status 500" || deleted.Queued != 0 {
			t.Errorf("after the failures: %+v, %+v", hook, deleted)
		}

		r.respond(http.StatusNoContent, "")
		enqueue("hook", "b")
		d.Wake()
		time.Sleep(10 * time.Minute)
		r.expect(t, "b", "a")

		r.respond(http.StatusGone, "")
		for _, kind := range []string{"c", "d"} {
			enqueue("hook", kind)
			d.Wake()
			time.Sleep(time.Minute)
		}
		r.expect(t, "c")
		if status := enqueue("hook"); !status.Disabled || status.Queued != 0 {
			t.Errorf("after 410: %+v", status)
		}
	})
}
