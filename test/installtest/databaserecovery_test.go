//go:build linux

package installtest

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
)

const (
	recoverCommand = "sotto-edge setup recover"
	// listCopiesAside prints the copies that joins have set aside.
	listCopiesAside = "ls -d /var/lib/sotto-postgres/data.before-recovery-*"
)

// recoveryDrill is a cluster whose closed rooms must stay closed.
type recoveryDrill struct{ edgeCluster }

func startRecoveryDrill(t *testing.T) *recoveryDrill {
	d := &recoveryDrill{edgeCluster{nodes: selectSystem().formCluster(t, "sotto-edge")}}
	d.ownerToken = d.nodes[0].run("cat /var/lib/sotto/owner-token")
	d.expectService(d.nodes[0])
	return d
}

// TestDatabaseRecoveryWithQuorum covers a damaged member of etcd, and two servers that elect no primary.
func TestDatabaseRecoveryWithQuorum(t *testing.T) {
	d := startRecoveryDrill(t)
	primary, standbys := d.splitRoles()
	standbys[0].expectRefusal(recoverCommand+" --yes", "still has a primary")
	standbys[0].expectRefusal(recoverCommand+" --yes --off "+primary.name, "is not off")
	primary.expectRefusal(recoverCommand+" --yes --off node9", "no node of that name")
	standbys[0].expectRefusal("sotto-edge setup replace-database-keys --yes", "the primary is on node "+primary.name)

	for m, damage := range map[*clusterMachine]string{
		primary:     "dd if=/dev/urandom of=$(ls /var/lib/sotto-etcd/member/wal/*.wal | head -1) bs=512 seek=1 count=8 conv=notrunc",
		standbys[0]: "rm -r /var/lib/sotto-etcd/member",
	} {
		m.run("systemctl stop sotto-etcd; " + damage + "; systemctl start sotto-etcd")
		finding := "etcd on node " + m.name + " has no vote"
		standbys[1].awaitFinding(finding)
		if status := standbys[1].run("sotto-edge ctl cluster status"); strings.Contains(status, "allow the TCP ports") || strings.Contains(status, "not connected to both") {
			t.Errorf("the status blames a firewall:\n%s", status)
		}
		t.Log(standbys[1].followRemedy(finding, d.nodes))
		d.awaitThreeServers()
		m.expectFailure(listCopiesAside, "No such file")
	}
	d.recoverWithoutFormerPrimary(t)
}

// recoverWithoutFormerPrimary shuts the servers down in turn, the primary last, and starts the other two.
func (d *recoveryDrill) recoverWithoutFormerPrimary(t *testing.T) {
	primary, standbys := d.splitRoles()
	behind, ahead := standbys[0], standbys[1]
	behind.run("systemctl stop sotto-patroni")
	d.expectService(primary)
	primary.run(psql + "'CREATE TABLE on_two AS SELECT generate_series(1, 100000)'")
	primary.await("patronictl -c /etc/sotto-database/patroni list | grep -F "+ahead.address, "Sync Standby")
	ahead.run("systemctl stop sotto-patroni")
	primary.await("patronictl -c /etc/sotto-database/patroni list | grep -c db-; "+psql+"'SHOW synchronous_standby_names' | grep -v db-", "1")
	primary.run(psql + "'SET synchronous_commit = local' -c 'CREATE TABLE on_one AS SELECT generate_series(1, 100000)'")
	file := primary.run(psql + `"SELECT pg_relation_filepath('on_one')"`)
	primary.run("systemctl stop sotto-patroni")
	cutPower(d.nodes...)
	behind.powerOn(t)
	ahead.powerOn(t)

	behind.expectRefusal(recoverCommand+" --yes", "`"+recoverCommand+" --off "+primary.name+"`")
	behind.expectRefusal(recoverCommand+" --yes --off "+primary.name+" --off "+ahead.name, ahead.name+" is not off")
	behind.expectRefusal(recoverCommand+" --off "+primary.name, "confirm with --yes")
	must.Succeed(t, contains(behind.run("echo n | script -qec '"+recoverCommand+" --off "+primary.name+" 2>&1 | tee /run/out' /dev/null"), "Continue?", "canceled"))

	// The first attempt is killed once it has made its choice known to Patroni.
	command := recoverCommand + " --yes --off " + primary.name
	out := behind.run(command + ` >/run/out 2>&1 &
		until ` + behind.formatKeyRequest("sync") + ` |
			grep -F db-` + strings.ReplaceAll(ahead.address, ".", "-") + ` >/dev/null; do kill -0 $! || { cat /run/out; exit 1; }; sleep 0.2; done
		kill -KILL $!; cat /run/out`)
	must.Succeed(t, contains(out, "Node "+ahead.name+" has the newest copy", "WRITES MAY BE LOST", "This one ends at"))
	must.Succeed(t, contains(behind.followRemedy("a recovery of the database has not finished", d.nodes), "Finishing a recovery"))
	behind.awaitFinding("node " + primary.name + " is down")
	behind.expectRefusal(command, "still has a primary")
	d.expectService(behind)
	d.acknowledgeLoss(behind)
	behind.await(psql+"'SELECT count(*) FROM on_two'", "100000")

	primary.powerOn(t)
	primary.await("systemctl show --property=NRestarts sotto-etcd | grep -v '=[012]$'")
	primary.expectFailure(psql+"SELECT", "No such file")
	t.Log(primary.run("sotto-edge setup cluster"))
	primary.run("test -s $(" + listCopiesAside + ")/" + file)
	d.awaitThreeServers()
	d.expectService(primary)
}

