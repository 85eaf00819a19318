//go:build linux

package installtest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/format/recoverykit"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
)

// addHostName stands in for the DNS record.
func (m *machine) addHostName() {
	m.run(fmt.Sprintf("echo %s %s >> /etc/hosts", netns.Address, hostName))
}

// expectNoKitSecrets checks that no file in the directories has a secret of the recovery kit.
func (m *machine) expectNoKitSecrets(kitFile, dirs string) {
	m.t.Helper()
	kit := must.Get(recoverykit.ReadFile(kitFile))(m.t)
	if files := m.run(fmt.Sprintf("grep -rlsF -e '%s' -e %s -e %s %s || true", kit.SealKey, kit.BackupKey, kit.OfficerKey, dirs)); files != "" {
		m.t.Errorf("secrets of the kit are in:\n%s", files)
	}
}

// connectSelfSigned returns the installation as a client sees it who has accepted its certificate.
func (m *machine) connectSelfSigned(shared, dataDir string) server {
	m.run("cat " + dataDir + "/tls/cert* > /mnt/test/certificate.pem")
	return server{m.t, netns.Address.String() + ":443", loadRoots(m.t, shared+"/certificate.pem")}
}

// TestSetupAtTerminal answers the questions, and continues after failures at three stages.
func TestSetupAtTerminal(t *testing.T) {
	m, shared := installPackage(t)
	const setup, snapshot = "sotto setup " + email, "sha256sum /etc/sotto/*; ls /var/lib /var/backups"
	before := m.run("echo 'hosts: files' > /etc/nsswitch.conf; " + snapshot)
	m.expectFailure(setup, hostName+". A ")
	m.addHostName()
	m.expectFailure(setup+" --data /home/sotto", "cannot write below /home")
	m.expectFailure("mkdir -m 700 /mnt/closed; "+setup+" --backup-to /mnt/closed/sotto", "chmod o+x /mnt/closed")
	m.expectFailure("runuser -u nobody -- "+setup, "run as root")
	if after := m.run(snapshot); after != before {
		t.Errorf("a refused setup has changed\n%s\nto\n%s", before, after)
	}

	// A backup directory on a full disk fails late.
	answers := strings.Join([]string{"", "", "relative", "/mnt/disk", "y", "n", "password", password, password, ""}, `\r`)
	m.run("mkdir /mnt/disk; mount -t tmpfs -o size=4k,mode=755 disk /mnt/disk")
	m.expectFailure(fmt.Sprintf("printf '%s' | script -qec '%s' /dev/null", answers, setup), "make the first backup")
	m.expectDenied("sotto", "cat "+configFile+".unfinished")
	m.expectFailure("sotto setup ann@other.test", "an unfinished setup has created "+domain)
	m.expectFailure(setup+" --backup-to /backups > /dev/full", "deliver the recovery kit")
	t.Log(m.run(setup + " --kit-file /mnt/test/kit"))

	m.run("sotto restore --kit /mnt/test/kit --verify")
	m.await("sotto content status", "search: running")
	m.expectNoKitSecrets(shared+"/kit", "/etc /var /backups /tmp")
	keys := m.connectSelfSigned(shared, "/var/lib/sotto").connectKMS("")
	must.Succeed(t, keys.Ping(must.Context(t)))

	before = m.run(snapshot)
	m.expectFailure(setup+" --data /srv/other", "already holds an installation")
	if after := m.run(snapshot); after != before {
		t.Errorf("a second setup has changed\n%s\nto\n%s", before, after)
	}
}

// TestSealKeyOfExistingInstallation protects the key of an installation that was configured by hand,
// with its data on another disk. No command names the configuration or the
// data directory, which a variable of the units sets.
func TestSealKeyOfExistingInstallation(t *testing.T) {
	m, shared := installPackage(t)
	const services, restart = "/disk/new/sotto-services/", "; systemctl restart sotto"
	m.configure("")
	m.run(`mkdir /disk; mount -t tmpfs -o mode=755 disk /disk; echo 'SOTTO_SERVER_DATA_DIR="/disk/new/sotto"' > /etc/default/sotto`)
	m.await("SOTTO_SERVER_DATA_DIR=/home/sotto sotto config check", "cannot write below /home")
	m.run(readBlock(t, "operate/install.md", "systemctl enable"))
	awaitAdmin(t, "/readyz", "kms: ready", "identity: ready")
	s := m.connectSelfSigned(shared, "/disk/new/sotto")
	key := s.createAccountAndKey(m.run("sotto ctl --json organisations list"))

	sealKey := m.run("cat " + services + "kms-seal/key")
	must.Succeed(t, contains(m.run(readBlock(t, "operate/install.md", "seal-key protect")), sealKey, "Without a TPM"))
	// A boot discards the overrides.
	m.run("test ! -e " + services + "kms-seal/key; rm -r /run/systemd/system/sotto*.d; systemctl daemon-reload" + restart)
	s.expectKey(key)
	m.expectDenied("sotto", "cat "+services+"kms-seal.cred")
	m.expectDenied("sotto", "cat /proc/$(systemctl show --value -p MainPID sotto@kms)/root/run/credentials/sotto@kms.service/sotto-seal-key")
	if out := m.run("sotto kms rotate root; sotto kms audit verify; sotto setup seal-key print"); strings.Contains(out, "not verified") || !strings.Contains(out, sealKey) {
		t.Errorf("the commands do not find the key:\n%s", out)
	}

	must.Succeed(t, contains(m.run("systemctl stop sotto 'sotto@*'; sotto doctor || true"), "not running"))
	m.run(fmt.Sprintf(`sotto kms reshare --data %skms --domain %s --new-seal-key %[1]skms-seal/key
		sotto setup seal-key protect; ls %[1]skms-seal.cred.replaced-*`, services, domain) + restart)
	s.expectKey(key)

	m.run("systemctl stop sotto; cd /disk/new/sotto; rm -f core.db-*; head -c 9000 /dev/urandom > core.db; systemctl start sotto || true")
	m.await("sotto doctor | grep '^ *fail' || true", "not a database")

	// No empty installation starts under the mount point of a missing disk.
	m.run(`systemctl stop sotto 'sotto@*'; echo '/absent.img /late ext4 nofail' > /etc/fstab; systemctl daemon-reload
		echo SOTTO_SERVER_DATA_DIR=/late/sotto >> /etc/default/sotto; systemctl start sotto || true; test ! -e /late/sotto`)
	m.await("journalctl -u sotto-prepare", "/late is not mounted")
	m.run("echo 'tmpfs /late tmpfs nofail,mode=755' > /etc/fstab; systemctl daemon-reload; systemctl start sotto-prepare; mountpoint /late; test -d /late/sotto")
}

