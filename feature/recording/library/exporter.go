package library

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/feature/recording/compose"
)

const (
	maxQueuedExports = 32
	// workDirectory holds the inputs and the output of the running export.
	workDirectory  = ".export"
	lowestPriority = 19
	// An export may take this many times the recording's duration, and exportGrace more.
	exportSlowdown = 20
	exportGrace    = 30 * time.Minute
)

// exporter makes one video at a time, in a child process.
type exporter struct {
	library *Library
	queue   chan chain
	cancel  context.CancelFunc
	done    chan struct{}

	mu   sync.Mutex
	jobs map[job]Video // queued, running or failed
	// inBucket has the last parts of those jobs that are not on this node's disk.
	inBucket map[string]Part
	// owners has the owner of each queued or running job, or its room if it has no owner.
	owners map[job]string
}

type job struct {
	lastPart string
	parts    int
}

func newExporter(l *Library) *exporter {
	ctx, cancel := context.WithCancel(context.Background())
	e := &exporter{library: l, queue: make(chan chain, maxQueuedExports), cancel: cancel, done: make(chan struct{}), jobs: map[job]Video{}, inBucket: map[string]Part{}, owners: map[job]string{}}
	go func() {
		defer close(e.done)
		for {
			select {
			case c := <-e.queue:
				e.finish(c, e.export(ctx, c))
			case <-ctx.Done():
				return
			}
		}
	}()
	return e
}

func (e *exporter) close() {
	e.cancel()
	<-e.done
}

// removeLeftovers removes the plaintext that a killed process has left, which no deletion would reach.
func (e *exporter) removeLeftovers() {
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.jobs) == 0 { // otherwise an export replaces it
		_ = os.RemoveAll(e.library.storage.locate(workDirectory)) // the next export tries again
	}
}

func (e *exporter) listJobs(lastPart string) map[int]Video {
	e.mu.Lock()
	defer e.mu.Unlock()
	videos := map[int]Video{}
	for j, v := range e.jobs {
		if j.lastPart == lastPart {
			videos[j.parts] = v
		}
	}
	return videos
}

func (e *exporter) listBucketParts() []Part {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Collect(maps.Values(e.inBucket))
}

func (e *exporter) isBusy() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Contains(slices.Collect(maps.Values(e.jobs)), Video{State: videoPreparing})
}

func (e *exporter) enqueue(c chain) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	j := job{c.last().ID, len(c)}
	if e.jobs[j].State == videoPreparing {
		return nil
	}
	owner, own := cmp.Or(c[0].owner, c[0].SavedOwner, c[0].Room), 0
	for _, other := range e.owners {
		if other == owner {
			own++
		}
	}
	if free := cap(e.queue) - len(e.queue); own >= free { // an owner leaves as many places as it holds
		return newUnavailableError("too many videos are being prepared")
	}
	e.queue <- c
	if e.jobs[j], e.owners[j] = (Video{State: videoPreparing}), owner; c.last().InBucket {
		e.inBucket[j.lastPart] = c.last()
	}
	return nil
}

func (e *exporter) finish(c chain, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	j, log := job{c.last().ID, len(c)}, e.library.cfg.Log
	delete(e.owners, j)
	if err == nil {
		delete(e.jobs, j)
		delete(e.inBucket, j.lastPart)
		log.Info("recording exported", "recording", c[0].ID)
		return
	}
	log.Warn("recording not exported", "recording", c[0].ID, "err", err)
	e.jobs[j] = Video{State: videoFailed, Reason: classifyFailure(err)}
}

// classifyFailure returns the reason why there is no video. The errors of other processes are text.
func classifyFailure(err error) string {
	for cause, reason := range map[error]string{
		compose.ErrNoFFmpeg: reasonNoFFmpeg, compose.ErrTooLarge: reasonNoSpace, compose.ErrNoMedia: reasonEmpty, ErrBadKey: reasonKey,
	} {
		if strings.Contains(err.Error(), cause.Error()) {
			return reason
		}
	}
	return reasonError
}

// export uses at most half of the available space, so that running recordings can continue.
func (e *exporter) export(ctx context.Context, c chain) error {
	cfg := e.library.cfg
	ctx, cancel := context.WithTimeout(ctx, exportGrace+exportSlowdown*time.Duration(c.describe().Seconds)*time.Second)
	defer cancel()
	root, err := filepath.Abs(cfg.Directory)
	if err != nil {
		return err
	}
	work := filepath.Join(root, workDirectory)
	if err := errors.Join(os.RemoveAll(work), os.Mkdir(work, 0o700)); err != nil {
		return err
	}
	defer os.RemoveAll(work)
	budget := cfg.Available() / 2
	for _, p := range c {
		if p.Node == cfg.Node && e.library.storage.isOnDisk(p.ID) {
			err = os.Symlink(filepath.Join(root, p.ID), filepath.Join(work, p.ID))
		} else {
			err = e.copyPart(ctx, p, filepath.Join(work, p.ID), &budget)
		}
		if err != nil {
			return err
		}
	}
	if budget <= 0 {
		return compose.ErrTooLarge
	}
	output, home := filepath.Join(work, "meeting.mp4"), filepath.Join(root, c.last().ID)
	warnings, err := runAtLowPriority(exec.CommandContext(ctx, cfg.Executable,
		"recording", "export", "--max-bytes="+strconv.FormatInt(budget, 10), filepath.Join(work, c.last().ID), output))
	if err != nil {
		return fmt.Errorf("%w: %.2000s", err, warnings)
	}
	if warnings != "" {
		cfg.Log.Warn("the video of a recording is incomplete", "recording", c[0].ID, "warnings", fmt.Sprintf("%.2000s", warnings))
	}
	if cfg.Bucket != nil && !e.library.storage.isOnDisk(c.last().ID) {
		return uploader{e.library}.addVideo(ctx, c, output)
	}
	for parts := range len(c) {
		_ = os.Remove(filepath.Join(home, formatVideoName(parts))) // made while a node was unreachable, if at all
	}
	return os.Rename(output, filepath.Join(home, formatVideoName(len(c))))
}

func (e *exporter) copyPart(ctx context.Context, p Part, dir string, budget *int64) error {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	return e.library.readFiles(ctx, p, func(name string, size int64, content io.Reader) error {
		if *budget -= size; *budget < 0 {
			return compose.ErrTooLarge
		}
		f, err := os.OpenFile(filepath.Join(dir, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		_, err = io.Copy(f, content)
		return errors.Join(err, f.Close())
	})
}

// runAtLowPriority runs a command in a process group of its own, and returns its standard error.
func runAtLowPriority(cmd *exec.Cmd) (string, error) {
	var stderr strings.Builder
	cmd.Stderr, cmd.SysProcAttr = &stderr, &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	if err := cmd.Start(); err != nil {
		return "", err
	}
	_ = syscall.Setpriority(syscall.PRIO_PGRP, cmd.Process.Pid, lowestPriority) // it may have exited
	err := cmd.Wait()
	return strings.TrimSpace(stderr.String()), err
}
