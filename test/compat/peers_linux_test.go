package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// outdatedRelease is 1.2.0, which is too old to be a peer.
const outdatedRelease release = "04c89282"

func TestLastReleaseFederates(t *testing.T) {
	suite.Require(t, suite.Compat)
	own := messaginglab.StartOrganizationWith(t, currentBinary(t), "own.example")
	released := messaginglab.StartOrganizationWith(t, lastRelease.buildBinary(t), "released.example")
	must.Succeed(t, messaginglab.Federate(must.Context(t), released, own))
	for _, o := range []*messaginglab.Lab{own, released} {
		must.Eventually(t, func() error {
			metrics := must.Get(o.Node.Metrics(must.Context(t)))(t)
			const prefix = "sotto_messaging_federation_"
			if metrics[prefix+"resyncs_total"] == 0 || metrics[prefix+"unreachable_peers"]+metrics[prefix+"outdated_total"] > 0 {
				return fmt.Errorf("the peers have not exchanged their memberships:\n%s", o.Log())
			}
			return nil
		})
	}
}

func TestOnlyTheLastReleaseIsUpgradedInPlace(t *testing.T) {
	suite.Require(t, suite.Compat)
	for r, want := range map[release]string{outdatedRelease: "version 1.2.0 or earlier is too old for an upgrade in place", lastRelease: "upgrade complete"} {
		link := filepath.Join(lab.TempDir(t), "sotto")
		must.Succeed(t, os.Symlink(r.buildBinary(t), link))
		n := lab.Start(t, lab.Config{Binary: link}).Nodes[0]
		must.Succeed(t, os.Remove(link), os.Symlink(currentBinary(t), link))
		must.Succeed(t, syscall.Kill(n.PID(), syscall.SIGUSR1))
		must.Eventually(t, func() error {
			if log := n.Log(); !strings.Contains(log, want) {
				return fmt.Errorf("release %s has not logged %q:\n%s", r, want, log)
			}
			return nil
		})
	}
}
