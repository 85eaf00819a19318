package link_test

import (
	"errors"
	"log/slog"
	"net"
	"runtime"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/link/linktest"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestPendingHandshakesDoNotLockMembersOut(t *testing.T) {
	if runtime.GOOS != "linux" {
		suite.Missing(t, "all of 127.0.0.0/8 on loopback", "run the tests on Linux")
	}
	cluster, reserve := linktest.NewCluster(t), budget.New(1<<20, slog.New(slog.DiscardHandler))
	n1, n2 := cluster.Start("n1"), cluster.Start("n2", func(cfg *link.Config) { cfg.Budget = reserve })
	serveEcho(n2.Listen("echo"))
	dial := func() {
		t.Helper()
		c, err := n1.Dial(t.Context(), "n2", "echo")
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		if _, err := c.Read(make([]byte, 2)); err != nil {
			t.Fatal(err)
		}
	}
	dial()
	addr, _ := cluster.Addr("n2")
	for i := range 300 {
		dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 1, byte(i>>8), byte(i))}}
		c, err := dialer.Dial("tcp", addr.String())
		if errors.Is(err, syscall.ECONNRESET) {
			continue
		} else if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
	}
	must.WaitFor(t, "a full reserve", func() bool { return reserve.Stats().Evicted > 0 })
	dial()
}
