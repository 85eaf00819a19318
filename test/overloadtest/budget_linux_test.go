package overloadtest

import (
	"bytes"
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func startNode(t *testing.T, cfg lab.Config) *limitedNode {
	suite.Require(t, suite.Media)
	suite.RequireRoot(t)
	node := lab.Start(t, cfg).Nodes[0]
	return limitNode(t, node, "https://"+node.HTTPS().String())
}

// startFirstMeeting starts a meeting of three, which takes about 3.5 Mbit/s.
func (n *limitedNode) startFirstMeeting() (members []*probe.Participant) {
	room := n.createRoom()
	for range 3 {
		members = append(members, must.Get(n.join(room, probe.Config{VideoBitrate: 500_000}))(n.t))
	}
	since := time.Now().Add(3 * time.Second) // the bandwidth estimates have risen by then
	for _, p := range members {
		must.Eventually(n.t, func() error { return p.CheckMedia(4, since) })
	}
	return members
}

// awaitMedia waits for a frame that arrives after the given time.
func awaitMedia(t *testing.T, p *probe.Participant, after time.Time) {
	must.WaitFor(t, "media", func() bool {
		for _, arrivals := range p.Arrivals() {
			if arrivals[len(arrivals)-1].After(after) {
				return true
			}
		}
		return false
	})
}

// expectProtection checks the first meeting for half a minute from the start of an overload, and that the
// node refuses another and tells everyone why.
func (n *limitedNode) expectProtection(first []*probe.Participant, from time.Time, resource sfu.Resource, found string) {
	t, until := n.t, from.Add(30*time.Second)
	const readings = 5 // the use falls with each reduction and then rises slowly, so one reading says little
	var used float64
	for left := readings - 1; left >= 0; left-- {
		awaitMedia(t, first[0], until.Add(-time.Duration(left)*4*time.Second))
		used += n.readMetric("sotto_sfu_budget_"+string(resource)+"_used_ratio") / readings
	}
	frames := map[wire.Source]int{}
	for _, p := range first {
		for track, arrivals := range p.Arrivals() {
			for _, at := range arrivals {
				if at.After(from) && at.Before(until) {
					frames[track.Source]++
				}
			}
		}
	}
	sent := until.Sub(from) * time.Duration(len(first)*(len(first)-1))
	audio, video := float64(frames[wire.Microphone])/float64(sent/probe.AudioInterval), float64(frames[wire.Camera])/float64(sent/probe.VideoInterval)
	t.Logf("the first meeting got %.2f %% of its audio and %.2f %% of its video; %.0f %% of the resource is used", 100*audio, 100*video, 100*used)
	if audio < 0.99 || video < 0.95 || used < 0.5 {
		t.Error("want 99 %, 95 % and at least half")
	}

	n.expectRefusal(n.createRoom(), "no new meetings: it is short of "+resource.Describe())
	for _, path := range []string{"/readyz", "/admin/v1/health"} {
		if status, body, err := n.Request(must.Context(t), http.MethodGet, path, nil); status != http.StatusOK || !bytes.Contains(body, []byte(found)) {
			t.Errorf("%s: %d %s %v, want %q", path, status, body, err, found)
		}
	}
	var list struct{ Nodes []admin.Node }
	must.Succeed(t, n.Admin(must.Context(t), http.MethodGet, "/nodes", nil, &list))
	if list.Nodes[0].Resource != string(resource) || !strings.Contains(n.Log(), string(resource)) {
		t.Errorf("the log or the list of nodes does not name the resource: %+v", list)
	}
}

// A3: meetings that were admitted without video turn their cameras on, and ask for twice the uplink's rate.
func TestFullUplinkSparesTheFirstMeeting(t *testing.T) {
	const shaper = "tbf rate 20mbit burst 128k latency 50ms"
	for _, c := range []struct{ name, settings, tc, found string }{
		{"kernel", "", "qdisc add dev eth0 root " + shaper, "20 Mbit/s"},
		{"sockets", "kernel_fan_out = false", "qdisc add dev eth0 root " + shaper, "20 Mbit/s"},
		{"setting", "uplink_mbps = 20", "", "20 Mbit/s"},
		{"unknown rate", "kernel_fan_out = false", "qdisc add dev eth0 root handle 1: tbf rate 5gbit burst 1m limit 1m\nqdisc add dev eth0 parent 1:1 " + shaper, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := startNode(t, lab.Config{Namespaces: true, TOML: fmt.Sprintf("media = {%s}", c.settings)})
			tc := exec.Command("tc", "-batch", "-")
			tc.Stdin = strings.NewReader(c.tc + "\n")
			var err error
			n.Do(func() { err = tc.Run() })
			must.Succeed(t, err)

			first, later := n.startFirstMeeting(), []string{n.createRoom(), n.createRoom(), n.createRoom()}
			var others []*probe.Participant
			for _, room := range slices.Repeat(later, 4) {
				p := must.Get(n.join(room, probe.Config{VideoBitrate: 950_000}))(t)
				must.Succeed(t, p.Mute(must.Context(t), p.Local(wire.Camera), true))
				others = append(others, p)
			}
			from := time.Now()
			for _, p := range others {
				must.Succeed(t, p.Mute(must.Context(t), p.Local(wire.Camera), false))
				awaitMedia(t, first[0], time.Now().Add(200*time.Millisecond))
			}
			n.expectProtection(first, from, sfu.ResourceUplink, "the uplink is nearly full (eth0, "+c.found)
			if kernel, other := n.readMetric("sotto_sfu_kernel_packets_total"), n.readMetric("sotto_sfu_kernel_fallback_packets_total"); c.name == "kernel" && kernel <= 20*other {
				t.Errorf("%v packets took the kernel path, and %v did not", kernel, other)
			}
		})
	}
}

// A3: two shards get a quota of half the CPU time that their meetings take.
func TestCPUQuotaSparesTheFirstMeeting(t *testing.T) {
	n := startNode(t, lab.Config{TOML: "media = {shards = 2}"})
	first := n.startFirstMeeting()
	n.startLoad()
	n.startLoad()
	n.setQuota(n.measureCores(first[0]) / 2)
	t.Logf("the quota is %.3f cores", n.cores)
	n.expectProtection(first, time.Now(), sfu.ResourceCPUQuota, "the CPU quota is nearly used up")
	if strings.Contains(n.Log(), "moved off a busy shard") {
		t.Error("sessions moved, which stops both shards and cannot help under a quota")
	}
}

// measureCores returns the node's use of CPU time once the bandwidth estimates have risen.
func (n *limitedNode) measureCores(p *probe.Participant) float64 {
	t := n.t
	awaitMedia(t, p, time.Now().Add(3*time.Second))
	before, from := n.readMetric("process_cpu_seconds_total"), time.Now()
	awaitMedia(t, p, from.Add(3*time.Second))
	return (n.readMetric("process_cpu_seconds_total") - before) / time.Since(from).Seconds()
}
