//go:build linux

package clustertest

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/pion/dtls/v3"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// leasePackets is the number of SRTP indices that an owner may use beyond its last checkpoint.
const leasePackets = 4096

// A mirrorConn sends a client's SRTP and SRTCP to the first owner too, after the client has moved
// to another node. An owner that ignored its lease would then never run out of packets to forward.
type mirrorConn struct {
	net.PacketConn
	target   *atomic.Pointer[net.UDPAddr]
	mirrored atomic.Int64
}

func (c *mirrorConn) WriteTo(b []byte, to net.Addr) (int, error) {
	if target := c.target.Load(); target != nil && len(b) > 0 && b[0]>>6 == 2 && to.String() != target.String() {
		_, _ = c.PacketConn.WriteTo(b, target) // the node may be gone
		c.mirrored.Add(1)
	}
	return c.PacketConn.WriteTo(b, to)
}

// An indexTest is a protected meeting under capture. Its first participant sends 2000 audio packets
// per second, so that an isolated owner uses up its lease before it gives up the meeting.
type indexTest struct {
	*meeting
	capture *capture
	owner   *lab.Node
	fast    *mirrorConn
}

func startIndexTest(t *testing.T, cfg lab.Config) *indexTest {
	cluster := startCluster(t, cfg)
	it := &indexTest{capture: startCapture(t, cluster), meeting: openMeeting(t, cluster)}
	target := new(atomic.Pointer[net.UDPAddr])
	for i := range 2 {
		socket := must.Get(net.ListenUDP("udp4", net.UDPAddrFromAddrPort(netip.AddrPortFrom(netns.Address, 0))))(t)
		conn := &mirrorConn{PacketConn: socket, target: target}
		it.join(fmt.Sprintf("p%d", i+1), func(_ *meeting, cfg *probe.Config) {
			cfg.Client.Conn, cfg.Client.Profiles = conn, []dtls.SRTPProtectionProfile{dtls.SRTP_AEAD_AES_128_GCM}
			if i == 0 {
				it.fast, cfg.AudioInterval = conn, time.Millisecond/2
			}
		})
	}
	it.waitForMedia()
	it.owner = it.waitUntilProtected()
	it.waitForPackets(it.owner, true, time.Time{}, 1)
	target.Store(net.UDPAddrFromAddrPort(it.owner.HTTPS()))
	return it
}

func (it *indexTest) waitForPackets(n *lab.Node, rtcp bool, since time.Time, want int) {
	it.t.Helper()
	must.Eventually(it.t, func() error {
		if got := it.capture.count(n, rtcp, since); got < want {
			return fmt.Errorf("%s has sent %d of %d packets (SRTCP: %t)", n, got, want, rtcp)
		}
		return nil
	})
}

// waitForTakeover returns the new owner once it sends SRTP and SRTCP, and the time of its first packet.
func (it *indexTest) waitForTakeover() (successor *lab.Node, since time.Time) {
	it.t.Helper()
	must.Eventually(it.t, func() error {
		packets := it.capture.list()
		i := slices.IndexFunc(packets, func(p sentPacket) bool { return p.node != it.owner.Name })
		if i < 0 {
			return fmt.Errorf("only %s has sent", it.owner)
		}
		successor, since = it.cluster.Node(packets[i].node), packets[i].at
		return nil
	})
	it.waitForMedia()
	it.waitForPackets(successor, true, since, 1)
	return successor, since
}

// exceedLease waits until the old owner has been offered more packets than its lease covers. Other
// packets than the fast audio are less than a third of those mirrored.
func (it *indexTest) exceedLease() {
	it.t.Helper()
	want := it.fast.mirrored.Load() + 2*leasePackets
	must.Eventually(it.t, func() error {
		if got := it.fast.mirrored.Load(); got < want {
			return fmt.Errorf("mirrored %d of %d packets", got, want)
		}
		return nil
	})
}

func TestNoIndexIsUsedTwice(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	for name, inject := range map[string]func(*testing.T, *indexTest){
		"kill": func(t *testing.T, it *indexTest) {
			must.Succeed(t, it.owner.Kill())
			it.waitForTakeover()
			must.Succeed(t, it.owner.Start(must.Context(t)))
		},
		"cut": func(t *testing.T, it *indexTest) {
			must.Succeed(t, it.owner.Cut())
			it.waitForTakeover()
			must.Succeed(t, it.owner.Heal())
			it.exceedLease()
		},
		"stop": func(t *testing.T, it *indexTest) {
			must.Succeed(t, it.owner.Suspend())
			over := time.After(5 * time.Second)
			it.waitForTakeover()
			<-over
			must.Succeed(t, it.owner.Resume())
			it.exceedLease()
		},
		"split brain": func(t *testing.T, it *indexTest) {
			const withheld = "sotto_sfu_forward_send_errors_total"
			before := readMetric(t, it.owner, withheld)
			// Through the database, the owner would learn of the takeover before its lease ends.
			must.Succeed(t, it.cluster.Database.BlackholeFor(it.owner), it.cluster.Partition(it.owner))
			successor, since := it.waitForTakeover()
			it.exceedLease()
			old, current := it.capture.count(it.owner, false, since), it.capture.count(successor, false, since)
			t.Logf("after the takeover, %s sent %d packets and %s %d", it.owner, old, successor, current)
			if old < 100 || current < leasePackets {
				t.Error("the two nodes did not send at the same time")
			}
			if readMetric(t, it.owner, withheld) == before {
				t.Error("the old owner did not reach the end of its lease")
			}
			must.Succeed(t, it.cluster.Heal())
		},
	} {
		t.Run(name, func(t *testing.T) {
			it := startIndexTest(t, lab.Config{})
			inject(t, it)
			must.Succeed(t, it.cluster.WaitForMembers(must.Context(t), it.cluster.Nodes...))
			it.waitForMedia()
			it.capture.checkComplete(t)
			packets := it.capture.list()
			if reused := findReusedIndices(packets); len(reused) > 0 {
				t.Fatalf("%d of %d packets reuse an index; the first: %s", len(reused), len(packets), reused[0])
			}
			t.Logf("checked %d packets", len(packets))

			// The check finds a duplicate that is planted in the real capture.
			for _, rtcp := range []bool{false, true} {
				planted := packets[slices.IndexFunc(packets, func(p sentPacket) bool { return p.rtcp == rtcp })]
				planted.node = "another node"
				if reused := findReusedIndices(slices.Insert(slices.Clone(packets), len(packets)/4, planted)); len(reused) != 1 {
					t.Errorf("found %d of 1 planted duplicates (SRTCP: %t)", len(reused), rtcp)
				}
			}
		})
	}
}
