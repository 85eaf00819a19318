package regular

import (
	"context"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/internal/control/destination"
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
	intact := found && (size == k.known.Bytes || size == destination.UnknownSize)
	if k.unchecked++; intact && (k.unchecked >= baseCheckInterval || k.unchecked*destination.MinCheckBytes >= k.known.Bytes) {
		digest, _ := destination.HashFile(ctx, k.cfg.Place, file) // an unreadable file is of no use either
		intact, k.unchecked = digest == k.known.Digest, 0
	}
	if found && !intact && ctx.Err() == nil {
		k.log.Warn("the last full backup is damaged; making a new one", "file", file)
		k.unchecked = baseCheckInterval // until that has succeeded
	}
	return !intact
}
