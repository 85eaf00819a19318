package turntest

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netlab"
)

// serveUnprivileged starts a program with the kernel engine, and returns its data directory.
func (l *topology) serveUnprivileged(program, keys string, flags ...string) string {
	l.t.Helper()
	l.program, l.wrapper = lab.CopyForEveryone(l.t, lab.Program(l.t, program)), lab.WrapUnprivileged()
	file, data := l.program+".toml", filepath.Join(filepath.Dir(l.program), "data")
	document := append(must.Get(os.ReadFile("testdata/port-redirect.toml"))(l.t), inKernel+"\n"+keys...)
	must.Succeed(l.t, os.WriteFile(file, document, 0o644))
	l.startServer(append([]string{"serve", "--config", file, "--data", data}, flags...)...)
	return data
}

func TestRelayDetectsNATAfterDroppingCapabilities(t *testing.T) {
	l := newTopology(t)
	l.addRule("-t nat -A PREROUTING -p udp --dport 443 -j REDIRECT --to-port 3478")
	l.serveUnprivileged("sotto-turn", "", "--admin")
	lab.AwaitCapabilities(t, l.process.PID(), lab.CapNetAdmin, lab.CapNetAdmin)
	must.Succeed(t, l.process.Signal(syscall.SIGHUP))
	l.waitForLog("configuration reloaded")
	l.exchangeUntil(l.bindChannel("udp", serverIP+":443", 5000), translatedFlows)
	l.exchangeUntil(l.bindChannel("udp", server, 5001), relayedInKernel)
}

func TestRelayUsesNewDeviceAfterDroppingCapabilities(t *testing.T) {
	const address, kept = "198.18.3.2", lab.CapNetAdmin | lab.CapBind
	l := newTopology(t)
	l.serveUnprivileged("sotto-turn", `listen = ":443"`, "--admin")
	lab.AwaitCapabilities(t, l.process.PID(), kept, kept)

	l.server.IP("link del eth0")
	netlab.Join(netlab.End{Namespace: l.server, Device: "eth1", Addresses: []string{address + "/24"}},
		netlab.End{Namespace: l.router, Device: "later", Addresses: []string{"198.18.3.1/24"}})
	l.server.IP("route add default via 198.18.3.1")
	l.waitForLog(`listens on a new address.*` + address + ":443")
	l.exchangeUntil(l.bindChannel("udp", address+":443", 5000), relayedInKernel)
}

func TestUnprivilegedEdgeRelaysInKernelAfterUpgrade(t *testing.T) {
	const active = lab.CapNetAdmin | lab.CapBind
	l := newTopology(t)
	data := l.serveUnprivileged("sotto-edge", "")
	lab.AwaitCapabilities(t, l.process.PID(), active, active|lab.CapLoadEBPF)
	l.run(l.server, l.program, "ctl", "--data", data, "node", "upgrade")
	lab.AwaitCapabilities(t, l.process.PID(), 0, 0)
	l.exchangeUntil(l.bindChannel("udp", server, 5000), relayedInKernel)
}
