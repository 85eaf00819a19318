//go:build linux

package installtest

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/test/lab/acmetest"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
)

const (
	configFile = "/etc/sotto/sotto.toml"
	adminURL   = "https://127.0.0.1:8444"
)

// installPackage boots a machine and installs the package, which it leaves in /mnt/test.
func installPackage(t *testing.T) (m *machine, shared string) {
	deb := findArtifact(t, runtime.GOARCH+".deb", "systemd-nspawn", "nsenter")
	shared = t.TempDir()
	run(t, "cp", deb, shared)
	m = bootMachine(t, shared, nil)
	m.run("cd /mnt/test\n" + strings.ReplaceAll(readBlock(t, "operate/install.md", "apt install"), "apt install", "apt-get -y install"))
	return m, shared
}

// configure fills in the placeholders of the packaged configuration and appends to it.
func (m *machine) configure(more string) {
	m.t.Helper()
	m.run(fmt.Sprintf("sed -i 's/<host name>/%s/; s/<email domain>/%s/' %s\ncat >> %[3]s <<'END'\n%s\nEND", hostName, domain, configFile, more))
}

// awaitAdmin waits until a page of the admin listener has status 200 and contains all parts.
func awaitAdmin(t *testing.T, path string, parts ...string) {
	t.Helper()
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}
	must.Eventually(t, func() error {
		response, err := client.Get(adminURL + path)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		body, err := io.ReadAll(response.Body)
		if err != nil || response.StatusCode != http.StatusOK {
			return fmt.Errorf("%s: %s: %s", path, response.Status, body)
		}
		return contains(string(body), parts...)
	})
}

