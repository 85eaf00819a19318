package meetingctl

import (
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// serveRecording returns a client of an admin API that has one recording. A download contains the name of its format.
func serveRecording(t *testing.T, r admin.StoredRecording) *ctl.Client {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if name := path.Base(request.URL.Path); name == "recordings" {
			_ = json.NewEncoder(w).Encode(map[string][]admin.StoredRecording{"recordings": {r}})
			return
		} else if request.Method == http.MethodGet && name != r.ID {
			_, _ = w.Write([]byte(name))
			return
		}
		_ = json.NewEncoder(w).Encode(r)
	}))
	t.Cleanup(server.Close)
	dir := t.TempDir()
	flags := ctl.Flags{URL: server.URL, Token: filepath.Join(dir, "token"), CA: filepath.Join(dir, "cert.pem")}
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	must.Succeed(t, os.WriteFile(flags.Token, []byte("token"), 0o600), os.WriteFile(flags.CA, certificate, 0o600))
	return &ctl.Client{Flags: flags, Locate: func() (config.Config, string, error) { return config.Config{}, dir, nil }}
}

func TestDownloadSaysThatTheTracksWereDeleted(t *testing.T) {
	ready, encrypted := admin.RecordingVideoState{State: "ready"}, admin.RecordingVideoState{State: "unavailable", Reason: "encrypted"}
	for name, c := range map[string]struct {
		command      recordingDownload
		video        admin.RecordingVideoState
		deleted      bool
		file, format string
		warns        bool
	}{
		"tracks":         {recordingDownload{Tracks: true}, ready, false, "r1.zip", admin.RecordingArchive, false},
		"deleted tracks": {recordingDownload{Tracks: true}, ready, true, "r1.zip", admin.RecordingArchive, true},
		"named archive":  {recordingDownload{File: "a.zip"}, ready, true, "a.zip", admin.RecordingArchive, true},
		"video":          {recordingDownload{}, ready, true, "r1.mp4", admin.RecordingVideo, false},
		"encrypted":      {recordingDownload{}, encrypted, true, "r1.zip", admin.RecordingArchive, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			var output strings.Builder
			client := serveRecording(t, admin.StoredRecording{ID: "r1", Video: c.video, TracksDeleted: c.deleted})
			client.Stdout, client.Stderr, c.command.ID = &output, &output, "r1"
			must.Succeed(t, c.command.Run(client))
			if got := string(must.Get(os.ReadFile(c.file))(t)); got != c.format {
				t.Errorf("downloaded the %s, want the %s", got, c.format)
			}
			if text := output.String(); strings.Contains(text, "the tracks were deleted") != c.warns || strings.Contains(text, "Downloading the tracks") {
				t.Errorf("output:\n%s", text)
			}
		})
	}
}

func TestListSaysWhyTracksAreKept(t *testing.T) {
	var output strings.Builder
	client := serveRecording(t, admin.StoredRecording{ID: "r1", EncryptedVideo: admin.EncryptedVideoState{State: "ready"}, TracksKept: "incomplete_video"})
	client.Stdout = &output
	if err := (recordingList{}).Run(client); err != nil || !strings.Contains(output.String(), "ready, tracks kept (incomplete_video)") {
		t.Errorf("%v: %s", err, &output)
	}
}
