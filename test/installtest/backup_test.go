package installtest

import (
	"fmt"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// TestBackupManual follows docs/operate/backup.md under systemd. Backups begin when their
// directory appears, and one command restores the configuration and every service.
func TestBackupManual(t *testing.T) {
	m, _ := installPackage(t)
	key := must.Get(age.GenerateX25519Identity())(t)
	m.run("cp " + configFile + " /root/placeholder; echo " + key.String() + " > /root/recovery-kit.txt")
	m.run("umask 077; echo SOTTO_SIP_ENABLED=true > /etc/default/sotto")
	m.configure(fmt.Sprintf("[acme]\nmode = 'off'\n[backup]\nkeys = [%q]\nto = ['/mnt/nas']\nrecordings = true\n"+
		"[recording]\nenabled = true\nconnector = true\ndirectory = '/srv/recordings'\n", key.Recipient()))
	m.run("install -d -o sotto /srv/recordings; systemctl enable --now sotto")
	m.await("sotto ctl backups | grep ^kms", "no such file")
	m.run("mkdir -m 755 /mnt/nas")
	m.await("ls /mnt/nas/kms", ".age")

	const recording = "/srv/recordings/20260301T120000Z-aaaaaaaaaaaaaaaa"
	m.run("runuser -u sotto -- sh -c 'umask 077; mkdir -p " + recording + "; echo audio > " + recording + "/audio.ogg'")
	m.run("echo '# edited while running' >> " + configFile)
	t.Log(m.run(readBlock(t, "operate/backup.md", "# to every destination")))
	t.Log(m.run(readBlock(t, "reference/backups.md", "sotto backup --directory")))
	m.run("cd /root; {\n" + readBlock(t, "operate/backup.md", "sotto recovery-kit") + "} < recovery-kit.txt > new; mv new recovery-kit.txt")
	const describeFiles = "set -- " + configFile + " /etc/default/sotto /var/lib/sotto-services/*/service.key " + recording +
		"/*; sha256sum ${*/service.key/public-keys.json}; stat -c '%U:%G %a' $*" // a restore encrypts the private keys
	before := m.run(describeFiles)

	restore := withInput(readBlock(t, "operate/backup.md", "sotto restore --kit"), "recovery-kit.txt")
	for _, command := range []string{restore, "sotto restore --kit recovery-kit.txt --from sotto-backup"} {
		m.run("systemctl disable sotto; systemctl stop sotto 'sotto@*'; rm -r /srv/recordings /var/lib/sotto /var/lib/sotto-services /etc/default/sotto\n" +
			"cat /root/placeholder > " + configFile)
		m.run("cd /root; " + withInput(readBlock(t, "operate/backup.md", "sotto restore --verify"), "recovery-kit.txt"))
		t.Log(m.run("cd /root; " + command))
		m.await(describeFiles, before)
		awaitAdmin(t, "/readyz", "kms: ready", "identity: ready", "sip: ")
		m.run("systemctl is-enabled sotto; test ! -e /var/lib/sotto-services/kms-seal/key; sotto backup")
	}

	// An edit of backup.keys changes no recipient until the restart, and then all of them.
	next := must.Get(age.GenerateX25519Identity())(t)
	const verify = "sotto restore --verify --kit /root/recovery-kit.txt"
	m.run(fmt.Sprintf("sed -i s/%s/%s/ %s; echo %s > /root/next", key.Recipient(), next.Recipient(), configFile, next))
	m.run("systemctl start sotto-prepare; sotto backup")
	m.run(verify)
	m.run("systemctl restart sotto; sotto recovery-kit --key-file /root/next > /root/recovery-kit.txt")
	awaitAdmin(t, "/readyz", "kms: ready", "identity: ready", "sip: ")
	m.run("sotto backup")
	if out := m.run(verify); strings.Count(out, "is authenticated") != 4 {
		t.Errorf("want core, identity, sip and recorder authenticated:\n%s", out)
	}

	const seed = "/var/lib/sotto-services/backup-signing-seed"
	m.expectDenied("sotto", "cat "+seed)
	m.run("systemctl stop sotto 'sotto@*'; rm " + seed + "; sotto identity backup --key-file /root/next --output /root/unsigned")
	m.run("for part in /mnt/nas/identity/*.age; do cp /root/unsigned $part; done")
	m.expectFailure(verify, "may be forged")
}
