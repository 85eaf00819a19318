package regular

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/destination"
)

// minFullBackups is how many of an installation's newest full backups never expire, so that a long
// outage or a wrong clock leaves more than the backup that was just made.
const minFullBackups = 3

// backUpReclaiming makes a backup. If space is lacking, it removes what has expired and tries again.
func (k *Keeper) backUpReclaiming(ctx context.Context, now, reading time.Time) (backup.Name, int64, error) {
	name, size, err := k.backUp(ctx, now)
	if destination.IsFull(err) {
		k.runPruning(ctx, now, reading)
		name, size, err = k.backUp(ctx, now)
	}
	if destination.IsFull(err) && k.cfg.Supplement != nil {
		_ = k.cfg.Supplement(ctx) // removes the copies that only the pruned backups needed
		name, size, err = k.backUp(ctx, now)
	}
	return name, size, err
}

// runPruning does nothing after a failed test restore, because the older backups may be the only good ones.
func (k *Keeper) runPruning(ctx context.Context, now, reading time.Time) {
	if doubt := k.status.Doubt; doubt != "" && !destination.ReportsFull(doubt) {
		return
	}
	err := runStep(ctx, "pruning", 0, func(ctx context.Context) error { return k.prune(ctx, now, reading) })
	if ctx.Err() == nil {
		k.tell("removal of old backups", err)
	}
}

// prune removes this installation's expired backups, except its newest full ones and any full
// backup that a remaining incremental one needs.
func (k *Keeper) prune(ctx context.Context, now, reading time.Time) error {
	incremental, full, err := k.listBackups(ctx)
	if err != nil {
		return err
	}
	if k.status.Clock.Time.IsZero() {
		k.status.Clock.Time = k.inferRetentionTime(slices.Concat(incremental, full), now)
		k.advanceClock(reading)
	}
	k.recordFutureBackups(slices.Concat(incremental, full), now)
	cutoff := k.status.Clock.Time.Truncate(time.Second).Add(-k.cfg.Keep)
	needed := map[backup.Name]bool{{Of: k.cfg.Of, Made: k.known.Made}: true, k.findRetained(slices.Concat(incremental, full)): true}
	if last, ok := backup.ParseName(k.status.File); ok {
		needed[last] = true
	} else if len(incremental) > 0 { // a restored installation has no status
		needed[incremental[0]] = true
	}
	if k.cfg.Pin != nil {
		pinned, _ := backup.ParseName(k.cfg.Pin())
		needed[pinned] = true
	}
	for i, kept := 0, 0; i < len(full) && kept < minFullBackups; i++ {
		if full[i].Made.After(now) {
			continue // made with a wrong clock, so it is not among the newest
		}
		owned, concurrent, err := k.ownsBackup(ctx, full[i])
		if err != nil {
			return err
		}
		if owned && !concurrent {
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
		owned, _, err := k.ownsBackup(ctx, n)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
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

// findRetained returns the backup that Config.Retain selects, or the zero Name.
func (k *Keeper) findRetained(names []backup.Name) (retained backup.Name) {
	if k.cfg.Retain == nil {
		return retained
	}
	limit := k.cfg.Retain()
	for _, n := range names {
		if !n.Made.After(limit) && n.Made.After(retained.Made) {
			retained = n
		}
	}
	return retained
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
		k.log.Warn("keeping expired backups that do not carry this installation's ID or are of another line", "count", len(expired),
			"oldest", slices.MinFunc(expired, byTime).String(), "newest", slices.MaxFunc(expired, byTime).String(),
			"hint", "another installation or copy, an earlier version or the machine that this one replaced made them; delete them by hand once they are not needed")
	}
	k.retained = len(expired)
}
