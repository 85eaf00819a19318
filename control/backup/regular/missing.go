package regular

import (
	"context"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/destination"
)

// baseCheckInterval is the most incremental backups between two reads of their full backup.
const baseCheckInterval = 12

// isBaseLost reports whether the destination lacks the last full backup, or has a damaged copy. It compares
// the size each time, and reads a large backup less often. A destination that cannot be listed proves nothing.
func (k *Keeper) isBaseLost(ctx context.Context) bool {
	file := backup.Name{Of: k.cfg.Of, Made: k.known.Made}.String()
	sizes, err := destination.ListSizes(ctx, k.cfg.Place)
	if err != nil {
		return false
	}
	size, found := sizes[file]
	intact := found && size == k.known.Bytes
	if k.unchecked++; intact && (k.unchecked >= baseCheckInterval || k.unchecked*destination.MinCheckBytes >= k.known.Bytes) {
		var digest string
		digest, err = destination.HashFile(ctx, k.cfg.Place, file) // an unreadable file is of no use either
		intact, k.unchecked = digest == k.known.Digest, 0
	}
	if found && !intact && ctx.Err() == nil {
		k.log.Warn("the last full backup is damaged; making a new one", "file", file)
		k.unchecked = baseCheckInterval // until that has succeeded
	}
	if !intact && err == nil && len(sizes) > 0 {
		k.status.Unusable = file
	} else if k.status.Unusable == file { // the loss is not confirmed
		k.status.Unusable = ""
	}
	return !intact
}

// forgetLostTests makes a test restore due if the destination has lost the previous backup, because the
// earlier tests then say nothing about what it holds.
func (k *Keeper) forgetLostTests(ctx context.Context) {
	s := &k.status
	if s.Proved.IsZero() {
		return
	}
	if files, err := k.cfg.Place.List(ctx); err == nil && !slices.Contains(files, s.File) {
		s.Trials, s.Proved = 0, time.Time{}
	}
}
