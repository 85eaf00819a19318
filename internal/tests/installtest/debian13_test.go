//go:build linux

package installtest

import (
	"slices"
	"testing"
)

// TestCrashedPrimaryHandsOverOnDebian13 needs Patroni's members to call each other.
func TestCrashedPrimaryHandsOverOnDebian13(t *testing.T) {
	nodes := debian13.formCluster(t, "sotto-edge")
	primary := nodes[slices.IndexFunc(nodes, (*clusterMachine).isPrimary)]
	primary.run("kill -KILL $(head -1 /var/lib/sotto-postgres/data/postmaster.pid)")
	primary.await(psql+"'SELECT status FROM pg_stat_wal_receiver'", "streaming")
}
