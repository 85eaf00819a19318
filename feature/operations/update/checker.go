package update

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/format/release"
	"github.com/sotto-edge/sotto/internal/version"
)

const (
	checkInterval = time.Hour
	retryInterval = 10 * time.Minute
)

// checker fetches the feed, and keeps the last result.
type checker struct {
	source   release.Source
	database Database
	running  string // version
	log      *slog.Logger

	checking sync.Mutex
	last     atomic.Pointer[check]
	failures atomic.Int64
}

type check struct {
	at       time.Time
	feed     release.Feed // the last valid one
	newest   time.Time    // the latest publication that was known
	err      error
	failures int // in a row

	succeededAt time.Time
}

func (c *checker) getLast() check {
	if last := c.last.Load(); last != nil {
		return *last
	}
	return check{}
}

// findAvailable returns the feed's version if it is newer than the running one.
func (c *checker) findAvailable() string {
	if offered := c.getLast().feed.Version; version.Compare(offered, c.running) > 0 {
		return offered
	}
	return ""
}

// isDue is also true once another node has seen a newer feed.
func (c *checker) isDue(r rollout) bool {
	last := c.getLast()
	age := time.Since(last.at)
	return age >= checkInterval || last.err != nil && age >= retryInterval || r.Published[c.source.URL].After(last.newest)
}

// checkFeed fetches the feed now. It returns only errors of the database and the context.
func (c *checker) checkFeed(ctx context.Context) (check, error) {
	c.checking.Lock()
	defer c.checking.Unlock()
	r, err := readRollout(ctx, c.database)
	if err != nil {
		return check{}, err
	}
	last, url := c.getLast(), c.source.URL
	next := check{at: time.Now(), succeededAt: time.Now(), newest: r.Published[url]}
	switch next.feed, next.err = c.source.Fetch(ctx, next.newest); {
	case ctx.Err() != nil:
		return check{}, ctx.Err()
	case next.err != nil:
		next.feed, next.failures, next.succeededAt = last.feed, last.failures+1, last.succeededAt
		c.failures.Add(1)
		c.log.Warn("cannot check for a new version", "err", next.err)
	case next.feed.Published.After(next.newest):
		next.newest = next.feed.Published
		err = changeRollout(ctx, c.database, func(r *rollout) {
			if next.newest.After(r.Published[url]) {
				r.Published[url] = next.newest
			}
		})
	}
	c.last.Store(&next)
	if next.feed.Version != last.feed.Version && c.findAvailable() != "" {
		c.log.Info("a new version is available", "version", next.feed.Version, "running", c.running)
	}
	return next, err
}
