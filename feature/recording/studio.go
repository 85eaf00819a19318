package recording

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"

	"github.com/sotto-edge/sotto/feature/recording/compose"
	"github.com/sotto-edge/sotto/internal/format/videofile"
)

const (
	// spoolDirectory holds the ciphertext of the recording whose video is being made.
	spoolDirectory = "spool"
	maxParts       = 4096
	// renderNiceness keeps a video from delaying the meetings on the same machine.
	renderNiceness = 10
)

// studio makes one video at a time, in the connector's process.
type studio struct {
	spool string
	log   *slog.Logger
	busy  chan struct{}
}

func openStudio(spool string, log *slog.Logger) (*studio, error) {
	return &studio{spool: spool, log: log, busy: make(chan struct{}, 1)}, os.RemoveAll(spool) // left by a crash
}

// serveVideo receives the parts of a recording, and sends its encrypted video.
func (s *studio) serveVideo(ctx context.Context, c *conn, v vault, k sealedFileKey) (*videoReport, error) {
	fileKey, err := v.open(k)
	if err != nil {
		return nil, err
	}
	defer clear(fileKey)
	select {
	case s.busy <- struct{}{}:
		defer func() { <-s.busy }()
	default:
		return nil, errBusy
	}
	ffmpeg, err := compose.FindFFmpeg(ctx)
	if err != nil {
		return nil, err
	}
	log := s.log.With(slog.String("recording", k.Recording))
	defer os.RemoveAll(s.spool)
	dirs, err := s.receiveParts(ctx, c)
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		err = fmt.Errorf("%w: the connector's disk is full", compose.ErrTooLarge)
	}
	if err != nil {
		return nil, err
	}
	log.Info("video started", slog.Int("parts", len(dirs)))

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var report *videoReport
	finished := make(chan struct{})
	go func() {
		defer close(finished)
		// Linux keeps the niceness per thread, and ffmpeg inherits it. The thread ends with the goroutine.
		runtime.LockOSThread()
		_ = syscall.Setpriority(syscall.PRIO_PROCESS, 0, renderNiceness) // it may be lower already
		report, err = renderVideo(ctx, ffmpeg, dirs, k.Room, fileKey, chunkWriter{ctx, c}, log)
	}()
	select {
	case <-finished:
	case <-c.done:
		cancel()
		<-finished
	}
	if err != nil {
		log.Warn("video failed", slog.Any("err", err))
		return nil, err
	}
	log.Info("video finished")
	return report, nil
}

// receiveParts stores the files that the node sends, and returns the directories of the parts.
func (s *studio) receiveParts(ctx context.Context, c *conn) (dirs []string, _ error) {
	t := c.openTunnel()
	defer t.Close()
	var q request
	if err := c.send(ctx, response{}); err != nil {
		return nil, err
	}
	if err := c.receive(ctx, &q); err != nil {
		return nil, err
	}
	for q.File != nil {
		file := *q.File
		if file.Part == len(dirs) && file.Part < maxParts {
			dirs = append(dirs, filepath.Join(s.spool, strconv.Itoa(file.Part)))
		}
		if file.Part < 0 || file.Part != len(dirs)-1 || !filepath.IsLocal(file.Name) || strings.ContainsRune(file.Name, filepath.Separator) {
			return nil, fmt.Errorf("invalid file %q of part %d", file.Name, file.Part)
		}
		if err := os.MkdirAll(dirs[file.Part], 0o700); err != nil {
			return nil, err
		}
		f, err := os.OpenFile(filepath.Join(dirs[file.Part], file.Name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return nil, err
		}
		q = request{}
		err = c.receiveAfter(ctx, t.frames, func(chunk []byte) error {
			file.Size -= int64(len(chunk))
			_, err := f.Write(chunk)
			return err
		}, &q)
		if err := errors.Join(err, f.Close()); err != nil {
			return nil, err
		}
		if file.Size != 0 {
			return nil, fmt.Errorf("file %q has another size than announced", file.Name)
		}
	}
	return dirs, nil
}

// renderVideo writes the encrypted video of the parts in dirs.
func renderVideo(ctx context.Context, ffmpeg *compose.FFmpeg, dirs []string, room string, fileKey []byte, out chunkWriter, log *slog.Logger) (*videoReport, error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	d, err := newDecryption(dirs, room, fileKey, fail)
	if err != nil {
		return nil, err
	}
	defer d.close()
	parts, err := d.surveyParts(ctx, dirs)
	if err != nil {
		return nil, err
	}
	video, err := videofile.NewWriter(out, fileKey)
	if err != nil {
		return nil, err
	}
	report := new(videoReport)
	duration, err := ffmpeg.Stream(ctx, parts, video, func(err error) {
		log.Warn("video incomplete", slog.Any("err", err))
		if track, ok := errors.AsType[*compose.TrackError](err); ok {
			d.noteMissing(track.Track)
		} else {
			report.NoLabels = true
		}
	})
	if cause := context.Cause(ctx); cause != nil {
		err = cause
	}
	if err != nil {
		return nil, err
	}
	report.Missing = d.missing
	return report, video.Finish(duration)
}
