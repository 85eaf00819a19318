//go:build linux

package installtest

import (
	"crypto/rand"
	"fmt"
	"maps"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	servicesDir = "/var/lib/sotto-services"
	stopUnits   = "systemctl stop sotto 'sotto@*' 'sotto-apply@*' sotto-prepare\n" // the last two may be creating directories
	eraseData   = stopUnits + "rm -rf /var/lib/sotto /var/lib/sotto-services /var/lib/sotto.installed\n"
	setupQuiet  = "sotto setup " + email + " --set acme.mode=off"
	awaitKMS    = "sotto kms state && sotto ctl users list"
)

// withInput returns a script that gives a block of the manual a file as its standard input.
func withInput(block, file string) string { return "{\n" + block + "\n} < " + file }

// TestNoSecretReachesTheDisk runs the commands that handle secrets on protected machines, and searches
// the images of their disks for every secret that the machines have had (row AR2).
func TestNoSecretReachesTheDisk(t *testing.T) {
	findArtifact(t, runtime.GOARCH+".deb")
	createBridge(t)
	startManagedDatabase(t) // first, so that it outlives the machines
	shared := t.TempDir()
	m := bootOnDisk(t, shared, attachNetwork(t, "198.18.1.10"))
	m.retainDeletedFiles()

	control := secrets{rand.Text(): "a deleted file", rand.Text(): "a deleted file in base64", rand.Text(): "a log line", rand.Text(): "a file in /run"}
	for secret, place := range control {
		m.run(fmt.Sprintf(map[string]string{
			"a deleted file":           "echo %s > /tmp/control; rm /tmp/control",
			"a deleted file in base64": "echo x%s | base64 > /etc/control; rm /etc/control",
			"a log line":               "echo %s | systemd-cat; journalctl --sync",
			"a file in /run":           "echo %s > /run/control",
		}[place], secret))
	}
	m.run("head -c 32M /dev/zero > /tmp/later; sync /tmp/later")
	if found := m.searchImage(control); !slices.Equal(found, []string{"a deleted file", "a deleted file in base64", "a log line"}) {
		t.Fatalf("the search finds %q", found)
	}

	known := secrets{}
	for _, step := range []struct {
		name string
		run  func(*machine, secrets)
	}{
		{"setup", runInterruptedSetup},
		{"the officers' commands", runOfficerCommands},
		{"backups and verifications", runBackupCommands},
		{"a trial restore", runTrialRestore},
		{"restores", runRestores},
		{"repairs of credentials", runCredentialRepairs},
		{"the replacement of keys", runKeyReplacement},
		{"an upgrade", func(m *machine, _ secrets) { m.run("dpkg --force-unsafe-io -i /mnt/test/*.deb") }},
		{"forming a cluster", runClusterInit},
	} {
		t.Log(step.name)
		step.run(m.machine, known)
		m.await(awaitKMS, email)
		known.addProtected(m.machine, servicesDir)
		if m.expectNoSecrets(step.name, known); t.Failed() {
			return
		}
	}
	descriptions := slices.Collect(maps.Values(known))
	for _, want := range []string{
		"storage key of kms", "kms/static-seed", "kms/certificate-key.pem", "kms/backup/full.json", "identity/seed",
		"recorder/service.key", "content/search.key", "sip/secret-key", "sip/service.key",
	} {
		if !slices.Contains(descriptions, want) {
			t.Errorf("the search has not covered %s", want)
		}
	}

	second := bootOnDisk(t, shared, attachNetwork(t, "198.18.1.11"))
	second.retainDeletedFiles()
	runJoins(t, m.machine, second.machine)
	known.addProtected(second.machine, servicesDir)
	m.expectNoSecrets("the invitations", known)
	second.expectNoSecrets("the joins", known)

	// A secret that the operator directs to the disk gets a warning.
	for _, command := range []string{
		"sotto setup invite", "sotto sip key", "sotto kms officers add third --officer-file /run/kit", "sotto recovery-kit --key-file /run/kit",
	} {
		must.Succeed(t, contains(m.run(command+" > /root/secret"), "an image of the disk reveals it"))
	}
	m.await("sotto doctor || true", "may reveal the private backup key")
}

func runInterruptedSetup(m *machine, known secrets) {
	const setup = setupQuiet + " --search --password-file /run/password"
	password := rand.Text()
	known[password] = "administrator's password"
	m.run("cp " + configFile + " /root/placeholder; echo " + password + " > /run/password")
	m.expectFailure(setup+" > /dev/full", "deliver the recovery kit")
	if out := m.run(setup + " --kit-file /run/kit; sotto doctor || true"); strings.Contains(out, "image of the disk reveals") || strings.Contains(out, "kit secrets") {
		m.t.Errorf("a warning without a cause:\n%s", out)
	}
	known.addKit(m, "/run/kit")
	m.run("sotto ctl settings set --restart sip.enabled=true")
	m.await("sotto ctl sip routes set main direction=inbound number=+16502530000 label=Reception")
}