// TestDatabaseRecoveryWithNewKeys covers one surviving machine, the loss of etcd's data everywhere, and
// the replacement of the keys of a database that works.
func TestDatabaseRecoveryWithNewKeys(t *testing.T) {
	d := startRecoveryDrill(t)
	d.recoverFromOneMachine(t)
	d.recoverWithoutEtcd(t)
	d.followStepsAfterCompromise(t)
}

// TestDatabaseKeysOfSotto replaces the keys on protected machines with all services, and then restores
// a backup that has the former passwords.
func TestDatabaseKeysOfSotto(t *testing.T) {
	nodes := selectSystem().formCluster(t, "sotto")
	first := nodes[0]
	single := first.connectDirectly(first.shared)
	key := single.createKey(single.connectKMS(""))
	first.await("sotto backup; sotto restore --verify --kit /run/kit; rm -rf /root/backups; cp -a /var/backups/sotto /root/backups")

	primary := replaceDatabaseKeys(t, nodes)
	for _, m := range listOthers(nodes, primary) {
		t.Log(m.run(primary.formatJoin(m)))
	}
	for _, m := range nodes {
		m.await(awaitKMS+"; sotto ctl cluster status", email, "N+1 holds")
		m.run("test ! -e /etc/sotto/kms.pgpass; test ! -e /etc/sotto-database/observer.pem")
		m.connectDirectly(m.shared).expectKey(key)
	}

	for _, m := range nodes {
		m.run("systemctl stop sotto 'sotto@*'")
	}
	primary.run(readBlock(t, "reference/cluster.md", "DROP DATABASE"))
	t.Log(first.run("sotto restore --force --kit /run/kit --from /root/backups"))
	first.await("systemctl start sotto; "+awaitKMS, email)
	first.connectDirectly(first.shared).expectKey(key)
}

// followStepsAfterCompromise replaces the secrets of the database and of the appliance, as docs/security.md says.
func (d *recoveryDrill) followStepsAfterCompromise(t *testing.T) {
	primary := replaceDatabaseKeys(t, d.nodes)
	d.expectService(primary)
	if health, _ := primary.try("sotto-edge doctor"); strings.Contains(health, "went back to") {
		t.Errorf("a loss is reported:\n%s", health)
	}
	for _, m := range d.nodes {
		m.run("systemctl stop sotto-edge; sotto-edge ctl cluster leave --force")
	}
	primary.run("cd /var/lib/sotto; rm -rf seed owner-token webhook-secret admin tls; sotto-edge ctl cluster init; systemctl start sotto-edge")
	others := listOthers(d.nodes, primary)
	for _, m := range others {
		t.Log(m.run(primary.formatJoin(m)))
	}
	d.awaitThreeServers()
	d.ownerToken, d.closed = primary.run("cat /var/lib/sotto/owner-token"), nil // all links have ended
	d.expectService(others[0])
}

