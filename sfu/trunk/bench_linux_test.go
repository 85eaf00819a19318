package trunk

import (
	"fmt"
	"net/netip"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/net/udp"
)

func threadCPU(b *testing.B) int64 {
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &ts); err != nil {
		b.Fatal(err)
	}
	return ts.Nano()
}

// BenchmarkLoopback measures the CPU time, in user space and in the kernel, to send and to receive a
// packet of 1200 bytes. On loopback the sender also pays for the kernel's delivery.
func BenchmarkLoopback(b *testing.B) {
	for _, batch := range []int{1, 8} {
		b.Run(fmt.Sprintf("batch=%d", batch), func(b *testing.B) {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			var sockets [2]*udp.Socket
			for i := range sockets {
				s, err := udp.Listen(udp.Config{Listen: netip.MustParseAddrPort("127.0.0.1:0")})
				if err != nil {
					b.Fatal(err)
				}
				defer s.Close()
				sockets[i] = s
			}
			secret := newSecret()
			route := Route{Session: NewPort(0, sockets[0]).AddKey(NewKey(secret, true)), Path: udp.Path{Remote: sockets[1].LocalAddr()}}
			to := NewPort(0, sockets[1])
			to.AddKey(NewKey(secret, false))
			head, packet, received := make([]byte, 22), make([]byte, 1200), make([]udp.Datagram, batch)
			const rounds = 8 // between readings of the clock, which is a system call
			var sending, receiving int64
			b.ReportAllocs()
			for b.Loop() {
				start := threadCPU(b)
				for range rounds {
					for range batch {
						route.Send(head, packet)
					}
					sockets[0].Flush()
				}
				sent := threadCPU(b)
				for left := rounds * batch; left > 0; {
					n := sockets[1].Receive(received)
					if n == 0 && !sockets[1].Wait(time.Second) {
						b.Fatal("a datagram was lost")
					}
					for i := range n {
						to.Open(&received[i])
					}
					left -= n
				}
				sending, receiving = sending+sent-start, receiving+threadCPU(b)-sent
			}
			b.ReportMetric(float64(sending)/float64(to.Stats.Received), "send-ns/packet")
			b.ReportMetric(float64(receiving)/float64(to.Stats.Received), "receive-ns/packet")
		})
	}
}
