//go:build linux

package installtest

import (
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// shareDebian13 makes the packages of the Debian 13 system an apt repository in /mnt/test/trixie.
func shareDebian13(t *testing.T, shared string) {
	run(t, "sh", "-ec", `mkdir "$2"; cd "$2"; n=0
		for deb in "$1"/var/cache/apt/archives/*.deb; do
			n=$((n + 1)); cp "$deb" $n.deb; dpkg-deb --field $n.deb
			printf 'Filename: ./%s\nSize: %s\nSHA256: %.64s\n\n' $n.deb $(stat -c %s $n.deb) "$(sha256sum $n.deb)"
		done > Packages`, "-", suite.RequireTool(t, string(debian13)), shared+"/trixie")
}

// shutDown stops all units in order.
func (m *clusterMachine) shutDown() {
	must.Succeed(m.t, syscall.Kill(must.Get(strconv.Atoi(m.pid))(m.t), syscall.Signal(38))) // SIGRTMIN+4, for systemd
	must.WaitFor(m.t, "the shutdown of "+m.name, m.nspawn.Exited)
	must.Succeed(m.t, m.network.IP("link set eth0 down"))
}

// runSlowly is run for a script that can take minutes.
func (m *machine) runSlowly(script string) string {
	m.t.Helper()
	return must.Get(m.tryWithin(10*must.Timeout, script))(m.t)
}

// TestUpgradeToDebian13 follows the manual while a writer runs. Three attempts to convert the database fail first.
func TestUpgradeToDebian13(t *testing.T) {
	nodes := debian12.formCluster(t, "sotto-edge")
	adapt := strings.NewReplacer("sotto setup", "sotto-edge setup", "apt ", "apt-get -y -o Dpkg::Options::=--force-unsafe-io,confold ").Replace
	upgradeMachine, convert := adapt(readBlock(t, "operate/cluster.md", "full-upgrade")), adapt(readBlock(t, "operate/cluster.md", "upgrade-database"))
	shareDebian13(t, nodes[0].shared)
	expectPrivatePorts(t, nodes)
	w, owner := startWriter(t, nodes), nodes[0].connectAsOwner()
	owner.closeRoom(nodes[0])
	awaitVersion := func(major string) *clusterMachine {
		t.Helper()
		for _, m := range nodes {
			m.await("sotto-edge ctl cluster status; "+psql+"'SELECT version()'", "N+1 holds", "PostgreSQL "+major)
		}
		w.expectNoLoss()
		owner.awaitNewMeeting()
		owner.expectClosedRooms()
		return findPrimary(nodes)
	}
	must.Succeed(t, contains(nodes[0].run(convert), "already runs PostgreSQL 15"))

	for _, m := range slices.Backward(nodes) { // the first is the primary
		m.run("apt-mark auto postgresql-15; echo deb [trusted=yes] file:/mnt/test/bookworm ./ > /etc/apt/sources.list")
		m.await("sotto-edge doctor || true", "`apt autoremove` may remove postgresql-15")
		m.run("sotto-edge ctl node drain " + m.name)
		m.runSlowly(upgradeMachine)
		m.runSlowly(adapt("apt autoremove; grep trixie /etc/os-release"))
		m.shutDown()
		m.powerOn(t)
		w.addMachine(m)
		m.await("sotto-edge ctl cluster status", "N+1 holds")
		w.expectNoLoss()
		t.Log(time.Now().Format(time.TimeOnly), m.name, "runs Debian 13")
	}
	primary := awaitVersion("15")

	standby := nodes[slices.IndexFunc(nodes, func(m *clusterMachine) bool { return m != primary })]
	standby.expectFailure(convert, "on the primary, which is the node at "+primary.address)
	standby.run("mv /usr/lib/postgresql/17/bin/postgres{,.away}")
	primary.expectFailure(convert, standby.address+" lacks PostgreSQL 17")
	standby.run("mv /usr/lib/postgresql/17/bin/postgres{.away,}")
	expectRollback := func(cause string) {
		t.Helper()
		out, err := primary.tryWithin(3*must.Timeout, convert)
		if t.Log(out); err == nil {
			t.Fatal("the upgrade has succeeded")
		}
		must.Succeed(t, contains(out, cause, "runs on PostgreSQL 15 again"))
	}

	// pg_upgrade refuses this type.
	primary.run(psql + "'CREATE TABLE obstacle (name regproc)'")
	expectRollback("obstacle")
	primary = awaitVersion("15")
	primary.run(psql + "'DROP TABLE obstacle'")

	// The machine loses power during the conversion.
	primary.run("systemd-run " + strings.TrimSpace(convert))
	primary.await("ls /var/lib/sotto-postgres/data.new/pg_upgrade_output.d")
	cutPower(primary)
	w.expectNoLoss()
	primary.powerOn(t)
	w.addMachine(primary)
	primary = awaitVersion("15")

	// The converted data is in place, but does not start under Patroni.
	const setting = "/etc/sotto-database/patroni/test.yml"
	primary.run("echo 'postgresql: {parameters: {shared_preload_libraries: auto_explain}}' > " + setting + "; rm /usr/lib/postgresql/17/lib/auto_explain.so")
	expectRollback("PostgreSQL 17 has not become the primary")
	primary.run("rm " + setting)
	primary = awaitVersion("15")

	meeting, began := owner.holdMeeting(owner.ownerToken), time.Now()
	t.Log(primary.runSlowly(convert))
	standbys := listOthers(nodes, primary)
	upgraded, former := standbys[0], standbys[1]
	t.Log(upgraded.runSlowly("sotto-edge setup cluster"))
	w.awaitWrite()
	t.Logf("%s follows after %.0f s", upgraded.name, time.Since(began).Seconds())
	meeting.expectMedia()
	meeting.leave()
	if status := primary.run("sotto-edge doctor || true"); strings.Contains(status, "went back") {
		t.Errorf("the upgrade counts as a loss of writes:\n%s", status)
	}

	// The primary is lost while the only other upgraded copy is closed. The old version must not return.
	upgraded.run("systemctl stop sotto-patroni")
	cutPower(primary)
	recovery := recoverCommand + " --yes --off " + primary.name
	former.expectFailure(recovery, "the copy on node "+upgraded.name+" cannot be read")
	t.Log(upgraded.runSlowly(recovery))
	t.Log(former.runSlowly("sotto-edge setup cluster"))
	w.expectNoLoss()
	upgraded.run("sotto-edge ctl acknowledge-rewind || true") // Patroni may have elected it without a recovery
	primary.powerOn(t)
	w.addMachine(primary)
	t.Log(primary.runSlowly("sotto-edge setup cluster"))
	for _, m := range nodes {
		m.run("test -d /var/lib/sotto-postgres/data.postgresql-15\n" + adapt(readBlock(t, "operate/cluster.md", "apt remove postgresql-15")))
	}
	primary = awaitVersion("17")
	expectPrivatePorts(t, nodes)

	cutPower(primary)
	w.expectNoLoss()
	late := debian12.bootWithPackage(t, primary.shared, "sotto-edge", 4)
	survivor := findPrimary(nodes)
	survivor.await("sotto-edge ctl node remove " + primary.name)
	late.expectRefusal(survivor.formatJoin(late), "the cluster runs PostgreSQL 17, and Debian 12 has only 15")
}

// TestRecoveryFromLostUpgrade imitates the loss of an upgraded primary that no standby has followed: etcd
// has a quorum, but names a database that no server has.
func TestRecoveryFromLostUpgrade(t *testing.T) {
	t.Run("before the standbys copy", func(t *testing.T) { recoverFromLostUpgrade(t, false) })
	t.Run("while they copy", func(t *testing.T) { recoverFromLostUpgrade(t, true) })
}

func recoverFromLostUpgrade(t *testing.T, isCopying bool) {
	d := startRecoveryDrill(t)
	primary, standbys := d.splitRoles()
	survivor, other := standbys[0], standbys[1]
	other.run("systemctl stop sotto-patroni")
	d.expectService(primary) // of the standbys, only the survivor has this closed room
	const upgradedID = "7000000000000000001"
	identifier := survivor.formatKeyRequest("initialize")
	survivor.run(identifier + " -X PUT -d value=" + upgradedID)
	for _, m := range d.nodes {
		m.await("systemctl start sotto-patroni; journalctl -u sotto-patroni | grep 'system ID mismatch'")
	}
	const inData, versionFile = "cd /var/lib/sotto-postgres; ", "/etc/sotto-database/postgresql-version"
	version, obstacle := survivor.run("cat "+versionFile), "the copy on node "+other.name+" cannot be read"
	retired := "data.postgresql-" + version
	if isCopying { // as `setup cluster` leaves a standby, whose first attempt to copy has failed
		for _, m := range standbys {
			m.run(inData + "systemctl stop sotto-patroni; mv data " + retired + "; echo 99 > " + versionFile + "; systemctl start sotto-patroni")
			m.await(patronictl+"list | grep -F "+m.address, "stopped")
		}
		survivor.run(inData + "mkdir -p data; touch data/backup_label; echo 99 > data/PG_VERSION")
		obstacle = "node " + other.name + " has no copy in use"
	}
	cutPower(primary)

	command := recoverCommand + " --off " + primary.name
	survivor.expectFailure(command+" --yes", obstacle)
	other.expectFailure(command+" --yes", "the newest copy is on node "+survivor.name)
	out, _ := survivor.try(command)
	must.Succeed(t, contains(out, "WRITES MAY BE LOST", "This one ends at", "confirm with --yes"), contains(survivor.run(identifier), upgradedID))
	if isCopying {
		must.Succeed(t, contains(out, retired+", which is moved back"))
		survivor.run(inData + "test -d " + retired)
	}
	t.Log(survivor.run(command + " --yes"))
	survivor.run(inData + "test ! -e " + retired + "; grep -x " + version + " " + versionFile)
	d.expectService(survivor)
	d.acknowledgeLoss(survivor)

	// A removed node that follows its own error must not serve the former database.
	other.await("journalctl -u sotto-edge", "removed from the cluster")
	other.await("sotto-edge ctl cluster leave")
	other.await("systemctl start sotto-edge || true; journalctl -u sotto-edge", "has left a cluster that has other members")
	other.run("systemctl stop sotto-edge")
	t.Log(other.run(survivor.formatJoin(other)))
	d.expectService(other)
	cutPower(standbys...)
}

// TestInterruptedUpgradeIsUndone imitates the end of the command after the switch of the directories, before
// etcd has the new data. No other server can become the primary.
func TestInterruptedUpgradeIsUndone(t *testing.T) {
	m := debian13.bootWithPackage(t, createClusterBridge(t, "sotto-edge_*_"+runtime.GOARCH+".deb"), "sotto-edge", 1)
	m.run(edgeSetup + " --set acme.mode=off; sotto-edge setup cluster; " + psql + "'CREATE TABLE kept ()'")
	const switchData = `systemctl stop sotto-patroni; cd /var/lib/sotto-postgres; mv data{,.postgresql-17}
		runuser -u sotto-postgres -- /usr/lib/postgresql/17/bin/initdb --no-sync data
		echo 18 | tee data/PG_VERSION /etc/sotto-database/postgresql-version`
	expectOldData := func() {
		t.Helper()
		must.Succeed(t, contains(m.run("sotto-edge setup cluster"), "returns to PostgreSQL 17"))
		m.run(psql + "'INSERT INTO kept DEFAULT VALUES'")
	}

	// etcd names the old data again.
	m.run(switchData)
	expectOldData()

	// The suspension expires while Patroni runs on the new data.
	identifier := m.formatKeyRequest("initialize")
	m.run(switchData + "\n" + identifier + " -X PUT -d value=7000000000000000001 -d ttl=3; systemctl start sotto-patroni")
	m.await("journalctl -u sotto-patroni | grep interrupted", "an upgrade of PostgreSQL was interrupted")
	must.Succeed(t, contains(m.run(identifier), "Key not found"))
	expectOldData()
	cutPower(m)
}
