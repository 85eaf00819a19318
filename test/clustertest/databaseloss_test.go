//go:build linux

package clustertest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const dropTables = "DROP SCHEMA public CASCADE; CREATE SCHEMA public AUTHORIZATION pg_database_owner"

// A node without data neither takes over the cluster's database nor hides its loss.
func TestWipedNode(t *testing.T) {
	suite.Require(t, suite.Cluster)
	t.Parallel()
	cluster := startCluster(t, lab.Config{Nodes: 2})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	wipe := func() { must.Succeed(t, os.RemoveAll(n2.DataDir), os.RemoveAll(n2.ConfigFile+".installed")) }
	must.Succeed(t, n2.Kill(), n1.Stop())
	wipe()
	for range 2 { // a refusal leaves nothing that would admit the next attempt
		wantStartError(t, n2, "belongs to a cluster")
	}

	must.Succeed(t, n1.Start(must.Context(t)))
	must.Eventually(t, func() error {
		_, err := n1.Ctl(t.Context(), "node", "remove", "n2")
		return err
	})
	ctl(t, n2, "cluster", "join", ctl(t, n1, "cluster", "token"))
	must.Get(cluster.Database.Query(t.Context(), dropTables))(t)
	wantStartError(t, n2, "the PostgreSQL database is empty")
	expectReadiness(t, n1, "fault database_lost")
	checkDoctor := func(text string) {
		t.Helper()
		if out, _, err := n1.Exec(must.Context(t), "doctor", "--config", n1.ConfigFile); err == nil || strings.Count(out, text) != 1 {
			t.Errorf("doctor: %v, want one line with %q:\n%s", err, text, out)
		}
	}
	checkDoctor("the PostgreSQL database is empty")
	must.Succeed(t, n1.Kill())

	wipe()
	must.Succeed(t, n2.Start(must.Context(t)), n2.Stop())
	wantStartError(t, n1, "another node has replaced the PostgreSQL database")
	checkDoctor("another node has replaced")
	must.Succeed(t, os.Remove(filepath.Join(n1.DataDir, "postgresql-used")), n1.Start(must.Context(t)), n1.Stop())

	wipe()
	ctl(t, n2, "cluster", "init") // as the refusal advises if no member is left
	must.Succeed(t, n2.Start(must.Context(t)))
}

// A gateway reports that a new one has filled the lost SIP database, both while it runs and after a restart.
func TestRefilledSIPDatabase(t *testing.T) {
	suite.Require(t, suite.Cluster)
	t.Parallel()
	cluster := startCluster(t, lab.Config{Nodes: 2, Manual: true})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	sip := fmt.Sprintf("sip = {enabled = true, database = %q, secret_key = %q}", must.Get(cluster.Database.Create(t.Context(), "sip"))(t), strings.Repeat("k", 32))
	must.Succeed(t, n1.Configure(sip), cluster.Form(must.Context(t)))
	expectReadiness(t, n1, "sip: ready")

	must.Get(cluster.Database.QueryIn(t.Context(), "sip", dropTables))(t)
	must.Succeed(t, n2.Stop(), n2.Configure(sip), n2.Start(must.Context(t)))
	expectReadiness(t, n2, "sip: ready")
	const fault = `database_lost.*another node has replaced`
	awaitAdminPage(t, n1, "/admin/v1/health", fault)
	must.Succeed(t, n1.Stop(), n1.Start(must.Context(t)))
	awaitAdminPage(t, n1, "/admin/v1/health", fault)

	must.Succeed(t, os.Remove(filepath.Join(n1.DataDir, "sip", "postgresql-used")))
	expectReadiness(t, n1, "sip: ready")
}

// A running KMS and identity service report a lost database, and back up none that another node has set up anew.
func TestReplacedServiceDatabases(t *testing.T) {
	suite.Require(t, suite.Cluster)
	t.Parallel()
	to := lab.TempDir(t)
	must.Succeed(t, os.Chmod(to, 0o711))
	key, _ := appliancelab.NewBackupKey(t)
	cluster := startCluster(t, lab.Config{Nodes: 2, Services: true, Manual: true})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	must.Succeed(t, n1.Configure(fmt.Sprintf("backup = {keys = [%q], to = [%q]}", key.Recipient(), to)), cluster.Form(must.Context(t)), n2.Kill())
	must.Get(n1.Run(must.Context(t), "backup", "--config", n1.ConfigFile))(t)
	services := []string{"kms", "identity"}
	awaitLosses := func(text string) {
		t.Helper()
		for _, name := range services {
			expectReadiness(t, n1, "fault database_lost: "+name+": "+text)
		}
	}
	for _, name := range services {
		must.Get(cluster.Database.QueryIn(t.Context(), "sotto_"+name, dropTables))(t)
	}
	awaitLosses("the PostgreSQL database is empty")
	for _, name := range services { // accepting the loss takes one step
		must.Succeed(t, os.Remove(filepath.Join(n1.DataDir, name, "postgresql-used")))
	}
	expectReadiness(t, n1, "kms: ready", "identity: ready")
	for _, name := range services {
		must.Get(cluster.Database.QueryIn(t.Context(), "sotto_"+name, dropTables))(t)
	}

	must.Succeed(t, os.RemoveAll(n2.DataDir), os.RemoveAll(n2.ConfigFile+".installed"), n2.Configure(`store.database = ""`))
	must.Succeed(t, n2.Start(must.Context(t)), lab.WaitForServices(must.Context(t), n2), n2.Stop())
	awaitLosses("another node has replaced")
	for _, command := range [][]string{{"backup"}, {"backup", "--directory", filepath.Join(to, "manual")}} {
		if _, out, err := n1.Exec(must.Context(t), append(command, "--config", n1.ConfigFile)...); err == nil || !strings.Contains(out, "database lost: another node") {
			t.Errorf("%q: %v:\n%s", command, err, out)
		}
	}
	must.Succeed(t, n1.Stop())
	if out, _, err := n1.Exec(must.Context(t), "doctor", "--config", n1.ConfigFile); err == nil || strings.Count(out, "another node has replaced") < len(services) {
		t.Errorf("doctor: %v:\n%s", err, out)
	}
}