func runOfficerCommands(m *machine, known secrets) {
	const asOfficer = " --officer-file - < /run/kit"
	apiKey := rand.Text()
	known[m.run("sotto kms officers add second"+asOfficer)] = "second officer's credential"
	m.run("sotto content enable ediscovery" + asOfficer + "; sotto content key dlp; sotto kms services add legal --type ediscovery --key-file /run/legal.key" + asOfficer)
	m.run("echo " + apiKey + " > /run/api-key; sotto kms settings set assistant url=https://llm.sotto.test/v1 model=any api-key=@/run/api-key" + asOfficer)
	known[m.run("cat /run/legal.key")], known[apiKey] = "key of a service account", "setting of a service"
	m.run("sotto kms rotate root; sotto kms rotate organisation; sotto ctl signing-keys change --at-once; sotto kms audit verify")
	m.run("sotto setup seal-key print; sotto setup seal-key protect; sotto sip key; sotto recovery-kit --key-file - < /run/kit")
}

func runBackupCommands(m *machine, known secrets) {
	passphrase := rand.Text()
	known[passphrase] = "passphrase of a backup"
	m.await("sotto backup")
	m.run("sotto backup --directory /root/set; sotto restore --extract-config /root/config --kit - < /run/kit")
	m.run(withInput(readBlock(m.t, "operate/backup.md", "sotto restore --verify"), "/run/kit"))
	m.run("sotto restore --verify --from /root/set --key-file - --seal-key - < /run/kit")
	for _, service := range []string{"kms", "identity", "sip"} {
		m.run(fmt.Sprintf(`echo %s | sotto %s backup --output /root/%[2]s.age --passphrase-file -
			echo %[1]s | sotto %[2]s restore --verify --from /root/%[2]s.age --passphrase-file -`, passphrase, service))
	}
}

func runTrialRestore(m *machine, known secrets) {
	const dir = "/var/lib/sotto-trial"
	m.run("sotto restore --trial --kit - < /run/kit; systemd-run --unit=trial sotto serve --config " + dir + "/trial.toml")
	m.await(fmt.Sprintf("export SOTTO_CONFIG=%s/trial.toml; %s; sotto content status", dir, awaitKMS), email, "search: running")
	known.addProtected(m, dir)
	m.run("systemctl stop trial; rm -r " + dir)
}

func runRestores(m *machine, known secrets) {
	// A storage key cannot be created, so its service's secrets would be restored unencrypted.
	m.run(stopUnits + "rm -r " + servicesDir + `/identity*; cd /usr/bin; mv systemd-creds systemd-creds.real
		printf '#!/bin/sh\ncase "$*" in encrypt*identity*) exit 1;; esac\nexec $0.real "$@"\n' > systemd-creds; chmod +x systemd-creds`)
	m.expectFailure("sotto restore --force --kit - < /run/kit", "no data was restored")
	m.run("mv /usr/bin/systemd-creds{.real,}")

	for _, script := range []string{
		readBlock(m.t, "operate/backup.md", "sotto restore --force --kit"),
		readBlock(m.t, "operate/backup.md", "sotto identity restore --force"),
		// The KMS has lost its seal key too.
		stopUnits + "rm " + servicesDir + "/kms-seal.cred; sotto kms restore --force --from /var/backups/sotto --key-file - --seal-key -; systemctl start sotto",
		// The appliance has data, and the services have no credentials.
		stopUnits + "rm -r " + servicesDir + "; sotto restore --force --kit -",
		// A new machine, without a kit and with one.
		eraseData + `sotto setup seal-key protect --kit /run/kit
			sotto restore --config ` + configFile + " --from /var/backups/sotto --key-file - --seal-key -; systemctl start sotto",
		eraseData + "cat /root/placeholder > " + configFile + "\n" + readBlock(m.t, "operate/backup.md", "sotto restore --kit"),
	} {
		m.run(withInput(script, "/run/kit"))
		m.await(awaitKMS, email)
		known.addProtected(m, servicesDir)
	}
}

func runCredentialRepairs(m *machine, _ secrets) {
	m.run("sotto setup seal-key print > /run/seal-key")
	for _, source := range []string{"/run/kit", "/run/seal-key"} {
		m.run("for file in " + servicesDir + "/{kms-seal,identity-storage}.cred; do echo damaged > $file; done")
		m.run(withInput(readBlock(m.t, "operate/install.md", "protect --kit"), source))
		m.await(awaitKMS, email)
	}
}

