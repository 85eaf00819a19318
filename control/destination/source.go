package destination

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mount"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// Source is a destination that a command reads while somebody waits. An operation ends as soon as the file
// system stops responding, or else after DefaultTimeout. All later ones then fail at once, so that the command
// neither waits for each file nor goes on with a partial view. A nil Source only applies DefaultTimeout.
type Source struct {
	Paths []string // of a directory or of files; none for a bucket

	stalled atomic.Bool
}

// IsStalled reports whether an operation was abandoned.
func (s *Source) IsStalled() bool { return s != nil && s.stalled.Load() }

// Guard returns a directory of the source whose operations end like that.
func (s *Source) Guard(place Place) Place { return s.newPlace(place) }

// Open is a guarded os.Open.
func (s *Source) Open(ctx context.Context, file string) (io.ReadCloser, error) {
	return s.newPlace(localFiles{}).Get(ctx, file)
}

// Stat is a guarded os.Stat.
func (s *Source) Stat(ctx context.Context, file string) (fs.FileInfo, error) {
	return await(ctx, s.newPlace(nil), "stat "+file, DefaultTimeout, func(context.Context) (fs.FileInfo, error) { return os.Stat(file) })
}

func (s *Source) newPlace(place Place) *timedPlace {
	return &timedPlace{place: place, timeout: DefaultTimeout, busy: make(chan struct{}, 1), source: s}
}

// watch probes the file system while an operation is slow, and cancels its context if there is no response.
func (s *Source) watch(parent context.Context) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(parent)
	slow := time.AfterFunc(mount.ShortWait, func() {
		for len(s.Paths) > 0 {
			if slices.ContainsFunc(s.Paths, func(path string) bool { return mount.Probe(path, mount.LongWait) != nil }) {
				cancel(ErrStalled)
			}
			if !run.Sleep(ctx, mount.ShortWait) {
				return
			}
		}
	})
	return ctx, func() {
		slow.Stop()
		if cause := context.Cause(ctx); errors.Is(cause, ErrStalled) || errors.Is(cause, context.DeadlineExceeded) {
			s.stalled.Store(true)
		}
		cancel(nil)
	}
}

// localFiles is a Place that only gets files, by their paths.
type localFiles struct{ Place }

// Get implements Place.
func (localFiles) Get(_ context.Context, file string) (io.ReadCloser, error) { return os.Open(file) }
