//go:build linux

package clustertest

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/releasetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const alwaysOpen = "00:00-00:00"

var outsideContainer = []string{"container="}

func startFeed(t *testing.T) *releasetest.Server {
	needNamespaces(t)
	return releasetest.Start(t, netns.Address.String())
}

func awaitUpdate(t *testing.T, n *lab.Node, done func(adminops.UpdateStatus) bool) {
	t.Helper()
	must.Eventually(t, func() error {
		var s adminops.UpdateStatus
		if err := n.Admin(t.Context(), http.MethodGet, "/update", nil, &s); err != nil || done(s) {
			return err
		}
		return fmt.Errorf("status %s", must.Get(json.Marshal(s))(t))
	})
}

// awaitFailedUpdate waits until the rollout has stopped and a node runs the given version.
func awaitFailedUpdate(t *testing.T, n *lab.Node, cause, running string) {
	t.Helper()
	awaitUpdate(t, n, func(s adminops.UpdateStatus) bool {
		return s.Failure != nil && strings.Contains(s.Failure.Error, cause) && s.Version == running
	})
}

func isRolledOut(s adminops.UpdateStatus) bool {
	return !s.CheckedAt.IsZero() && s.Available == "" && s.Upgrading == "" && s.Failure == nil
}

func readInstalledVersion(t *testing.T, n *lab.Node) string {
	return strings.Fields(must.Get(n.Run(must.Context(t), "version"))(t))[1]
}

func awaitAdminPage(t *testing.T, n *lab.Node, path, pattern string) {
	t.Helper()
	must.Eventually(t, func() error {
		_, page, err := n.Request(t.Context(), http.MethodGet, path, nil)
		if err == nil && !regexp.MustCompile(pattern).Match(page) {
			err = fmt.Errorf("%s lacks %s: %.4000s", path, pattern, page)
		}
		return err
	})
}

// A node reports a new version (AU4), and in a container does no more than that.
func TestUpdateIsReported(t *testing.T) {
	t.Parallel()
	feed := startFeed(t)
	program := lab.WriteFile(t, "sotto", "unused")
	earlier := feed.Publish(program, "0.0.1")
	n := startInstallation(t, lab.Config{TOML: feed.TOML(), Env: []string{"container=oci"}}).Node
	refuse := func(command, want string) {
		t.Helper()
		if _, err := n.Ctl(must.Context(t), "update", command); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", command, err, want)
		}
	}
	refuse("install", "no newer version")
	feed.Publish(program, "9.0.0")
	refuse("install", "deploy the new image")
	feed.WriteFeed(earlier)
	for range 3 {
		refuse("check", "seen before")
	}
	if out := ctl(t, n, "update"); !strings.Contains(out, "9.0.0") || !strings.Contains(n.Log(), "a new version is available") {
		t.Errorf("the version is missing from the log, or from:\n%s", out)
	}
	for _, sample := range []string{`sotto_update_available 1`, `"update_available"} 1`, `"update_check_failed"} 1`} {
		awaitAdminPage(t, n, "/metrics", sample)
	}
}

