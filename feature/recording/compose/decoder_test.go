package compose

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/mediatest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A key frame of a few kilobytes can declare a size that takes gigabytes to decode.
func TestDecoderRefusesOversizedFrames(t *testing.T) {
	suite.Require(t, suite.Media)
	ffmpeg := findFFmpeg(t)
	for frameSize, want := range map[string]bool{"3840x2160": true, "6000x6000": false} {
		path := filepath.Join(t.TempDir(), "frame.ivf")
		mediatest.Tool(t, "ffmpeg", "-v", "error", "-f", "lavfi", "-i", "color=size="+frameSize, "-frames:v", "1", "-c:v", "libvpx", "-deadline", "realtime", "-cpu-used", "16", path)
		input, err := os.Open(path)
		if err != nil {
			t.Fatal(err)
		}
		defer input.Close()
		d, err := ffmpeg.decodeVideo(t.Context(), input, "ivf", outputSize)
		if err != nil {
			t.Fatal(err)
		}
		if _, decoded := d.readTimestamp(); decoded != want {
			t.Errorf("%s: decoded: %v", frameSize, decoded)
		}
		_ = d.close() // a refused frame is an error
	}
}
