package content

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// busyAppliance always has a change to deliver.
type busyAppliance struct{ contentlink.Router }

func newBusyAppliance() *busyAppliance {
	a := new(busyAppliance)
	contentlink.ListPending.Handle(&a.Router, func(context.Context, contentlink.Cursor) (contentlink.Pending, error) {
		return contentlink.Pending{Spaces: []string{"space"}, Clustered: true}, nil
	})
	contentlink.ReadChanges.Handle(&a.Router, func(context.Context, contentlink.Cursor) (contentlink.Batch, error) {
		return contentlink.Batch{Messages: wire.Messages{Version: 1}}, nil
	})
	return a
}

func (a *busyAppliance) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	a.ServeHTTP(w, r)
	return w.Result(), nil
}

type follower struct {
	*run.Group
	batches              atomic.Int64
	failing, maintaining atomic.Bool
}

func startFollower(t *testing.T, a *busyAppliance) *follower {
	f := &follower{Group: run.NewGroup(t.Context())}
	feed := newFeedReader("search", Env{Core: a, Log: slog.New(slog.DiscardHandler)}, func(context.Context, contentlink.Batch) error {
		if f.batches.Add(1); f.failing.Load() {
			return errors.New("unreachable")
		}
		return nil
	})
	f.Go("feed", func(ctx context.Context) error {
		return feed.followWithLease(ctx, func(ctx context.Context) error {
			f.maintaining.Store(true)
			<-ctx.Done()
			f.maintaining.Store(false)
			return nil
		})
	})
	t.Cleanup(func() { must.Succeed(t, f.Stop()) })
	<-time.After(time.Second)
	return f
}

func (f *follower) expectActive(t *testing.T, want bool) {
	t.Helper()
	f.batches.Store(0)
	<-time.After(2 * contentlink.LeaseInterval)
	if (f.batches.Load() > 0) != want || f.maintaining.Load() != want {
		t.Errorf("%d batches, maintaining: %t; want active: %t", f.batches.Load(), f.maintaining.Load(), want)
	}
}

func TestOneProcessFollowsAFeed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := storetest.Open(t, storetest.SQLite.Fresh(t), sharedstate.Domain)
		hub := contentlink.NewHub(contentlink.Config{Database: db, Peers: func() []http.RoundTripper { return nil }, Log: slog.New(slog.DiscardHandler)})
		a := newBusyAppliance()
		a.Handle("POST /content/"+string(contentlink.ClaimFeed), &hub.Core)
		first, second := startFollower(t, a), startFollower(t, a)
		<-time.After(time.Minute)
		first.expectActive(t, true)
		second.expectActive(t, false)

		first.failing.Store(true)
		<-time.After(2 * yieldAfter)
		first.expectActive(t, false)
		second.expectActive(t, true)

		must.Succeed(t, second.Stop())
		first.expectActive(t, true)
	})
}