// TestDebianPackage follows docs/operate/install.md on a fresh machine, and then operates the installation
// until its removal (rows C18, TD9, TR5).
func TestDebianPackage(t *testing.T) {
	m, shared := installPackage(t)
	if out := m.run("systemd-analyze verify --man=no sotto.service sotto-prepare.service sotto@kms.service"); out != "" {
		t.Errorf("systemd-analyze verify: %s", out)
	}
	t.Log(m.run("systemd-analyze security --threshold=20 sotto.service | tail -1; systemd-analyze security --threshold=20 sotto@kms.service | tail -1"))
	if out, err := m.try("sotto config check " + configFile); err == nil {
		t.Errorf("the placeholders are accepted: %s", out)
	}

	ca, backupKey := acmetest.Start(t, acmetest.Config{Address: netns.Address, TLSPort: 443, HTTPPort: 80}), must.Get(age.GenerateX25519Identity())(t)
	m.run("mkdir /var/backups/sotto")
	run(t, "cp", ca.DirectoryRootFile, filepath.Join(shared, "acme.pem"))
	m.run("install -m 644 /mnt/test/acme.pem /etc/sotto/")
	m.configure(strings.ReplaceAll(ca.TOML(), ca.DirectoryRootFile, "/etc/sotto/acme.pem") +
		fmt.Sprintf("\n[backup]\nkeys = [%q]\nto = [\"/var/backups/sotto\"]\n[recording]\nenabled = true\nconnector = true\n", backupKey.Recipient()) +
		"[sip]\nenabled = true\n")
	m.run(readBlock(t, "operate/install.md", "systemctl enable"))
	s := server{t, netns.Address.String() + ":443", ca.Roots}
	must.Eventually(t, func() error {
		_, err := ca.FetchCertificate(t.Context(), s.address, hostName)
		return err
	})
	services := []string{"kms: ready", "identity: ready", "recorder: ready", "sip: ready"}
	awaitAdmin(t, "/readyz", services...)
	ownerToken := m.run("cat /var/lib/sotto/owner-token")
	must.Succeed(t, contains(m.run(readBlock(t, "operate/install.md", "owner-token")), ownerToken))
	held := s.holdMeeting(ownerToken)
	key := s.createAccountAndKey(m.run("sotto ctl -json organisations list"))

	checkSeparation(m)
	checkTools(m)
	awaitAdmin(t, "/metrics", `sotto_service_ready{service="kms"} 1`)
	for _, service := range []string{"core", "kms", "identity"} {
		m.await("ls /var/backups/sotto/"+service, ".age")
	}
	m.await("cat /var/lib/sotto-services/kms-public/backup/*", "20") // the year of the backup, for the metrics

	// An upgrade of the package keeps the meeting and the unit's main process, and restarts the services.
	const mainPID, kmsPID = "systemctl show --value -p MainPID sotto", "systemctl show --value -p MainPID sotto@kms"
	main := m.run(mainPID)
	for range 2 {
		kms, serving := m.run(kmsPID), m.run("grep pid /var/lib/sotto/node.json")
		m.run("dpkg -i /mnt/test/*.deb")
		m.await(fmt.Sprintf("pid=$(%s); [ $pid != 0 -a $pid != %s ]", kmsPID, kms))
		if m.run("grep pid /var/lib/sotto/node.json") == serving || m.run(mainPID) != main {
			t.Fatal("the upgrade must replace the serving process and keep the main one")
		}
		held.expectMedia()
		m.await("systemctl show -p ActiveState -p StatusText sotto", "ActiveState=active", "is serving")
	}
	awaitAdmin(t, "/readyz", services...)
	s.expectKey(key)
	m.run("echo 'typo = 1' >>/etc/sotto/sotto.toml && ! systemctl reload sotto && sed -i '$d' /etc/sotto/sotto.toml")
	m.run("systemctl reload sotto")
	m.await("journalctl -u sotto", "configuration reloaded")
	m.await("sotto ctl logs >/tmp/logs && ! grep 'no answer' /tmp/logs") // every unit serves its log to the appliance
	held.leave()

	// A seal key that root has copied back works, and a service that is turned off stays stopped.
	m.run(`cp /var/lib/sotto-services/kms-seal/key /root/key
		systemctl stop sotto
		rm /var/lib/sotto-services/kms-seal/key; install -m 0400 /root/key /var/lib/sotto-services/kms-seal/key
		sed -i 's/^connector = true/connector = false/' ` + configFile + `; systemctl start sotto`)
	s.expectKey(key)
	must.Succeed(t, contains(m.run("systemctl show -p ActiveState sotto@recorder"), "=inactive"))
	if failed := m.run("systemctl list-units --failed --no-legend 'sotto*'"); failed != "" {
		t.Errorf("failed units: %s", failed)
	}

	// A restore works over the installation, and on a machine without data.
	for _, before := range []string{"force=-force", "rm -r /var/lib/sotto /var/lib/sotto-services"} {
		m.run("systemctl stop sotto; " + before + `
			sotto restore -config ` + configFile + ` -from /root/backup -passphrase-file /root/backup/phrase -seal-key /root/key $force
			systemctl start sotto`)
		s.expectKey(key)
	}

	m.run("dpkg --purge sotto; test ! -e " + configFile + "; test -e /var/lib/sotto-services/kms-seal/key")
	if users := m.run("stat -c %U /proc/[0-9]* 2>/dev/null || true"); strings.Contains(users, "sotto") {
		t.Errorf("processes remain after the removal: %s", users)
	}
}

// checkSeparation checks that each process has its own user, which cannot reach another's secrets.
func checkSeparation(m *machine) {
	for unit, user := range map[string]string{
		"sotto": "sotto", "sotto@kms": "sotto-kms", "sotto@identity": "sotto-identity", "sotto@recorder": "sotto-recorder", "sotto@sip": "sotto-sip",
	} {
		uid := m.run("id -u " + user)
		m.await("cat /proc/$(systemctl show --value -p MainPID "+unit+")/status", "Uid:\t"+uid+"\t", "Seccomp:\t2", "NoNewPrivs:\t1")
	}
	const services = "/var/lib/sotto-services/"
	for _, file := range []string{"kms-seal/key", "kms/kms.db", "kms/static-seed", "identity/seed", "recorder/service.key"} {
		m.expectDenied("sotto", "cat "+services+file)
	}
	m.expectDenied("sotto", "cat /run/sotto/kms.json")
	m.expectDenied("sotto", "sotto kms state -data /var/lib/sotto")
	m.expectDenied("sotto", "mv "+services+"identity-door "+services+"other")
	m.expectDenied("sotto-identity", "cat "+services+"kms-seal/key")
	for _, user := range []string{"sotto-kms", "sotto-identity", "sotto-recorder", "sotto-sip"} {
		m.expectDenied(user, "cat /var/lib/sotto/seed")
		m.expectDenied(user, "cat "+configFile)
	}
}

