package redundancy

import (
	"context"
	"fmt"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// NewDiskCheck returns the check of the free space for this node's data, and for its server of the built-in database.
func NewDiskCheck(self node.ID, dataDir string) Check {
	return func(_ context.Context, r *Report) {
		_, fault, _ := health.CheckDisk(dataDir) // the node's own health check reports an error
		free, _, notServer := health.CheckDisk(dbcluster.DataDir)
		if fault != nil || notServer == nil && free < dbcluster.MinFreeMiB<<20 {
			found := fmt.Sprintf("a disk of node %s is full, or nearly so", self)
			r.addStartObstacle(found)
			r.AddSinglePoint(Nodes, found, "free space under /var/lib there; the node then recovers by itself")
		}
	}
}
