package failover

import (
	"context"

	"github.com/sotto-edge/sotto/sfu"
)

// Export ends replication and exports a conference of the owner.
func Export(ctx context.Context, l *Lab, name string, mode sfu.HandoverMode) (sfu.Handover, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.over = true
	return l.ring[l.owner].Conference(name).Export(ctx, mode)
}