// checkTools runs the operator's commands as root.
func checkTools(m *machine) {
	m.t.Helper()
	must.Succeed(m.t, contains(m.run("sotto ctl users list"), email))
	m.run("sotto ctl conferences list; sotto ctl sip status; sotto kms state; sotto kms audit verify; test -s /usr/share/man/man1/sotto.1.gz")
	m.run(`mkdir /root/backup; cd /root/backup; echo 'a long enough passphrase' > phrase
		for service in '' kms identity sip; do
			sotto $service backup -output ${service:-core}.age -passphrase-file phrase
		done
		sotto restore -from . -passphrase-file phrase -verify`)
	m.t.Log(m.run(readBlock(m.t, "operate/install.md", "sotto doctor")))
	if files := m.run("find /var/lib/sotto /var/lib/sotto-services/* -user root ! -name backup-signing-seed"); files != "" {
		m.t.Errorf("the commands have left files that belong to root: %s", files)
	}
	m.expectDenied("sotto", "cat /var/lib/sotto-services/backup-signing-seed") // only root may derive the services' keys
}

// TestPackageAdoptsData starts the package on the data directory of a server that ran as root.
func TestPackageAdoptsData(t *testing.T) {
	m, shared := installPackage(t)
	m.configure("")
	m.run("systemd-run --unit=by-hand --service-type=notify sotto serve -config " + configFile)
	awaitAdmin(t, "/readyz", "kms: ready", "identity: ready")
	certificate := filepath.Join(shared, "certificate.pem")
	must.Succeed(t, os.WriteFile(certificate, []byte(m.run("cat /var/lib/sotto/tls/cert*")), 0o644))
	s := server{t, netns.Address.String() + ":443", loadRoots(t, certificate)}
	key := s.createAccountAndKey(m.run("sotto ctl -json organisations list"))

	if _, err := m.try("systemctl start sotto"); err == nil {
		t.Fatal("the package started on a data directory that is in use")
	}
	m.await("journalctl -u sotto-prepare; test -d /var/lib/sotto/kms", "already serves")
	m.run("systemctl stop by-hand; systemctl start sotto")
	s.expectKey(key)
	s.holdMeeting(m.run("cat /var/lib/sotto/owner-token")).leave()
	m.expectDenied("sotto", "cat /var/lib/sotto-services/kms-seal/key")
}

// TestUnitsFromTarball installs the units as the manual says for other distributions.
func TestUnitsFromTarball(t *testing.T) {
	m := bootMachine(t, unpackTarball(t, "systemd-nspawn", "nsenter"), nil)
	m.run("cd /mnt/test\n" + readBlock(t, "operate/install.md", "systemd-sysusers"))
	m.configure("")
	m.run(readBlock(t, "operate/install.md", "systemctl enable"))
	awaitAdmin(t, "/readyz", "kms: ready", "identity: ready")
	t.Log(m.run(`for unit in sotto sotto@kms sotto@identity; do
			echo $unit $(grep -E '^(Rss|Pss):' /proc/$(systemctl show --value -p MainPID $unit)/smaps_rollup)
		done`))
}

// TestInboundUnitGetsPort25 turns mail on and off while the unit is running for webhooks.
func TestInboundUnitGetsPort25(t *testing.T) {
	m, _ := installPackage(t)
	m.configure("")
	m.run("systemctl start sotto")
	const (
		capabilities             = "grep CapEff /proc/$(systemctl show --value -p MainPID sotto@inbound)/status"
		none, onlyNetBindService = "0000000000000000", "0000000000000400"
	)
	m.await("sotto ctl settings set --restart messaging.inbound_listen=" + inboundAddress)
	awaitAdmin(t, "/readyz", "inbound: ready")
	m.await(capabilities, none)
	m.await("sotto ctl settings set --restart messaging.inbound_smtp_listen=:25")
	m.await("head -1 < /dev/tcp/127.0.0.1/25", "220 ")
	m.await(capabilities, onlyNetBindService)
	m.await("sotto ctl settings set --restart messaging.inbound_smtp_listen=")
	m.await(capabilities, none)
}
