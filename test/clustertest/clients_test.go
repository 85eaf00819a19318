//go:build linux

package clustertest

import (
	"context"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A dataFlow sends numbered messages from one participant to another, and checks their order.
type dataFlow struct {
	sent, received, longestGap atomic.Int64
}

func startDataFlow(t *testing.T, from, to *probe.Participant) *dataFlow {
	f, channel := new(dataFlow), must.Get(from.OpenData(must.Context(t), "numbers", client.DataOptions{}))(t)
	var work sync.WaitGroup
	t.Cleanup(work.Wait)
	work.Go(func() {
		for run.Sleep(t.Context(), 20*time.Millisecond) {
			_ = channel.SendText(strconv.FormatInt(f.sent.Add(1), 10)) // it can fail during a takeover
		}
	})
	work.Go(func() {
		for last := time.Now(); ; last = time.Now() {
			select {
			case m := <-to.Data():
				n, _ := strconv.ParseInt(string(m.Data), 10, 64)
				if previous := f.received.Swap(n); n <= previous || m.From != from.Participant() || m.Label != "numbers" {
					t.Errorf("message %+v after number %d", m, previous)
				}
				f.longestGap.Store(max(f.longestGap.Load(), time.Since(last).Milliseconds()))
			case <-t.Context().Done():
				return
			}
		}
	})
	return f
}

// await waits for a new message, and returns the longest gap since the last call in milliseconds.
func (f *dataFlow) await(t *testing.T) int64 {
	t.Helper()
	sent := f.sent.Load()
	must.WaitFor(t, "a data channel message", func() bool { return f.received.Load() > sent+1 })
	return f.longestGap.Swap(0)
}

// A10, AV1: Go clients on UDP and ICE-TCP keep their sessions, candidate pairs and data channels. After
// each fault, their first connection attempt goes to the lost node.
func TestClientsSurviveSilentLosses(t *testing.T) {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{})
	m := startMeeting(t, cluster, 1, withoutVideo)
	entry := cluster.Others(m.waitUntilProtected())[0]
	var lost atomic.Pointer[lab.Node]
	var unreachable atomic.Bool // no new WebSocket can be opened
	join := func(name string, tcp bool) *probe.Participant {
		var tried atomic.Pointer[lab.Node]
		return m.join(name, withoutVideo, func(_ *meeting, cfg *probe.Config) {
			cfg.Client.TCP, cfg.Client.Data, cfg.Client.Rejoin = tcp, true, true
			cfg.Client.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
				if unreachable.Load() {
					return nil, net.ErrClosed
				}
				if n := lost.Load(); n == nil {
					address = entry.HTTPS().String()
				} else if tried.Swap(n) != n {
					address = n.HTTPS().String()
				}
				return new(net.Dialer).DialContext(ctx, network, address)
			}
		})
	}
	udp, tcp := join("udp", false), join("tcp", true)
	m.waitForMedia()
	up, down := startDataFlow(t, tcp, udp), startDataFlow(t, udp, tcp)

	lose := func(what string, n *lab.Node, fault func(*lab.Node) error) {
		_, _ = up.await(t), down.await(t)
		since := time.Now()
		lost.Store(n)
		unreachable.Store(true) // so the data must use pairs that were validated beforehand
		must.Succeed(t, fault(n))
		upGap, downGap := up.await(t), down.await(t)
		unreachable.Store(false)
		must.Get(tcp.Chat(must.Context(t), what))(t)
		t.Logf("%s: chat after %d ms, data gaps %d and %d ms", what, time.Since(since).Milliseconds(), upGap, downGap)
		m.waitForMedia()
		if udp.Stats().Rejoins != 0 || tcp.Stats().Rejoins != 0 {
			t.Errorf("%s: %d and %d rejoins", what, udp.Stats().Rejoins, tcp.Stats().Rejoins)
		}
		must.Succeed(t, n.Heal())
		must.Succeed(t, n.Start(must.Context(t)))
		must.Succeed(t, cluster.WaitForMembers(must.Context(t), cluster.Nodes...))
	}
	m.waitUntilProtected()
	lose("power loss of the entry node", entry, (*lab.Node).PowerOff)
	must.WaitFor(t, "the idle client to miss a keepalive", func() bool { return strings.Contains(udp.Log(), "replacing a silent connection") })
	lose("power loss of the owner", m.waitUntilProtected(), (*lab.Node).PowerOff)
	lose("kill of the owner", m.waitUntilProtected(), (*lab.Node).Kill)

	owner := m.waitUntilProtected()
	_, _ = up.await(t), down.await(t)
	ctl(t, owner, "node", "drain", owner.Name)
	t.Logf("drain: data gaps %d and %d ms", up.await(t), down.await(t))
	must.WaitFor(t, "a notice of each move", func() bool { return len(probe.EventsOf[*wire.DataClosed](udp)) >= 3 })
	for _, e := range append(probe.EventsOf[*wire.DataClosed](udp), probe.EventsOf[*wire.DataClosed](tcp)...) {
		if *e != (wire.DataClosed{Reason: wire.DataMoved, Restarted: true}) {
			t.Errorf("event %+v", e)
		}
	}
}

// Clients that may not rejoin request data channels after two moves, and keep them through two more.
func TestDataChannelsAreFirstRequestedAfterAMove(t *testing.T) {
	suite.Require(t, suite.Cluster)
	m := openMeeting(t, startCluster(t, lab.Config{}))
	udp, tcp := m.join("udp", withoutVideo), m.join("tcp", withoutVideo, func(_ *meeting, cfg *probe.Config) { cfg.Client.TCP = true })
	m.waitForMedia()
	upgradeOwner := func() {
		owner := m.waitUntilProtected()
		ctl(t, owner, "node", "upgrade", owner.Name)
		m.waitForMedia()
	}
	upgradeOwner()
	first := m.waitUntilProtected()
	must.Succeed(t, first.Kill())
	m.waitForMedia()
	must.Succeed(t, udp.WantData(must.Context(t)), tcp.WantData(must.Context(t)))
	up, down := startDataFlow(t, tcp, udp), startDataFlow(t, udp, tcp)
	_, _ = up.await(t), down.await(t)

	must.Succeed(t, first.Start(must.Context(t)), m.cluster.WaitForMembers(must.Context(t), m.cluster.Nodes...))
	upgradeOwner()
	t.Logf("upgrade: data gaps %d and %d ms", up.await(t), down.await(t))
	must.Succeed(t, m.waitUntilProtected().Kill())
	t.Logf("kill: data gaps %d and %d ms", up.await(t), down.await(t))
}
