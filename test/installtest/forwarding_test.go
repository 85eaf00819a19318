//go:build linux

package installtest

import (
	"crypto/x509"
	"fmt"
	"os/exec"
	"regexp"
	"runtime"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// awaitKernelPackets waits until the appliance in a network has sent media through the kernel.
func awaitKernelPackets(t *testing.T, network lab.Namespace) {
	t.Helper()
	sent := regexp.MustCompile(`(?m)^sotto_sfu_kernel_packets_total [1-9]`)
	must.WaitFor(t, "packets on the kernel path", func() bool {
		_, metrics, _ := lab.RunCommand(t, network, exec.Command("curl", "-sk", "--noproxy", "*", adminURL+"/metrics"))
		return sent.MatchString(metrics) && contains(metrics, `sotto_turn_engine{engine="tcx"} 1`) == nil
	})
}

// awaitCapabilities checks every thread of the serving process.
func (m *machine) awaitCapabilities(effective, permitted uint64) {
	m.t.Helper()
	m.await(`pid=$(grep -ioP '"pid": ?\K\d+' /var/lib/sotto/node.json)
		echo $(grep -hE '^Cap(Amb|Eff|Prm)' /proc/$pid/task/*/status | sort -u).`,
		fmt.Sprintf("CapAmb: %016x CapEff: %016x CapPrm: %016x.", 0, effective, permitted))
}

func TestSetupKernelForwarding(t *testing.T) {
	const address, active = "198.18.1.2", lab.CapBind | lab.CapNetAdmin
	shared := t.TempDir()
	run(t, "cp", findArtifact(t, runtime.GOARCH+".deb", "systemd-nspawn", "nsenter", "curl"), shared)
	createBridge(t)
	network := attachNetwork(t, address)
	m := bootMachine(t, shared, network)
	m.run("dpkg -i /mnt/test/*.deb; echo " + address + " " + hostName + " >> /etc/hosts")
	m.expectFailure("runuser -u nobody -- sotto setup kernel-forwarding on", "needs root")
	m.expectFailure("sotto setup --config /srv/other.toml --kernel-forwarding "+email, "the package's units")
	t.Log(m.run("sotto setup --kernel-forwarding --set turn.enabled=true --kit-file /mnt/test/kit " + email))

	s := m.connectSelfSigned(shared, "/var/lib/sotto")
	s.address = address + ":443"
	held := s.holdMeeting(m.run("cat /var/lib/sotto/owner-token"))
	m.awaitCapabilities(active, active|lab.CapLoadEBPF)
	awaitKernelPackets(t, network)
	m.run("systemctl reload sotto; sotto ctl node upgrade")
	m.awaitCapabilities(active, active|lab.CapLoadEBPF)
	awaitKernelPackets(t, network)
	held.expectMedia()
	held.leave()

	m.expectFailure("SOTTO_TURN_ENGINE=tcx sotto setup kernel-forwarding off", "turn.engine")
	const override = "/etc/systemd/system/sotto.service.d/override.conf"
	m.run(`printf '[Service]\nCapabilityBoundingSet=~CAP_PERFMON\n' > ` + override + "; systemctl daemon-reload")
	m.await("sotto doctor || true", "sotto.service lacks CAP_PERFMON")
	m.run("rm " + override)

	m.run("sotto setup kernel-forwarding off; systemctl restart sotto")
	m.awaitCapabilities(lab.CapBind, lab.CapBind)
	const remedy = "sotto setup kernel-forwarding on"
	m.await("(sotto doctor || true) | grep fan-out", remedy)
	m.await("journalctl -u sotto | grep 'through sockets'", remedy)
	m.await("journalctl -u sotto | grep 'TURN kernel offload'", remedy)

	m.run(readBlock(t, "operate/install.md", "kernel-forwarding on"))
	m.awaitCapabilities(active, active|lab.CapLoadEBPF)
	m.expectFailure("cd /etc/systemd/system/sotto.service.d; cp *.conf override.conf; sotto setup kernel-forwarding off", "another file")
	m.run(remedy + "; dpkg --purge sotto; test $(ls /etc/systemd/system/sotto.service.d) = override.conf")
}

func TestChartKernelForwarding(t *testing.T) {
	r := prepareChart(t, "accounts: false\ncore: {replicas: 1, kernelForwarding: true, config: {turn: {enabled: true}}}")
	p := r.startPods(r.createPods("core")...)[0]
	lab.AwaitCapabilities(t, r.running[p].PID(), lab.CapNetAdmin, lab.CapNetAdmin|lab.CapLoadEBPF)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(r.files["meet"]["ca.crt"]))
	server{t, p.address + ":8443", roots}.holdMeeting(run(t, "cat", p.root+"/var/lib/sotto/owner-token"))
	awaitKernelPackets(t, p.network)

	main := p.spec.Containers[0]
	doctor := p.start(container{Command: []string{"sotto", "doctor"}, Env: main.Env}) // without capabilities
	doctor.AwaitOutput(t, "kernel in the running process")
	doctor.AwaitOutput(t, "tcx in the running process")

	main.SecurityContext.Capabilities.Add = nil
	p.start(main).AwaitOutput(t, "the container needs the capabilities")
}