// runKeyReplacement follows the manual's steps after a compromise, by way of a seal with shares.
func runKeyReplacement(m *machine, known secrets) {
	const reshare = stopUnits + "sotto kms reshare --data " + servicesDir + "/kms --domain " + domain
	shares := regexp.MustCompile(`(?m)^  \d  (.+)$`).FindAllStringSubmatch(m.run(reshare+" --new-shares 2/2"), 2)
	known[shares[0][1]], known[shares[1][1]] = "share", "share"
	m.run(fmt.Sprintf("%s --shares --new-seal-key %s/kms-seal/key <<END\n%s\n%s\nEND", reshare, servicesDir, shares[0][1], shares[1][1]))
	known.addProtected(m, servicesDir)

	// A replacement of the storage keys continues after a failure between two files.
	const blocker = servicesDir + "/kms/static-seed"
	m.run("mount --bind " + blocker + " " + blocker)
	m.expectFailure("sotto setup seal-key protect", "run the command again")
	m.run("umount " + blocker + "; test -e " + servicesDir + "/kms-storage.cred.next; sotto setup seal-key protect; systemctl start sotto")
	m.await(awaitKMS, email)

	before, after := secrets{}, secrets{}
	before.addProtected(m, servicesDir)
	m.run(strings.Replace(readBlock(m.t, "reference/kms.md", "--new-seal-key"), "example.org", domain, 1))
	m.await(awaitKMS, email)
	after.addProtected(m, servicesDir)
	for secret, description := range before {
		isRetired := description == "seal key" || strings.HasPrefix(description, "storage key")
		if isKept := after[secret] != ""; isKept == isRetired && !strings.HasSuffix(description, "full.json") {
			m.t.Errorf("%s is kept after a change of the seal: %v", description, isKept)
		}
	}
	maps.Copy(known, before)
	maps.Copy(known, after)

	replaceKit(m)
	known.addKit(m, "/run/kit")
	m.run(readBlock(m.t, "reference/sip-settings.md", "systemctl stop"))
	m.await("sotto ctl sip routes list", "+16502530000")
	if key := m.run("sotto sip key"); known[key] != "" {
		m.t.Error("the SIP gateway's key is unchanged")
	}
	m.run(stopUnits + "cd " + servicesDir + "; rm kms/static-seed kms/certificate*.pem recorder/service.key content/ediscovery.key; systemctl start sotto")
	m.await("test -e " + servicesDir + "/recorder/service.key; sotto backup")
	m.run("sotto restore --verify --kit /run/kit")
}

// replaceKit follows the manual, and puts the new kit in place of /run/kit.
func replaceKit(m *machine) {
	key := must.Get(age.GenerateX25519Identity())(m.t)
	m.run(fmt.Sprintf("echo %s > /run/backup-key; sed -i 's/age1[a-z0-9]*/%s/' %s; systemctl restart sotto", key, key.Recipient(), configFile))
	m.await(awaitKMS)
	m.run(withInput(strings.Replace(readBlock(m.t, "reference/backups.md", "officers add NEW-NAME"), "NEW-NAME", "successor", 1), "/run/kit"))
	m.run("mv /run/kit /run/old-kit; " + withInput(readBlock(m.t, "reference/backups.md", "--officer-file /run/officer --key-file"), "/run/backup-key") + " > /run/kit")
	m.run(strings.Replace(readBlock(m.t, "reference/backups.md", "officers remove OLD-NAME"), "OLD-NAME", "administrator", 1))
	m.expectFailure("sotto kms officers add thief --officer-file /run/old-kit", "officer")
	m.run("sotto kms consent index on --officer-file /run/kit")
}

func runClusterInit(m *machine, _ secrets) {
	m.run(fmt.Sprintf(stopUnits+`PGPASSWORD=%s sotto setup databases 'postgres://admin@%s/postgres?sslmode=require'
		printf '[cluster]\nadvertise = "198.18.1.10"\n' >> %s
		sotto ctl cluster init; systemctl start sotto`, adminPassword, bridgeAddress, configFile))
	m.await("sotto ctl sip routes list", "+16502530000")
}

// runJoins joins a new machine, and then its KMS and its identity service again.
func runJoins(t *testing.T, first, second *machine) {
	first.run("sotto setup invite > /mnt/test/invitation")
	second.run("hostname second; mkdir -p /var/backups/sotto; sotto setup join < /mnt/test/invitation; systemctl start sotto")
	second.await(awaitKMS+"; sotto ctl sip status; sotto content status", email, "second", "search: running")
	if key := second.run("sotto sip key"); key != first.run("sotto sip key") {
		t.Error("the gateways have different keys")
	}
	second.run(stopUnits + "cd " + servicesDir + "; rm kms-seal.cred kms/static-seed identity/seed")
	for _, service := range []string{"kms", "identity"} {
		first.run("sotto " + service + " invite > /mnt/test/bundle")
		second.run("sotto " + service + " join < /mnt/test/bundle")
	}
	second.run("systemctl start sotto")
	second.await(awaitKMS+"; sotto doctor | grep '^ *ok *service keys' || true", email, "encrypted")
}

