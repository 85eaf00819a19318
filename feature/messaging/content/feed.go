package content

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	concurrentSpaces = 4
	// roundInterval lets the changes of a busy space accumulate into one batch.
	roundInterval = 200 * time.Millisecond
	// The feed scans for pending spaces because hints can be lost, and to retry after a failure.
	scanInterval     = 30 * time.Second
	fastScanInterval = 2 * time.Second // in a cluster, and after a failure
)

// feedReader delivers the changes of spaces to one service.
type feedReader struct {
	name    string // of the lease
	cursor  string
	env     Env
	read    contentlink.Procedure[contentlink.Cursor, contentlink.Batch]
	consume func(context.Context, contentlink.Batch) error
	wake    chan struct{}

	failingSince atomic.Pointer[time.Time] // nil if consume last succeeded

	mu          sync.Mutex
	pending     map[string]struct{}
	nextScan    time.Time
	lastFailure time.Time // that was logged
}

func newFeedReader(name string, env Env, consume func(context.Context, contentlink.Batch) error) *feedReader {
	return &feedReader{name: name, cursor: name, env: env, read: contentlink.ReadChanges, consume: consume, wake: make(chan struct{}, 1), pending: map[string]struct{}{}}
}

// update changes the state and wakes deliverRounds.
func (f *feedReader) update(change func()) {
	f.mu.Lock()
	change()
	f.mu.Unlock()
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

func (f *feedReader) markPending(space string) { f.update(func() { f.pending[space] = struct{}{} }) }

func (f *feedReader) scanWithin(d time.Duration) {
	f.update(func() {
		if due := time.Now().Add(d); due.Before(f.nextScan) {
			f.nextScan = due
		}
	})
}

func (f *feedReader) followHints(ctx context.Context) error {
	for retry := (run.Backoff{Shortest: 50 * time.Millisecond, Longest: time.Second, Steady: 5 * time.Second}); ; {
		start := time.Now()
		_ = contentlink.WatchHints(ctx, f.env.Core, func() { f.scanWithin(0) }, f.markPending) // the link logs its loss
		if !retry.Wait(ctx, time.Since(start)) {
			return nil
		}
	}
}

// deliverRounds gives each pending space one batch per round, so that a long history delays no
// other space.
func (f *feedReader) deliverRounds(ctx context.Context) error {
	for {
		paced := time.After(roundInterval)
		f.mu.Lock()
		scan := !time.Now().Before(f.nextScan)
		if scan {
			f.nextScan = time.Now().Add(scanInterval)
		}
		f.mu.Unlock()
		if scan {
			f.reportFailure(ctx, "", f.scanPending(ctx))
		}
		f.mu.Lock()
		round, nextScan := slices.Collect(maps.Keys(f.pending)), f.nextScan
		clear(f.pending)
		f.mu.Unlock()
		var workers errgroup.Group
		workers.SetLimit(concurrentSpaces)
		for _, space := range round {
			workers.Go(func() error {
				f.reportFailure(ctx, space, f.deliverBatch(ctx, space))
				return nil
			})
		}
		_ = workers.Wait() // failures have been reported
		if len(round) > 0 {
			<-paced
		}
		select {
		case <-f.wake:
		case <-time.After(time.Until(nextScan)):
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return nil
		}
	}
}

func (f *feedReader) scanPending(ctx context.Context) error {
	for cursor := (contentlink.Cursor{Service: f.cursor}); ; {
		page, err := contentlink.ListPending.Call(ctx, f.env.Core, cursor)
		if err != nil {
			return err
		}
		if page.Clustered {
			f.scanWithin(fastScanInterval)
		}
		for _, cursor.Space = range page.Spaces {
			f.markPending(cursor.Space)
		}
		if !page.More || len(page.Spaces) == 0 {
			return nil
		}
	}
}

func (f *feedReader) deliverBatch(ctx context.Context, space string) error {
	cursor := contentlink.Cursor{Service: f.cursor, Space: space}
	batch, err := f.read.Call(ctx, f.env.Core, cursor)
	if contentlink.HasCode(err, wire.CodeNotFound) {
		return nil
	}
	if err != nil || batch.Version == 0 {
		return err
	}
	if batch.Domain == f.env.Domain { // a service gets no keys of other organizations
		if err := f.consume(ctx, batch); err != nil {
			f.failingSince.CompareAndSwap(nil, new(time.Now()))
			return err
		}
		f.failingSince.Store(nil)
	}
	cursor.Version = batch.Version
	if _, err := contentlink.Advance.Call(ctx, f.env.Core, cursor); err != nil {
		return err
	}
	if batch.More {
		f.markPending(space)
	}
	return nil
}

func (f *feedReader) reportFailure(ctx context.Context, space string, err error) {
	if err == nil || ctx.Err() != nil {
		return
	}
	f.scanWithin(fastScanInterval)
	f.mu.Lock()
	defer f.mu.Unlock()
	if time.Since(f.lastFailure) > time.Minute && !errors.Is(err, errNoConsent) {
		f.lastFailure = time.Now()
		f.env.Log.Warn("changes not processed; retrying", "space", space, "err", err)
	}
}
