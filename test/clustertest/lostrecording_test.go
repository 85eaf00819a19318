//go:build linux

package clustertest

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/mediatest"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/s3test"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// formWithSettings forms a cluster whose settings depend on its lab.
func formWithSettings(t *testing.T, settings func(*lab.Lab) string) *lab.Lab {
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{Manual: true})
	toml := settings(cluster)
	for _, n := range cluster.Nodes {
		must.Succeed(t, n.Configure(toml))
	}
	must.Succeed(t, cluster.Form(must.Context(t)))
	return cluster
}

// startToneMeeting returns a meeting whose host sends a tone.
func startToneMeeting(t *testing.T, cluster *lab.Lab) (*meeting, *siptest.Host) {
	m := openMeeting(t, cluster)
	var room siptest.Meeting
	room.Room, room.HostToken = m.Room, m.HostToken
	host := siptest.Connect(t, siptest.Server{URL: cluster.URL}).JoinAsHost(t, room, "")
	must.Succeed(t, host.Connected(must.Context(t)))
	return m, host
}

// Rows A10 and C8. The owner of a recorded meeting loses power, and with it the end of its open file.
func TestRunningRecordingSurvivesPowerLoss(t *testing.T) {
	suite.Require(t, suite.Cluster)
	var s3 *s3test.Service
	cluster := formWithSettings(t, func(l *lab.Lab) string {
		storage := lab.StartMachine(t, l, 11)
		s3 = s3test.StartAt(t, storage.Addr, storage.Do, l.CertFile, l.KeyFile)
		t.Setenv("SSL_CERT_FILE", l.CertFile)
		return fmt.Sprintf("recording = {enabled = true, bucket = %q, bucket_credentials = %q}", s3.URL, s3test.Credentials)
	})
	m, host := startToneMeeting(t, cluster)
	must.Succeed(t, host.StartRecording(must.Context(t)))
	first := m.waitUntilProtected()
	other := cluster.Others(first)[0]
	must.WaitFor(t, "four segments", func() bool { return len(s3.List(t, "")) >= 4 })
	file := must.Get(filepath.Glob(filepath.Join(first.DataDir, "recordings", "*", "001-audio.ogg")))(t)[0]
	id, recorded := filepath.Base(filepath.Dir(file)), must.Get(os.ReadFile(file))(t)
	segments := len(s3.List(t, id))
	must.WaitFor(t, "a segment that was begun later", func() bool { return len(s3.List(t, id)) >= segments+2 })
	must.Succeed(t, first.PowerOff())
	lost, written := time.Now(), must.Get(os.Stat(file))(t).Size()
	must.Succeed(t, os.Truncate(file, 1000))

	must.Eventually(t, func() error {
		var r admin.StoredRecording
		if err := other.Admin(t.Context(), http.MethodGet, "/recordings/"+id, nil, &r); err != nil || len(r.Parts) != 2 || r.Incomplete {
			return fmt.Errorf("%+v: %w", r, err)
		}
		return nil
	})
	t.Logf("both parts were listed after %v", time.Since(lost))
	ctl(t, other, "recording", "stop", m.Room)
	checkFirstPart := func() {
		t.Helper()
		tracks := filepath.Join(t.TempDir(), "tracks.zip")
		ctl(t, other, "recording", "download", id, tracks)
		archive := must.Get(zip.OpenReader(tracks))(t)
		defer archive.Close()
		audio := must.Get(fs.ReadFile(archive, id+"/001-audio.ogg"))(t)
		if t.Logf("%d of %d bytes have survived", len(audio), written); !bytes.HasPrefix(audio, recorded) {
			t.Errorf("the first %d bytes differ", len(recorded))
		}
	}
	checkFirstPart()
	video, start := filepath.Join(t.TempDir(), "video.mp4"), filepath.Join(t.TempDir(), "start.wav")
	must.Get(other.Ctl(t.Context(), "recording", "download", id, video))(t)
	if mediatest.Tool(t, "ffmpeg", "-i", video, "-t", "4", start); !hasAudio(t, start) {
		t.Error("the video is silent before the power loss")
	}

	_ = first.AwaitExit(must.Context(t)) // it was killed
	must.Succeed(t, first.Heal(), first.Start(must.Context(t)))
	must.WaitFor(t, "the upload to replace the journal", func() bool { return len(s3.List(t, id+".journal")) == 0 })
	checkFirstPart()

	// A deletion reaches the journal of a node that stays away.
	ctl(t, other, "recording", "delete", id)
	must.WaitFor(t, "an empty bucket", func() bool { return len(s3.List(t, "")) == 0 })
	ctl(t, other, "recording", "start", m.Room)
	must.WaitFor(t, "three segments", func() bool { return len(s3.List(t, "")) >= 3 })
	id, _, _ = strings.Cut(s3.List(t, "")[0], ".")
	second := m.waitUntilProtected()
	must.Succeed(t, second.Freeze())
	t.Cleanup(func() { _ = second.PowerOff() })
	for _, args := range [][]string{{"recording", "stop", m.Room}, {"recording", "delete", id}} {
		must.Eventually(t, func() error { _, err := cluster.Others(second)[0].Ctl(must.Context(t), args...); return err })
	}
	must.WaitFor(t, "an empty bucket", func() bool { return len(s3.List(t, "")) == 0 })
}
