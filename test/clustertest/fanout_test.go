//go:build linux

package clustertest

import (
	"fmt"
	"net"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const kernelPackets = "sotto_sfu_kernel_packets_total"

// runOnMachine runs shell commands. The zero Machine is that of the clients.
func runOnMachine(t *testing.T, machine *lab.Machine, script string) {
	t.Helper()
	var out []byte
	var err error
	machine.Do(func() { out, err = exec.Command("sh", "-ec", script).CombinedOutput() })
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
}

// awaitShare waits until a counter covers a share of 200 consecutive RTP packets, and media arrives.
func awaitShare(t *testing.T, m *meeting, counter string, share float64) {
	t.Helper()
	const sent = "sotto_sfu_transport_rtp_out_total"
	read := func() lab.Metrics { return must.Get(m.cluster.Nodes[0].Metrics(must.Context(t)))(t) }
	before := read()
	must.WaitFor(t, fmt.Sprintf("%s to count %.0f %% of the packets", counter, 100*share), func() bool {
		after := read()
		part, all := after[counter]-before[counter], after[sent]-before[sent]
		if all >= 200 {
			before = after
		}
		return all >= 200 && part >= share*all
	})
	m.waitForMedia()
}

func formatFallback(reason string) string {
	return fmt.Sprintf("sotto_sfu_kernel_fallback_packets_total{reason=%q}", reason)
}

func withAddress(address string) joinOption {
	return func(m *meeting, cfg *probe.Config) {
		cfg.Client.Conn = must.Get(net.ListenPacket("udp", net.JoinHostPort(address, "0")))(m.t)
	}
}

func checkFanOutReport(t *testing.T, n *lab.Node, logged string, available float64) {
	t.Helper()
	if got := readMetric(t, n, "sotto_sfu_kernel_fan_out"); got != available || !strings.Contains(n.Log(), logged) {
		t.Errorf("sotto_sfu_kernel_fan_out is %v; want %v, and %q in the log", got, available, logged)
	}
}

// A5: with only the documented capabilities, media leaves through the kernel. It returns to the socket
// for each cause, and to the kernel afterwards.
func TestKernelFanOutFallsBackAndReturns(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startLab(t, lab.Config{Wrapper: []string{"setpriv", "--bounding-set=-all,+bpf,+net_admin,+perfmon,+net_bind_service"}})
	n := cluster.Nodes[0]
	checkFanOutReport(t, n, `"media is sent through kernel fan-out"`, 1)
	out, _ := n.Run(must.Context(t), "doctor", "-config", n.ConfigFile) // its other checks may fail
	if !regexp.MustCompile(`(?m)^ok +media fan-out +kernel on eth0$`).MatchString(out) {
		t.Errorf("output of doctor:\n%s", out)
	}
	m := startMeeting(t, cluster, 2, withE2EE, withAddress(netns.Address.String()))
	awaitShare(t, m, kernelPackets, 0.9)
	offers := m.countOffers()

	for _, c := range []struct{ reason, cause, repair string }{
		{"mtu", "ip route add 198.18.0.1 dev eth0 mtu lock 600", "ip route del 198.18.0.1"},
		{"send_failed", "iptables -A OUTPUT -o lo -p udp -j DROP", "iptables -F"},
	} {
		runOnMachine(t, &n.Machine, c.cause)
		awaitShare(t, m, formatFallback(c.reason), 0.8)
		runOnMachine(t, &n.Machine, c.repair)
		awaitShare(t, m, kernelPackets, 0.9)
	}
	if got := m.countOffers(); got != offers {
		t.Errorf("%d further offers", got-offers)
	}
}

// A5: the network silently drops the program's packets, which it recognizes by their IPv4
// identification. That of the socket's packets is 0, or a GSO segment's index.
func TestKernelFanOutFallsBackOnSilence(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	m := startMeeting(t, startLab(t, lab.Config{}), 2, withoutVideo)
	awaitShare(t, m, kernelPackets, 0.9)
	func() {
		rule := fmt.Sprintf("INPUT -s %s -p udp -m u32 --u32 '2&0xffff=64:65535' -j DROP", m.cluster.Nodes[0].Addr)
		runOnMachine(t, &lab.Machine{}, "iptables -A "+rule)
		defer runOnMachine(t, &lab.Machine{}, "iptables -D "+rule)
		awaitShare(t, m, formatFallback("unproven"), 0.9)
	}()
	awaitShare(t, m, kernelPackets, 0.9)
}

// A5: the host forwards the advertised address to another one.
func TestKernelFanOutLeavesNATToTheSocket(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startLab(t, lab.Config{})
	runOnMachine(t, &cluster.Nodes[0].Machine, "ip route add local 198.18.9.9 dev lo; iptables -t nat -A PREROUTING -p udp -j DNAT --to 198.18.9.9")
	awaitShare(t, startMeeting(t, cluster, 2), formatFallback("nat"), 0.9)
}

// A5: clients on the node's own machine are behind no Ethernet device.
func TestKernelFanOutLeavesOtherDevicesToTheSocket(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startLab(t, lab.Config{})
	n := cluster.Nodes[0]
	m := startMeeting(t, cluster, 2, func(_ *meeting, cfg *probe.Config) {
		var err error
		n.Do(func() { cfg.Client.Conn, err = net.ListenPacket("udp4", n.Addr.String()+":0") })
		must.Succeed(t, err)
	})
	awaitShare(t, m, formatFallback("route"), 0.9)
}

// A5: IPv6 uses the kernel, also after an upgrade in place.
func TestKernelFanOutOverIPv6(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startLab(t, lab.Config{Manual: true})
	n := cluster.Nodes[0]
	runOnMachine(t, &n.Machine, "ip addr add 2001:db8:f::2/64 dev eth0 nodad; iptables -A INPUT -i eth0 -p udp -j DROP")
	runOnMachine(t, &lab.Machine{}, fmt.Sprintf("ip addr add 2001:db8:f::1/64 dev lab%d nodad", n.Addr.As4()[2]))
	must.Succeed(t, n.Start(must.Context(t)))
	m := startMeeting(t, cluster, 2, withAddress("2001:db8:f::1"))
	awaitShare(t, m, kernelPackets, 0.9)
	ctl(t, n, "node", "upgrade")
	awaitShare(t, m, kernelPackets, 0.9)
}

// A5: without the privileges, or if it is turned off, media uses sockets and the node says why.
func TestMediaWithoutKernelFanOut(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	for reason, cfg := range map[string]lab.Config{
		"sotto setup kernel-forwarding on": {Wrapper: []string{"setpriv", "--bounding-set=-all,+net_bind_service"}},
		"media.kernel_fan_out is false":    {TOML: "[media]\nkernel_fan_out = false"},
	} {
		cluster := startLab(t, cfg)
		startMeeting(t, cluster, 2)
		checkFanOutReport(t, cluster.Nodes[0], reason, 0)
		if sent := readMetric(t, cluster.Nodes[0], kernelPackets); sent != 0 {
			t.Errorf("%s: the kernel has sent %v packets", reason, sent)
		}
	}
}
