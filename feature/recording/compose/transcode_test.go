package compose

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os/exec"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestTranscoderKeepsColors(t *testing.T) {
	f := findFFmpeg(t)
	for _, c := range [][2]string{{"bt709", "tv"}, {"smpte170m", "tv"}, {"bt709", "pc"}} {
		flv := must.Get(exec.Command("ffmpeg", "-v", "error", "-f", "lavfi", "-i", "color=0x20c040:s=320x180:d=1,format=rgb24",
			"-vf", fmt.Sprintf("scale=out_color_matrix=%s:out_range=%s,format=yuv420p", c[0], c[1]), "-colorspace", c[0], "-color_range", c[1], "-c:v", "libx264", "-f", "flv", "-").Output())(t)
		transcoder := must.Get(f.StartTranscoder(t.Context(), true))(t)
		must.Get(transcoder.Input.Write(flv))(t)
		must.Succeed(t, transcoder.Input.Close())
		frame, _, err := transcoder.ReadFrame()
		_ = transcoder.Close()
		must.Succeed(t, err)
		header := append([]byte("DKIF\x00\x00\x20\x00VP80\x40\x01\xb4\x00\x1e\x00\x00\x00\x01"), make([]byte, 11)...)
		decode := exec.Command("ffmpeg", "-v", "error", "-i", "-", "-vf", "scale=1:1:flags=accurate_rnd+full_chroma_int", "-pix_fmt", "rgb24", "-f", "rawvideo", "-")
		decode.Stdin = bytes.NewReader(slices.Concat(header, binary.LittleEndian.AppendUint32(nil, uint32(len(frame))), make([]byte, 8), frame))
		got := must.Get(decode.Output())(t)
		for i, want := range []int{32, 192, 64} {
			if difference := int(got[i]) - want; difference < -6 || difference > 6 {
				t.Errorf("%v: the color (32, 192, 64) became %v", c, got)
			}
		}
	}
}
