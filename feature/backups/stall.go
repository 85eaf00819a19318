package backups

import (
	"context"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/control/destination"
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

// probeOutput fails if the directory of a manual backup does not respond.
func probeOutput(dir string) error {
	if err := probeDestination(dir, mount.LongWait); err != nil {
		return fmt.Errorf("backup: %s: %w; check the share's server, or write the backup elsewhere", dir, err)
	}
	return nil
}

// openSource prepares the guard through which a restore reads. It fails if the source does not respond.
func (c *RestoreConfig) openSource() error {
	if c.source, c.fromDirectory = new(destination.Source), false; isBucket(c.From) || c.From == "" {
		return nil
	}
	if c.source.Paths = []string{c.From}; c.Full != "" { // it may be on another share
		c.source.Paths = append(c.source.Paths, c.Full)
	}
	if probeDestination(c.From, mount.LongWait) != nil {
		return c.explainStall()
	}
	info, err := c.source.Stat(context.Background(), c.From) // opening it reports other errors
	if c.fromDirectory = err == nil && info.IsDir(); c.source.IsStalled() {
		return c.explainStall()
	}
	return nil
}

func (c RestoreConfig) explainStall() error {
	if c.Full != "" {
		return fmt.Errorf("%s or %s: %w; check its server and the network, or name other copies with --from and --full", c.From, c.Full, destination.ErrStalled)
	}
	return fmt.Errorf("%s: %w; check its server and the network, or name another copy with --from", c.From, destination.ErrStalled)
}

// replaceIfStalled replaces the result of selecting and reading backups if the source has stalled meanwhile,
// because they then look damaged or missing.
func (c RestoreConfig) replaceIfStalled(err error) error {
	if c.source.IsStalled() {
		return fmt.Errorf("restore: %w\nNo data was restored", c.explainStall())
	}
	return err
}

// openDirectory returns a guarded subdirectory of the source.
func (c RestoreConfig) openDirectory(dir, credentials string) (destination.Place, error) {
	place, err := openDestination(c.From, dir, credentials)
	return c.source.Guard(place), err
}
