//go:build linux

package clustertest

import (
	"path/filepath"
	"regexp"
	"strconv"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// awaitChild returns the process ID of a service, once it is running.
func awaitChild(t *testing.T, n *lab.Node, name string) (pid int) {
	t.Helper()
	started := regexp.MustCompile(`"process started" process=` + name + ` pid=(\d+)`)
	must.WaitFor(t, "the process "+name, func() bool {
		for _, match := range started.FindAllStringSubmatch(n.Log(), -1) {
			pid = must.Get(strconv.Atoi(match[1]))(t)
		}
		return pid != 0 && syscall.Kill(pid, 0) == nil
	})
	return pid
}

// A5: each process keeps only the capabilities that it needs, and media still leaves through the kernel.
func TestCapabilitiesAreDropped(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	const network = lab.CapBind | lab.CapNetAdmin
	const ofRoot = 1<<unix.CAP_CHOWN | 1<<unix.CAP_DAC_OVERRIDE | 1<<unix.CAP_DAC_READ_SEARCH | 1<<unix.CAP_FOWNER | 1<<unix.CAP_FSETID |
		1<<unix.CAP_KILL | 1<<unix.CAP_SETGID | 1<<unix.CAP_SETUID | 1<<unix.CAP_IPC_LOCK | 1<<unix.CAP_SYS_NICE | 1<<unix.CAP_SETFCAP
	t.Run("nobody", func(t *testing.T) { checkCapabilities(t, lab.WrapUnprivileged(), network) })
	t.Run("root", func(t *testing.T) { checkCapabilities(t, nil, network|ofRoot) })
}

func checkCapabilities(t *testing.T, wrapper []string, active uint64) {
	binary := lab.CopyForEveryone(t, lab.Binary(t))
	cluster := startLab(t, lab.Config{
		Binary: binary, Wrapper: wrapper, DataDir: filepath.Dir(binary) + "/data", Manual: true, Services: true,
		TOML: "media.shards = 2\nturn.engine = 'tcx'\nmessaging.inbound_smtp_listen = ':25'",
	})
	n := cluster.Nodes[0]
	runOnMachine(t, &n.Machine, "chmod a+r "+n.ConfigFile+" "+cluster.CertFile+" "+cluster.KeyFile)
	must.Succeed(t, n.Start(must.Context(t)))
	original := n.PID()
	check := func(m *meeting) {
		t.Helper()
		lab.AwaitCapabilities(t, n.PID(), active, active|lab.CapLoadEBPF)
		for name, kept := range map[string]uint64{"kms": 0, "identity": 0, "inbound": lab.CapBind} {
			lab.AwaitCapabilities(t, awaitChild(t, n, name), kept, kept)
		}
		awaitShare(t, m, kernelPackets, 0.9)
		if must.Get(n.Metrics(must.Context(t)))(t)[`sotto_sfu_steering{by="ebpf"}`] != 1 {
			t.Error("media is not steered by eBPF")
		}
	}
	m := startMeeting(t, cluster, 2, withAddress(netns.Address.String()))
	check(m)

	for range 2 {
		ctl(t, n, "node", "upgrade")
		lab.AwaitCapabilities(t, original, 0, 0)
		check(m)
	}

	killed := awaitChild(t, n, "inbound")
	must.Succeed(t, syscall.Kill(killed, syscall.SIGKILL))
	must.WaitFor(t, "a new inbound service", func() bool { return awaitChild(t, n, "inbound") != killed })
	check(m)

	// This restart is within the process, and fails unless it can load the TURN engine.
	ctl(t, n, "settings", "set", "--restart", "turn.enabled=true")
	must.WaitFor(t, "the TURN engine", func() bool {
		metrics, _ := n.Metrics(must.Context(t))
		return metrics[`sotto_turn_engine{engine="tcx"}`] == 1
	})
	check(startMeeting(t, cluster, 2, withAddress(netns.Address.String())))
}
