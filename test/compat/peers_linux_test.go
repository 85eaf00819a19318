package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// outdatedRelease is 1.0.0, which is too old to be a peer.
const outdatedRelease release = "bf7ea736"

func TestOnlyAnOutdatedInstallationIsRefused(t *testing.T) {
	suite.Require(t, suite.Compat)
	own := messaginglab.StartOrganizationWith(t, currentBinary(t), "own.example")
	outdated := messaginglab.StartOrganizationWith(t, outdatedRelease.buildBinary(t), "outdated.example")
	supported := messaginglab.StartOrganizationWith(t, lastRelease.buildBinary(t), "supported.example")
	must.Succeed(t, messaginglab.Federate(must.Context(t), outdated, supported, own))
	must.Eventually(t, func() error {
		down := must.Get(own.Node.Metrics(must.Context(t)))(t)["sotto_messaging_federation_unreachable_peers"]
		if log := own.Log(); down != 1 || !strings.Contains(log, "the installation of outdated.example is older than version 1.2.0") {
			return fmt.Errorf("%v peers are down, and the log is:\n%s", down, log)
		}
		return nil
	})
	if strings.Contains(own.Log(), "supported.example is older") {
		t.Errorf("the last release was refused:\n%s", own.Log())
	}
}

// Without the admin certificate, the new process cannot read the metrics of the old one.
func TestPredecessorIsCheckedWithoutItsMetrics(t *testing.T) {
	suite.Require(t, suite.Compat)
	for r, want := range map[release]string{outdatedRelease: "version 1.0.0 is too old for an upgrade in place", lastRelease: "upgrade complete"} {
		link := filepath.Join(lab.TempDir(t), "sotto")
		must.Succeed(t, os.Symlink(r.buildBinary(t), link))
		n := lab.Start(t, lab.Config{Binary: link}).Nodes[0]
		must.Succeed(t, os.Remove(link), os.Symlink(currentBinary(t), link))
		must.Succeed(t, os.Remove(filepath.Join(datadir.Admin(n.DataDir), "cert.pem")), syscall.Kill(n.PID(), syscall.SIGUSR1))
		must.Eventually(t, func() error {
			if log := n.Log(); !strings.Contains(log, want) {
				return fmt.Errorf("release %s has not logged %q:\n%s", r, want, log)
			}
			return nil
		})
	}
}
