package compliance

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

var listLagging = Domain.Query(`SELECT s.id, s.version, COALESCE(c.version, 0)` + fromLagging +
	`u.name = ? AND COALESCE(c.version, 0) < s.version ORDER BY s.id LIMIT 1000`)

// Lag describes the oldest change that a subscriber has not acknowledged.
type Lag struct {
	// Since is when the change was first seen; zero: there is none.
	Since time.Time
	// AdvancedAt is when the subscriber last advanced in the space of that change, or else Since.
	AdvancedAt time.Time
}

// LagMeter measures the Lag of one subscription. Changes have no time of their own, so it notes when it
// first sees each. The zero value is ready for one goroutine.
type LagMeter struct{ marks map[string]lagMark } // by space

type lagMark struct {
	Lag
	version, cursor int64
}

// MeasureLag reads the cursors of a subscription. Call it every few seconds with the same meter.
func (j *Journal) MeasureLag(ctx context.Context, meter *LagMeter, s Subscription, now time.Time) (oldest Lag, err error) {
	type position struct {
		space           string
		version, cursor int64
	}
	var lagging []position
	if err := j.db.Poll(ctx, func(tx *store.Tx) (err error) {
		lagging, err = store.All(tx, listLagging, []any{s.CursorName()}, func(row store.Row) (p position, err error) {
			err = row.Scan(&p.space, &p.version, &p.cursor)
			return p, err
		})
		return err
	}); err != nil {
		return oldest, err
	}
	marks := make(map[string]lagMark, len(lagging))
	for _, p := range lagging {
		mark, found := meter.marks[p.space]
		if !found || p.cursor >= mark.version {
			mark = lagMark{Lag{now, now}, p.version, p.cursor}
		} else if p.cursor > mark.cursor {
			mark.cursor, mark.AdvancedAt = p.cursor, now
		}
		marks[p.space] = mark
		if oldest.Since.IsZero() || mark.Since.Before(oldest.Since) {
			oldest = mark.Lag
		}
	}
	meter.marks = marks
	return oldest, nil
}
