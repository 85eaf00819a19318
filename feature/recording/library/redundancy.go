package library

import (
	"context"
	"fmt"

	"github.com/sotto-edge/sotto/feature/cluster/redundancy"
)

// NewRedundancyCheck returns a check for recordings that exist only on this node's disk.
func NewRedundancyCheck(l *Library) redundancy.Check {
	return func(_ context.Context, r *redundancy.Report) {
		switch {
		case l.cfg.Directory == "":
		case l.cfg.Bucket == nil:
			r.AddSinglePoint(redundancy.Recordings, "each recording is stored only on the disk of its node", "set recording.bucket on every node")
		case l.uploadFailing.Load() || l.journals.failing.Load():
			r.AddSinglePoint(redundancy.Recordings, fmt.Sprintf("node %s cannot copy its recordings to the bucket", l.cfg.Node),
				"look for \"maintenance of recordings failed\" in its log")
		}
	}
}
