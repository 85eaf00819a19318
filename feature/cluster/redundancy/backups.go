package redundancy

import (
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/singleflight"

	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// NewBackupCheck returns the check that a destination of the backups outlasts this node.
func NewBackupCheck(destinations []string, self node.ID) Check {
	var probes singleflight.Group // statfs blocks while a share is unreachable
	return func(ctx context.Context, r *Report) {
		select {
		case <-ctx.Done():
		case shared := <-probes.DoChan("", func() (any, error) { return slices.ContainsFunc(destinations, destination.IsShared), nil }):
			if len(destinations) > 0 && shared.Val == false {
				r.AddSinglePoint(Backups, fmt.Sprintf("node %s has no backup destination apart from its own disks", self),
					"set backup.to to a bucket, or to a share that every node mounts")
			}
		}
	}
}
