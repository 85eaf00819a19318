package library

import (
	"archive/zip"
	"bytes"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/bucket"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/s3test"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func (n *testNode) addFiles(number int, names ...string) {
	dir := n.storage.locate(formatID(number))
	for _, name := range names {
		must.Succeed(n.cluster, os.WriteFile(filepath.Join(dir, name), []byte("content"), 0o600))
	}
	must.Succeed(n.cluster, os.Chtimes(filepath.Join(dir, "manifest.json"), time.Time{}, time.Now()))
}

// expectTracks runs the retention on all nodes, and checks that the archive has either tracks or the video.
func (n *testNode) expectTracks(number int, want bool) {
	c := n.cluster
	c.Helper()
	for _, node := range c.nodes {
		must.Succeed(c, node.deleteExpiredTracks(c.Context(), time.Hour))
	}
	w := httptest.NewRecorder()
	must.Get(n.OpenDownload(c.Context(), formatID(number), "archive", true))(c).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/", nil))
	var names []string
	var videoBytes int64
	isVideo := func(name string) bool {
		return strings.HasSuffix(name, encryptedVideoName) || strings.HasSuffix(name, ".mp4")
	}
	for _, f := range must.Get(zip.NewReader(bytes.NewReader(w.Body.Bytes()), int64(w.Body.Len())))(c).File {
		if names = append(names, f.Name); isVideo(f.Name) {
			videoBytes = f.FileInfo().Size()
		}
	}
	if slices.ContainsFunc(names, isTrackFile) != want || slices.ContainsFunc(names, isVideo) == want || !slices.Contains(names, formatID(number)+"/manifest.json") {
		c.Fatalf("the archive has %q; want tracks: %t", names, want)
	}
	if r := must.Get(n.FindRecording(c.Context(), formatID(number)))(c); r.TracksDeleted == want || !want && r.Bytes != videoBytes {
		c.Errorf("listed with %d bytes and tracksDeleted %t; the archive's video has %d bytes", r.Bytes, r.TracksDeleted, videoBytes)
	}
	for _, r := range must.Get(n.ListRecordings(c.Context(), admin.RecordingQuery{}))(c) {
		if r.ID == formatID(number) && r.TracksDeleted == want {
			c.Errorf("the administrator's list has tracksDeleted %t", r.TracksDeleted)
		}
	}
}

func TestTracksGoOnlyIfTheVideoServesEveryone(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, a, b := newTestCluster(t, e, nil)
		a.recordEntry(2*time.Hour, record.Manifest{Encrypted: true})
		a.addFiles(1, "1-video.rtp", "1-video.rtp.index")
		a.expectTracks(1, true) // no video
		a.work()
		a.expectTracks(1, true) // the escrow cannot open the video
		a.addFiles(1, FileKeyEscrow)
		c.held = "ann"
		a.expectTracks(1, true)
		c.held = ""
		video := must.Get(filepath.Glob(a.storage.locate("*/" + encryptedVideoName)))(t)[0]
		whole := must.Get(os.ReadFile(video))(t)
		must.Succeed(t, os.Truncate(video, 3))
		if err := a.deleteExpiredTracks(t.Context(), time.Hour); err == nil || !HasTracks(a.storage.locate(formatID(1))) {
			t.Errorf("a truncated video has replaced the tracks: %v", err)
		}
		must.Succeed(t, os.WriteFile(video, whole, 0o600))
		b.expectTracks(1, false)
		a.work()
		b.expectEntry("ann", "ready")
		b.expectVideo("ann", "media1 ")

		for number, age := range map[int]time.Duration{2: 2 * time.Hour, 3: time.Minute} {
			a.record(number, age, record.Manifest{})
			a.addFiles(number, "1-audio.ogg", formatVideoName(1))
			a.work()
			b.expectTracks(number, age < time.Hour)
		}
	})
}

