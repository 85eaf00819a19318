package record_test

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/test/lab/mediatest"
)

func TestCameraFileHasOneResolution(t *testing.T) {
	small, large := newSignal(t), new(mediatest.Signal)
	ivf := mediatest.Tool(t, "ffmpeg", "-v", "error", "-f", "lavfi", "-i", "color=size=320x240:rate=30:duration=5",
		"-c:v", "libvpx", "-deadline", "realtime", "-cpu-used", "8", "-auto-alt-ref", "0", "-g", "15", "-f", "ivf", "-")
	for b := ivf[32:]; len(b) >= 12; {
		end := 12 + int(binary.LittleEndian.Uint32(b))
		large.Frames, b = append(large.Frames, b[12:end]), b[end:]
	}
	for _, c := range []struct {
		source string
		layers string // of each second
		want   []string
	}{
		{"camera", "01111", []string{"320,240 from 1.0 for 4.0 s"}},
		{"camera", "11001", []string{"320,240 from 0.0 for 2.0 s", "160,120 from 2.0 for 2.0 s", "320,240 from 4.0 for 1.0 s"}},
		{"screen", "01111", []string{"160,120 320,240 from 0.0 for 5.0 s"}},
	} {
		dir := t.TempDir()
		rec := start(t, newRecorder(t, record.Config{Directory: dir}), record.Options{})
		v := newStream(rec.Add(record.TrackOptions{Kind: rtp.KindVideo, Source: c.source, Epoch: epoch}), rtp.VP8, sec)
		for i, layer := range []byte(c.layers) {
			v.layer = layer - '0'
			v.pictures([]*mediatest.Signal{small, large}[v.layer], int64(i)*sec, int64(i+1)*sec)
		}
		path, m := finish(t, dir, rec)
		var got []string
		var bytes int64
		for _, f := range m.Tracks[0].Files {
			name := filepath.Join(path, f.Name)
			sizes := strings.Fields(string(mediatest.Tool(t, "ffprobe", "-v", "error", "-show_entries", "frame=width,height", "-of", "csv=p=0", name)))
			got = append(got, fmt.Sprintf("%s from %.1f for %.1f s", strings.Join(slices.Compact(sizes), " "), f.OffsetSeconds, f.DurationSeconds))
			bytes += int64(len(read(t, name)))
		}
		if files, _ := os.ReadDir(path); !slices.Equal(got, c.want) || len(files) != len(got)+1 || rec.Info().Bytes != bytes {
			t.Errorf("%s %s: %q, want %q; files %v with %d bytes, counted %d", c.source, c.layers, got, c.want, files, bytes, rec.Info().Bytes)
		}
	}
}
