package relaycluster

import (
	"log/slog"
	"net/netip"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/membership"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/feature/cluster/roster"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestLateRemovalLeavesANewMembershipAlone(t *testing.T) {
	c := &Cluster{dir: filepath.Join(t.TempDir(), "cluster"), cfg: Config{Log: slog.New(slog.DiscardHandler)}}
	ca := must.Get(pki.NewAuthority())(t)
	load := func() *membership.Node { return must.Get(membership.Load(c.dir))(t) }
	joinCluster := func() *membership.Node {
		key := pki.NewKey()
		state := roster.NewState(roster.Member{Key: key.ID(), Name: "relay", Addr: netip.MustParseAddrPort("127.0.0.1:1"), Admitted: 1})
		must.Succeed(t, membership.Delete(c.dir), membership.Save(c.dir, ca, "relay", key, state))
		return load()
	}
	removed := joinCluster()
	if c.saveRemoval(removed); !hasSavedRemoval(c.dir, load()) {
		t.Error("the removal was not saved")
	}
	joinCluster()
	c.saveRemoval(removed)
	n := load()
	if _, isListed := n.Roster.State().Find(n.Identity.KeyID()); !isListed || hasSavedRemoval(c.dir, n) {
		t.Error("the earlier process has damaged the new membership")
	}
}
