package backups

import (
	"context"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/internal/control/destination"
	"github.com/sotto-edge/sotto/internal/system/mount"
)

// awaitCheck waits for the check of a directory until the context ends, and reports the directory as stalled
// while that is overdue. Backups keep their own deadlines, because the share may only be slow.
func (c *Coordinator) awaitCheck(ctx context.Context, d *writer, check func() error) (stalled bool, _ error) {
	done := make(chan error, 1)
	go func() { done <- check() }()
	defer func() { _ = destination.RecordStall(d.stateDir, d.to, false) }() // the next check tries again
	for overdue := time.After(mount.LongWait); ; {
		select {
		case <-overdue:
			stalled = true
			c.log.Error("a backup destination does not respond", "to", d.to)
			if err := destination.RecordStall(d.stateDir, d.to, true); err != nil {
				c.log.Error("cannot coordinate backups", "err", err)
			}
		case err := <-done:
			if stalled && err == nil {
				c.log.Info("a backup destination responds again", "to", d.to)
			}
			return stalled, err
		case <-ctx.Done():
			return stalled, ctx.Err()
		}
	}
}

// probeDestination fails if a destination is a directory that does not respond.
func probeDestination(to string, timeout time.Duration) error {
	if to != "" && !isBucket(to) && mount.Probe(to, timeout) != nil {
		return destination.ErrStalled
	}
	return nil
}

// probeSource fails if the source of a restore does not respond.
func (c RestoreConfig) probeSource() error {
	if err := probeDestination(c.From, mount.LongWait); err != nil {
		return fmt.Errorf("%s: %w; check the share's server, or name another copy with --from", c.From, err)
	}
	return nil
}
