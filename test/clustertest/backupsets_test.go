package clustertest

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A set spans the nodes that hold the leases and has every node's own keys. The kit restores it into
// empty PostgreSQL databases.
func TestBackupSetOfCluster(t *testing.T) {
	suite.Require(t, suite.Cluster)
	t.Run("shared SIP database", func(t *testing.T) { checkClusterRestore(t, true) })
	t.Run("SIP on SQLite", func(t *testing.T) { checkClusterRestore(t, false) })
}

func checkClusterRestore(t *testing.T, sharedSIP bool) {
	to := lab.TempDir(t)
	must.Succeed(t, os.Chmod(to, 0o711))
	key, keyFile := appliancelab.NewBackupKey(t)
	cluster := startCluster(t, lab.Config{Nodes: 2, Services: true, Manual: true, TOML: fmt.Sprintf(
		"backup = {keys = [%q], to = [%q]}\nrecording = {enabled = true, connector = true}\nmessaging.content_services = true", key.Recipient(), to)})
	n1, n2 := cluster.Nodes[0], cluster.Nodes[1]
	sip := fmt.Sprintf("sip = {enabled = true, database = %q, secret_key = %q}", must.Get(cluster.Database.Create(t.Context(), "sip"))(t), strings.Repeat("k", 32))
	sipKey := "sip/service.key"
	if !sharedSIP {
		sip, sipKey = "sip.enabled = true", "sip/secret-key" // only the backup of the database has it
	}
	must.Succeed(t, n1.Configure(sip), n2.Configure(sip), cluster.Form(must.Context(t)))
	readKeys := func(n *lab.Node) string {
		return readDataFile(t, n, "recorder/service.key") + readDataFile(t, n, sipKey)
	}
	runOn := func(n *lab.Node, args ...string) string {
		t.Helper()
		out := must.Get(n.Run(must.Context(t), append(args, "--config", n.ConfigFile)...))(t)
		if args[0] == "restore" && (!strings.Contains(out, "is authenticated") || strings.Contains(out, "cannot authenticate")) {
			t.Errorf("not all parts are authenticated:\n%s", out)
		}
		return out
	}
	kit := lab.WriteFile(t, "kit", runOn(n2, "recovery-kit", "--key-file", keyFile))
	for _, n := range cluster.Nodes { // as after `sotto content enable` for another service on each node
		dir := n.DataDir + "/content/"
		must.Eventually(t, func() error { return os.WriteFile(dir+n.Name+".key", []byte(n.Name), 0o644) })
	}
	runOn(n1, "backup") // a command waits only for the services of its own node
	t.Log(runOn(n2, "backup"))
	keys := map[*lab.Node]string{}
	for _, n := range cluster.Nodes {
		keys[n] = readKeys(n)
		must.Succeed(t, n.Kill())
	}
	if keys[n1] == keys[n2] {
		t.Fatal("the nodes share a key")
	}
	holder, other := n1, n2
	if strings.Contains(runOn(n1, "restore", "--verify", "--kit", kit), "recorder/node-n2/") {
		holder, other = n2, n1
	}
	emptyDatabases := func() {
		for _, database := range []string{must.Get(cluster.Database.Query(t.Context(), "SELECT current_database()"))(t), "sotto_kms", "sotto_identity", "sip"} {
			must.Get(cluster.Database.QueryIn(t.Context(), strings.TrimSpace(database), dropTables))(t)
		}
	}
	emptyDatabases()
	certificate := readDataFile(t, other, "cluster/node.pem")
	runOn(other, "restore", "--force", "--from", to, "--key-file", kit, "--seal-key", kit)
	if readDataFile(t, other, "cluster/node.pem") != certificate || !sharedSIP && readKeys(other) != keys[other] {
		t.Error("a surviving member has become the node that wrote the backup")
	}
	for _, n := range cluster.Nodes { // one of them has backed up the configuration
		readAddress := func() any {
			return must.Get(tomledit.Parse(must.Get(os.ReadFile(n.ConfigFile))(t)))(t).Get("cluster.advertise")
		}
		emptyDatabases()
		own, file := readAddress(), must.Get(os.ReadFile(n.ConfigFile))(t)
		if runOn(n, "restore", "--force", "--kit", kit); readAddress() != own {
			t.Errorf("%s has got the address %v", n.Name, readAddress())
		}
		must.Succeed(t, os.WriteFile(n.ConfigFile, file, 0o600)) // the nodes also differ in their ports
	}
	emptyDatabases()
	must.Succeed(t, os.RemoveAll(n1.DataDir), os.RemoveAll(n2.DataDir))

	if out := runOn(holder, "restore", "--kit", kit); !strings.Contains(out, fmt.Sprintf(`also had ["%s.key"]`, other.Name)) {
		t.Errorf("the other node's key is not named:\n%s", out)
	}
	own := readKeys(holder)
	runOn(holder, "restore", "--kit", kit, "--node", other.Name)
	if readKeys(holder) != own || readDataFile(t, holder, "content/"+other.Name+".key") != other.Name {
		t.Error("--node must add the missing key, and keep the others")
	}
	runOn(holder, "restore", "--kit", kit, "--node", holder.Name, "--force") // the other node may have backed up SIP
	runOn(other, "restore", "--kit", kit, "--node", other.Name)
	if out := runOn(holder, "sip", "restore", "--verify", "--from", to, "--key-file", kit); strings.Contains(out, "node-"+holder.Name) == sharedSIP {
		t.Errorf("sip restore selected another database:\n%s", out)
	}
	for n, want := range keys {
		if readKeys(n) != want {
			t.Errorf("%s has another key", n)
		}
	}
	must.Succeed(t, holder.Start(must.Context(t)), lab.WaitForServices(must.Context(t), holder))
}
