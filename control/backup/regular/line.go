package regular

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/lineage"
)

// overlapIntervals is the number of intervals without a backup after which another line counts as stopped.
const overlapIntervals = 3

func (k *Keeper) loadLine(ctx context.Context) (err error) {
	if k.cfg.GetLine != nil {
		k.line, err = k.cfg.GetLine(ctx)
	}
	return err
}

// detectOverlap looks for recent backups of another installation, or of another copy of this one. If the
// destination cannot be listed, the last result stands.
func (k *Keeper) detectOverlap(ctx context.Context, now time.Time) {
	if !k.cfg.DetectOverlap {
		return
	}
	incremental, full, err := k.listBackups(ctx)
	if err != nil {
		return
	}
	recent := slices.DeleteFunc(slices.Concat(incremental, full), func(n backup.Name) bool {
		return now.Sub(n.Made).Abs() >= overlapIntervals*k.cfg.Every
	})
	slices.SortFunc(recent, func(a, b backup.Name) int { return b.Made.Compare(a.Made) })
	found := k.describeOverlap(lineage.NewIndex(k.cfg.Place).ListSpans(ctx, recent), now)
	if found != "" && k.status.Overlap == "" {
		k.log.Error("another machine backs up to the same destination", "detail", found)
	}
	k.status.Overlap = found
}

// describeOverlap passes over a line or an installation that had stopped when this one began to write.
func (k *Keeper) describeOverlap(spans []lineage.Span, now time.Time) string {
	first := now
	if i := slices.IndexFunc(spans, func(s lineage.Span) bool { return s.Installation == k.installation && s.ID == k.line.ID }); i >= 0 {
		first = spans[i].Times[len(spans[i].Times)-1]
	}
	for _, s := range spans {
		switch last := s.Times[0]; {
		case s.Installation == k.installation && s.ID != k.line.ID && last.After(k.line.Began):
			return fmt.Sprintf("this machine writes the line %q, and another copy of this installation wrote the line %q at %s",
				lineage.FormatID(k.line.ID), lineage.FormatID(s.ID), last.Format(time.RFC3339))
		case s.Installation != k.installation && s.Installation != "" && last.After(first):
			return fmt.Sprintf("%v at %s", destination.ErrShared, last.Format(time.RFC3339))
		}
	}
	return ""
}

// isConcurrent reports whether another line has made a backup since this one began.
func (k *Keeper) isConcurrent(origin lineage.Header, n backup.Name) bool {
	return origin.ID != k.line.ID && n.Made.After(k.line.Began)
}
