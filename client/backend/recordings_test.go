package backend

import (
	"bytes"
	"encoding/binary"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/format/videofile"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func formatBox(kind string, content ...[]byte) []byte {
	body := slices.Concat(content...)
	return slices.Concat(binary.BigEndian.AppendUint32(nil, uint32(8+len(body))), []byte(kind), body)
}

func TestDownloadLeavesAWholeVideoOrNone(t *testing.T) {
	key := NewRecordingKey()
	_, fileKey, err := parseRecordingKey(key)
	must.Succeed(t, err)
	header := binary.BigEndian.AppendUint32(make([]byte, 12), 1) // the track's ID, and its timescale
	video := slices.Concat(formatBox("moov", formatBox("trak", formatBox("tkhd", header), formatBox("mdia", formatBox("mdhd", header))), formatBox("mvex")),
		formatBox("mdat", []byte("first")), formatBox("mdat", []byte("second")))
	var encrypted bytes.Buffer
	w := must.Get(videofile.NewWriter(&encrypted, fileKey))(t)
	must.Get(w.Write(video))(t)
	must.Succeed(t, w.Finish(time.Second))
	whole := encrypted.Bytes()
	damaged := slices.Clone(whole)
	damaged[len(video)+70] ^= 1 // in the last segment

	for name, c := range map[string]struct {
		key    string
		served []byte
	}{"whole": {key, whole}, "wrong key": {NewRecordingKey(), whole}, "damaged": {key, damaged}, "cut": {key, whole[:len(whole)-1]}, "no key": {"rk_1", whole}} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if _, secret, _ := strings.Cut(c.key, "."); strings.Contains(r.URL.String(), secret) {
				t.Error("the request has the key")
			}
			_, _ = w.Write(c.served)
		}))
		file := filepath.Join(t.TempDir(), "visit.mp4")
		err := Application{URL: server.URL, Key: "ak_clinic_gr_1.secret"}.DownloadRecording(t.Context(), c.key, file)
		server.Close()
		got, _ := os.ReadFile(file)
		files := must.Get(os.ReadDir(filepath.Dir(file)))(t)
		if name == "whole" && (err != nil || len(files) != 1 || !bytes.Equal(got, video)) || name != "whole" && (err == nil || len(files) > 0) {
			t.Errorf("%s: %v, with the files %v", name, err, files)
		}
	}
}
