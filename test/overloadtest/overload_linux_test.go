package overloadtest

import (
	"bytes"
	"encoding/binary"
	"net/http"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// audioCounter counts the numbered audio frames of an encrypted meeting.
type audioCounter struct{ received, expected atomic.Int64 }

func (c *audioCounter) startMeeting(n *limitedNode, room string) (speaker *probe.Participant) {
	t, frames := n.t, make([][]byte, 1<<16)
	for i := range frames {
		frames[i] = binary.BigEndian.AppendUint16([]byte{0x78}, uint16(i))
	}
	speaker = must.Get(n.join(room, probe.Config{Audio: frames, Client: client.Config{E2EE: client.E2EEPreferred}}))(t)
	listener := must.Get(client.Join(must.Context(t), client.Config{
		URL: n.url, Room: room, Name: "Listener", TLS: appliancelab.InsecureTLS(), E2EE: client.E2EEPreferred, AutoSubscribe: true, Plaintext: true,
	}))(t)
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for stream := range listener.Streams() {
			for first := int64(-1); stream.Track.Source == wire.Microphone; {
				frame, err := stream.ReadFrame(t.Context())
				if err != nil {
					return
				}
				number := int64(binary.BigEndian.Uint16(frame.Data[1:]))
				if first < 0 {
					first = number
				}
				c.received.Add(1)
				c.expected.Store(number - first + 1)
			}
		}
	}()
	c.awaitFrames(t, 10)
	return speaker
}

// awaitFrames waits until so many more frames were due, and returns how many of them are missing.
func (c *audioCounter) awaitFrames(t *testing.T, frames int64) (lost int64) {
	expected, received := c.expected.Load(), c.received.Load()
	must.WaitFor(t, "audio", func() bool { return c.expected.Load() >= expected+frames })
	return c.expected.Load() - expected - (c.received.Load() - received)
}

// A3: at 1.5 times its capacity, a node keeps the audio of its first meeting and refuses new ones.
func TestOverloadSparesRunningMeetings(t *testing.T) {
	suite.Require(t, suite.Media)
	suite.RequireRoot(t)
	a := appliancelab.Start(t, lab.Config{TOML: "media = {shards = 1}", Wrapper: hideQuota})
	n := limitNode(t, a.Node, a.URL)
	first, later := n.createRoom(), n.createRoom()
	var audio audioCounter
	speaker := audio.startMeeting(n, first)
	load := n.startLoad()
	leaver := must.Get(n.join(load, probe.Config{NoAudio: true, NoVideo: true}))(t)
	pass := leaver.Pass()
	must.Succeed(t, leaver.Close())

	n.lowerQuotaUntil("video is reduced")
	n.setQuota(n.cores / 1.5)
	const frames = 750
	lost := audio.awaitFrames(t, frames)
	t.Logf("lost %d of %d audio frames; video reduction %v", lost, frames, n.readMetric("sotto_sfu_shards_video_reduction_level"))
	if lost*100 >= frames {
		t.Error("the first meeting lost 1 % of its audio or more")
	}
	n.expectRefusal(later, "overloaded and accepts no new meetings")
	for path, want := range map[string]int{"/readyz": 200, "/readyz?strict": 503, "/admin/v1/health": 200} {
		if status, body, err := n.Request(must.Context(t), http.MethodGet, path, nil); status != want || !bytes.Contains(body, []byte("overloaded")) {
			t.Errorf("%s: %d %s %v, want %d and the fault", path, status, body, err, want)
		}
	}

	n.refuseJoins()
	n.expectRefusal(first, "overloaded and accepts no more participants")
	for path, file := range map[string]string{"/whip/": "own-credentials.sdp", "/whep/": "whep-vp8-only.sdp"} {
		offer := must.Get(os.ReadFile("../../signaling/whip/testdata/" + file))(t)
		response := must.Get(a.HTTP.Post(a.URL+path+first, "application/sdp", bytes.NewReader(offer)))(t)
		if _ = response.Body.Close(); response.StatusCode != http.StatusServiceUnavailable || response.Header.Get("Retry-After") != "10" {
			t.Errorf("%s: %s with %v", path, response.Status, response.Header)
		}
	}
	if mode := client.EncryptionOf(speaker.Client).Status().Mode; mode != client.EncryptionActive {
		t.Errorf("refused plaintext clients changed the encryption to %v", mode)
	}
	rejoined := must.Get(n.join(load, probe.Config{NoAudio: true, NoVideo: true, Client: client.Config{Pass: pass}}))(t)

	n.setQuota(2)
	a.AwaitLog(t, "overload ended")
	a.AwaitLog(t, "fault cleared")
	since := time.Now()
	must.Eventually(t, func() error { return rejoined.CheckMedia(1, since) })
	must.Get(n.join(later, probe.Config{}))(t)
	if meetings, joins := n.readMetric("sotto_signaling_overload_refused_meetings_total"), n.readMetric("sotto_signaling_overload_refused_joins_total"); meetings != 1 || joins != 3 {
		t.Errorf("counted %v refused meetings and %v refused joins", meetings, joins)
	}
}

