package regular

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/internal/control/lineage"
)

// overlapIntervals is the number of intervals without a backup after which another line counts as stopped.
const overlapIntervals = 3

func (k *Keeper) loadLine(ctx context.Context) (err error) {
	if k.cfg.Internal.GetLine != nil {
		k.line, err = k.cfg.Internal.GetLine(ctx)
	}
	return err
}

// detectOverlap looks for recent backups that another copy of this installation has made since this line
// began. If the destination cannot be listed, the last result stands.
func (k *Keeper) detectOverlap(ctx context.Context, now time.Time) {
	if !k.cfg.Internal.DetectOverlap {
		return
	}
	incremental, full, err := k.listBackups(ctx)
	if err != nil {
		return
	}
	recent := slices.DeleteFunc(slices.Concat(incremental, full), func(n backup.Name) bool {
		return now.Sub(n.Made).Abs() >= overlapIntervals*k.cfg.Every || n.String() == k.status.File
	})
	slices.SortFunc(recent, func(a, b backup.Name) int { return b.Made.Compare(a.Made) })
	var found string
	for _, s := range lineage.NewIndex(k.cfg.Place).ListSpans(ctx, recent) {
		if s.Installation == k.installation && s.ID != k.line.ID && s.Times[0].After(k.line.Began) {
			found = fmt.Sprintf("this machine writes the line %q, and another copy of this installation wrote the line %q at %s",
				lineage.FormatID(k.line.ID), lineage.FormatID(s.ID), s.Times[0].Format(time.RFC3339))
			break
		}
	}
	if found != "" && k.status.Overlap == "" {
		k.log.Error("another copy of this installation backs up to the same destination", "detail", found)
	}
	k.status.Overlap = found
}

// isConcurrent reports whether another line has made a backup since this one began.
func (k *Keeper) isConcurrent(origin lineage.Header, n backup.Name) bool {
	return origin.ID != k.line.ID && n.Made.After(k.line.Began)
}
