package tc

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	childVariable = "SOTTO_TEST_CLSACT_CHILD"
	pass, drop    = -1, 2
)

func TestMain(m *testing.M) {
	if os.Getenv(childVariable) == "" {
		m.Run()
		return
	}
	p := must.GetOrPanic(prepareClsact(must.GetOrPanic(loadProgram(drop)), Hook{}))
	must.GetOrPanic(p.Attach(LoopbackIndex))
	fmt.Println(p.(clsactProgram).name)
	_, _ = io.Copy(io.Discard, os.Stdin)
}

func loadProgram(verdict int32) (*ebpf.Program, error) {
	return ebpf.NewProgram(&ebpf.ProgramSpec{Type: ebpf.SchedCLS, Instructions: asm.Instructions{asm.Mov.Imm(asm.R0, verdict), asm.Return()}})
}

// enterNamespace gives the test's thread, which ends with it, a network of its own.
func enterNamespace(t *testing.T) {
	suite.RequireRoot(t)
	suite.RequireTool(t, "ip")
	runtime.LockOSThread()
	suite.RequireKernel(t, "network namespaces", syscall.Unshare(syscall.CLONE_NEWNET))
	run(t, "ip link set lo up")
}

func run(t *testing.T, script string) string {
	t.Helper()
	out, err := exec.Command("sh", "-ec", script).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
	return string(out)
}

func showFilters(t *testing.T) string {
	return run(t, "tc filter show dev lo ingress; tc filter show dev lo egress")
}

func prepare(t *testing.T, verdict int32, hook Hook) Program {
	program, err := loadProgram(verdict)
	suite.RequireKernel(t, "eBPF", err)
	p := must.Get(prepareClsact(program, hook))(t)
	t.Cleanup(func() { must.Succeed(t, p.Close(), p.Close(), program.Close()) })
	return p
}

func deliversPacket(t *testing.T) bool {
	conn := must.Get(net.ListenPacket("udp", "127.0.0.1:0"))(t)
	defer conn.Close()
	_, _ = conn.WriteTo([]byte("intact"), conn.LocalAddr())
	must.Succeed(t, conn.SetReadDeadline(time.Now().Add(100*time.Millisecond)))
	b := make([]byte, 16)
	n, _, _ := conn.ReadFrom(b)
	return string(b[:n]) == "intact"
}

func awaitDelivery(t *testing.T) {
	t.Helper()
	must.WaitFor(t, "a packet to pass", func() bool { return deliversPacket(t) })
}

func TestLeaseLapsesWithProcess(t *testing.T) {
	enterNamespace(t)
	own := prepare(t, pass, Hook{First: true})
	child := exec.CommandContext(t.Context(), os.Args[0])
	child.Env, child.Stderr = append(os.Environ(), childVariable+"=1"), os.Stderr
	must.Get(child.StdinPipe())(t)
	out := bufio.NewReader(must.Get(child.StdoutPipe())(t))
	must.Succeed(t, child.Start())
	name := strings.TrimSpace(must.Get(out.ReadString('\n'))(t))

	must.Succeed(t, child.Process.Signal(syscall.SIGSTOP))
	a := must.Get(own.Attach(LoopbackIndex))(t)
	if deliversPacket(t) {
		t.Errorf("a start disabled the filter of a stalled process:\n%s", showFilters(t))
	}
	must.Succeed(t, a.Close(), child.Process.Kill())
	_ = child.Wait()
	awaitDelivery(t)
	if filters := showFilters(t); !strings.Contains(filters, name) {
		t.Fatalf("the killed process left no filter:\n%s", filters)
	}
	must.Succeed(t, must.Get(own.Attach(LoopbackIndex))(t).Close())
	if filters := showFilters(t); filters != "" {
		t.Errorf("a start and a stop left:\n%s", filters)
	}
}

func TestOtherFiltersStay(t *testing.T) {
	for name, c := range map[string]struct {
		qdisc, direction string
	}{"ingress": {"clsact", "ingress"}, "egress": {"clsact", "egress"}, "ingress qdisc": {"ingress", "ingress"}} {
		t.Run(name, func(t *testing.T) {
			enterNamespace(t)
			p := prepare(t, drop, Hook{First: true, Egress: c.direction == "egress"})
			run(t, fmt.Sprintf(`tc qdisc add dev lo %s
				tc filter add dev lo %s prio 1 protocol ip bpf bytecode '1,6 0 0 0'
				tc filter add dev lo %[2]s prio 2 protocol all bpf bytecode '1,6 0 0 1'`, c.qdisc, c.direction)) // the second ends the chain
			before := showFilters(t)
			a := must.Get(p.Attach(LoopbackIndex))(t)
			if filters := run(t, "tc filter show dev lo "+c.direction); deliversPacket(t) || !strings.Contains(filters, leasePrefix) {
				t.Errorf("the program does not run:\n%s", filters)
			}
			must.Succeed(t, a.Close())
			awaitDelivery(t)
			if after := showFilters(t); after != before {
				t.Errorf("the filters were\n%s\nand are\n%s", before, after)
			}
		})
	}
}

func TestIngressQdiscHasNoEgress(t *testing.T) {
	enterNamespace(t)
	p := prepare(t, drop, Hook{Egress: true})
	run(t, "tc qdisc add dev lo ingress")
	if _, err := p.Attach(LoopbackIndex); err == nil || !strings.Contains(err.Error(), "replace it with clsact") {
		t.Errorf("got %v", err)
	}
}

func TestDeletedFilterIsRestored(t *testing.T) {
	suite.SkipIfShort(t)
	enterNamespace(t)
	a := must.Get(prepare(t, drop, Hook{}).Attach(LoopbackIndex))(t)
	run(t, "tc qdisc del dev lo clsact")
	must.WaitFor(t, "the filter", a.IsAttached)
	if deliversPacket(t) {
		t.Error("the restored filter does not run")
	}
	must.Succeed(t, a.Close())
}
