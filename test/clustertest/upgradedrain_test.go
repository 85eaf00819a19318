//go:build linux

package clustertest

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/upgrade"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// pauseFileVariable names a file that a faulty successor creates at its step. It fails once the file is gone.
const pauseFileVariable = "SOTTO_TEST_PAUSE_FILE"

func pauseSuccessor() {
	file := os.Getenv(pauseFileVariable)
	if file == "" || os.WriteFile(file, nil, 0o600) != nil {
		return
	}
	_ = must.Poll(context.Background(), func() error {
		if _, err := os.Stat(file); err == nil {
			return os.ErrExist
		}
		return nil
	})
}

// A meeting that arrived after the freeze would end with the old process.
func TestNoMeetingMovesToAFrozenNode(t *testing.T) {
	suite.Require(t, suite.Cluster)
	paused := filepath.Join(lab.TempDir(t), "paused")
	target := startInstallation(t, lab.Config{Cluster: true, Nodes: 2, TOML: `cluster.placement = "entry"`, Env: []string{pauseFileVariable + "=" + paused}})
	source := target.cluster.Nodes[1]
	m := startMeeting(t, target.cluster, 2, through(source), withoutVideo)
	m.waitUntilProtected()
	target.installFaulty(upgrade.Import)
	source.Binary = target.binary
	upgraded := make(chan error, 1)
	go func() {
		_, err := target.Ctl(must.Context(t), "node", "upgrade")
		upgraded <- err
	}()
	must.Eventually(t, func() error { _, err := os.Stat(paused); return err })
	drained := make(chan error, 1)
	go func() {
		_, err := source.Ctl(must.Context(t), "node", "drain")
		drained <- err
	}()
	must.WaitFor(t, "the target to refuse the meeting", func() bool { return strings.Contains(source.Log(), "move postponed") })
	must.Succeed(t, os.Remove(paused), <-drained)
	if err := <-upgraded; err == nil {
		t.Error("the faulty successor has taken over")
	}
	must.Eventually(t, func() error {
		if owner := m.findOwner(); owner != target.Node {
			return fmt.Errorf("%s owns the meeting", owner)
		}
		return nil
	})
	m.waitForMedia()
}

func TestDrainsOutlastAnUpgradeInPlace(t *testing.T) {
	suite.Require(t, suite.Cluster)
	n := startInstallation(t, lab.Config{Cluster: true, Nodes: 2, TOML: "turn.enabled = true"})
	upgradeAndCheck := func(wantStatus int, wantRelayDrain bool) {
		t.Helper()
		ctl(t, n.Node, "node", "upgrade")
		status, body, err := n.Request(must.Context(t), http.MethodGet, "/readyz", nil)
		if must.Succeed(t, err); status != wantStatus {
			t.Errorf("/readyz has status %d, want %d: %s", status, wantStatus, body)
		}
		if got := readMetric(t, n.Node, "sotto_turn_draining") == 1; got != wantRelayDrain {
			t.Errorf("TURN is draining: %t, want %t", got, wantRelayDrain)
		}
	}
	ctl(t, n.Node, "turn", "drain")
	upgradeAndCheck(http.StatusOK, true)

	ctl(t, n.Node, "node", "drain")
	if upgradeAndCheck(http.StatusServiceUnavailable, true); t.Failed() {
		return
	}
	waitForStates(t, "n1=draining n2=alive", n.cluster.Nodes...)

	ctl(t, n.Node, "node", "drain", "--cancel")
	upgradeAndCheck(http.StatusOK, false)
	waitForStates(t, "n1=alive n2=alive", n.cluster.Nodes...)
}
