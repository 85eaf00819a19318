package spaces_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

type viewCounter struct {
	*store.Store
	views int
}

func (c *viewCounter) Poll(ctx context.Context, f func(*store.Tx) error) error {
	c.views++
	return c.Store.Poll(ctx, f)
}

func TestSpacesShareTheirPoll(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		ctx, db := t.Context(), &viewCounter{Store: e.Open(t, spaces.Domain)}
		service, poll := spaces.New(spaces.Config{Database: db.Store}), spaces.NewEpochPoll(db)
		space := must.Get(service.Spaces.Create(ctx, alice, wire.NewSpace{ID: group, Kind: wire.Group}))(t)
		began := time.Now()
		for i := range 250 {
			if poll.HasEpoch(ctx, fmt.Sprint("unknown", i), 0) {
				t.Fatal("an unknown space has an epoch")
			}
		}
		if elapsed := time.Since(began); db.views > 1+int(4*elapsed.Seconds()) {
			t.Errorf("%d reads in %v", db.views, elapsed)
		}
		must.WaitFor(t, "the epoch", func() bool { return poll.HasEpoch(ctx, group, space.Epoch) })
		must.Succeed(t, spaces.Administration{Spaces: service.Spaces}.SetArchived(ctx, group, true))
		must.WaitFor(t, "the next epoch", func() bool { return poll.HasEpoch(ctx, group, space.Epoch+1) })
		must.Succeed(t, db.Close())
		must.WaitFor(t, "the outage", func() bool { return !poll.HasEpoch(ctx, group, space.Epoch+1) })
	})
}
