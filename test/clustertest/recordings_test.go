//go:build linux

package clustertest

import (
	"archive/zip"
	"fmt"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/mediatest"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/s3test"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// TestRecordingAndStreamSpanNodes drains the owner of a meeting that is recorded and streamed, and
// downloads the recording through the node that has no part of it.
func TestRecordingAndStreamSpanNodes(t *testing.T) {
	suite.Require(t, suite.Cluster)
	signal, work := mediatest.NewSignal(t), t.TempDir()
	cluster := startCluster(t, lab.Config{TOML: fmt.Sprintf("recording.enabled = true\nstreaming.destinations = [\"site=%s\"]", work)})
	m := openMeeting(t, cluster)
	host := must.Get(client.Join(must.Context(t), client.Config{
		URL: cluster.URL, TLS: cluster.TLS, Room: m.Room, HostToken: m.HostToken, Name: "Ann", Publish: []client.Publication{{Source: wire.Microphone}}, Plaintext: true,
	}))(t)
	defer host.Close()
	must.Succeed(t, host.Connected(must.Context(t)))
	speak := func() {
		tick := time.Tick(20 * time.Millisecond)
		for _, packet := range signal.Sounds[mediatest.FlashAt*50:] {
			<-tick
			must.Succeed(t, host.Local(wire.Microphone).WriteFrame(packet, 20*time.Millisecond))
		}
	}
	first := m.waitUntilProtected()
	ctl(t, cluster.Others(first)[0], "stream", "start", m.Room, "site")
	must.Succeed(t, host.StartRecording(must.Context(t)))
	speak()
	ctl(t, first, "node", "drain")
	speak()
	ctl(t, first, "recording", "stop", m.Room)
	third := cluster.Others(first, m.findOwner())[0]

	earlier := must.Get(filepath.Glob(filepath.Join(work, "*.ts")))(t)
	must.Eventually(t, func() error {
		speak()
		for _, segment := range must.Get(filepath.Glob(filepath.Join(work, "*.ts")))(t) {
			if len(earlier) > 0 && segment > slices.Max(earlier) && hasAudio(t, segment) {
				return nil
			}
		}
		return fmt.Errorf("no new segment has audio: %s", ctl(t, first, "stream", m.Room))
	})
	ctl(t, first, "stream", "stop", m.Room)

	var list struct{ Recordings []admin.StoredRecording }
	must.Succeed(t, third.Admin(must.Context(t), http.MethodGet, "/recordings", nil, &list))
	if len(list.Recordings) != 1 || len(list.Recordings[0].Parts) != 2 || list.Recordings[0].Incomplete {
		t.Fatalf("%+v", list)
	}
	r, video, tracks := list.Recordings[0], filepath.Join(work, "video.mp4"), filepath.Join(work, "tracks.zip")
	ctl(t, third, "recording", "download", r.ID, tracks)
	archive := must.Get(zip.OpenReader(tracks))(t)
	defer archive.Close()
	for _, p := range r.Parts {
		must.Succeed(t, must.Get(archive.Open(p.ID+"/001-audio.ogg"))(t).Close())
	}
	must.Get(third.Ctl(t.Context(), "recording", "download", r.ID, video))(t)
	var seconds float64
	must.Get(fmt.Sscan(string(mediatest.Tool(t, "ffprobe", "-v", "error", "-show_entries", "format=duration", "-of", "csv=p=0", video)), &seconds))(t)
	if math.Abs(seconds-r.Seconds) > 0.2 || !hasAudio(t, video) {
		t.Errorf("the video lasts %v s, the recording %v s; or it is silent", seconds, r.Seconds)
	}
	if log := ctl(t, third, "activity"); strings.Count(log, "recording.downloaded") != 2 {
		t.Error(log)
	}
	must.Get(os.Stat(filepath.Join(cluster.Node(r.Parts[1].Node).DataDir, "recordings", r.Parts[1].ID, "meeting-2.mp4")))(t)
}

// hasAudio reports whether a file is louder than -20 dB anywhere.
func hasAudio(t testing.TB, path string) bool {
	_, level, _ := strings.Cut(string(mediatest.Tool(t, "ffmpeg", "-i", path, "-vn", "-af", "volumedetect", "-f", "null", "-")), "max_volume:")
	var dB float64
	_, err := fmt.Sscan(level, &dB)
	return err == nil && dB > -20
}

// TestRecordingOutlivesItsNode kills the node that has made a recording, and has the others make its
// video from the bucket and delete it (row C8).
func TestRecordingOutlivesItsNode(t *testing.T) {
	suite.Require(t, suite.Operations)
	signal, s3, video := mediatest.NewSignal(t), s3test.Start(t), filepath.Join(t.TempDir(), "video.mp4")
	cluster := startLoopbackCluster(t, lab.Config{Nodes: 3, TOML: fmt.Sprintf("recording.enabled = true\nrecording.bucket = %q\nrecording.bucket_credentials = %q", s3.URL, s3test.Credentials)})
	m := openMeeting(t, cluster)
	host := must.Get(client.Join(must.Context(t), client.Config{
		URL: cluster.URL, TLS: cluster.TLS, Room: m.Room, HostToken: m.HostToken, Name: "Ann", Publish: []client.Publication{{Source: wire.Microphone}}, Plaintext: true,
	}))(t)
	defer host.Close()
	must.Succeed(t, host.Connected(must.Context(t)), host.StartRecording(must.Context(t)))
	tick := time.Tick(20 * time.Millisecond)
	for _, packet := range signal.Sounds[mediatest.FlashAt*50:] {
		<-tick
		must.Succeed(t, host.Local(wire.Microphone).WriteFrame(packet, 20*time.Millisecond))
	}
	first := m.findOwner()
	ctl(t, first, "recording", "stop", m.Room)
	must.Succeed(t, host.Leave(must.Context(t)))
	must.WaitFor(t, "the upload", func() bool { return readMetric(t, first, "sotto_recordings_uploads_total") == 1 })
	must.Succeed(t, first.Kill())

	others := cluster.Others(first)
	var list struct{ Recordings []admin.StoredRecording }
	must.Succeed(t, others[0].Admin(must.Context(t), http.MethodGet, "/recordings", nil, &list))
	if len(list.Recordings) != 1 || !list.Recordings[0].Parts[0].InBucket {
		t.Fatalf("%+v", list)
	}
	id := list.Recordings[0].ID
	for i, n := range others { // the second finds the video in the bucket
		must.Succeed(t, os.RemoveAll(video))
		if must.Get(n.Ctl(t.Context(), "recording", "download", id, video))(t); !hasAudio(t, video) {
			t.Errorf("download %d is silent", i)
		}
	}
	if keys := s3.List(t, id); !slices.Contains(keys, id+"/meeting-1.mp4") {
		t.Errorf("the bucket has %q", keys)
	}

	ctl(t, others[1], "recording", "delete", id)
	must.WaitFor(t, "an empty bucket", func() bool { return len(s3.List(t, "")) == 0 })
	must.Succeed(t, first.Start(t.Context()))
	must.WaitFor(t, "the removal of the first node's copy", func() bool {
		return len(must.Get(filepath.Glob(filepath.Join(first.DataDir, "recordings", "*")))(t)) == 0
	})
	if listed := ctl(t, first, "recording", "list"); strings.Contains(listed, id) || len(s3.List(t, "")) > 0 {
		t.Errorf("the recording is back: %s", listed)
	}
}
