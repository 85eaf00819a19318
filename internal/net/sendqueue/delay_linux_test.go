package sendqueue_test

import (
	"io"
	"net"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/lab/must"
	"github.com/sotto-edge/sotto/internal/net/sendqueue"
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
