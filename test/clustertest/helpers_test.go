//go:build linux

package clustertest

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// timeout bounds a single step. It is generous, because the machine may be loaded.
const timeout = time.Minute

func TestMain(m *testing.M) { os.Exit(runTests(m)) }

func runTests(m *testing.M) int {
	if netns.Possible() == nil {
		done, err := netns.Enter()
		var exit *exec.ExitError
		switch {
		case errors.As(err, &exit) && done:
			return max(1, exit.ExitCode())
		case err == nil && done:
			return 0
		case err != nil && netns.Inside():
			fmt.Fprintln(os.Stderr, err)
			return 1
		} // otherwise namespaces are not permitted, and the tests run on loopback
	}
	return m.Run()
}

// needNamespaces skips a test of network faults or captures if the nodes would run on loopback.
func needNamespaces(t testing.TB) {
	t.Helper()
	if !netns.Inside() {
		suite.Missing(t, "network namespaces", "run the tests as root")
	}
}

// describeHealthy returns what the status says of a healthy cluster. On loopback, all its nodes are on the
// database's machine.
func describeHealthy() string {
	if netns.Inside() {
		return "N+1 holds"
	}
	return "running meetings would survive the loss of a node"
}

// startLab starts nodes, each in a namespace if the test may create them.
func startLab(t testing.TB, cfg lab.Config) *lab.Lab {
	t.Helper()
	suite.SkipIfShort(t)
	cfg.Namespaces, cfg.SharedURL = netns.Inside(), true
	if cfg.Cluster || cfg.Postgres {
		storetest.Need(t)
	}
	return lab.Start(t, cfg)
}

// startCluster starts a cluster, of three nodes by default.
func startCluster(t testing.TB, cfg lab.Config) *lab.Lab {
	t.Helper()
	cfg.Cluster, cfg.Nodes = true, cmp.Or(cfg.Nodes, 3)
	return startLab(t, cfg)
}

// ctl runs `sotto ctl` on a node and returns its output.
func ctl(t testing.TB, n *lab.Node, args ...string) string {
	t.Helper()
	return must.Get(n.Ctl(must.Context(t), args...))(t)
}

// readMetric returns a metric of a node, summed over its labels.
func readMetric(t testing.TB, n *lab.Node, name string) float64 {
	t.Helper()
	return must.Get(n.Metrics(must.Context(t)))(t).Sum(name)
}

// A meeting is a room of a lab and the participants that the test has joined to it.
type meeting struct {
	wire.Meeting
	t            testing.TB
	cluster      *lab.Lab
	participants []*probe.Participant
	tracks       map[*probe.Participant]int // that each publishes
}

// openMeeting creates a room through the load balancer. It has no owner until the first join.
func openMeeting(t testing.TB, cluster *lab.Lab) *meeting {
	t.Helper()
	return newMeeting(t, cluster, must.Get(client.OpenUnguardedMeeting(must.Context(t), cluster.URL, cluster.TLS, must.Get(cluster.OwnerToken())(t)))(t))
}

func newMeeting(t testing.TB, cluster *lab.Lab, opened wire.Meeting) *meeting {
	return &meeting{Meeting: opened, t: t, cluster: cluster, tracks: map[*probe.Participant]int{}}
}

// startMeeting opens a meeting with n participants that publish, and waits until their media flows.
func startMeeting(t testing.TB, cluster *lab.Lab, n int, options ...joinOption) *meeting {
	t.Helper()
	m := openMeeting(t, cluster)
	for i := range n {
		m.join(fmt.Sprintf("p%d", i+1), options...)
	}
	m.waitForMedia()
	return m
}

// A joinOption changes how a participant joins.
type joinOption func(*meeting, *probe.Config)

// through connects to one node instead of the load balancer. The client then cannot resume while
// that node is down.
func through(n *lab.Node) joinOption {
	return func(_ *meeting, cfg *probe.Config) { cfg.Client.URL = n.URL }
}

func asHost(m *meeting, cfg *probe.Config)       { cfg.Client.HostToken = m.HostToken }
func withE2EE(_ *meeting, cfg *probe.Config)     { cfg.Client.E2EE = client.E2EEPreferred }
func withoutVideo(_ *meeting, cfg *probe.Config) { cfg.NoVideo = true }

// configure returns the configuration of a participant.
func (m *meeting) configure(name string, options ...joinOption) probe.Config {
	cfg := probe.Config{Client: client.Config{URL: m.cluster.URL, TLS: m.cluster.TLS, Room: m.Room, Name: name, Plaintext: true}}
	for _, option := range options {
		option(m, &cfg)
	}
	return cfg
}

// join adds a participant that publishes audio and video and subscribes to everything.
func (m *meeting) join(name string, options ...joinOption) *probe.Participant {
	m.t.Helper()
	cfg := m.configure(name, options...)
	p := must.Get(probe.Join(must.Context(m.t), cfg))(m.t)
	m.t.Cleanup(func() {
		lab.LogIfFailed(m.t, name, p.Log())
		_ = p.Close()
	})
	m.participants = append(m.participants, p)
	for _, off := range []bool{cfg.NoAudio, cfg.NoVideo} {
		if !off {
			m.tracks[p]++
		}
	}
	return p
}

// leave removes a participant.
func (m *meeting) leave(p *probe.Participant) {
	m.t.Helper()
	must.Succeed(m.t, p.Leave(must.Context(m.t)))
	m.forget(p)
}

// forget stops expecting media from and for a participant.
func (m *meeting) forget(p *probe.Participant) {
	m.participants = slices.DeleteFunc(m.participants, func(other *probe.Participant) bool { return other == p })
	delete(m.tracks, p)
}

// waitForMedia waits until every participant has received new frames of every track of the others.
// The server forwards only three microphones unless media.loudest says otherwise.
func (m *meeting) waitForMedia() {
	m.t.Helper()
	since, total := time.Now(), 0
	for _, n := range m.tracks {
		total += n
	}
	for _, p := range m.participants {
		must.Eventually(m.t, func() error { return p.CheckMedia(total-m.tracks[p], since) })
	}
}

// findOwner waits until a running node owns the meeting, according to the given nodes or to any.
func (m *meeting) findOwner(asked ...*lab.Node) (owner *lab.Node) {
	m.t.Helper()
	must.Eventually(m.t, func() (err error) {
		owner, err = m.cluster.FindOwner(m.t.Context(), m.Room, asked...)
		return err
	})
	return owner
}

// waitUntilProtected waits until the meeting would survive the loss of its owner, and returns the
// owner. It is exact only if the owner has no other meeting.
func (m *meeting) waitUntilProtected() *lab.Node {
	m.t.Helper()
	owner := m.findOwner()
	must.Succeed(m.t, owner.WaitUntilProtected(must.Context(m.t), 1))
	return owner
}

// countOffers returns the number of SDP offers that the participants have received.
func (m *meeting) countOffers() (n int) {
	for _, p := range m.participants {
		n += p.Offers()
	}
	return n
}
