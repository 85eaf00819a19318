//go:build linux

package siptest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The names that the DNS server of an Office knows, and the private address of its phones.
const (
	GatewayName = "meet.example.test"
	PBXName     = "pbx.example.test"
	CarrierName = "carrier.example.test"
	officeHost  = "192.168.7.10"
)

// Office is a private network behind a router that masquerades with random ports, and forwards only
// the TLS port of a PBX. Both are network namespaces. A nil Office stands for loopback.
type Office struct {
	// PublicAddress is the router's address, as a gateway sees it.
	PublicAddress string

	gatewayAddress string
	lan            *netns.Machine
	resolverFile   string
	resolver       *lab.Process
}

var officeCount atomic.Int32

// StartOffice connects an office to the test's network namespace.
func StartOffice(t testing.TB) *Office {
	t.Helper()
	if os.Getenv("SOTTO_OUTER_NETNS") == "" && !netns.Inside() {
		suite.RequireKernel(t, "a network namespace for the test", errors.New("use scripts/isolate/run.sh, as root"))
	}
	iptables, dnsmasq := suite.RequireTool(t, "iptables"), suite.RequireTool(t, "dnsmasq")
	run := func(ns lab.Namespace, program, format string, args ...any) {
		t.Helper()
		if code, _, stderr := lab.RunCommand(t, ns, exec.Command(program, strings.Fields(fmt.Sprintf(format, args...))...)); code != 0 {
			t.Fatalf("%s %s: %s", program, format, stderr)
		}
	}
	number := officeCount.Add(1)
	o := &Office{gatewayAddress: fmt.Sprintf("198.19.%d.1", number), PublicAddress: fmt.Sprintf("198.19.%d.2", number)}
	router := must.Get(netns.NewMachine())(t)
	t.Cleanup(router.Close)
	o.lan = must.Get(netns.NewMachine())(t)
	t.Cleanup(o.lan.Close)
	must.Succeed(t, netns.Join(
		netns.End{Machine: router, Device: "lan", Addresses: []string{"192.168.7.1/24"}},
		netns.End{Machine: o.lan, Device: "eth0", Addresses: []string{officeHost + "/24"}}, true))
	run(o.lan, "ip", "route add default via 192.168.7.1")
	run(nil, "ip", "link add office%d type veth peer name wan netns %d", number, router.TID())
	t.Cleanup(func() { _ = router.IP("link delete wan") }) // at once, and not when the kernel frees the namespace
	run(nil, "ip", "link set office%d addrgenmode none", number)
	run(nil, "ip", "addr add %s/24 dev office%d", o.gatewayAddress, number)
	run(nil, "ip", "link set office%d up", number)
	run(router, "ip", "addr add %s/24 dev wan", o.PublicAddress)
	run(router, "ip", "link set wan up")
	var err error
	router.Do(func() { err = os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0) })
	must.Succeed(t, err)
	run(router, iptables, "-t nat -A POSTROUTING -o wan -j MASQUERADE --random-fully")
	run(router, iptables, "-t nat -A PREROUTING -i wan -p tcp --dport 5061 -j DNAT --to-destination %s", officeHost)
	run(router, iptables, "-A INPUT -i wan -p udp --dport 53 -j ACCEPT")
	run(router, iptables, "-A INPUT -i wan -j DROP")

	o.resolver = lab.StartProcess(t, router, exec.Command(dnsmasq, "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--local=/#/",
		"--host-record="+GatewayName+","+o.gatewayAddress, "--host-record="+PBXName+","+o.PublicAddress,
		"--host-record="+CarrierName+","+CarrierAddress))
	o.resolver.AwaitOutput(t, "started")
	o.resolverFile = lab.WriteFile(t, "resolv.conf", "nameserver "+o.PublicAddress+"\n")
	return o
}

// StartGateway starts a gateway outside the office, at GatewayName and the default ports.
func (o *Office) StartGateway(t testing.TB, a *Appliance) *Gateway {
	t.Helper()
	g := &Gateway{SIP: o.gatewayAddress + ":5060", SIPTLS: o.gatewayAddress + ":5061", office: o}
	g.configure(t, a.describeServer(t), a.Certificate, fmt.Sprintf("domain = %q\n", GatewayName))
	g.Start(t)
	AllowPlaintext(t, a.Node)
	return g
}

// UseResolver gives a gateway the office's DNS server from its next start.
func (o *Office) UseResolver(g *Gateway) { g.office = o }

// SilenceResolver leaves all further DNS queries unanswered.
func (o *Office) SilenceResolver(t testing.TB) {
	t.Helper()
	must.Succeed(t, syscall.Kill(o.resolver.PID(), syscall.SIGSTOP))
	t.Cleanup(func() { must.Succeed(t, syscall.Kill(o.resolver.PID(), syscall.SIGCONT)) })
}

// useResolver gives a command the office's DNS server, in a mount namespace of its own.
func (o *Office) useResolver(cmd *exec.Cmd) *exec.Cmd {
	if o != nil {
		wrapper := exec.Command("unshare", "--mount", "sh", "-c", `mount --bind "$0" /etc/resolv.conf && exec "$@"`, o.resolverFile, cmd.Path)
		cmd.Path, cmd.Args = wrapper.Path, append(wrapper.Args, cmd.Args[1:]...)
	}
	return cmd
}

// Do implements lab.Namespace for the private network.
func (o *Office) Do(f func()) {
	if o == nil {
		f()
	} else {
		o.lan.Do(f)
	}
}

func (o *Office) startProcess(t testing.TB, cmd *exec.Cmd) *lab.Process {
	t.Helper()
	if o == nil {
		return lab.StartProcess(t, nil, cmd)
	}
	return lab.StartProcess(t, o, o.useResolver(cmd))
}
