package sendqueue_test

import (
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/net/sendqueue"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// A link of 250 kbit/s is offered six times as much. The limits in bytes alone would let six seconds wait.
func TestSlowLinkKeepsLittleWaiting(t *testing.T) {
	l := must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer l.Close()
	sender := must.Get(net.Dial("tcp", l.Addr().String()))(t).(*net.TCPConn)
	receiver := must.Get(l.Accept())(t)
	defer receiver.Close()
	go func() { _, _ = io.Copy(io.Discard, receiver) }()
	raw := must.Get(sender.SyscallConn())(t)
	must.Succeed(t, raw.Control(func(fd uintptr) {
		must.Succeed(t, unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_MAX_PACING_RATE, 31_250))
	}))
	q := sendqueue.New(sender, sendqueue.Config{})
	defer q.Close()
	q.LimitDelay()

	taken, peak := 0, 0
	for range 300 {
		if q.Add(true, make([]byte, 1000)) {
			taken++
		}
		if !q.Put(make([]byte, 20)) {
			t.Fatal("audio was dropped")
		}
		must.Succeed(t, raw.Control(func(fd uintptr) { peak = max(peak, must.Get(unix.IoctlGetInt(int(fd), unix.SIOCOUTQNSD))(t)) }))
		<-time.After(5 * time.Millisecond)
	}
	if peak > 32_000 || taken < 40 {
		t.Errorf("up to %d bytes have waited, and %d bulk frames have passed", peak, taken)
	}
}

// The receiver takes 250 kbit/s, while the pacing rate stays that of the loopback device.
func TestLimitFollowsDeliveryAndNotPacingRate(t *testing.T) {
	config := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF, 2048) })
	}}
	l := must.Get(config.Listen(t.Context(), "tcp", "127.0.0.1:0"))(t)
	defer l.Close()
	sender := must.Get(net.Dial("tcp", l.Addr().String()))(t).(*net.TCPConn)
	receiver := must.Get(l.Accept())(t)
	defer receiver.Close()
	raw := must.Get(sender.SyscallConn())(t)
	q := sendqueue.New(sender, sendqueue.Config{})
	defer q.Close()
	q.LimitDelay()

	taken, waiting := 0, 0
	for i := range 500 {
		if q.Add(true, make([]byte, 1000)) && i >= 250 {
			taken++
		}
		if !q.Put(make([]byte, 20)) {
			t.Fatal("audio was dropped")
		}
		must.Get(receiver.Read(make([]byte, 156)))(t)
		<-time.After(5 * time.Millisecond)
	}
	must.Succeed(t, raw.Control(func(fd uintptr) { waiting = must.Get(unix.IoctlGetInt(int(fd), unix.SIOCOUTQ))(t) }))
	if waiting > 20_000 || taken == 0 {
		t.Errorf("%d bytes wait, and %d bulk frames have passed in the second half", waiting, taken)
	}
}
