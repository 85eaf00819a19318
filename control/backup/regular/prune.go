package regular

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
)

// minFullBackups is how many of an installation's newest full backups never expire, so that a long
// outage or a wrong clock leaves more than the backup that was just made.
const minFullBackups = 3

// prune removes this installation's expired backups, except its newest full ones and any full
// backup that a remaining incremental one needs.
func (k *Keeper) prune(ctx context.Context, now time.Time) error {
	incremental, full, err := k.listBackups(ctx)
	if err != nil {
		return err
	}
	cutoff := now.Add(-k.cfg.Keep)
	needed := map[backup.Name]bool{{Of: k.cfg.Of, Made: k.known.Made}: true}
	for i, kept := 0, 0; i < len(full) && kept < minFullBackups; i++ {
		owned, err := k.ownsBackup(ctx, full[i].String())
		if err != nil {
			return err
		}
		if owned {
			needed[full[i]] = true
			kept++
		}
	}
	var foreign []backup.Name
	var errs []error
	// Incremental backups go first: each one that stays keeps its full backup.
	for _, n := range slices.Concat(incremental, full) {
		if !n.Made.Before(cutoff) {
			needed[n.Full()] = true
			continue
		}
		owned, err := k.ownsBackup(ctx, n.String())
		switch {
		case ctx.Err() != nil:
			return nil // shutting down
		case err != nil:
		case !owned:
			foreign = append(foreign, n)
		case !needed[n]:
			if err = k.cfg.Place.Remove(ctx, n.String()); err == nil {
				k.log.Info("expired backup removed", "file", n.String())
				continue
			}
		}
		errs = append(errs, err)
		needed[n.Full()] = true
	}
	k.logForeign(foreign)
	return errors.Join(errs...)
}

// listBackups returns the stored backups of this trust domain, newest first.
func (k *Keeper) listBackups(ctx context.Context) (incremental, full []backup.Name, err error) {
	files, err := k.cfg.Place.List(ctx)
	slices.Sort(files) // Names sort by time.
	for _, file := range slices.Backward(files) {
		switch n, ok := backup.ParseName(file); {
		case !ok || n.Of != k.cfg.Of || n.String() != file:
		case n.On.IsZero():
			full = append(full, n)
		default:
			incremental = append(incremental, n)
		}
	}
	return incremental, full, err
}

// logForeign reports expired backups of unknown ownership whenever their number changes.
func (k *Keeper) logForeign(expired []backup.Name) {
	if len(expired) > 0 && len(expired) != k.retained {
		byTime := func(a, b backup.Name) int { return a.Made.Compare(b.Made) }
		k.log.Warn("keeping expired backups that do not carry this installation's ID", "count", len(expired),
			"oldest", slices.MinFunc(expired, byTime).String(), "newest", slices.MaxFunc(expired, byTime).String(),
			"hint", "another installation or an earlier version made them; delete them by hand once they are not needed")
	}
	k.retained = len(expired)
}
