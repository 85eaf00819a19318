package fanout

import (
	"bytes"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// A5: two engines on one host send random mixtures of datagrams and GSO batches to both families.
func TestPacketsArriveIntactAndInOrder(t *testing.T) {
	n := newNetwork(t)
	var subscribers []*subscriber
	for i := range 24 {
		if i == 20 {
			n.server = startServer(t)
		}
		subscribers = append(subscribers, n.subscribe([]family{ipv4, ipv4, ipv6}[i%3]).prove())
	}
	frames := [][]int{{90}, {131}, {1199}, {1000, 1000, 1000, 777}, {1100, 1100}, {33, 600}, slices.Repeat([]int{1200}, 70)}
	random := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		n.now += int64(70 * time.Millisecond)
		for range random.IntN(100) {
			s := subscribers[random.IntN(len(subscribers))]
			if frame := frames[random.IntN(len(frames))]; len(s.expected)+len(frame) < 76 { // fits its socket
				s.queue(frame...)
			}
		}
		for _, s := range subscribers {
			s.exchange()
		}
	}
	for _, s := range []*subscriber{subscribers[0], subscribers[20]} {
		if kernel, all := s.engine.Count(udp.InKernel), s.socket.Stats().SentDatagrams; kernel < all*9/10 || s.engine.Count(udp.SendFailed) > 0 {
			t.Errorf("the kernel sent %d of %d packets, and %d failed", kernel, all, s.engine.Count(udp.SendFailed))
		}
	}
}

func TestSendingDoesNotAllocate(t *testing.T) {
	s := newNetwork(t).subscribe(ipv4).prove()
	packet, before := s.fill(make([]byte, 1000)), s.engine.Count(udp.InKernel)
	allocations := testing.AllocsPerRun(200, func() {
		s.now += int64(time.Second) // each round takes a sample
		for range 4 {
			s.socket.FanOut().Send(packet, &s.flow, &s.path, s.now)
		}
		s.socket.Flush()
	})
	if sent := s.engine.Count(udp.InKernel) - before; allocations > 0 || sent < 500 {
		t.Errorf("%v allocations per round, and %d packets in the kernel", allocations, sent)
	}
}

func TestUnansweredProbesKeepTheOrder(t *testing.T) {
	s := newNetwork(t).subscribe(ipv4).prove()
	for range 5 {
		s.queue(500, 500)
		s.probe()
	}
	s.awaitOutcome(udp.Unproven, 500)
	s.queue(500, 500)
	s.socket.FanOut().Confirm(&s.flow, s.now)
	s.awaitOutcome(udp.InKernel, 500)
}

func TestHeadersFollowTheFirewall(t *testing.T) {
	runForBothFamilies(t, func(t *testing.T, f family, s *subscriber) {
		level, options, rule := unix.IPPROTO_IP, []int{unix.IP_RECVTTL, unix.IP_RECVTOS}, "TTL --ttl-set 9"
		if f == ipv6 {
			level, options, rule = unix.IPPROTO_IPV6, []int{unix.IPV6_RECVHOPLIMIT, unix.IPV6_RECVTCLASS}, "HL --hl-set 9"
		}
		for _, option := range options {
			must.Succeed(t, must.Get(s.conn.SyscallConn())(t).Control(func(fd uintptr) { must.Succeed(t, unix.SetsockoptInt(int(fd), level, option, 1)) }))
		}
		s.addRule(f, "mangle", "OUTPUT -o s0 -p udp -j DSCP --set-dscp 34")
		s.addRule(f, "mangle", "OUTPUT -o s0 -p udp -j "+rule)
		var got []byte
		for _, m := range must.Get(unix.ParseSocketControlMessage(s.prove().control))(t) {
			got = append(got, m.Data[0])
		}
		if want := []byte{8, 34 << 2}; !bytes.Equal(got, want) {
			t.Errorf("TTL and traffic class are %v, want %v", got, want)
		}

		s.addRule(f, "filter", "OUTPUT -o s0 -p udp -j DROP")
		s.now += int64(time.Second)
		s.lose(500, 500, 500)
		s.run("%s -F", f.iptables)
		s.prove()
	})
}

// The flow's clock stands still, so only a notification can cause the new sample.
func TestFlowFollowsItsNextHop(t *testing.T) {
	runForBothFamilies(t, func(t *testing.T, f family, s *subscriber) {
		must.Succeed(t, s.router.IP("link add r2 link r0 address 02:00:00:00:00:02 up type macvlan"), s.router.IP("addr add 198.18.3.1/32 dev r2"))
		s.run("ip neigh replace %s lladdr 02:00:00:00:00:02 dev s0", f.router)
		s.awaitOutcome(udp.Unproven, 500)
		s.prove()

		must.Succeed(t, s.router.IP("link add r3 link r0 address 02:00:00:00:00:03 up type macvlan"), s.router.IP("addr add 198.18.3.2/32 dev r3"))
		s.run("ip neigh replace %s0 lladdr 02:00:00:00:00:03 dev s0", f.router)
		s.run("ip route replace %s via %s0", f.subscriber, f.router)
		s.awaitOutcome(udp.Unproven, 500)
		s.prove()

		s.run("ip link del s0")
		s.connectRouter()
		s.prove()
	})
}

