package compose

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"
)

// maxFramePixels bounds a decoder's memory, because the sender chooses the frame size. It admits 8K.
const maxFramePixels = 1 << 25

// decoder is an ffmpeg process that decodes one track.
type decoder struct {
	cmd        *exec.Cmd
	cancel     context.CancelFunc
	data       io.Reader // raw video frames or samples
	timestamps *os.File  // of video frames, in milliseconds, one per line
	lines      *bufio.Scanner
	size       size
	ended      bool // the output has been read to its end
}

func (f *FFmpeg) startDecoder(ctx context.Context, input *os.File, format string, output ...string) (*decoder, error) {
	timestamps, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer w.Close()
	d := &decoder{timestamps: timestamps, lines: bufio.NewScanner(timestamps)}
	ctx, d.cancel = context.WithCancel(ctx)
	d.cmd = f.newDecoderCommand(ctx, slices.Concat([]string{
		"-protocol_whitelist", "pipe", "-threads", "1", "-filter_threads", "1", "-probesize", "32", "-analyzeduration", "1", "-fpsprobesize", "0",
		"-max_pixels", strconv.Itoa(maxFramePixels), "-max_error_rate", "1", "-f", format, "-i", "pipe:0", "-threads", "1",
	}, output)...)
	d.cmd.Stdin, d.cmd.ExtraFiles = input, []*os.File{w}
	if d.data, err = d.cmd.StdoutPipe(); err == nil {
		err = d.cmd.Start()
	}
	if err != nil {
		d.cancel()
		return nil, errors.Join(err, timestamps.Close())
	}
	return d, nil
}

// decodeVideo starts a decoder whose frames are letterboxed to one size.
func (f *FFmpeg) decodeVideo(ctx context.Context, input *os.File, format string, s size) (*decoder, error) {
	filter := fmt.Sprintf("scale=%[1]d:%[2]d:force_original_aspect_ratio=decrease:force_divisible_by=2:out_range=tv,format=yuv420p,pad=%[1]d:%[2]d:-1:-1", s.width, s.height)
	d, err := f.startDecoder(ctx, input, format,
		"-copyts", "-map", "0:v:0", "-vf", filter, "-fps_mode", "passthrough", "-enc_time_base", "1:1000", "-c:v", "rawvideo",
		"-f", "tee", "[f=mkvtimestamp_v2:flush_packets=1]pipe:3|[f=rawvideo:flush_packets=1]pipe:1")
	if err == nil {
		d.size = s
	}
	return d, err
}

// decodeAudio starts a decoder whose output begins at timestamp 0 and has silence in gaps.
func (f *FFmpeg) decodeAudio(ctx context.Context, input *os.File, format string) (*decoder, error) {
	return f.startDecoder(ctx, input, format,
		"-copyts", "-map", "0:a:0", "-af", "aresample=async=1:first_pts=0", "-ar", strconv.Itoa(sampleRate), "-ac", strconv.Itoa(channels),
		"-flush_packets", "1", "-f", "s16le", "pipe:1")
}

// readTimestamp returns the timestamp of the next video frame, or false at the end.
func (d *decoder) readTimestamp() (time.Duration, bool) {
	for d.lines.Scan() {
		if ms, err := strconv.ParseInt(strings.TrimSpace(d.lines.Text()), 10, 64); err == nil { // not the header
			return time.Duration(ms) * time.Millisecond, true
		}
	}
	d.ended = true
	return 0, false
}

// readFrame reads the frame whose timestamp was read last, into f unless that is nil.
func (d *decoder) readFrame(f *frame) (*frame, bool) {
	if f == nil {
		f = newFrame(d.size)
	}
	f.serial = serials.Add(1)
	_, err := io.ReadFull(d.data, f.pixels)
	d.ended = err != nil
	return f, err == nil
}

// readSamples returns up to n stereo samples, and fewer only at the end.
func (d *decoder) readSamples(n int) []int16 {
	raw := make([]byte, n*channels*2)
	read, err := io.ReadFull(d.data, raw)
	d.ended = err != nil
	samples := make([]int16, read/2/channels*channels)
	for i := range samples {
		samples[i] = int16(binary.LittleEndian.Uint16(raw[2*i:]))
	}
	return samples
}

// close ends the process. It returns an error if the process had failed by itself.
func (d *decoder) close() error {
	defer d.cancel()
	defer d.timestamps.Close()
	if d.ended {
		return wait(d.cmd)
	}
	d.cancel()
	_ = d.cmd.Wait() // killed
	return nil
}
