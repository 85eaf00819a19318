//go:build linux

package clustertest

import (
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// awaitLiveStream waits until a meeting's stream is live on another node than lost, and returns that.
func awaitLiveStream(m *meeting, lost *lab.Node) *lab.Node {
	m.t.Helper()
	var s admin.LiveStream
	start := time.Now()
	must.Eventually(m.t, func() error {
		err := m.cluster.Others(lost)[0].Admin(must.Context(m.t), http.MethodGet, "/conferences/"+m.Room+"/stream", nil, &s)
		if err == nil && (s.State != "live" || m.cluster.Node(s.Node) == lost) {
			err = fmt.Errorf("%+v", s)
		}
		return err
	})
	m.t.Logf("live on %s after %v", s.Node, time.Since(start))
	return m.cluster.Node(s.Node)
}

func awaitNewAudio(t *testing.T, dir string) {
	t.Helper()
	listSegments := func() []string { return must.Get(filepath.Glob(filepath.Join(dir, "*.ts")))(t) }
	checked := listSegments()
	must.WaitFor(t, "a new segment with audio", func() bool {
		segments := listSegments()
		isNew := len(segments) > 0 && !slices.Contains(checked, slices.Max(segments))
		checked = segments
		return isNew && hasAudio(t, slices.Max(segments))
	})
}

// Rows A10 and C7. One machine has the meeting and the connector of a stream that the operator started.
func TestRTMPStreamSurvivesPowerLoss(t *testing.T) {
	suite.Require(t, suite.Cluster)
	server := fmt.Sprintf("rtmp://%s:1935/live/", netns.Address)
	cluster := formWithSettings(t, func(*lab.Lab) string { return fmt.Sprintf("streaming.destinations = ['tube=%s']", server) })
	listen := func(dir string) *lab.Process {
		p := lab.StartProcess(t, nil, exec.Command(suite.RequireTool(t, "ffmpeg"), "-v", "debug", "-listen", "1", "-i", server+"s3cret",
			"-c", "copy", "-hls_flags", "temp_file", filepath.Join(dir, "index.m3u8")))
		t.Cleanup(p.Kill)
		p.AwaitOutput(t, "Opening '")
		return p
	}
	m, _ := startToneMeeting(t, cluster)
	receiver, owner, dir := listen(t.TempDir()), m.findOwner(), t.TempDir()
	awaitSinglePoints(t, owner, "database has no standby")
	ctl(t, owner, "stream", "start", m.Room, "tube", "--key-file", lab.WriteFile(t, "key", "s3cret"))
	if awaitLiveStream(m, nil) != m.waitUntilProtected() {
		t.Fatal("the stream is not on the meeting's node")
	}
	must.Succeed(t, owner.PowerOff())
	receiver.Kill() // it accepts one connection
	receiver = listen(dir)
	awaitLiveStream(m, owner)
	if awaitNewAudio(t, dir); strings.Contains(receiver.Output(), "Unexpected stream") {
		t.Error("the RTMP server got another key")
	}
}

// Rows A10 and C7. The stream moves while its machine is frozen, and stays stopped when that wakes.
func TestHLSStreamSurvivesFrozenMachine(t *testing.T) {
	suite.Require(t, suite.Cluster)
	dir := t.TempDir()
	cluster := formWithSettings(t, func(*lab.Lab) string { return fmt.Sprintf("streaming.destinations = ['site=%s']", dir) })
	m, _ := startToneMeeting(t, cluster)
	owner := m.waitUntilProtected()
	awaitSinglePoints(t, owner, "database has no standby")
	ctl(t, cluster.Others(owner)[0], "stream", "start", m.Room, "site")
	first := awaitLiveStream(m, nil)
	must.Succeed(t, first.Freeze())
	t.Cleanup(func() { _ = first.Thaw() })
	awaitLiveStream(m, first)
	awaitNewAudio(t, dir)
	ctl(t, owner, "stream", "stop", m.Room)
	must.Succeed(t, first.Thaw(), cluster.WaitForMembers(must.Context(t), cluster.Nodes...))
	must.Eventually(t, func() error {
		var list struct{ Connectors []admin.StreamingConnector }
		err := owner.Admin(must.Context(t), http.MethodGet, "/streaming/connectors", nil, &list)
		if err == nil && (len(list.Connectors) < 3 || slices.ContainsFunc(list.Connectors, func(c admin.StreamingConnector) bool { return c.Streams > 0 })) {
			err = fmt.Errorf("%+v", list)
		}
		return err
	})
}