// Each kind of failure leaves the running version in place, and the last attempt succeeds (H4, L3).
func TestUpdateOfASingleNode(t *testing.T) {
	suite.Require(t, suite.Operations)
	feed := startFeed(t)
	binary, next := releasetest.Renumber(t, 9)
	feed.Publish(binary, "9.9.9")
	in := startInstallation(t, lab.Config{TOML: feed.TOML(), Services: true, Env: outsideContainer})
	n, previous := in.Node, readInstalledVersion(t, in.Node)
	ctl(t, n, "update", "install")
	awaitFailedUpdate(t, n, "is not version 9.9.9", previous)
	feed.Publish(binary, next)

	// With a schema that neither version knows, the new one fails as if after its own migration.
	for _, tt := range []struct{ file, table, cause string }{
		{"core.db", "schema_shared", "newer version"}, {"kms/kms.db", "schema_kms_keyring", "service kms is not ready"},
	} {
		db := must.Get(sql.Open("sqlite", filepath.Join(n.DataDir, tt.file)+"?_pragma=busy_timeout(10000)"))(t)
		must.Get(db.Exec("INSERT INTO " + tt.table + " (version_id, is_applied) VALUES (9999, true)"))(t)
		ctl(t, n, "update", "install")
		awaitFailedUpdate(t, n, tt.cause, previous)
		must.Succeed(t, lab.WaitForServices(must.Context(t), n), n.Shutdown(), n.Start(must.Context(t)), lab.WaitForServices(must.Context(t), n))
		awaitFailedUpdate(t, n, tt.cause, previous)
		must.Get(db.Exec("DELETE FROM " + tt.table + " WHERE version_id = 9999"))(t)
		must.Succeed(t, db.Close())
	}

	ctl(t, n, "update", "install")
	awaitUpdate(t, n, func(s adminops.UpdateStatus) bool { return s.Version == next })
	must.Succeed(t, lab.WaitForServices(must.Context(t), n), n.Kill())
	_ = n.AwaitExit(must.Context(t)) // it was killed
	must.Succeed(t, n.Start(must.Context(t)))
	awaitFailedUpdate(t, n, "restarted before", previous)

	m := startMeeting(t, in.cluster, 2, withE2EE, withoutVideo)
	offers := m.countOffers()
	ctl(t, n, "update", "install")
	awaitUpdate(t, n, isRolledOut)
	checkUndisturbed(t, m, offers)
	if files := must.Get(os.ReadDir(filepath.Dir(in.path)))(t); len(files) != 1 || readInstalledVersion(t, n) != next {
		t.Errorf("installed: %s in %v", readInstalledVersion(t, n), files)
	}
	awaitAdminPage(t, n, "/admin/v1/activity?kind=admin", `update\.installed.*update\.started.*update\.failed`)
	must.WaitFor(t, "the end of the previous version's permit", func() bool {
		_, err := os.Stat(filepath.Join(n.DataDir, "upgrading-from"))
		return err != nil
	})
	if got := upgradeNode(t, n).Version; got != next { // from the installed path, not the staged one
		t.Errorf("a further upgrade runs %s", got)
	}
}

// The nodes upgrade in the window, one at a time, and only the first tries a bad release (H4, AU4).
func TestUpdateOfACluster(t *testing.T) {
	suite.Require(t, suite.Operations)
	feed := startFeed(t)
	feed.Publish(lab.WriteFile(t, "sotto", "#!/bin/sh\necho sotto 8.0.0 faulty\n"), "8.0.0")
	cfg := lab.Config{TOML: feed.TOML(), Env: outsideContainer, Node: map[int]lab.NodeConfig{}}
	for i := range 3 {
		cfg.Node[i] = lab.NodeConfig{Binary: filepath.Join(t.TempDir(), "sotto")}
		must.Succeed(t, os.Symlink(must.Get(filepath.Abs(lab.Binary(t)))(t), cfg.Node[i].Binary))
	}
	cluster := startCluster(t, cfg)
	first, last := cluster.Nodes[0], cluster.Nodes[2]
	must.Succeed(t, last.Stop())
	awaitUpdate(t, first, func(s adminops.UpdateStatus) bool { return strings.Contains(s.WaitingFor, "n3 is down") })
	must.Succeed(t, last.Start(must.Context(t)))
	m := startMeeting(t, cluster, 2, withE2EE, withoutVideo)
	m.waitUntilProtected()

	ctl(t, first, "settings", "set", "update.window="+alwaysOpen)
	for _, n := range cluster.Nodes {
		awaitAdminPage(t, n, "/metrics", `"upgrade_failed"} 1`)
	}
	binary, next := releasetest.Renumber(t, 9)
	feed.Publish(binary, next)
	ctl(t, first, "update", "check")
	awaitUpdate(t, first, isRolledOut)
	m.waitForMedia()
	for _, n := range cluster.Nodes {
		if got := readInstalledVersion(t, n); got != next {
			t.Errorf("%s has %s", n, got)
		}
	}
	must.Eventually(t, func() error {
		_, page, err := first.Request(t.Context(), http.MethodGet, "/admin/v1/activity?kind=admin", nil)
		events := strings.Join(regexp.MustCompile(`update\.(started|installed|failed)`).FindAllString(string(page), -1), " ")
		if err == nil && events != strings.Repeat("update.installed update.started ", 3)+"update.failed update.started" {
			err = fmt.Errorf("events, newest first: %s", events)
		}
		return err
	})
}
