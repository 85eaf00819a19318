//go:build linux

package clustertest

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The owner must withdraw its claim to the room, or no node could start the next meeting in it.
func TestRoomIsUsableAfterAFailedUpgradeOfItsOwner(t *testing.T) {
	suite.Require(t, suite.Cluster)
	in := &installation{t: t, path: filepath.Join(t.TempDir(), "sotto"), binary: must.Get(filepath.Abs(lab.Binary(t)))(t)}
	must.Succeed(t, os.Symlink(in.binary, in.path))
	m := startMeeting(t, startCluster(t, lab.Config{Binary: in.path}), 2, withRejoin)
	in.Node = m.waitUntilProtected()
	in.installFaulty(upgrade.Activate)
	in.failUpgrade("must join again")
	m.waitForMedia()
	m.waitUntilProtected()
}