// refuseJoins lowers the quota until the node stays in the last stage. It does so slowly, because
// the node pauses for seconds before it reduces the oldest meeting.
func (n *limitedNode) refuseJoins() {
	n.rampDown(0.95, "refusal of joins", func() bool {
		return n.readMetric("sotto_sfu_shards_video_reduction_level") >= 32 && n.readMetric(stageMetric) == 3
	})
}

func TestSessionsLeaveABusyShard(t *testing.T) {
	suite.Require(t, suite.Media)
	suite.RequireRoot(t)
	a := appliancelab.Start(t, lab.Config{TOML: "media = {shards = 2}", Wrapper: hideQuota})
	n := limitNode(t, a.Node, a.URL)
	var audio audioCounter
	audio.startMeeting(n, n.createRoom())
	n.startLoad()
	// Both meetings begin on one shard, and the small one may move first.
	isSplit := regexp.MustCompile(`sessions moved off a busy shard.* sessions=([3-9]|\d\d)`).MatchString
	n.rampDown(0.88, "a split of the large meeting", func() bool { return isSplit(n.Log()) })
	n.setQuota(2)
	audio.awaitFrames(t, 100)
	if lost := audio.expected.Load() - audio.received.Load(); lost*100 >= audio.expected.Load() {
		t.Errorf("lost %d audio frames", lost)
	}
	for name, value := range must.Get(n.Metrics(must.Context(t)))(t) {
		if strings.HasPrefix(name, "sotto_sfu_shards_sessions") && value < 5 {
			t.Errorf("%s = %v", name, value)
		}
	}
}

func TestClusterAvoidsAnOverloadedNode(t *testing.T) {
	suite.Require(t, suite.Media)
	suite.RequireRoot(t)
	cluster := lab.Start(t, lab.Config{Nodes: 3, Cluster: true, TOML: "media = {shards = 1}\ncluster = {placement = \"entry\"}"})
	n := limitNode(t, cluster.Nodes[0], "https://"+cluster.Nodes[0].HTTPS().String())
	later := n.createRoom()
	load := n.startLoad()
	n.lowerQuotaUntil("video is reduced")
	n.refuseJoins()
	must.Eventually(t, func() error { // the node publishes its load every second
		_, err := n.join(load, probe.Config{NoVideo: true})
		return err
	})
	must.Get(n.join(later, probe.Config{}))(t)
	n.setQuota(2)
	if n.readMetric("sotto_cascade_remote_joins_total") != 1 {
		t.Error("the new participant was not placed on an edge")
	}
	if owner := must.Get(cluster.FindOwner(must.Context(t), later))(t); owner == n.Node {
		t.Error("the overloaded node took the new meeting")
	}
	if owner := must.Get(cluster.FindOwner(must.Context(t), load))(t); owner != n.Node {
		t.Errorf("the running meeting moved to %v", owner)
	}
}
