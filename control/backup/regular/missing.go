package regular

import (
	"context"
	"errors"
	"io/fs"
	"slices"
)

// isMissing reports whether the destination lacks a file, as after the replacement of its disk. One
// that cannot be listed proves nothing.
func (k *Keeper) isMissing(ctx context.Context, file string) bool {
	files, err := k.cfg.Place.List(ctx)
	return errors.Is(err, fs.ErrNotExist) || err == nil && !slices.Contains(files, file)
}