// TestLeavingThePackage follows the manual back to child processes, as a downgrade to a version
// without the package needs.
func TestLeavingThePackage(t *testing.T) {
	m, shared := installPackage(t)
	m.configure("")
	m.run(readBlock(t, "operate/install.md", "systemctl enable"))
	awaitAdmin(t, "/readyz", "kms: ready", "identity: ready")
	s := m.connectSelfSigned(shared, "/var/lib/sotto")
	key := s.createAccountAndKey(m.run("sotto ctl --json organisations list"))
	m.run("sotto setup seal-key protect; cp /usr/bin/sotto /usr/local/bin/")

	m.run(strings.Replace(readBlock(t, "reference/installation.md", "apt remove"), "apt remove", "apt-get -y remove", 1))
	m.run("test -f /var/lib/sotto/kms-seal/key; systemd-run --unit=by-hand --service-type=notify /usr/local/bin/sotto serve")
	s.expectKey(key)
}

// TestRepairsWithTheKit damages the seal credential, and then loses a data disk that /etc/fstab omits.
func TestRepairsWithTheKit(t *testing.T) {
	m, _ := installPackage(t)
	const seal = "/disk/sotto-services/kms-seal"
	m.addHostName()
	m.run("mkdir /disk; sotto setup " + email + " --data /disk/sotto --kit-file /root/recovery-kit.txt")
	for _, repair := range []string{
		withInput(readBlock(t, "operate/install.md", "protect --kit"), "recovery-kit.txt"),
		"cp recovery-kit.txt " + seal + "/key; sotto setup seal-key protect; systemctl restart sotto",
	} {
		m.run("echo damaged > " + seal + ".cred; systemctl restart sotto@kms || true")
		m.expectFailure("sotto doctor", "cannot decrypt "+seal+".cred")
		m.run("cd /root; " + repair + "\ntest ! -e " + seal + "/key")
		awaitAdmin(t, "/readyz", "kms: ready")
	}

	// The units record the directory of an installation that has no marker.
	m.run("rm /var/lib/sotto.installed; systemctl start sotto-prepare; systemctl stop sotto 'sotto@*'; mv /disk /unmounted; mkdir /disk")
	m.run("systemctl start sotto || true; test ! -e /disk/sotto")
	m.await("journalctl -u sotto-prepare", "mount its disk")
	m.expectFailure("sotto doctor", "mount its disk")
	must.Succeed(t, contains(m.run("sotto restore --kit /root/recovery-kit.txt"), "on the root file system", "restored and started"))
	must.Succeed(t, contains(m.run("test -e /var/lib/sotto.installed; /var/lib/dpkg/info/sotto.postinst configure"), "systemctl enable --now sotto"))
}

// TestRestoreAfterFailedStart restores while systemd retries the units, which would lock the directories.
func TestRestoreAfterFailedStart(t *testing.T) {
	m, _ := installPackage(t)
	const restore = "sotto restore --kit /root/recovery-kit.txt --force --no-start"
	m.addHostName()
	m.run("sotto setup " + email + " --kit-file /root/recovery-kit.txt")
	m.expectFailure(restore, "stop it first")
	awaitAdmin(t, "/readyz", "kms: ready", "identity: ready")

	m.run("systemctl stop sotto; cd /var/lib/sotto; rm -f core.db-*; head -c 9000 /dev/urandom > core.db; systemctl start sotto || true")
	m.run(restore)
	if units := m.run("systemctl list-units --no-legend --state=active,activating sotto.service 'sotto@*'"); strings.TrimSpace(units) != "" {
		t.Errorf("units were running during the restore:\n%s", units)
	}
	m.run("systemctl start sotto")
	awaitAdmin(t, "/readyz", "kms: ready", "identity: ready")
}
