//go:build linux

package installtest

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	virtualAddress = "198.18.1.100"
	// psql runs a statement on the machine's own server of the built-in database.
	psql = "psql -At -h /run/sotto-postgres -p 8451 -U postgres -c "
)

// debianSystem names a Debian release with the packages of the built-in database, as tools.txt does.
type debianSystem string

const (
	debian12 debianSystem = "debian-cluster"
	debian13 debianSystem = "debian13-cluster"
)

// selectSystem returns the system for tests that run on either: Debian 12, or 13 with TEST_DEBIAN=13.
func selectSystem() debianSystem {
	if os.Getenv("TEST_DEBIAN") == "13" {
		return debian13
	}
	return debian12
}

// clusterMachine is a Debian system with the packages of the built-in database, whose default instances
// are running. Its disk outlasts a loss of power.
type clusterMachine struct {
	*machine
	name, address, program string
	system                 debianSystem
	layers, shared         string
	network                *netns.Machine
}

// createClusterBridge returns a directory with a package, for machines on a new bridge.
func createClusterBridge(t *testing.T, artifact string) (shared string) {
	shared = t.TempDir()
	run(t, "cp", findArtifact(t, artifact, "systemd-nspawn", "nsenter", "debian-cluster"), shared)
	createBridge(t)
	run(t, "ip", "route", "prepend", "default", "dev", "br0") // Chromium gathers candidates on the default route
	return shared
}

func bootClusterMachine(t *testing.T, shared, program, name, address string) *clusterMachine {
	return selectSystem().bootMachine(t, shared, program, name, address)
}

func (s debianSystem) bootMachine(t *testing.T, shared, program, name, address string) *clusterMachine {
	m := &clusterMachine{name: name, address: address, program: program, system: s, layers: t.TempDir(), shared: shared}
	writeFile(t, filepath.Join(m.layers, "upper/etc/hostname"), name+"\n", 0o644)
	must.Succeed(t, os.Chmod(filepath.Join(m.layers, "upper"), 0o755), os.Chmod(filepath.Join(m.layers, "upper/etc"), 0o755))
	m.powerOn(t)
	m.run(fmt.Sprintf("echo 'hosts: files' > /etc/nsswitch.conf; echo %s %s >> /etc/hosts", relayAddress, hostName))
	return m
}

// bootWithPackage boots node N at 198.18.1.(N+1), installs the program, and turns Debian's own instances off.
func (s debianSystem) bootWithPackage(t *testing.T, shared, program string, n int) *clusterMachine {
	m := s.bootMachine(t, shared, program, fmt.Sprint("node", n), fmt.Sprint("198.18.1.", n+1))
	m.run("systemctl disable --now etcd postgresql; dpkg --force-unsafe-io -i /mnt/test/" + program + "_*.deb")
	return m
}

// formCluster returns three nodes of sotto or sotto-edge on a new bridge, once N+1 holds. They have
// self-signed certificates and no virtual address.
func (s debianSystem) formCluster(t *testing.T, program string) []*clusterMachine {
	artifact := "sotto-edge_*_" + runtime.GOARCH + ".deb"
	if program == "sotto" {
		artifact = runtime.GOARCH + ".deb"
	}
	return s.formClusterFrom(t, createClusterBridge(t, artifact), program)
}

// formClusterFrom is formCluster with the package in a result of createClusterBridge.
func (s debianSystem) formClusterFrom(t *testing.T, shared, program string) (nodes []*clusterMachine) {
	setup := edgeSetup + " --set acme.mode=off"
	if program == "sotto" {
		setup = "echo " + password + " > /run/password; " + setupQuiet + " --password-file /run/password --kit-file /run/kit"
	}
	for n := range 3 {
		nodes = append(nodes, s.bootWithPackage(t, shared, program, n+1))
	}
	nodes[0].run(setup)
	nodes[0].run(program + " setup cluster")
	for _, m := range nodes[1:] {
		m.run(nodes[0].formatJoin(m))
	}
	for _, m := range nodes {
		m.await(program+" ctl cluster status", "N+1 holds")
	}
	return nodes
}

// formatJoin returns a script that joins another machine with a new invitation of this one.
func (m *clusterMachine) formatJoin(joiner *clusterMachine) string {
	block := strings.ReplaceAll(readBlock(m.t, "start/cluster.md", "setup join"), "sotto-edge", m.program)
	return m.saveInvitation(block) + " --set media.public_addresses=" + joiner.address
}

