//go:build linux

package installtest

import (
	"fmt"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/internal/lab/must"
	"github.com/sotto-edge/sotto/internal/lab/netns"
)

// TestRecoveryByHand runs the commands of docs/backup.md that restore without a kit and move to PostgreSQL.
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
	runStopped("rm /var/lib/sotto/core.db*\n" + strings.Replace(readBlock(t, "backup.md", "--force --at"), "2026-03-01T12:00:00Z", beforeLoss, 1))
	runStopped("rm -r /var/lib/sotto /var/lib/sotto-services\n" + readBlock(t, "backup.md", "--seal-key /safe"))

	createBridge(t)
	database := startManagedDatabase(t)
	m.configure("[store]")
	for _, section := range []string{"store", "kms", "identity"} {
		must.Get(database.Query(t.Context(), "postgres", "CREATE ROLE sotto_"+section+" LOGIN PASSWORD 'secret'"))(t)
		must.Get(database.Query(t.Context(), "postgres", "CREATE DATABASE sotto_"+section+" OWNER sotto_"+section))(t)
		m.run(fmt.Sprintf(`echo '*:*:*:*:secret' > /etc/sotto/pgpass
			sed -i '/^\[%s\]/a database = "postgres://sotto_%[1]s@%s/sotto_%[1]s?sslmode=require&passfile=/etc/sotto/pgpass"' %[3]s`, section, bridgeAddress, configFile))
	}
	runStopped(readBlock(t, "backup.md", "sotto migrate"))
	m.run("ls /var/lib/sotto/core.db.migrated /var/lib/sotto-services/{kms/kms,identity/identity}.db.migrated")
}
