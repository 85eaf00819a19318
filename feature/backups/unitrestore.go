package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/sotto-edge/sotto/control/dbmove"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

const recreateManual = "docs/reference/backups.md#restoring-onto-postgresql"

// RestoreUnit restores one file for a server that is a single systemd unit. If that is running, it is stopped
// only once the backup has been verified, and started again whatever the result.
func RestoreUnit(ctx context.Context, c RestoreConfig, target Target, unit systemd.Service, out io.Writer) error {
	notEmpty := fmt.Errorf("restore: a PostgreSQL database must be empty: run `systemctl stop %s` on every node, recreate the database (%s), and repeat this command", unit, recreateManual)
	// After a failed start, systemd keeps retrying, and each attempt takes the directory.
	state := systemd.ReadProperty(ctx, unit.Unit(), "ActiveState")
	switch {
	case state != "active" && state != "activating":
		err := Restore(ctx, c, []Target{target}, out)
		if errors.Is(err, dbmove.ErrNotEmpty) {
			return notEmpty
		} else if err == nil && store.Remote(target.Store.Database) {
			fmt.Fprintf(out, "Now run `systemctl start %s` on every node.\n", unit)
		}
		return err
	case state == "active" && store.Remote(target.Store.Database):
		return notEmpty
	case !c.Force:
		return fmt.Errorf("restore: %s is running; --force stops it, replaces its data, and starts it again", unit.Unit())
	}
	check := c
	check.Verify = true
	var report strings.Builder // the restore repeats it
	if err := Restore(ctx, check, []Target{target}, &report); err != nil {
		fmt.Fprint(out, &report)
		return err
	}
	err := systemd.Control(ctx, "stop", unit.Unit())
	if err == nil {
		err = Restore(ctx, c, []Target{target}, out)
	}
	if failure := unit.Restart(context.WithoutCancel(ctx)); failure != nil {
		return errors.Join(err, failure)
	}
	fmt.Fprintln(out, unit.Unit(), "is running again")
	return err
}