func (d *recoveryDrill) recoverFromOneMachine(t *testing.T) {
	survivor := d.findSynchronousStandby()
	lost := listOthers(d.nodes, survivor)
	d.expectService(survivor)
	cutPower(lost...)
	survivor.expectRefusal(recoverCommand+" --yes --off "+lost[0].name, "may have the newest copy: "+lost[1].name)

	// The machine loses power once the new CA is in place.
	names := strings.NewReplacer("sotto ", "sotto-edge ", "node1", lost[0].name, "node2", lost[1].name, "\n", " --yes")
	command := names.Replace(readBlock(t, "operate/cluster.md", "setup recover"))
	began := time.Now()
	survivor.run("cp /etc/sotto-database/ca.crt /run; " + command + ` >/run/out 2>&1 &
		while cmp -s /etc/sotto-database/ca.crt /run/ca.crt; do kill -0 $! || { cat /run/out; exit 1; }; sleep 0.1; done; kill -KILL $!`)
	first := time.Since(began)
	cutPower(survivor)
	survivor.powerOn(t)
	survivor.expectRefusal("sotto-edge setup cluster", "run `"+recoverCommand+"` to finish it")
	lost[1].powerOn(t)
	lost[1].await("ss -Htln", ":8454")
	survivor.expectRefusal(recoverCommand+" --yes", "has given node "+lost[1].name+" up, but it is on again")
	cutPower(lost[1])
	began = time.Now()
	t.Log(survivor.run(command))
	d.expectService(survivor)
	t.Logf("the recovery took %.0f s until the interruption, and %.0f s after it", first.Seconds(), time.Since(began).Seconds())
	d.acknowledgeLoss(survivor)
	survivor.await("patronictl -c /etc/sotto-database/patroni show-config", "sotto_strict_suspended: true")
	survivor.expectRefusal(command, "still has a primary")

	// The others elect a primary of their own, which no node uses.
	for _, m := range lost {
		m.powerOn(t)
	}
	lost[0].await("patronictl -c /etc/sotto-database/patroni list", "Leader")
	for _, m := range lost {
		m.await("journalctl --boot -u sotto-edge", "removed from the cluster")
		m.expectFailure("sotto-edge ctl conferences open", "")
	}
	lost[0].expectFailure(recoverCommand+" --yes --off "+survivor.name, "has removed this one from the cluster")
	lost[0].await("sotto-edge ctl cluster leave", "left cluster") // as its log says
	lost[0].await("journalctl --boot -u sotto-edge", "has left a cluster that has other members")
	d.expectService(survivor)

	// With two servers, the loss of the standby leaves a primary whose commits wait.
	t.Log(lost[0].run(survivor.formatJoin(lost[0])))
	survivor.await("patronictl -c /etc/sotto-database/patroni show-config", "synchronous_mode_strict: true")
	cutPower(lost[0])
	survivor.await(psql+"'SHOW synchronous_standby_names'", "*")
	must.Succeed(t, contains(survivor.run(recoverCommand+" --yes --off "+lost[0].name), "No acknowledged write is lost"))
	d.expectService(survivor)
	lost[0].powerOn(t)

	for m, copies := range map[*clusterMachine]string{lost[0]: "2", lost[1]: "1"} {
		m.run(survivor.formatJoin(m))
		m.run("test $(" + listCopiesAside + "/global/pg_control | wc -l) = " + copies)
	}
	d.awaitThreeServers()
	d.expectService(lost[0])
}

// recoverWithoutEtcd restarts the machines too, so that no PostgreSQL runs.
func (d *recoveryDrill) recoverWithoutEtcd(t *testing.T) {
	primary, standbys := d.splitRoles()
	// Without its setting, this standby does not catch up during the comparison.
	standbys[0].run("systemctl stop sotto-patroni; sed -i /^primary_conninfo/d /var/lib/sotto-postgres/data/postgresql.conf")
	d.expectService(primary)
	primary.run(psql + "'SET synchronous_commit = local' -c 'CREATE TABLE last_write AS SELECT 42'")
	for _, m := range d.nodes {
		m.run("systemctl stop --no-block sotto-etcd; systemctl kill -s KILL sotto-etcd || true; rm -r /var/lib/sotto-etcd/member")
	}
	cutPower(d.nodes...)
	for _, m := range d.nodes {
		m.powerOn(t)
	}
	for _, m := range []*clusterMachine{primary, standbys[1]} {
		m.expectFailure(recoverCommand+" --yes", "run this command there too")
		m.await(psql+"'SELECT pg_is_in_recovery()'", "t")
	}
	newest := primary
	out, err := standbys[0].try(recoverCommand + " --yes")
	if err == nil {
		t.Fatalf("an outdated copy was recovered:\n%s", out)
	} else if strings.Contains(out, "the newest copy is on node "+standbys[1].name) { // it may have all that the primary has
		newest = standbys[1]
	}
	must.Succeed(t, contains(out, "the newest copy is on node "+newest.name))
	must.Succeed(t, contains(newest.run(recoverCommand+" --yes"), "No acknowledged write is lost"))
	newest.await(psql+"'TABLE last_write'", "42")
	d.expectService(newest)
	for _, m := range listOthers(d.nodes, newest) {
		m.run(newest.formatJoin(m))
	}
	d.awaitThreeServers()
}

