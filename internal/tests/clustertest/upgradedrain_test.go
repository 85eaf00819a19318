//go:build linux

package clustertest

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/control/upgrade"
	"github.com/sotto-edge/sotto/internal/lab"
	"github.com/sotto-edge/sotto/internal/lab/must"
	"github.com/sotto-edge/sotto/internal/lab/suite"
)

// pauseFileVariable names a file that a faulty successor creates at its step. It fails once the file is gone.
const pauseFileVariable = "SOTTO_TEST_PAUSE_FILE"

func pauseSuccessor() {
	file := os.Getenv(pauseFileVariable)
	for err := os.WriteFile(file, nil, 0o600); err == nil; _, err = os.Stat(file) {
		time.Sleep(10 * time.Millisecond)
	}
}

// A meeting that arrived after the freeze would end with the old process.
func TestNoMeetingMovesToAFrozenNode(t *testing.T) {
	suite.Require(t, suite.Cluster)
	paused := filepath.Join(lab.TempDir(t), "paused")
	target := startInstallation(t, lab.Config{Cluster: true, Nodes: 2, TOML: `cluster.placement = "entry"`, Env: []string{pauseFileVariable + "=" + paused}})
	source := target.cluster.Nodes[1]
	m := startMeeting(t, target.cluster, 2, through(source), withoutVideo)
	time.Sleep(3 * time.Second) // the clients validate their pairs with the target, so that a move needs no wait
	target.installFaulty(upgrade.Import)
	source.Binary = target.binary
	upgraded := make(chan error, 1)
	go func() {
		_, err := target.Ctl(must.Context(t), "node", "upgrade")
		upgraded <- err
	}()
	must.Eventually(t, func() error { _, err := os.Stat(paused); return err })
	frozen := time.Now()
	drained := make(chan error, 1)
	go func() {
		_, err := source.Ctl(must.Context(t), "node", "drain")
		drained <- err
	}()
	time.Sleep(3 * time.Second)
	// The target ends the freeze by itself after 5 s.
	if readMetric(t, source, "sotto_cluster_owned_meetings") != 1 && time.Since(frozen) < 4*time.Second {
		t.Error("the meeting has moved during the freeze")
	}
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
