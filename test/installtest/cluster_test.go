//go:build linux

package installtest

import (
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// expectFailure runs a script that must fail with a message.
func (m *machine) expectFailure(script, message string) {
	m.t.Helper()
	if out, err := m.try(script); err == nil || !strings.Contains(out, message) {
		m.t.Fatalf("%s: %v; want a failure with %q:\n%s", script, err, message, out)
	}
}

// bootClusterMachines returns three machines with the package, which trust the database db2 and share
// /mnt/test. The database db1 is down. A service's user has another ID on each.
func bootClusterMachines(t *testing.T) (nodes []*machine, shared string) {
	deb, shared := findArtifact(t, runtime.GOARCH+".deb", "systemd-nspawn", "nsenter"), t.TempDir()
	createBridge(t)
	run(t, "cp", deb, startManagedDatabase(t).Dir+"/ca.crt", shared)
	for i := range 3 {
		m := bootMachine(t, shared, attachNetwork(t, fmt.Sprint("198.18.1.1", i)))
		m.run(fmt.Sprintf(`printf '127.0.0.1 db1\n%s db2\n' >> /etc/hosts
			cat /mnt/test/ca.crt >> /etc/ssl/certs/ca-certificates.crt
			for n in $(seq %d); do useradd --system other$n; done
			hostname node$((%[2]d + 1))
			dpkg --force-unsafe-io -i /mnt/test/*.deb`, bridgeAddress, i))
		nodes = append(nodes, m)
	}
	return nodes, shared
}

// TestDebianCluster follows docs/reference/cluster.md from one node with data to three with all services (TD9).
func TestDebianCluster(t *testing.T) {
	nodes, shared := bootClusterMachines(t)
	first, second, third := nodes[0], nodes[1], nodes[2]
	for name, content := range createTLSSecret(t) {
		writeFile(t, filepath.Join(shared, "meet", name), content, 0o600)
	}
	first.run(`install -d -m 750 -g sotto /etc/sotto/tls; install -m 644 /mnt/test/meet/tls.* /etc/sotto/tls
		echo ID:SECRET | install -m 600 -o sotto /dev/stdin /etc/sotto/files-key`)
	first.configure(`[tls]
		cert_file = "/etc/sotto/tls/tls.crt"
		key_file = "/etc/sotto/tls/tls.key"
		[cluster]
		zone = "zone-a"
		[recording]
		enabled = true
		[sip]
		enabled = true`)
	first.run("systemctl start sotto")
	roots := loadRoots(t, shared+"/meet/ca.crt")
	first.await("sotto ctl organisations list && sotto ctl sip trunks list && sotto kms state")
	key := server{t, "198.18.1.10:443", roots}.createAccountAndKey(first.run("sotto ctl -json organisations list"))
	first.run("sotto setup seal-key protect") // the invitation must still carry the keys
	first.run(`for o in first second; do sotto kms officers add $o > /root/$o; done
		for o in first second; do sotto content enable search --officer-file /root/$o; done`)

	first.configure(strings.ReplaceAll(readBlock(t, "operate/cluster.md", "files_bucket"), "s3.example.net", "127.0.0.1:9")) // no upload is made
	create, join, status := readBlock(t, "reference/cluster.md", "setup databases"), readBlock(t, "reference/cluster.md", "setup join"), "sotto ctl cluster status"
	if commands := strings.Count(strings.TrimSpace(create)+"\n"+strings.Repeat(strings.TrimSpace(join)+"\n", 2)+strings.TrimSpace(status), "\n") + 1; commands > 10 {
		t.Errorf("the manual needs %d commands", commands)
	}
	const password = "export PGPASSWORD=" + adminPassword + "\n"
	databases := password + strings.Split(create, "\n")[1]
	// At a terminal, the command asks for the password.
	first.expectFailure(fmt.Sprintf("echo %s | script -qec %q /dev/null", adminPassword, strings.TrimPrefix(databases, password)), "stop this node first")
	first.expectFailure("script -qec 'sotto setup invite' /dev/null", "holds secrets")
	first.run(password + create)
	if out := first.run(databases); strings.Contains(out, "Wrote") {
		t.Errorf("a repetition has changed files:\n%s", out)
	}

	// overSSH runs the remote command of the manual's pipe, and returns the rest of the block.
	overSSH := func() string {
		remote, local, _ := strings.Cut(strings.TrimPrefix(strings.TrimSpace(join), "ssh node1 "), "|")
		first.run(remote + "> /mnt/test/invitation")
		return "cat /mnt/test/invitation |" + local + "\n"
	}
	second.run(overSSH())
	checkInterruptedJoins(third, overSSH)

	const services = "cd /var/lib/sotto-services; sha256sum kms/static-seed identity/seed recorder/service.key sip/service.key content/search.key /etc/sotto/files-key"
	for _, m := range nodes {
		m.await(status, "N+1 holds", "zone-a", "zone-c")
		m.await("sotto content status", "search: running")
		m.await("sotto kms state && sotto ctl users list", email)
		for _, secret := range []string{"/etc/sotto/kms.pgpass*", "/etc/sotto/identity.pgpass*", "/etc/sotto/sip.pgpass*", "/var/lib/sotto-services/kms-seal/key", "/var/lib/sotto-services/content/search.key"} {
			m.expectDenied("sotto", "cat "+secret)
		}
		for _, secret := range []string{configFile, "/etc/sotto/core.pgpass*", "/etc/sotto/tls/tls.key"} {
			m.expectDenied("sotto-kms", "cat "+secret)
		}
		m.await("sotto ctl sip status", m.run("hostname"))
	}

	for _, m := range nodes {
		m.run(`cd /var/lib/sotto-services; test ! -e kms-seal/key
			for f in kms/static-seed identity/seed recorder/service.key content/search.key; do grep -q sotto-encrypted $f; done`)
	}
	checkClusterMaintenance(t, first, second)
	for _, m := range nodes {
		m.run("sotto setup seal-key unprotect")
		m.await(services, first.run(services))
	}

	// A join of a running member updates its configuration.
	first.configure("[log]\nlevel = 'warn'")
	must.Succeed(t, contains(third.run(overSSH()+"cat "+configFile), "already a member", "'warn'", "zone-c"))
	third.expectFailure("SOTTO_IDENTITY_LISTEN=:8445 sotto config check "+configFile, "is also that of cluster.listen")

	// The appliance cannot make an invitation carry another service's secret.
	first.configure("[acme]\nca_file = '/var/lib/sotto/link'")
	first.run("runuser -u sotto -- ln -s /var/lib/sotto-services/kms-seal/key /var/lib/sotto/link")
	first.expectFailure("sotto setup invite", "permission denied")

	first.run("systemctl stop sotto")
	last := server{t, "198.18.1.12:443", roots}
	last.expectKey(key)
	last.holdMeeting(third.run("cat /var/lib/sotto/owner-token")).leave()
}

// checkClusterMaintenance runs the manual's commands that join the services and restart node2.
func checkClusterMaintenance(t *testing.T, first, second *machine) {
	const seeds = "/var/lib/sotto-services/{kms/static-seed,identity/seed}"
	second.run("systemctl stop sotto 'sotto@*'; rm " + seeds)
	for line := range strings.Lines(readBlock(t, "reference/cluster.md", "kms invite")) {
		remote, local, _ := strings.Cut(strings.TrimPrefix(line, "ssh node1 "), "|")
		first.run(remote + "> /mnt/test/bundle")
		second.run("cat /mnt/test/bundle |" + local)
	}
	second.run("systemctl start sotto")
	second.await("sotto kms state; sotto ctl users list; grep -c sotto-encrypted "+seeds, email, "static-seed:1", "/seed:1")
	first.await("sotto ctl cluster status", "N+1 holds")

	drain, status, _ := strings.Cut(readBlock(t, "operate/cluster.md", "node drain"), "\n")
	first.run(drain)
	first.await(status, "draining")
	second.run("systemctl restart sotto")
	first.await(status+"test $(sotto ctl cluster status | grep -cw alive) = 3", "N+1 holds")
}

// checkInterruptedJoins joins a machine that has run on its own, with a failure at each stage.
func checkInterruptedJoins(m *machine, invite func() string) {
	const join = "sotto setup join < /mnt/test/invitation"
	m.configure("[acme]\nmode = 'off'")
	m.run("systemctl start sotto")
	m.await("sotto kms state && sotto ctl organisations list")
	invite()
	m.expectFailure("head -c 2000 /mnt/test/invitation | sotto setup join", "not a complete invitation")
	m.expectFailure(join, "stop this node first")
	m.expectFailure("systemctl stop sotto 'sotto@*'; "+join, "has data of its own")
	m.expectFailure(join+" --force --set cluster.zoen=c", "cluster.zoen")
	m.expectFailure("sed -i s/db2/db3/ /etc/hosts; echo 127.0.0.1 db2 >> /etc/hosts; "+join+" --force --set cluster.zone=zone-c --set media.max_sessions=50 --set media.public_addresses=198.18.1.12", "store.database")
	m.expectFailure("sed -i '/db2/d; s/db3/db2/' /etc/hosts; touch /var/lib/sotto/cluster; "+join+" --force", "was admitted, but cannot save")
	m.expectFailure("rm /var/lib/sotto/cluster; "+join+" --force", "already used")
	m.run(strings.Replace(invite(), "setup join", "setup join --force", 1))
}
