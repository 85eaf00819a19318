//go:build linux

package installtest

import (
	"crypto/rand"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/pion/turn/v5"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// TestKernels runs the packages on Debian 12's kernels, of which only the later has tcx.
func TestKernels(t *testing.T) {
	for _, kernel := range []string{"6.1", "6.12"} {
		t.Run(kernel, func(t *testing.T) {
			g, clsact := bootGuest(t, kernel), kernel == "6.1"
			g.runSubtest("relay", "journalctl -u sotto-turn -n 50; dpkg --purge sotto-turn", func(g guest) { testPackagedRelay(g, clsact) })
			g.runSubtest("media", "journalctl -u sotto-edge -n 50", func(g guest) { testPackagedMedia(g, clsact) })
		})
	}
}

func testPackagedRelay(g guest, clsact bool) {
	t := g.t
	setup := relaySetup + " --set turn.allow_peers=" + bridgeAddress + "/32 --set acme.directory=" + g.ca.Directory
	secret := parseSettings(t, g.run("dpkg -i /mnt/test/sotto-turn_*amd64.deb; "+setup), 3).Secret
	g.expectKernelRelay(secret)
	g.expectFilters(clsact, 2)

	// An orphaned packet filter would drop the packets of this relay, which loads no program.
	g.run(`cp ` + relayConfig + ` saved.toml; sed -i -e '/^engine/d' -e '/^\[turn\]/a engine = "batch"' ` + relayConfig + "; systemctl kill -s KILL sotto-turn")
	g.await("journalctl -u sotto-turn | grep relaying", "batch")
	openChannel(t, secret)()
	g.expectFilters(clsact, 2)

	g.run("cp saved.toml " + relayConfig + "; systemctl restart sotto-turn")
	g.expectKernelRelay(secret)
	g.expectFilters(clsact, 2)

	// An existing configuration does not begin to bypass the firewall, not even after setup.
	g.run("sed -i '/^engine/d' " + relayConfig + "; systemctl restart sotto-turn; " + setup)
	if inUserSpace := g.readMetric(`sotto_turn_engine{engine="batch"}`) == 1; inUserSpace != clsact {
		t.Errorf("the default engine is in user space: %v", inUserSpace)
	}
	g.expectFilters(clsact, 0)
	if clsact {
		g.await("journalctl -u sotto-turn", "before Linux 6.6", "bypass the host's firewall")
	}
}

func testPackagedMedia(g guest, clsact bool) {
	g.run("dpkg -i /mnt/test/sotto-edge_*amd64.deb; sotto-edge setup " + hostName + " --kernel-forwarding --set acme.directory=" + g.ca.Directory)
	held := g.awaitCertificate("443").holdMeeting(g.run("cat /var/lib/sotto/owner-token"))
	g.expectKernelMedia(held)
	held.leave()
	g.await("sotto-edge doctor || true", "kernel on ") // attaches and detaches programs of its own
	g.expectFilters(clsact, 3)

	// The server has given up loading programs, and must still attach them.
	g.run("ip link add late up type bridge; ip address add 198.18.3.1/24 dev late")
	g.expectFilters(clsact, 5)
	g.run("ip link delete late; sotto-edge ctl node upgrade")
	g.expectFilters(clsact, 3)
	// The old process drops its capabilities once it supervises the new one, and can pass a stop on.
	g.await("cat /proc/$(systemctl show -P MainPID sotto-edge)/status", "CapPrm:\t0000000000000000")
	g.run("systemctl stop sotto-edge")
	g.expectFilters(clsact, 0)
}

// expectFilters counts Sotto's clsact filters on all devices. With tcx, there must be none.
func (g guest) expectFilters(clsact bool, want int) {
	g.t.Helper()
	if !clsact {
		want = 0
	}
	must.Eventually(g.t, func() error {
		filters := g.run("for d in $(ls /sys/class/net); do tc filter show dev $d ingress; tc filter show dev $d egress; done")
		if strings.Count(filters, "sotto-lease-") != want {
			return fmt.Errorf("want %d filters, got:\n%s", want, filters)
		}
		return nil
	})
}

func (g guest) expectKernelMedia(held meeting) {
	g.t.Helper()
	g.awaitIncrease(200, held.expectMedia, "sotto_sfu_kernel_packets_total")
}

func (g guest) expectKernelRelay(secret string) {
	t := g.t
	t.Helper()
	g.awaitIncrease(channelPackets, openChannel(t, secret),
		`sotto_turn_kernel_packets_total{verdict="relayed-up"}`, `sotto_turn_kernel_packets_total{verdict="relayed-down"}`)
	stranger := must.Get(net.Dial("udp", guestAddress+":3478"))(t)
	defer stranger.Close()
	g.awaitIncrease(1, func() { must.Get(stranger.Write(make([]byte, 40)))(t) }, `sotto_turn_guard_packets_total{verdict="malformed"}`)
}

const channelPackets = 50

// openChannel allocates at the guest's relay. The function that it returns sends channelPackets each way,
// and checks that they arrive intact.
func openChannel(t *testing.T, secret string) func() {
	listen := func() net.PacketConn {
		conn := must.Get(net.ListenPacket("udp4", bridgeAddress+":0"))(t)
		t.Cleanup(func() { _ = conn.Close() })
		return conn
	}
	username, credential, err := turn.GenerateLongTermTURNRESTCredentials(secret, "ann", time.Hour)
	must.Succeed(t, err)
	client := must.Get(turn.NewClient(&turn.ClientConfig{TURNServerAddr: guestAddress + ":3478", Conn: listen(), Username: username, Password: credential}))(t)
	t.Cleanup(client.Close)
	must.Succeed(t, client.Listen())
	relayed, peer := must.Get(client.Allocate())(t), listen()
	t.Cleanup(func() { _ = relayed.Close() })
	return func() {
		from, to, got := relayed, peer, make([]byte, 1500)
		for range 2 * channelPackets {
			want := strings.Repeat(rand.Text(), 45)
			must.Get(from.WriteTo([]byte(want), to.LocalAddr()))(t)
			must.Succeed(t, to.SetReadDeadline(time.Now().Add(must.Timeout)))
			if n, _, err := to.ReadFrom(got); err != nil || string(got[:n]) != want {
				t.Fatalf("%s received %q: %v", to.LocalAddr(), got[:n], err)
			}
			from, to = to, from
		}
	}
}