func TestSmallMTUOnTheWay(t *testing.T) {
	runForBothFamilies(t, func(t *testing.T, f family, s *subscriber) {
		s.awaitOutcome(udp.InKernel, 1400)
		must.Succeed(t, s.router.IP("link set r1 mtu 1300"))
		s.lose(1400) // as on a socket
		s.awaitOutcome(udp.SmallMTU, 100)
		s.awaitOutcome(udp.SmallMTU, 1400)
		s.prove().awaitOutcome(udp.SmallMTU, 1400, 1400, 100)
	})
}

func TestTranslatedFlowStaysOnTheSocket(t *testing.T) {
	runForBothFamilies(t, func(_ *testing.T, f family, s *subscriber) {
		s.addRule(f, "nat", "POSTROUTING -o s0 -p udp -j MASQUERADE --to-ports 999")
		s.subscribe(f).awaitOutcome(udp.Translated, 500, 500)
	})
}

func TestIPsecPolicyIsNotBypassed(t *testing.T) {
	runForBothFamilies(t, func(_ *testing.T, f family, s *subscriber) {
		s.run("ip xfrm policy add src %s dst %s dir out tmpl proto esp mode transport", f.server, f.subscriber)
		s.now += int64(time.Second)
		s.lose(500, 500, 500) // there is no security association
		s.run("ip xfrm policy flush")
		s.awaitOutcome(udp.NoEthernet, 500)
		s.prove()
	})
}

func TestBlockedTriggerLosesNothing(t *testing.T) {
	runForBothFamilies(t, func(_ *testing.T, f family, s *subscriber) {
		s.addRule(f, "filter", "OUTPUT -o lo -p udp -j DROP")
		s.awaitOutcome(udp.SendFailed, 100, 1000, 1000, 500)
	})
}

func TestFullQueueDropsOnlyWhatDoesNotFit(t *testing.T) {
	n := newNetwork(t)
	// A core that sends an MLD report also sends what it finds in the queue, which changes the order.
	must.Succeed(t, os.WriteFile("/proc/sys/net/ipv6/conf/s0/disable_ipv6", []byte("1"), 0))
	s, other := n.subscribe(ipv4).prove(), n.subscribe(ipv4).prove()
	s.run("tc qdisc add dev s0 root tbf rate 1gbit burst 100k limit 700")
	// A late notification about the new device causes samples, whose drops the socket does not count.
	var drops uint64
	must.WaitFor(t, "a round without a sample", func() bool {
		samples, before := s.engine.Count(udp.Sampled), s.socket.Stats().SendDrops
		for range 3 {
			s.queue(100, 200, 200, 50)
			other.queue(900, 1000, 1000)
		}
		other.expected = nil
		s.exchange(300)
		other.exchange(100)
		drops = s.socket.Stats().SendDrops - before
		return s.engine.Count(udp.Sampled) == samples
	})
	if drops != 9 || !other.flow.UsesKernel() || s.engine.Count(udp.SendFailed) > 0 {
		t.Errorf("%d packets were dropped, want 9, and %d left the kernel path", drops, s.engine.Count(udp.SendFailed))
	}
}

func TestFlowWhoseBatchesAllFailReturnsToTheSocket(t *testing.T) {
	s := newNetwork(t).subscribe(ipv4).prove()
	s.run("tc qdisc add dev s0 root pfifo limit 0")
	for range 70 {
		s.lose(500, 500, 500)
	}
	s.run("tc qdisc del dev s0 root")
	s.awaitOutcome(udp.SendFailed, 500)
	s.prove()
}

func TestOtherLoopbackTrafficPasses(t *testing.T) {
	s := newNetwork(t).subscribe(ipv4).prove()
	s.queue(500)
	other := must.Get(net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}))(t)
	defer other.Close()
	must.Get(other.WriteTo(make([]byte, 500), other.LocalAddr()))(t)
	must.Succeed(t, other.SetReadDeadline(time.Now().Add(20*time.Second)))
	must.Get(other.Read(make([]byte, 500)))(t)
	s.exchange(500)
}

// The SFU computes FEC from a packet's header after it has queued the packet.
func TestFullBatchLeavesTheReservationIntact(t *testing.T) {
	n := newNetwork(t)
	for _, pair := range [][2]*subscriber{{n.subscribe(ipv4).prove(), n.subscribe(ipv4).prove()}, {n.subscribe(ipv4), n.subscribe(ipv4)}} {
		for small := range 70 {
			for i := range small {
				pair[i%2].queue(16)
			}
			s := pair[0]
			if packet := s.queue(1200); !bytes.Equal(packet, s.expected[len(s.expected)-1]) {
				t.Fatalf("the packet after %d small ones was overwritten", small)
			}
			pair[0].exchange()
			pair[1].exchange()
		}
	}
}
