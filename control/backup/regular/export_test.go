package regular

import (
	"context"
	"time"
)

// BackUpNow makes a backup as a request does.
func (k *Keeper) BackUpNow(ctx context.Context, now time.Time) { k.runBackup(ctx, now) }
