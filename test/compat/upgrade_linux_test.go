package compat

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// TestRollingUpgrade upgrades a cluster of three nodes, one at a time, in both ways that the manual
// describes. An encrypted meeting goes on with the same participants and keys, and accounts, keys and messages that
// the release wrote to PostgreSQL stay usable.
func TestRollingUpgrade(t *testing.T) {
	suite.Require(t, suite.Compat)
	storetest.Need(t)
	forEachRelease(t, lastRelease, func(t *testing.T, r release) {
		t.Run("drain and restart", func(t *testing.T) {
			upgradeCluster(t, r, func(ctx context.Context, n *lab.Node) error {
				if _, err := n.Ctl(ctx, "node", "drain", n.Name); err != nil {
					return err
				}
				if err := n.Stop(); err != nil {
					return err
				}
				return n.Start(ctx)
			})
		})
		t.Run("in place", func(t *testing.T) {
			upgradeCluster(t, r, func(ctx context.Context, n *lab.Node) error {
				_, err := n.Ctl(ctx, "node", "upgrade", n.Name)
				return err
			})
		})
		// The first of these takeovers is by a node of the release.
		t.Run("upgraded owners die", func(t *testing.T) {
			killed := 0
			upgradeCluster(t, r, func(ctx context.Context, n *lab.Node) error {
				must.Get(n.Ctl(ctx, "node", "upgrade", n.Name))(t)
				if killed > 0 && must.Get(n.Metrics(ctx))(t)["sotto_cluster_owned_meetings"] == 0 {
					return nil
				}
				killed++
				must.Succeed(t, n.WaitUntilProtected(ctx, 1), n.Kill())
				return n.Start(ctx)
			})
			if killed < 2 {
				t.Errorf("%d owners died, want two or three", killed)
			}
		})
	})
}

// The first release has no in-place upgrade, and the command says what to do.
func TestUpgradeOfTheFirstReleaseNeedsARestart(t *testing.T) {
	suite.Require(t, suite.Compat)
	data, config := lab.TempDir(t), fmt.Sprintf("[server]\nlisten = %q\nadmin_listen = %q\n[media]\nport = 0\n", lab.ReserveAddress(t), lab.ReserveAddress(t))
	lab.StartProcess(t, nil, exec.Command(releases[0].buildBinary(t), "serve", "-data", data, "-config", lab.WriteFile(t, "sotto.toml", config)))
	must.Eventually(t, func() error {
		_, err := os.Stat(filepath.Join(data, "node.json"))
		return err
	})
	code, _, message := lab.RunCommand(t, nil, exec.Command(currentBinary(t), "ctl", "--data", data, "node", "upgrade"))
	if code == 0 || !strings.Contains(message, "restart it") {
		t.Errorf("exit code %d: %s", code, message)
	}
}

// upgradeCluster calls upgrade for each node of a released cluster, after installing the current
// binary at the node's path.
func upgradeCluster(t *testing.T, r release, upgrade func(context.Context, *lab.Node) error) {
	released, releasedClient := r.buildBinary(t), r.buildClient(t)
	current, currentClient := currentBinary(t), buildCurrentClient(t)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	cluster := startLinkedCluster(t, lab.Config{Binary: released, Services: true})
	for _, n := range cluster.Nodes {
		must.Succeed(t, lab.WaitForServices(ctx, n))
	}

	s := &server{Node: cluster.Nodes[0], public: endpoint{url: cluster.URL}, client: releasedClient}
	stored := s.populate(t, "alice", []feature{findFeature(t, "schedule"), findFeature(t, "factors"), clusterMessages})
	m := &meeting{url: cluster.URL, room: s.ctl(t, "conferences", "open", "-encryption", "required")["room"].(string)}
	m.join(t, releasedClient)
	m.join(t, currentClient)
	before := m.check(t)

	findOwner := func() (owner *lab.Node) {
		must.Succeed(t, must.Poll(ctx, func() (err error) {
			owner, err = cluster.FindOwner(ctx, m.room)
			return err
		}))
		return owner
	}
	for remaining := cluster.Nodes; len(remaining) > 0; {
		// Upgrading the owner makes the current version read the release's checkpoint.
		n := findOwner()
		if slices.Contains(remaining, n) {
			must.Succeed(t, n.WaitUntilProtected(ctx, 1))
		} else {
			n = remaining[0]
		}
		remaining = slices.DeleteFunc(slices.Clone(remaining), func(other *lab.Node) bool { return other == n })
		must.Succeed(t, os.Remove(n.Binary))
		must.Succeed(t, os.Symlink(current, n.Binary))
		must.Succeed(t, upgrade(ctx, n))
		if running, err := os.Stat(fmt.Sprintf("/proc/%d/exe", n.PID())); err != nil || !isFile(running, current) {
			t.Fatalf("%s does not run the current binary: %v", n.Name, err)
		}
		must.Succeed(t, cluster.WaitForMembers(ctx, cluster.Nodes...))
		must.Succeed(t, lab.WaitForServices(ctx, n))
		for i, now := range m.check(t) {
			if now.SecurityCode != before[i].SecurityCode || now.Participant != before[i].Participant {
				t.Errorf("after the upgrade of %s: %+v, before: %+v", n.Name, now, before[i])
			}
		}
	}

	s.client = currentClient
	s.checkGeneration(t, stored)
	m.join(t, currentClient)
	owner := findOwner()
	must.Succeed(t, owner.WaitUntilProtected(ctx, 1))
	must.Succeed(t, owner.Kill())
	m.check(t)
}

func isFile(info os.FileInfo, path string) bool {
	other, err := os.Stat(path)
	return err == nil && os.SameFile(info, other)
}

// clusterMessages has no file, which a cluster stores only in a bucket.
var clusterMessages = feature{name: "messages", write: func(t *testing.T, s *server) string { return writeSpaces(t, s, "no file") }}
