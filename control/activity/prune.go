package activity

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	// dropOldest deletes in batches, so that other writers are not blocked.
	dropOldest   = Domain.Query(`DELETE FROM activity WHERE at < ? AND at <= (SELECT max(at) FROM (SELECT at FROM activity ORDER BY at LIMIT 1000) AS oldest)`)
	selectNewest = Domain.Query(`SELECT COALESCE(max(at), 0) FROM activity WHERE at < ?`)
)

// maxSilence is the longest gap between the last entry and a start that does not suggest a wrong
// clock. It protects a log whose database has no retention clock yet.
const maxSilence = 7 * 24 * time.Hour

// pruner deletes expired entries, and advances the retention clock of the database even if entries
// never expire.
type pruner struct {
	store     *store.Store
	keep      time.Duration
	startedAt time.Time
	clock     *store.RetentionClock
	limited   bool // the clock has been given the time of the last entry
}

func newPruner(cfg Config) *pruner {
	now := cfg.Now()
	return &pruner{store: cfg.Store, keep: cfg.Keep, startedAt: now, clock: cfg.Store.NewRetentionClock(now, cfg.Log)}
}

func (p *pruner) prune(ctx context.Context, now time.Time) error {
	if !p.limited {
		var newest int64
		if err := p.store.View(ctx, func(tx *store.Tx) error { return tx.One(selectNewest, []any{store.Micros(p.startedAt)}, &newest) }); err != nil {
			return err
		}
		if last := time.UnixMicro(newest); newest != 0 && p.startedAt.Sub(last) > maxSilence {
			p.clock.Limit(last)
		}
		p.limited = true
	}
	now, err := p.clock.Advance(ctx, now)
	for more := p.keep > 0; more && err == nil; {
		err = p.store.Update(ctx, func(tx *store.Tx) error {
			n, err := tx.Exec(dropOldest, store.Micros(now.Add(-p.keep)))
			more = n > 0
			return err
		})
	}
	return err
}
