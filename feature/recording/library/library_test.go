package library

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func formatID(n int) string { return fmt.Sprintf("20300101T0000%02dZ-aaaaaaaaaaaaaaaa", n) }

func writePart(t *testing.T, root string, n int, m record.Manifest, opaque bool) string {
	m.ID, m.StartedAt, m.Encrypted = formatID(n), time.Unix(1.9e9+int64(n), 0), opaque
	m.UpdatedAt, m.Tracks = m.StartedAt.Add(time.Second), []*record.TrackEntry{{Lost: 1, Overflow: 10, NotWritten: 100, Files: []*record.FileEntry{{Name: "track", Opaque: opaque}}}}
	text, _ := json.Marshal(m)
	dir := filepath.Join(root, m.ID)
	for _, err := range []error{
		os.Mkdir(dir, 0o700), os.WriteFile(filepath.Join(dir, "manifest.json"), text, 0o600),
		os.WriteFile(filepath.Join(dir, "track"), []byte("media"), 0o600), os.Symlink("../secret", filepath.Join(dir, "link")),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestHostAPI(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	root, signer, mux := t.TempDir(), token.NewSigner(token.NewSeed()), http.NewServeMux()
	first := writePart(t, root, 1, record.Manifest{Conference: "a", State: record.StateRecording}, false) // its node crashed
	second := writePart(t, root, 2, record.Manifest{Conference: "a", Continues: &record.Continuation{ID: formatID(1)}}, false)
	writePart(t, root, 3, record.Manifest{Conference: "a", Continues: &record.Continuation{ID: formatID(9)}}, true)
	writePart(t, root, 4, record.Manifest{Conference: "a", State: record.StateRecording}, false)
	writePart(t, root, 5, record.Manifest{Conference: "b"}, false)
	if dirs, err := FindParts(second); err != nil || !slices.Equal(dirs, []string{first, second}) {
		t.Errorf("parts %v, %v", dirs, err)
	}
	var audited []Event
	l := New(Config{
		Directory: root, Database: storetest.Open(t, filepath.Join(t.TempDir(), "db"), catalog.Domain),
		Log: slog.New(slog.DiscardHandler), Metrics: obs.NewMetrics(""), Audit: func(e Event) { audited = append(audited, e) },
	})
	defer l.Close()
	if r, err := l.FindRecording(t.Context(), formatID(1)); err != nil || r.Lost != 222 {
		t.Errorf("two parts have lost %d packets, want 222: %v", r.Lost, err)
	}
	l.MountHostAPI(mux, signer, nil, func(h http.Handler) http.Handler { return h })
	call := func(method, path, body string, want int) []byte {
		t.Helper()
		w := httptest.NewRecorder()
		if mux.ServeHTTP(w, httptest.NewRequest(method, path, strings.NewReader(body))); w.Code != want {
			t.Errorf("%s %s: %d %s, want %d", method, path, w.Code, w.Body, want)
		}
		return w.Body.Bytes()
	}
	sign := func(audience token.Audience, room string) string {
		text, err := signer.Sign(token.Claims{Audience: audience, Room: room, ID: "h_1", Role: "participant", Expires: time.Now().Add(time.Hour)})
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	host := sign(token.Host, "a")
	var list listResponse
	if err := json.Unmarshal(call("POST", hostPath, fmt.Sprintf(`{"hostTokens":[%q,%q,"x"]}`, host, sign(token.Join, "b")), 200), &list); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range list.Recordings {
		got = append(got, fmt.Sprintln(r.ID[14:15], r.Seconds, r.Video.Reason, r.Incomplete))
	}
	if want := []string{"4 1 running false\n", "3 1 encrypted true\n", "1 2 no_ffmpeg false\n"}; !slices.Equal(got, want) {
		t.Fatalf("%q, want %q", got, want)
	}
	if body := call("POST", hostPath, `{"hostTokens":[]}`, 200); string(body) != "{\"recordings\":[]}\n" {
		t.Errorf("without a token: %s", body)
	}

	r := list.Recordings[2]
	expired, _ := json.Marshal(ticket{Room: "a", Recording: r.ID, Actor: "h_1", Expires: time.Now().Unix() - 1})
	call("GET", hostPath+"/"+r.ID+"/archive?ticket="+signer.SignDocument(ticketKind, expired), "", 401)
	call("GET", hostPath+"/"+r.ID+"/archive?ticket="+host, "", 401)
	call("GET", strings.Replace(r.ArchiveURL, r.ID, formatID(5), 1), "", 401)
	call("POST", hostPath+"/"+formatID(5)+"/video", fmt.Sprintf(`{"hostToken":%q}`, host), 404)
	call("POST", hostPath+"/..%2F"+r.ID+"/video", fmt.Sprintf(`{"hostToken":%q}`, host), 404)
	l.cfg.Credentials.ReadLinks = func(context.Context, string) (int64, error) { return 1, nil } // after a reset
	call("GET", r.ArchiveURL, "", 401)
	l.cfg.Credentials.ReadLinks = nil
	call("GET", r.VideoURL, "", 409)
	call("GET", list.Recordings[0].ArchiveURL, "", 409)
	if err := os.WriteFile(filepath.Join(second, formatVideoName(2)), []byte("video"), 0o600); err != nil {
		t.Fatal(err)
	}
	if body := call("GET", r.VideoURL, "", 200); string(body) != "video" {
		t.Errorf("video: %s", body)
	}
	body := call("GET", r.ArchiveURL, "", 200)
	archive, err := zip.NewReader(bytes.NewReader(body), int64(len(body)))
	if err != nil {
		t.Fatal(err)
	}
	got = nil
	for _, f := range archive.File {
		got = append(got, f.Name)
	}
	if !slices.Equal(got, []string{"README.txt", r.ID + "/manifest.json", r.ID + "/track", formatID(2) + "/manifest.json", formatID(2) + "/track"}) {
		t.Errorf("archive: %q", got)
	}
	if len(audited) != 2 || audited[1] != (Event{"recording.downloaded", "a", r.ID, "archive", "h_1", "192.0.2.1:1234", false}) {
		t.Errorf("audit: %+v", audited)
	}
}