func TestListSaysWhyTracksAreKept(t *testing.T) {
	c, a, _ := newTestCluster(t, storetest.SQLite, nil)
	var logged strings.Builder
	a.cfg.KeepTracks, a.cfg.Log = time.Hour, slog.New(slog.NewTextHandler(&logged, nil))
	expectReason := func(want string) {
		t.Helper()
		a.expectTracks(1, true)
		a.expectTracks(1, true)
		got := must.Get(a.ListRecordings(t.Context(), admin.RecordingQuery{}))(t)[0].TracksKept
		if got != want || want != "" && strings.Count(logged.String(), "reason="+want) != 1 {
			t.Errorf("the tracks are kept for %q, want %q once in the log:\n%s", got, want, &logged)
		}
	}
	a.recordEntry(2*time.Hour, record.Manifest{Encrypted: true})
	a.addFiles(1, "1-video.rtp", FileKeyEscrow)
	expectReason("no_video")
	c.renderNotes = []string{NoteMissingMedia + ":Ann"}
	a.work()
	expectReason("incomplete_video")
	a.cfg.KeepTracks = 3 * time.Hour
	expectReason("")
}

func TestTracksOfBreakoutRoomsAreKept(t *testing.T) {
	_, a, b := newTestCluster(t, storetest.SQLite, nil)
	b.cfg.KeepTracks = time.Hour
	for number, files := range map[int][]*record.FileEntry{1: {{Name: "1-audio.ogg"}}, 2: nil} {
		a.record(number, 2*time.Hour, record.Manifest{Tracks: []*record.TrackEntry{{Breakout: "b1", Files: files}}})
		a.addFiles(number, "1-audio.ogg", formatVideoName(1))
		a.work()
		b.expectTracks(number, files != nil)
	}
	for _, r := range must.Get(b.ListRecordings(t.Context(), admin.RecordingQuery{}))(t) {
		if (r.TracksKept == "breakout_rooms") != (r.ID == formatID(1)) {
			t.Errorf("%s keeps its tracks for %q", r.ID, r.TracksKept)
		}
	}
}

func TestOwnerSeesThatTheTracksWereDeleted(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		_, a, b := newTestCluster(t, e, nil)
		a.record(1, 2*time.Hour, record.Manifest{By: "p_ben"})
		a.addFiles(1, "1-audio.ogg", formatVideoName(1))
		a.work()
		isLabeled := func() bool {
			return bytes.Contains(b.send(http.MethodPost, hostPath, "ben", `{"owned":true}`, http.StatusOK), []byte(`"tracksDeleted":true`))
		}
		before := isLabeled()
		if b.expectTracks(1, false); before || !isLabeled() {
			t.Errorf("tracksDeleted is %t with the tracks, and %t without them", before, isLabeled())
		}
	})
}

// A host can have an MP4 file made of the unencrypted tracks of a recording that also has encrypted ones.
func TestEncryptedVideoAloneReplacesTheTracks(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		_, a, b := newTestCluster(t, e, nil)
		a.recordEntry(2*time.Hour, record.Manifest{Encrypted: true})
		a.addFiles(1, "1-video.rtp", FileKeyEscrow, formatVideoName(1))
		a.work()
		b.expectTracks(1, false)
		if plain, encrypted, _ := FindRemainingVideos([]string{a.storage.locate(formatID(1))}); plain != "" || len(encrypted) != 1 {
			t.Errorf("an export would use %q and %q", plain, encrypted)
		}
	})
}

func TestRecordingsOutlastAJumpOfTheClock(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c, a, b := newTestCluster(t, e, nil)
		lastYear := time.Now().AddDate(-1, 0, 0)
		must.Get(c.db.NewRetentionClock(lastYear, nil).Advance(t.Context(), lastYear))(t)
		a.record(1, 2*time.Hour, record.Manifest{})
		a.addFiles(1, "1-audio.ogg", formatVideoName(1))
		a.work()
		must.Succeed(t, b.deleteExpired(t.Context()))
		a.work()
		b.expectTracks(1, true)
	})
}

func TestTracksLeaveTheBucket(t *testing.T) {
	suite.Require(t, suite.Operations)
	s3 := s3test.Start(t)
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		number := map[bool]int{true: 11, false: 12}[strings.Contains(t.Name(), "sqlite")]
		_, a, b := newTestCluster(t, e, must.Get(bucket.Open(s3.URL+"/recordings", s3test.Credentials))(t))
		a.record(number, 2*time.Hour, record.Manifest{})
		a.addFiles(number, "1-audio.ogg", formatVideoName(1))
		a.work()
		must.Succeed(t, uploader{a.Library}.uploadFinished(t.Context()), uploader{a.Library}.uploadFinished(t.Context()))
		a.expectDirectories(0)
		b.expectTracks(number, false)
	})
}
