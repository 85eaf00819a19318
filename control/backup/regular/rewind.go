package regular

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/internal/control/lineage"
)

// checkRewind begins a line if the destination has backups of the present one that this machine has
// forgotten, as after its return from an image. Its next backup would otherwise supersede them.
func (k *Keeper) checkRewind(ctx context.Context, now time.Time) error {
	forgotten, checked := k.findForgotten(ctx, now)
	if !forgotten.IsZero() {
		from := k.getRemembered()
		line, err := k.cfg.Internal.BeginLine(ctx, k.line, from, now)
		if err != nil {
			return fmt.Errorf("the destination has later backups than this machine remembers; begin a new line: %w", err)
		}
		k.log.Error("this machine went back in time, or has a clone: the destination has later backups than it remembers",
			"remembered", from, "newest", forgotten, "their_line", lineage.FormatID(k.line.ID), "new_line", line.ID)
		k.line = line
	}
	if !checked.IsZero() { // before the upload, which may be stored although the attempt never ends
		k.status.Checked = checked
		k.tell("saving the backup status", k.status.write(k.cfg.Dir, k.cfg.Where))
	}
	return nil
}

// isRewound reports whether a backup would begin a line now.
func (k *Keeper) isRewound(ctx context.Context, now time.Time) bool {
	if k.cfg.Internal.BeginLine == nil || k.status.Checked.IsZero() || k.loadLine(ctx) != nil {
		return false
	}
	forgotten, _ := k.findForgotten(ctx, now)
	return !forgotten.IsZero()
}

// findForgotten returns the time of the line's newest backup if this machine does not remember it, and the
// next value of Status.Checked. Both are zero if the destination shows no backups, as when it is not mounted.
func (k *Keeper) findForgotten(ctx context.Context, now time.Time) (forgotten, checked time.Time) {
	if k.cfg.Internal.BeginLine == nil {
		return forgotten, checked
	}
	incremental, full, err := k.listBackups(ctx)
	if err != nil || len(incremental)+len(full) == 0 {
		return forgotten, checked
	}
	remembered, index := k.getRemembered(), lineage.NewIndex(k.cfg.Place)
	isOwn := func(n backup.Name) bool {
		origin, known := index.FindOrigin(ctx, n)
		return known && origin.Installation == k.installation && origin.ID == k.line.ID
	}
	checked = now
	for _, n := range slices.Concat(incremental, full) {
		switch ahead := n.Made.Sub(now); {
		case ahead > 0: // the clock was set back, and must not catch up with a backup that then looks forgotten
			if ahead <= day && isOwn(n) {
				checked = pickLater(checked, n.Made)
			}
		case !remembered.IsZero() && n.Made.After(pickLater(remembered, forgotten)) && isOwn(n):
			forgotten = n.Made
		}
	}
	if ctx.Err() != nil { // some headers were not read
		return time.Time{}, time.Time{}
	}
	return forgotten, checked
}

// getRemembered includes Status.Made, because a node with an earlier release reports no Status.Checked.
func (k *Keeper) getRemembered() time.Time { return pickLater(k.status.Checked, k.status.Made) }

func (k *Keeper) advanceChecked(to time.Time) {
	if k.cfg.Internal.BeginLine != nil {
		k.status.Checked = pickLater(k.status.Checked, to)
	}
}

func pickLater(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
