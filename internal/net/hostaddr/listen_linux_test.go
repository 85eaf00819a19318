package hostaddr

import (
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// The test runs again in a new process, because package net probes the address families only once.
func TestListenWithoutIPv4Loopback(t *testing.T) {
	const inside = "SOTTO_TEST_WITHOUT_LOOPBACK"
	if os.Getenv(inside) == "" {
		suite.SkipIfShort(t)
		suite.RequireRoot(t)
		cmd := exec.Command("sh", "-ec", `ip link set lo up; ip addr del 127.0.0.1/8 dev lo; ip addr add 198.18.0.1/32 dev lo; exec "$@"`,
			"-", os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env, cmd.SysProcAttr = append(os.Environ(), inside+"=1"), &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	tcp := must.Get(ListenTCP(":5060"))(t)
	defer tcp.Close()
	udp := must.Get(ListenUDPBeside(tcp))(t)
	defer udp.Close()
	for _, address := range []string{"[::1]:5060", "198.18.0.1:5060"} {
		must.Succeed(t, must.Get(net.Dial("tcp", address))(t).Close())
		if other, err := net.ListenPacket("udp", address); err == nil {
			t.Errorf("the UDP socket does not cover %s", address)
			must.Succeed(t, other.Close())
		}
	}
}
