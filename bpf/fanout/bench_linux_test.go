package fanout

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// BenchmarkSend reports the median time per packet of sending one frame to each subscriber, after a
// pause that cools the caches. The methods take turns, and the router discards the frames.
func BenchmarkSend(b *testing.B) {
	n := newNetwork(b)
	var subscribers []*subscriber
	for range 50 {
		subscribers = append(subscribers, n.subscribe(ipv4).prove())
	}
	n.run("ip neigh change %s dev s0 nud permanent", ipv4.router)
	must.Succeed(b, n.router.IP("link set r0 address 02:00:00:00:00:09"))
	for _, receivers := range []int{1, 3, 9, 50} {
		for _, packets := range []int{1, 2, 4, 6, 8, 12, 28} {
			b.Run(fmt.Sprintf("subscribers=%d/packets=%d", receivers, packets), func(b *testing.B) {
				times := map[string][]time.Duration{}
				for b.Loop() {
					for _, method := range []string{"socket", "atomic", "kernel"} {
						udp.SetAtomicDatagrams([]*udp.Socket{n.socket}, method != "socket")
						sendFrame(subscribers[:receivers], packets, method == "kernel")
						<-time.After(2 * time.Millisecond)
						times[method] = append(times[method], sendFrame(subscribers[:receivers], packets, method == "kernel"))
					}
				}
				for method, all := range times {
					slices.Sort(all)
					b.ReportMetric(float64(all[len(all)/2])/float64(receivers*packets), method+"-ns/packet")
				}
				b.ReportMetric(0, "ns/op")
			})
		}
	}
}

var payload = slices.Repeat([]byte{1}, 1100)

func sendFrame(subscribers []*subscriber, packets int, kernel bool) time.Duration {
	start, socket := time.Now(), subscribers[0].socket
	for _, s := range subscribers {
		for range packets {
			if kernel {
				socket.FanOut().Send(append(socket.FanOut().Reserve(len(payload))[:0], payload...), &s.flow, &s.path, s.now)
			} else {
				socket.Commit(copy(socket.Reserve(len(payload)), payload), s.path)
			}
		}
	}
	socket.Flush()
	return time.Since(start)
}