// powerOn gives the machine a new network namespace, so that it has only its own address.
func (m *clusterMachine) powerOn(t *testing.T) {
	m.network = attachNetwork(t, m.address)
	must.Succeed(t, m.network.IP(fmt.Sprintf("link set eth0 address 02:00:00:00:01:%02x", netip.MustParseAddr(m.address).As4()[3])))
	m.machine = bootSystem(t, suite.RequireTool(t, string(m.system)), m.layers, m.shared, m.network)
	m.logUnitsAfterFailure()
}

func (m *clusterMachine) logUnitsAfterFailure() {
	t, booted := m.t, m.machine
	t.Cleanup(func() {
		if t.Failed() && !booted.nspawn.Exited() {
			for _, unit := range []string{"sotto-patroni", "sotto-etcd", "sotto-keepalived"} {
				journal, _ := booted.try("journalctl --no-hostname -n 25 -u " + unit)
				t.Logf("%s on %s:\n%s", unit, m.name, journal)
			}
			state, _ := booted.try("set +e; timeout 20 patronictl -c /etc/sotto-database/patroni list; timeout 10 " + psql +
				"'SHOW synchronous_standby_names' -c 'TABLE pg_stat_replication' -c 'TABLE pg_stat_wal_receiver'; " +
				"journalctl -o cat -u sotto-patroni | grep -v -e '^ ' -e 'Loop time' | tail -60")
			t.Logf("replication on %s:\n%s", m.name, state)
		}
	})
}

// cutPower takes the links down first, so that no peer sees a connection close.
func cutPower(machines ...*clusterMachine) {
	for _, m := range machines {
		must.Succeed(m.t, m.network.IP("link set eth0 down"))
	}
	for _, m := range machines {
		m.destroy()
	}
}

// saveInvitation runs the remote command of the manual's pipe, and returns a script with the rest.
func (m *clusterMachine) saveInvitation(block string) string {
	remote, local, _ := strings.Cut(strings.TrimSpace(block), "|")
	m.run(strings.SplitN(remote, " ", 3)[2] + "> /mnt/test/invitation 2>/dev/null")
	return "cat /mnt/test/invitation |" + local
}

func (m *clusterMachine) isPrimary() bool {
	return m.run(psql+"'SELECT pg_is_in_recovery()'") == "f"
}

func (m *clusterMachine) hasVirtualAddress() bool {
	return strings.Contains(m.run("ip address"), virtualAddress)
}

// awaitRedundancy waits until N+1 holds in the view of each machine, with no single point of failure.
func awaitRedundancy(machines ...*clusterMachine) {
	for _, m := range machines {
		m.t.Helper()
		must.Eventually(m.t, func() error {
			var status admin.ClusterStatus
			out, err := m.try(m.program + " ctl --json cluster status")
			if err == nil && (json.Unmarshal([]byte(out), &status) != nil || !status.Redundant || len(status.SinglePoints) > 0) {
				err = fmt.Errorf("the status on %s: %s", m.name, out)
			}
			if err != nil {
				<-time.After(time.Second) // each attempt starts a program, and queries every server
			}
			return err
		})
	}
}

// expectRefusal checks that a script fails with a message, and changes neither a file nor the server.
func (m *clusterMachine) expectRefusal(script, message string) {
	m.t.Helper()
	const snapshot = `find /etc/sotto* /etc/systemd/system /etc/passwd -type f -exec sha256sum {} + 2>&1 | sort -k2 || true
		ls -d /var/lib/sotto* || true; cat /var/lib/sotto/node.json || true`
	before := m.run(snapshot)
	if m.expectFailure(script, message); m.run(snapshot) != before {
		m.t.Errorf("%s has changed the machine:\n%s\nbefore:\n%s", script, m.run(snapshot), before)
	}
}

// hideProgram returns a script that runs another while a program is missing.
func hideProgram(path, script string) string {
	return fmt.Sprintf("mv %s{,.away}; trap 'mv %[1]s{.away,}' EXIT; %s", path, script)
}

// occupyPort returns a script that runs another while a TCP port is in use.
func occupyPort(port int, script string) string {
	return fmt.Sprintf(`python3 -c 'import socket, time; s = socket.create_server(("", %d)); time.sleep(60)' >/dev/null 2>&1 &
		trap 'kill $!' EXIT; until ss -tln | grep -q ':%[1]d '; do sleep 0.1; done; %s`, port, script)
}
