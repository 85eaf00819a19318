//go:build linux

package clustertest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// checkRewind loses messages that a client has seen on the last node, between save and rewind.
func checkRewind(t *testing.T, cluster *lab.Lab, save, rewind func()) {
	first, last := cluster.Nodes[0], cluster.Nodes[len(cluster.Nodes)-1]
	expectAll := func(texts ...string) {
		t.Helper()
		for _, n := range cluster.Nodes {
			expectReadiness(t, n, append(texts, "kms: ready", "identity: ready")...)
		}
	}
	expectAll("ok\n")
	newDevice(t, cluster, fetchIdentityRoots(t, cluster, first), first).signUp()
	space := must.Get(connectFirstAccount(t, cluster, first).CreateGroup(must.Context(t), messaging.Group{Title: "Plans"}))(t)
	watcher := must.Get(connectFirstAccount(t, cluster, last).Watch(must.Context(t), nil))(t)
	defer watcher.Close()
	deliver := func(texts ...string) {
		t.Helper()
		for _, text := range texts {
			must.Get(space.Send(must.Context(t), messaging.Draft{Text: text}))(t)
			if e := awaitEvent(t, watcher, func(e *messaging.MessageEvent) bool { return e.Message.Text == text }); !e.New {
				t.Errorf("%q is not reported as new", text)
			}
		}
	}
	deliver("kept")
	save()
	expectAll("ok\n")
	deliver("lost 1", "lost 2")
	lost := must.Get(connectFirstAccount(t, cluster, first).CreateGroup(must.Context(t), messaging.Group{Title: "Lost"}))(t)
	awaitEvent(t, watcher, func(e *messaging.SpaceEvent) bool { return e.Space.ID() == lost.ID() })
	if strings.Contains(first.Log(), "went back") {
		t.Fatal("a false alarm")
	}

	rewind()
	const fault, found = "fault database_rewound: ", ": its data went back to 2"
	expectAll(fault+"database"+found, fault+"kms"+found, fault+"identity"+found, "repeat the revocations and removals")
	awaitEvent(t, watcher, func(e *messaging.SpaceEvent) bool { return e.Left && e.Space.ID() == lost.ID() })
	deliver("after 1", "after 2", "after 3")
	if out, _, err := last.Exec(must.Context(t), "doctor", "--config", last.ConfigFile); err == nil || strings.Count(out, "went back to") != 3 {
		t.Errorf("doctor: %v:\n%s", err, out)
	}
	if first != last {
		if status := ctl(t, first, "cluster", "status"); strings.Count(status, "`sotto ctl acknowledge-rewind`") != 3 {
			t.Errorf("the status does not name each rewind once:\n%s", status)
		}
	}
	must.Succeed(t, last.Stop(), last.Start(must.Context(t)))
	expectAll(fault+"database", fault+"kms", fault+"identity")
	ctl(t, first, "acknowledge-rewind")
	expectAll("ok\n")
	must.Get(first.Run(must.Context(t), "kms", "audit", "verify", "--config", first.ConfigFile))(t)
}

// PostgreSQL starts from a base backup while the nodes run.
func TestRewoundPostgres(t *testing.T) {
	suite.Require(t, suite.Cluster)
	t.Parallel()
	cluster := startCluster(t, lab.Config{Nodes: 2, Services: true})
	checkRewind(t, cluster,
		func() { must.Succeed(t, cluster.Database.TakeBaseBackup()) },
		func() { must.Succeed(t, cluster.Database.RestoreBaseBackup()) })
}

// Older SQLite files are copied back. A crash alone is no rewind.
func TestRewoundSQLite(t *testing.T) {
	t.Parallel()
	single := lab.Start(t, lab.Config{Services: true, SharedURL: true})
	n, copies := single.Nodes[0], map[string][]byte{}
	checkRewind(t, single, func() {
		must.Succeed(t, n.Kill(), n.Start(must.Context(t)), lab.WaitForServices(must.Context(t), n), n.Stop())
		for _, name := range []string{"core.db", "kms/kms.db", "identity/identity.db"} {
			copies[name] = must.Get(os.ReadFile(filepath.Join(n.DataDir, name)))(t)
		}
		must.Succeed(t, n.Start(must.Context(t)))
	}, func() {
		must.Succeed(t, n.Stop())
		for name, content := range copies {
			must.Succeed(t, os.WriteFile(filepath.Join(n.DataDir, name), content, 0o600))
		}
		must.Succeed(t, n.Start(must.Context(t)))
	})
}