// TestNoSecretReachesTheDiskWithoutSetup protects a machine before its first start, and turns its KMS
// on later.
func TestNoSecretReachesTheDiskWithoutSetup(t *testing.T) {
	m, known := bootOnDisk(t, t.TempDir(), nil), secrets{}
	m.retainDeletedFiles()
	m.configure("[acme]\nmode = 'off'")
	m.run("cp " + configFile + " /root/config; sotto setup seal-key protect; systemctl start sotto")
	m.await(awaitKMS)
	known.addProtected(m.machine, servicesDir)

	m.run(eraseData + `printf '[kms]\ndomain = ""\n[identity]\ndomain = ""\n' > ` + configFile + "; sotto setup seal-key protect; systemctl start sotto")
	m.run("test ! -e " + servicesDir + "/kms-seal.cred; cat /root/config > " + configFile + "; systemctl restart sotto")
	m.await("journalctl -u sotto@kms", "only root can create its credential")
	m.run("sotto setup seal-key protect")
	m.await(awaitKMS)
	known.addProtected(m.machine, servicesDir)
	m.expectNoSecrets("the first starts", known)

	if out := m.run("sotto setup seal-key print > /run/key; sotto setup seal-key print > /mnt/test/key"); out != "" {
		t.Errorf("a warning without a cause: %s", out)
	}
	must.Succeed(t, contains(m.run("sotto setup seal-key print > /root/key"), "an image of the disk reveals it"))
}

// TestUpgradeRetiresSecretsOnTheDisk follows docs/operate/upgrading.md on a machine that version 1.1.0
// has set up. First it finishes a setup which that version has begun.
func TestUpgradeRetiresSecretsOnTheDisk(t *testing.T) {
	shared := t.TempDir()
	m, known := bootOnDisk(t, shared, nil), secrets{}
	suite.RequireCommit(t, releaseWithPlainState)
	run(t, "cp", locateRelease(releaseWithPlainState), shared+"/previous")
	const downgrade, upgrade = "install /mnt/test/previous /usr/bin/sotto\n", "dpkg --force-unsafe-io -i /mnt/test/*.deb; systemctl try-restart sotto\n"
	const doctor, warning = "sotto doctor || true", "may reveal the private backup key and the credential of the officer"

	m.expectFailure("cp "+configFile+" /root/placeholder\n"+downgrade+setupQuiet+" > /dev/full", "deliver the recovery kit")
	must.Succeed(t, contains(m.run(upgrade+setupQuiet+" --kit-file /run/kit"), "an earlier run has written secrets"))
	m.run("sotto restore --verify --kit /run/kit; sotto kms consent index on --officer-file /run/kit; rm /run/kit")
	m.await(doctor, warning)

	m.run(eraseData + "rm -r /var/backups/sotto; cat /root/placeholder > " + configFile + "\n" + downgrade + setupQuiet + " --kit-file /run/kit")
	m.run("sotto restore --verify --kit /run/kit")
	known.addKit(m.machine, "/run/kit")
	known.addProtected(m.machine, servicesDir)
	if found := m.searchImage(known); len(found) == 0 {
		t.Error("the earlier version has left no secret on the disk")
	} else {
		t.Logf("the earlier version has left: %s", strings.Join(found, ", "))
	}
	m.run(upgrade)
	m.await(doctor, warning)

	beforeReplacement := m.run("date -u +%FT%TZ")
	replaceKit(m.machine)
	if out := m.run(doctor); strings.Contains(out, "kit secrets") {
		t.Errorf("the warning remains:\n%s", out)
	}
	m.run("mkdir -p /mnt/test/nas/old-backups /mnt/nas; mount --bind /mnt/test/nas /mnt/nas\n" + readBlock(t, "reference/security.md", "old-backups"))
	m.run("sotto restore --verify --kit /run/kit; sotto restore --verify --kit /run/old-kit --from /mnt/nas/old-backups --at " + beforeReplacement)
	m.expectFailure("sotto restore --verify --kit /run/old-kit", "does not open the backup")
	run(t, "sh", "-ec", `sync --file-system "$0"; "$1" "$0"`, m.mountPoint, suite.RequireTool(t, "fstrim")) // a container cannot
	known.addKit(m.machine, "/run/kit")
	known.addProtected(m.machine, servicesDir)
	m.expectNoSecrets("the manual's steps", known)
}
