package compose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"time"
)

// The format of the output.
const (
	frameRate    = 25
	tickDuration = time.Second / frameRate
	sampleRate   = 48000
	channels     = 2
	tickSamples  = sampleRate / frameRate
)

var outputSize = size{1280, 720}

// encoder is the ffmpeg process that encodes the output.
type encoder struct {
	// ffmpeg reads its inputs in an order of its own, and video far ahead of audio, so each has a
	// queue and a goroutine.
	video, audio chan []byte
	spare        chan []byte // video buffers that have been written
	writers      sync.WaitGroup
	exited       chan struct{}
	err          error // set before exited is closed
}

// progressWriter calls a function whenever ffmpeg reports progress with encoded frames.
type progressWriter func()

var framesEncoded = regexp.MustCompile(`(?m)^frame=[1-9]`)

func (f progressWriter) Write(p []byte) (int, error) {
	if framesEncoded.Match(p) {
		f()
	}
	return len(p), nil
}

// startEncoder starts the process. progress, if not nil, is called while it writes its output.
func (f *FFmpeg) startEncoder(ctx context.Context, progress func(), output ...string) (*encoder, error) {
	if progress == nil {
		return f.startEncoderWithOutput(ctx, nil, output...)
	}
	return f.startEncoderWithOutput(ctx, progressWriter(progress), append([]string{"-progress", "pipe:1"}, output...)...)
}

// startEncoderWithOutput starts the process, whose standard output goes to stdout unless that is nil.
func (f *FFmpeg) startEncoderWithOutput(ctx context.Context, stdout io.Writer, output ...string) (*encoder, error) {
	videoIn, videoOut, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer videoIn.Close()
	audioIn, audioOut, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, videoOut.Close())
	}
	defer audioIn.Close()
	noProbe := []string{"-probesize", "32", "-analyzeduration", "1"}
	cmd := f.command(ctx, slices.Concat(
		noProbe, []string{"-f", "rawvideo", "-pixel_format", "yuv420p", "-video_size", fmt.Sprintf("%dx%d", outputSize.width, outputSize.height), "-framerate", strconv.Itoa(frameRate), "-i", "pipe:3"},
		noProbe, []string{"-f", "s16le", "-ar", strconv.Itoa(sampleRate), "-ac", strconv.Itoa(channels), "-i", "pipe:4"},
		f.encoder, []string{"-g", strconv.Itoa(2 * frameRate), "-c:a", "aac", "-aac_coder", "fast", "-b:a", "128k"}, output)...)
	cmd.Stdout, cmd.ExtraFiles = stdout, []*os.File{videoIn, audioIn}
	if err := cmd.Start(); err != nil {
		return nil, errors.Join(err, videoOut.Close(), audioOut.Close())
	}
	e := &encoder{video: make(chan []byte, 16), audio: make(chan []byte, 30*frameRate), spare: make(chan []byte, 18), exited: make(chan struct{})}
	e.writers.Go(func() { writeQueue(videoOut, e.video, e.spare) })
	e.writers.Go(func() { writeQueue(audioOut, e.audio, nil) })
	go func() {
		defer close(e.exited)
		e.err = wait(cmd)
	}()
	return e, nil
}

func writeQueue(w *os.File, queue <-chan []byte, spare chan<- []byte) {
	defer w.Close()
	for data := range queue {
		_, _ = w.Write(data) // the exit status says why it failed
		select {
		case spare <- data:
		default:
		}
	}
}

// write queues one tick. It returns false if the process has exited.
func (e *encoder) write(f *frame, audio []byte) bool {
	var pixels []byte
	select {
	case <-e.exited:
		return false
	case pixels = <-e.spare:
	default:
	}
	e.audio <- audio
	e.video <- append(pixels[:0], f.pixels...)
	return true
}

// close ends the input and waits for the process.
func (e *encoder) close() error {
	close(e.video)
	close(e.audio)
	e.writers.Wait()
	<-e.exited
	return e.err
}
