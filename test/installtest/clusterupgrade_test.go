//go:build linux

package installtest

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// TestPackagedClusterIsUpgraded takes three nodes with the built-in database from the package of 1.3.0 to the
// current one, as docs/operate/upgrading.md and the changelog say. Each node has a participant of an encrypted meeting.
func TestPackagedClusterIsUpgraded(t *testing.T) {
	shared := createClusterBridge(t, runtime.GOARCH+".deb")
	run(t, "sh", "-ec", `mv "$1"/sotto_*.deb "$1/current.deb"; cp "$2" "$1/sotto_1.3.0.deb"`, "-", shared, locateLastPackage())
	must.Succeed(t, os.Chmod(shared, 0o755)) // for apt's own user
	version := run(t, "dpkg-deb", "--field", shared+"/current.deb", "Version")
	nodes := selectSystem().formClusterFrom(t, shared, "sotto")
	var servers []server
	for _, m := range nodes {
		m.awaitVersion("1.3.0")
		servers = append(servers, m.connectDirectly(shared))
	}
	key, w := servers[0].createKey(servers[0].connectKMS("")), startWriter(t, nodes)

	ownerToken := nodes[0].run("cat /var/lib/sotto/owner-token")
	held := meeting{t: t, room: must.Get(client.OpenUnguardedMeeting(must.Context(t), "https://"+servers[0].address, servers[0].tlsConfig(), ownerToken))(t).Room}
	for i, s := range servers {
		held.join(s, nodes[i].name)
	}
	before := held.awaitGroup()
	expectSameMeeting := func(m *clusterMachine, step string) {
		t.Helper()
		m.await(awaitKMS+"; sotto ctl cluster status", email, "N+1 holds")
		if after := held.awaitGroup(); !slices.Equal(after, before) {
			t.Fatalf("after %s on %s:\n%+v\nbefore:\n%+v", step, m.name, after, before)
		}
		w.expectNoLoss()
	}

	nodes[0].await("sotto backup")
	for _, m := range nodes {
		out := m.runSlowly("apt-get -y -o Dpkg::Options::=--force-unsafe-io install /mnt/test/current.deb")
		if strings.Contains(out, "previous") { // the package reports failures without failing
			t.Fatalf("%s has kept its previous version or settings:\n%s", m.name, out)
		}
		m.awaitVersion(version)
		expectSameMeeting(m, "the installation")
		m.run("sotto config check " + configFile)
	}
	primary := findPrimary(nodes)
	for _, m := range append(listOthers(nodes, primary), primary) {
		t.Log(m.runSlowly("sotto setup cluster"))
		expectSameMeeting(m, "setup cluster")
	}

	primary.await(patronictl+"show-config", "synchronous_mode_strict: true")
	expectPrivatePorts(t, nodes)
	for i, m := range nodes {
		m.await("sotto backup; ls /var/backups/sotto/{core,kms,identity}/*.age")
		m.await("sotto doctor")
		servers[i].expectKey(key)
	}
	held.join(servers[0], "Newcomer")
	held.awaitGroup()
	held.leave()
}

// attendance is what a rejoin, or a new MLS group, changes for a participant.
type attendance struct {
	participant, securityCode string
	epoch                     int64
	rejoins, groupRestarts    int
}

// awaitGroup waits until all participants are in one epoch of an MLS group, and decrypt each other's new frames.
func (m meeting) awaitGroup() (all []attendance) {
	m.t.Helper()
	must.Eventually(m.t, func() error {
		all = nil
		for _, p := range m.participants {
			s := client.EncryptionOf(p.Client).Status()
			all = append(all, attendance{p.Participant(), s.SecurityCode, s.Epoch, int(p.Stats().Rejoins), s.Restarts})
			if s.Mode != client.EncryptionActive || len(s.Members) != len(m.participants) || s.SecurityCode != all[0].securityCode {
				return fmt.Errorf("%s is not in the group of the others: %+v (%v)", p.Name, s, p.Err())
			}
		}
		return nil
	})
	m.expectMedia()
	for _, p := range m.participants {
		if n := p.PlaintextFrames(); n > 0 {
			m.t.Fatalf("%s has received %d frames without end-to-end encryption", p.Name, n)
		}
	}
	return all
}
