package overloadtest

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	stageMetric = "sotto_sfu_overload_stage"
	quotaPeriod = 50_000 // microseconds
)

// hideQuota runs a node that cannot see its cgroup. The quota then acts like a slow or shared core.
var hideQuota = []string{"unshare", "--mount", "sh", "-c", `mount -t tmpfs none /sys/fs/cgroup && exec "$@"`, "sh"}

func TestMain(m *testing.M) {
	if netns.Possible() == nil {
		done, err := netns.Enter()
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		if done {
			return
		}
	}
	m.Run()
}

// limitedNode is a node in a cgroup of its own.
type limitedNode struct {
	*lab.Node
	t       *testing.T
	url     string
	cgroup  string
	unified bool    // cgroup v2
	cores   float64 // the quota
}

func limitNode(t *testing.T, node *lab.Node, url string) *limitedNode {
	n, parent := &limitedNode{Node: node, t: t, url: url, unified: true, cores: 0.4}, "/sys/fs/cgroup"
	for line := range strings.Lines(string(must.Get(os.ReadFile("/proc/self/cgroup"))(t))) {
		if fields := strings.SplitN(strings.TrimSpace(line), ":", 3); fields[1] == "cpu" || fields[1] == "cpu,cpuacct" {
			n.unified, parent = false, filepath.Join(parent, fields[1], fields[2])
		}
	}
	n.cgroup = filepath.Join(parent, fmt.Sprint("sotto-overload-", n.PID()))
	suite.RequireKernel(t, "a cgroup", os.Mkdir(n.cgroup, 0o755))
	t.Cleanup(func() {
		_ = n.Kill() // it may have exited
		must.Eventually(t, func() error { return os.Remove(n.cgroup) })
	})
	if n.unified {
		n.writeControl("cpu.weight", 10_000)
	} else {
		n.writeControl("cpu.shares", 102_400)
		n.writeControl("cpu.cfs_period_us", quotaPeriod)
	}
	n.writeControl("cgroup.procs", n.PID())
	return n
}

func (n *limitedNode) writeControl(file string, values ...any) {
	suite.RequireKernel(n.t, "the cgroup CPU controller", os.WriteFile(filepath.Join(n.cgroup, file), fmt.Append(nil, values...), 0o644))
}

func (n *limitedNode) setQuota(cores float64) {
	cores = max(cores, 0.02) // the kernel's minimum is 1 ms a period
	if n.cores = cores; n.unified {
		n.writeControl("cpu.max", int(cores*quotaPeriod), quotaPeriod)
	} else {
		n.writeControl("cpu.cfs_quota_us", int(cores*quotaPeriod))
	}
}

// rampDown multiplies the quota by a factor every second until a condition holds.
func (n *limitedNode) rampDown(factor float64, what string, done func() bool) {
	n.t.Helper()
	for ctx, steps := must.Context(n.t), time.Tick(time.Second); !done(); <-steps {
		if ctx.Err() != nil {
			n.t.Fatalf("no %q at %.3f cores", what, n.cores)
		}
		n.setQuota(factor * n.cores)
	}
	n.t.Logf("%q at %.3f cores", what, n.cores)
}

// lowerQuotaUntil lowers the quota until the node logs a text. Polling its metrics would add load.
func (n *limitedNode) lowerQuotaUntil(text string) {
	n.rampDown(0.88, text, func() bool { return strings.Contains(n.Log(), text) })
}

func (n *limitedNode) readMetric(name string) float64 {
	return must.Get(n.Metrics(must.Context(n.t)))(n.t).Sum(name)
}

func (n *limitedNode) createRoom() string {
	var created wire.Meeting
	must.Succeed(n.t, n.Admin(must.Context(n.t), "POST", "/conferences", struct{}{}, &created))
	return created.Room
}

func (n *limitedNode) join(room string, cfg probe.Config) (*probe.Participant, error) {
	cfg.Client.URL, cfg.Client.Room, cfg.Client.Name, cfg.Client.TLS = n.url, room, "Guest", appliancelab.InsecureTLS()
	p, err := probe.Join(must.Context(n.t), cfg)
	if err == nil {
		n.t.Cleanup(func() { _ = p.Close() })
	}
	return p, err
}

func (n *limitedNode) expectRefusal(room, reason string) {
	n.t.Helper()
	_, err := n.join(room, probe.Config{})
	if e, ok := errors.AsType[*wire.Error](err); !ok || e.Code != wire.Unavailable || e.RetryAfterMs < 1000 || !strings.Contains(e.Message, reason) {
		n.t.Errorf("join: got %v, want a temporary refusal with %q", err, reason)
	}
}

// startLoad starts a meeting that costs the node about 25 000 packets a second, and the test little.
func (n *limitedNode) startLoad() (room string) {
	room = n.createRoom()
	for i := range 36 {
		conn := must.Get(net.ListenPacket("udp4", "127.0.0.1:0"))(n.t)
		n.t.Cleanup(func() { _ = conn.Close() })
		must.Get(n.join(room, probe.Config{
			NoAudio: true, NoVideo: i < 28, VideoBitrate: 800_000, Client: client.Config{Conn: discardingConn{conn}, NoFeedback: true},
		}))(n.t)
	}
	return room
}

// discardingConn discards the SRTP and SRTCP that it receives.
type discardingConn struct{ net.PacketConn }

func (c discardingConn) ReadFrom(b []byte) (int, net.Addr, error) {
	for {
		if n, from, err := c.PacketConn.ReadFrom(b); err != nil || udp.Classify(b[:n]) != udp.KindRTP {
			return n, from, err
		}
	}
}