// replaceDatabaseKeys follows the manual, and checks that the former key and password no longer work.
func replaceDatabaseKeys(t *testing.T, nodes []*clusterMachine) (primary *clusterMachine) {
	primary = nodes[slices.IndexFunc(nodes, (*clusterMachine).isPrimary)]
	primary.run(`install -m 600 /run/credentials/sotto-patroni.service/postgres /run/stolen.pem; umask 077
		cat /etc/sotto/core.pgpass > /run/stolen.pgpass || systemd-creds decrypt --name=sotto-core.pgpass /etc/sotto/core.pgpass.cred /run/stolen.pgpass`)
	connect := "psql -w -c SELECT 'host=" + primary.address + " port=8451 sslmode=require "
	withKey, withPassword := connect+"user=postgres sslcert=/run/stolen.pem sslkey=/run/stolen.pem'", connect+"user=sotto_core passfile=/run/stolen.pgpass'"
	primary.run(withKey + "; " + withPassword)

	out := primary.run(strings.NewReplacer("sotto", primary.program, "\n", " --yes").Replace(readBlock(t, "reference/cluster.md", "replace-database-keys")))
	t.Log(out)
	must.Succeed(t, contains(out, "No acknowledged write is lost"))
	primary.expectFailure(withKey, "SSL error")
	primary.expectFailure(withPassword, "password authentication failed")
	primary.await(primary.program + " ctl conferences open")
	for _, m := range listOthers(nodes, primary) {
		if m.isPrimary() {
			t.Errorf("%s has become a second primary", m.name)
		}
	}
	return primary
}

// formatKeyRequest returns a command that reads one of Patroni's keys from this machine's etcd.
func (m *clusterMachine) formatKeyRequest(key string) string {
	return "curl -s --cacert /etc/sotto-database/ca.crt --cert /run/credentials/sotto-etcd.service/etcd https://" + m.address + ":8453/v2/keys/service/sotto/" + key
}

func listOthers(nodes []*clusterMachine, m *clusterMachine) []*clusterMachine {
	return slices.DeleteFunc(slices.Clone(nodes), func(other *clusterMachine) bool { return other == m })
}

func (d *recoveryDrill) splitRoles() (primary *clusterMachine, standbys []*clusterMachine) {
	primary = d.nodes[slices.IndexFunc(d.nodes, (*clusterMachine).isPrimary)]
	return primary, listOthers(d.nodes, primary)
}

// expectService checks that a node starts meetings and keeps the closed rooms closed, and closes one more.
func (d *recoveryDrill) expectService(m *clusterMachine) {
	m.t.Helper()
	m.await("sotto-edge ctl conferences open")
	d.server = m.connectDirectly(m.shared)
	d.closeRoom(m)
	d.expectClosedRooms()
}

func (d *recoveryDrill) awaitThreeServers() {
	for _, m := range d.nodes {
		m.await("sotto-edge ctl cluster status", "N+1 holds")
	}
}

var rewindRemedy = regexp.MustCompile("its data went back to 20.*\n.*-> repeat the revocations.* run `(sotto-edge [^`]+)`")

// acknowledgeLoss runs the remedy of a rewind as the status prints it. The log must have the same one.
func (d *recoveryDrill) acknowledgeLoss(m *clusterMachine) {
	const status, found = "sotto-edge ctl cluster status", "its data went back to 20"
	m.await("sotto-edge doctor || true", found)
	m.await(status, found)
	out := m.run(status)
	match := rewindRemedy.FindStringSubmatch(out)
	if match == nil {
		m.t.Fatalf("the status has no remedy for the rewind:\n%s", out)
	}
	m.await("journalctl -u sotto-edge | grep database_rewound", "`"+match[1]+"`")
	m.run(match[1])
	m.await(status + " >/run/status && ! grep '" + found + "' /run/status")
}
