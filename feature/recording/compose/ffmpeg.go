// Package compose renders the tracks of a meeting as one video with mixed audio.
//
// One ffmpeg process decodes each track, this package lays out the video frames and mixes the audio,
// and another ffmpeg process encodes the result. The layout can therefore change at any frame, which
// a fixed filter graph does not allow. Start with [FindFFmpeg].
//
// Guarantees:
//   - No text from a participant becomes part of a command line or a filter graph.
//   - A decoder reads one pipe in a fixed format and can open no URL. Under root it runs as nobody,
//     if that user can run ffmpeg.
package compose

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
)

// ErrNoFFmpeg means that ffmpeg is not installed or has no H.264 encoder.
var ErrNoFFmpeg = errors.New("ffmpeg 5.1 or later with an H.264 encoder is not installed")

const nobody = 65534

// passwordVariable matches the variables of PostgreSQL and the URLs of proxies.
var passwordVariable = regexp.MustCompile(`^(PG|(?i:https?_proxy)=)`)

// FFmpeg is an installed ffmpeg.
type FFmpeg struct {
	path    string
	encoder []string            // selects and configures the H.264 encoder
	user    *syscall.Credential // of decoders; nil: this process's
	stdin   string              // of a command
}

// FindFFmpeg looks for ffmpeg in PATH.
func FindFFmpeg(ctx context.Context) (*FFmpeg, error) {
	path, err := exec.LookPath("ffmpeg")
	if err != nil {
		return nil, ErrNoFFmpeg
	}
	f := &FFmpeg{path: path}
	if os.Geteuid() == 0 {
		f.user = &syscall.Credential{Uid: nobody, Gid: nobody}
	}
	encoders, err := f.listEncoders(ctx)
	if err != nil && f.user != nil {
		f.user = nil
		encoders, err = f.listEncoders(ctx)
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w (%s: %w)", ErrNoFFmpeg, path, err)
	case bytes.Contains(encoders, []byte(" libx264 ")):
		f.encoder = []string{"-c:v", "libx264", "-preset", "veryfast", "-crf", "23", "-maxrate", "3M", "-bufsize", "6M"}
	case bytes.Contains(encoders, []byte(" libopenh264 ")):
		f.encoder = []string{"-c:v", "libopenh264", "-b:v", "2500k"}
	default:
		return nil, fmt.Errorf("%w (%s has neither libx264 nor libopenh264)", ErrNoFFmpeg, path)
	}
	return f, nil
}

// ProbeDecoder reports whether the PATH of another process has ffmpeg, and whether the user nobody can
// start it. Only root can call it.
func ProbeDecoder(ctx context.Context, searchPath string) (isInstalled, runsAsNobody bool) {
	for _, dir := range filepath.SplitList(searchPath) {
		if path, err := exec.LookPath(filepath.Join(dir, "ffmpeg")); err == nil && filepath.IsAbs(dir) {
			f := &FFmpeg{path: path, user: &syscall.Credential{Uid: nobody, Gid: nobody}}
			_, err := f.listEncoders(ctx)
			return true, err == nil
		}
	}
	return false, false
}

func (f *FFmpeg) listEncoders(ctx context.Context) ([]byte, error) {
	cmd := f.newDecoderCommand(ctx, "-fps_mode", "passthrough", "-encoders") // older versions lack the option
	cmd.Stderr = nil
	return cmd.Output()
}

// newDecoderCommand returns a command that runs as the user of decoders, and inherits no password.
func (f *FFmpeg) newDecoderCommand(ctx context.Context, args ...string) *exec.Cmd {
	cmd := f.command(ctx, args...)
	cmd.Env, cmd.SysProcAttr = slices.DeleteFunc(cmd.Env, passwordVariable.MatchString), &syscall.SysProcAttr{Credential: f.user}
	return cmd
}

func (f *FFmpeg) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, f.path, append([]string{"-hide_banner", "-nostdin", "-loglevel", "error"}, args...)...)
	cmd.Stderr = new(outputTail)
	// Settings may have stream keys and passwords, and every process of nobody can read a decoder's environment.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "SOTTO_") })
	if f.stdin != "" {
		cmd.Stdin = strings.NewReader(f.stdin)
	}
	return cmd
}

// wait waits for a command, and adds its last message to an error.
func wait(cmd *exec.Cmd) error {
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("ffmpeg: %w: %s", err, cmd.Stderr)
	}
	return nil
}

// outputTail keeps the last whole lines of a process's output.
type outputTail struct{ text []byte }

func (t *outputTail) Write(p []byte) (int, error) {
	const limit = 2048
	for t.text = append(t.text, p...); len(t.text) > limit; {
		_, t.text, _ = bytes.Cut(t.text, []byte("\n"))
	}
	return len(p), nil
}

func (t *outputTail) String() string { return strings.Join(strings.Fields(string(t.text)), " ") }
