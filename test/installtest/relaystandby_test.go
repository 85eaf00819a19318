//go:build linux

package installtest

import (
	"fmt"
	"net"
	"runtime"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/turntest"
)

// TestRelayStandby follows the manual with two relays and their standby, under systemd and keepalived.
func TestRelayStandby(t *testing.T) {
	const first, second = "198.18.1.100", "198.18.1.101"
	shared := createClusterBridge(t, "sotto-turn_*"+runtime.GOARCH+".deb")
	var machines []*clusterMachine
	for i, name := range []string{"relay1", "standby", "relay2"} {
		m := bootClusterMachine(t, shared, "sotto-turn", name, fmt.Sprint("198.18.1.", i+2))
		m.run("systemctl disable --now etcd postgresql; dpkg --force-unsafe-io -i /mnt/test/*.deb")
		machines = append(machines, m)
	}
	relay, standby, other := machines[0], machines[1], machines[2]
	const setup, status, survives = relaySetup + " --set acme.mode=off --floating-address ", "sotto-turn ctl turn status", "would survive"
	join := func(from, to *clusterMachine, flags string) {
		from.run("sotto-turn setup invite " + flags + " > /mnt/test/invitation")
		t.Log(to.run("sotto-turn setup join < /mnt/test/invitation"))
	}
	relay.expectRefusal(setup+"198.18.1.2", "own address")
	relay.expectRefusal(setup+"198.18.1.3", "another machine has")
	relay.expectRefusal(setup+"198.18.9.1", "--no-keepalived")
	t.Log(relay.run(setup + first + ` --set 'turn.secrets=["` + turntest.Secret + `"]' > /dev/null`))
	join(relay, standby, "")
	relay.await(status, survives)
	join(standby, other, "--floating-address "+second)
	other.await("ip address", second)
	standby.await(status, survives)
	standby.await("sotto-turn doctor || true", survives)

	var clients []*turntest.Client
	for _, address := range []string{first, second} {
		clients = append(clients, turntest.NewClient(t, must.Get(net.Dial("udp", address+":3478"))(t), "ann").Allocate(turntest.UDP))
	}
	const readPID = "systemctl show --value -p MainPID sotto-turn"
	pid := standby.run(readPID)
	relay.run(`sed -i '/^\[turn\]/a deny_sources = ["198.19.0.0/16"]' ` + relayConfig + "; dpkg --force-unsafe-io -i /mnt/test/*.deb")
	relay.await(status, "different ports, access rules or quotas")
	join(relay, standby, "")
	relay.await(status, survives)
	if log := standby.run("journalctl -u sotto-turn | grep 'floating addresses changed' || true"); strings.Contains(log, first) || standby.run(readPID) != pid {
		t.Errorf("an upgrade has moved the address, or copying the rules has restarted the standby:\n%s", log)
	}

	cutPower(relay)
	standby.await("sotto-turn ctl turn list", clients[0].Relayed.String())
	standby.run("sotto-turn ctl turn remove-relay relay1; sotto-turn setup invite --floating-address 198.18.1.102 > /dev/null")
	standby.await("ip address", "198.18.1.102")
	if log := standby.run("journalctl -u sotto-turn-keepalived | grep 'relay_100) Entering'"); strings.Count(log, "MASTER") != 1 || !strings.HasSuffix(log, "MASTER STATE") {
		t.Errorf("a further invitation has made the standby give up an address:\n%s", log)
	}
	other.run("sotto-turn setup undo; test ! -e /etc/sotto-turn-keepalived")
	standby.await("sotto-turn ctl turn list", clients[1].Relayed.String())
	standby.await(status, first+" has no standby", second+" has no standby")
	turntest.Exchange(clients[0], clients[1])
	if left := standby.run("dpkg --purge sotto-turn &> /dev/null; find /etc /var/lib -name '*sotto*'; ip -o address | grep " + first + " || true"); left != "" {
		t.Errorf("after the purge:\n%s", left)
	}
}

// TestRelayStandbyAfterInterruptions starts from the states that a killed join or invitation leaves.
func TestRelayStandbyAfterInterruptions(t *testing.T) {
	const first, second = "198.18.1.100", "198.18.1.101"
	const status, survives = "sotto-turn ctl turn status", "would survive"
	const readPID, sharedKey = "systemctl show --value -p MainPID sotto-turn", "/var/lib/sotto-turn/tls/shared.pem"
	shared := createClusterBridge(t, "sotto-turn_*"+runtime.GOARCH+".deb")
	relay, standby := selectSystem().bootWithPackage(t, shared, "sotto-turn", 1), selectSystem().bootWithPackage(t, shared, "sotto-turn", 2)
	join := func(from, to *clusterMachine, flags string) {
		from.run("sotto-turn setup invite > /mnt/test/invitation")
		to.run("sotto-turn setup join " + flags + " < /mnt/test/invitation")
	}
	relayMachine{machine: relay.machine}.writeCertificate("/etc/site", "root")
	relay.run(relaySetup + " --cert /etc/site/fullchain.pem --key /etc/site/privkey.pem --floating-address " + first)
	join(relay, standby, "")
	relay.await(status, survives)

	t.Log("killed before keepalived was configured")
	pids := relay.run(readPID) + standby.run(readPID)
	standby.run("systemctl disable --now sotto-turn-keepalived; rm -r /etc/sotto-turn-keepalived /etc/systemd/system/sotto-turn-keepalived.service")
	relay.await(status, "would end calls", "keepalived on node2 does not watch "+first)
	join(standby, relay, "")
	relay.run("systemctl is-active sotto-turn-keepalived; ip address | grep " + first)
	join(relay, standby, "")
	relay.await(status, survives)

	t.Log("copying secrets needs no restart, however often")
	const readAgreement = "cat /var/lib/sotto-turn/*/agreed-settings.json"
	for i := range 2 {
		agreed := relay.run(readAgreement)
		relay.run(fmt.Sprintf(`sed -i 's/^secrets = \[/&"a-further-secret-of-the-relay-%d", /' %s; systemctl reload sotto-turn`, i, relayConfig))
		relay.await(status, "on node2, run `ssh node1 ")
		join(relay, standby, "")
		relay.await(status, survives)
		// Only from the saved agreement can the status tell which relay makes the next change.
		relay.await(readAgreement+" | grep -vxF '"+agreed+"'", "credentials")
	}
	if now := relay.run(readPID) + standby.run(readPID); now != pids {
		t.Error("a repeated join has restarted a relay")
	}

	t.Log("killed between the admission and the restart")
	relay.run("sotto-turn ctl turn remove-relay node2")
	standby.await(status, "was removed")
	join(relay, standby, "--file "+relayConfig+" --data /var/lib/sotto-turn")
	join(relay, standby, "")
	relay.await(status, survives)

	t.Log("an invitation killed after it wrote the settings")
	standby.run(`sed -i 's/^standby_for = \[/&"` + second + `", /' ` + relayConfig + "; grep " + second + " " + relayConfig)
	standby.run("sotto-turn setup invite --floating-address " + second + " > /dev/null")
	standby.await("ip address", second)

	t.Log("a restart picks up a renewal, and the standby follows")
	renewed := relayMachine{machine: relay.machine}.writeCertificate("/etc/site", "root")
	relay.run("systemctl restart sotto-turn")
	awaitRelayCertificate(t, renewed)
	join(relay, standby, "")
	standby.await("cat "+sharedKey, strings.TrimSpace(renewed))
	standby.run("sotto-turn setup undo; test ! -e " + sharedKey)
}
