//go:build linux

package installtest

import (
	"fmt"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
)

// TestRecoveryByHand runs the manual's commands that restore without a kit and move to PostgreSQL.
func TestRecoveryByHand(t *testing.T) {
	m, shared := installPackage(t)
	backupKey := must.Get(age.GenerateX25519Identity())(t)
	m.configure(fmt.Sprintf("[acme]\nmode = 'off'\n[backup]\nkeys = [%q]\nto = ['/mnt/nas/sotto']\n", backupKey.Recipient()))
	m.run("mkdir -p /safe /mnt/nas/sotto; echo " + backupKey.String() + " > /safe/backup-key; systemctl start sotto")
	connect := func() server {
		m.await("sotto kms state; sotto ctl organisations list; cat /var/lib/sotto/tls/cert* > /mnt/test/certificate.pem")
		return server{t, netns.Address.String() + ":443", loadRoots(t, shared+"/certificate.pem")}
	}
	key := connect().createAccountAndKey(m.run("sotto ctl -json organisations list"))
	m.run("cp /var/lib/sotto-services/kms-seal/key /safe/seal-key; sotto ctl admin-tokens create kept --role viewer; sotto backup")
	beforeLoss := m.run("date -u -d '1 second' +%FT%TZ")
	runStopped := func(script string) {
		t.Helper()
		m.run("systemctl stop sotto 'sotto@*'\n" + script + "systemctl start sotto")
		connect().expectKey(key)
		m.await("sotto ctl admin-tokens", "kept")
	}
	runStopped("rm /var/lib/sotto/core.db*\n" + strings.Replace(readBlock(t, "reference/backups.md", "--force --at"), "2026-03-01T12:00:00Z", beforeLoss, 1))
	runStopped("rm -r /var/lib/sotto /var/lib/sotto-services\n" + readBlock(t, "reference/backups.md", "--seal-key /safe"))

	createBridge(t)
	database := startManagedDatabase(t)
	m.configure("[store]")
	for _, section := range []string{"store", "kms", "identity"} {
		must.Get(database.Query(t.Context(), "postgres", "CREATE ROLE sotto_"+section+" LOGIN PASSWORD 'secret'"))(t)
		must.Get(database.Query(t.Context(), "postgres", "CREATE DATABASE sotto_"+section+" OWNER sotto_"+section))(t)
		m.run(fmt.Sprintf(`echo '*:*:*:*:secret' > /etc/sotto/pgpass
			sed -i '/^\[%s\]/a database = "postgres://sotto_%[1]s@%s/sotto_%[1]s?sslmode=require&passfile=/etc/sotto/pgpass"' %[3]s`, section, bridgeAddress, configFile))
	}
	runStopped(readBlock(t, "operate/storage.md", "sotto migrate"))
	m.run("ls /var/lib/sotto/core.db.migrated /var/lib/sotto-services/{kms/kms,identity/identity}.db.migrated")
}

// TestRecoveryAfterLossOfPostgreSQL replaces an outdated kit, and then loses the machine's data together
// with the roles and databases. Only the console's settings say that SIP is on.
func TestRecoveryAfterLossOfPostgreSQL(t *testing.T) {
	m, _ := installPackage(t)
	createBridge(t)
	database := startManagedDatabase(t)
	const stop, restore = "systemctl stop sotto 'sotto@*'; ", "sotto restore --kit /root/kit"
	createDatabases := fmt.Sprintf("PGPASSWORD=%s sotto setup databases 'postgres://admin@%s/postgres?sslmode=require'; ", adminPassword, bridgeAddress)
	m.addHostName()
	m.run("cp " + configFile + " /root/placeholder; mkdir /mnt/nas; sotto setup " + email + " --set console.backup_directories=/mnt/nas > /root/old")
	m.run("sotto ctl settings set --restart sip.enabled=true backup.to=/mnt/nas")
	m.await("sotto doctor || true", "does not name the backup destination /mnt/nas")
	m.run("sotto recovery-kit --key-file /root/old > /root/kit")
	m.await("sotto doctor | grep -q 'recovery kit' || echo current", "current")

	m.await("sotto ctl sip routes set main direction=inbound number=+16502530000 label=Reception")
	m.run(stop + createDatabases + "systemctl start sotto; sotto backup")
	m.run(stop + "rm -r /var/lib/sotto* /etc/sotto/*.pgpass*; cat /root/placeholder > " + configFile)
	for _, name := range []string{"core", "kms", "identity", "sip"} {
		must.Get(database.Query(t.Context(), "postgres", "DROP DATABASE sotto_"+name+" WITH (FORCE)"))(t)
		must.Get(database.Query(t.Context(), "postgres", "DROP ROLE sotto_"+name))(t)
	}
	m.expectFailure(restore, "sotto setup databases")
	m.run(createDatabases + restore)
	m.await("sotto kms state; sotto ctl sip routes list", "+16502530000")
}

// TestLostServiceDirectories follows the manual after the loss of one service's directory, and of all.
func TestLostServiceDirectories(t *testing.T) {
	m, shared := installPackage(t)
	backupKey := must.Get(age.GenerateX25519Identity())(t)
	m.configure(fmt.Sprintf("[acme]\nmode = 'off'\n[backup]\nkeys = [%q]\nto = ['/var/backups/sotto']\n", backupKey.Recipient()))
	m.run("mkdir -p /var/backups/sotto; echo " + backupKey.String() + " > /root/backup-key; systemctl start sotto")
	awaitAdmin(t, "/readyz", "kms: ready", "identity: ready")
	s := m.connectSelfSigned(shared, "/var/lib/sotto")
	key := s.createAccountAndKey(m.run("sotto ctl --json organisations list"))
	m.run("cd /root; sotto recovery-kit --key-file backup-key > recovery-kit.txt; sotto backup")
	for _, c := range []struct{ lost, repair string }{
		{"/identity", readBlock(t, "operate/backup.md", "sotto identity restore --force")},
		{"", readBlock(t, "operate/backup.md", "sotto restore --force --kit")},
	} {
		m.run("systemctl stop sotto 'sotto@*'; rm -r /var/lib/sotto-services" + c.lost + "; systemctl start sotto")
		awaitAdmin(t, "/readyz", "fault database_lost: identity")
		m.expectFailure("sotto doctor", "identity.db is missing")
		m.run(withInput(c.repair, "/root/recovery-kit.txt"))
		awaitAdmin(t, "/readyz", "kms: ready", "identity: ready")
		s.expectKey(key)
	}
}
