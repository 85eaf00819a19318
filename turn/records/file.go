package records

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

const (
	// writeDelay lets one write cover the requests with which a call begins.
	writeDelay = 3 * time.Millisecond
	// compactInterval bounds how long the file has the addresses of an allocation that has ended, and how
	// much usage a crash forgets.
	compactInterval = time.Minute
	retryInterval   = time.Second
	// The file is also compacted when it exceeds twice its snapshot by slackBytes.
	slackBytes = 4 << 20
	// maxFileSize is how much of a file is read.
	maxFileSize = 1 << 29
	// closeTimeout is how long a disk that hangs can hold up the next process.
	closeTimeout = 2 * time.Second
)

var errAbandoned = errors.New("the store is closing")

// UnsavedError says that a termination is not on the disk.
type UnsavedError struct {
	Err error
	// MayReturn says that the older file could not be removed either, so a start may replay the allocation.
	MayReturn bool
}

func (e *UnsavedError) Error() string { return e.Err.Error() }
func (e *UnsavedError) Unwrap() error { return e.Err }

// file is the subscriber that writes the store to the disk. It appends changes without syncing them, which
// survives the death of the process. A compaction replaces the file and is synced. Each termination causes
// one, so that no damage to a later frame can revive the allocation.
type file struct {
	store  *Store
	path   string
	loaded uint64 // the position after loading; the standbys, which connect later, may need those ends
	sync   func(*os.File) error
	result atomic.Pointer[writeResult]

	// These belong to the goroutine of run.
	sub            *Subscription // of the changes that out lacks
	out            *os.File      // nil: the file is out of date, and only a compaction helps
	size, maxSize  int
	timer          *time.Timer // for the next compaction
	timerSet       bool
	removedThrough uint64 // the position up to which no termination is undone by a file on the disk
	erasedThrough  uint64 // the position of the last eraseEnded

	stop, done chan struct{}
	overdue    chan struct{} // close has returned, so the file may be another process's
	once       sync.Once
}

// writeResult is the outcome of the last compaction, or of a failed write after it.
type writeResult struct {
	position   uint64 // of the terminations that it covers
	err        error
	mayReturn  bool
	superseded chan struct{}
}

func openFile(s *Store, cfg Config) *file {
	f := &file{
		store: s, path: cfg.Path, sync: cfg.sync, timer: time.NewTimer(time.Hour),
		stop: make(chan struct{}), done: make(chan struct{}), overdue: make(chan struct{}),
	}
	if f.sync == nil {
		f.sync = (*os.File).Sync
	}
	f.timer.Stop()
	f.result.Store(&writeResult{superseded: make(chan struct{})})
	// The first compaction reports why the file cannot be opened.
	if info, err := os.Lstat(f.path); err != nil {
		f.out, _ = os.OpenFile(f.path, os.O_WRONLY|os.O_APPEND|os.O_CREATE|os.O_EXCL, 0o600)
	} else if info.Mode().IsRegular() {
		f.load()
		f.out, _ = os.OpenFile(f.path, os.O_WRONLY|os.O_APPEND, 0)
	}
	f.loaded, f.removedThrough = s.position, s.terminatedAt
	f.sub = s.addSubscription(nil)
	f.sub.needsSnapshot = false
	go f.run()
	return f
}

func (f *file) load() {
	s, now := f.store, stampDecoding()
	in, err := os.Open(f.path)
	if err != nil {
		s.noteSkipped(Damaged)
		return
	}
	defer in.Close()
	for frames := newScanner(io.LimitReader(in, maxFileSize), s.noteSkipped); ; {
		body, ok := frames.readBody()
		if !ok {
			break
		}
		switch read, ageKnown, err := decodeBody(body, now); {
		case err != nil:
			s.noteSkipped(Damaged)
		case read.owner != s.owner:
			s.noteSkipped(Foreign)
		default:
			if !ageKnown && read.State == Live { // it must still supersede its earlier revisions
				read.Expires, read.KeepUntil = now.wall, now.wall
			}
			s.mu.Lock()
			if read.State == Live { // it follows a refusal only if that was forgotten
				s.forgetRefusal(read.ID)
			}
			s.merge(&read.Record)
			s.mu.Unlock()
		}
	}
	s.removeExpired()
}

func (f *file) close() {
	f.once.Do(func() {
		close(f.stop)
		select {
		case <-f.done:
		case <-time.After(closeTimeout):
			close(f.overdue)
		}
	})
}

func (f *file) run() {
	defer close(f.done)
	defer func() { f.sub.Close() }()
	defer f.timer.Stop()
	defer f.closeOutput()
	for f.compact(); !isDone(f.stop); {
		f.appendChanges()
		if last := f.getResult(); last.position < f.store.getLastTermination() || last.err == nil && (f.out == nil || f.size > f.maxSize) {
			f.compact()
			continue
		}
		select {
		case <-f.sub.woken:
			time.Sleep(writeDelay)
		case <-f.timer.C:
			f.compact()
		case <-f.stop:
		}
	}
	f.compact() // which only appends, unless that is not enough
}

// appendChanges brings the file up to date, or closes it if it cannot be written.
func (f *file) appendChanges() {
	if f.out == nil {
		return
	}
	n, err := f.writeChanges(f.out, f.sub)
	if f.size += n; err != nil {
		f.closeOutput()
	} else if n > 0 && !f.timerSet {
		f.setTimer(compactInterval)
	}
}

// writeChanges writes the changes up to now. Later ones wait for writeDelay, so that a burst is not written
// one request at a time.
func (f *file) writeChanges(to *os.File, sub *Subscription) (size int, err error) {
	for through := f.store.getPosition(); ; {
		b, ok := sub.takeBatch()
		if !ok {
			return size, nil
		}
		size += len(b.Frames)
		if err := f.write(to, b); err != nil || len(sub.queue) == 0 && b.Position >= through {
			return size, err
		}
	}
}

func (f *file) write(to *os.File, b Batch) error {
	_, err := to.Write(b.Frames)
	if err == nil {
		f.store.saved.Add(uint64(b.count))
	}
	return err
}

// compact replaces the file with a snapshot. If that fails, the old file stays unless it lacks a termination, and
// loses the allocations that have ended.
func (f *file) compact() {
	if f.appendOrAbandon() != nil {
		return
	}
	f.store.removeExpired()
	start := f.store.getPosition()
	result := &writeResult{position: f.store.getLastTermination(), superseded: make(chan struct{})}
	if result.err = f.replace(); errors.Is(result.err, errAbandoned) || isDone(f.overdue) {
		return
	}
	if result.err != nil && result.position > f.removedThrough {
		if result.mayReturn = f.remove() != nil; !result.mayReturn {
			f.removedThrough, result.err = result.position, f.replace() // its space may suffice
		}
	}
	switch f.timerSet = false; {
	case result.err != nil:
		f.store.writeErrors.Add(1)
		f.closeOutput()
		if start != f.erasedThrough && f.eraseEnded() == nil { // the error of the compaction is the one to report
			f.erasedThrough = start
		}
		f.setTimer(retryInterval)
	case f.size > 0:
		f.setTimer(compactInterval)
		fallthrough
	default:
		f.removedThrough = result.position
		f.store.forgetReleases(f.loaded, start)
	}
	close(f.result.Swap(result).superseded)
}

// appendOrAbandon comes between the steps of a compaction, so that a kill during one loses nothing. It returns
// errAbandoned if the store is closing, unless a termination or a failed write needs the compaction.
func (f *file) appendOrAbandon() error {
	stopping := isDone(f.stop) // first, so that the last changes are appended
	f.appendChanges()
	if isDone(f.overdue) || stopping && f.out != nil && f.removedThrough >= f.store.getLastTermination() {
		return errAbandoned
	}
	return nil
}

func (f *file) setTimer(d time.Duration) {
	f.timer.Reset(d)
	f.timerSet = true
}

// replace writes the new file from a subscription of its own, which then becomes f.sub.
func (f *file) replace() error {
	staged, err := atomicfile.StageFile(filepath.Dir(f.path))
	if err != nil {
		return err
	}
	defer func() { _ = staged.Discard() }() // the next start removes what is left
	sub, size := f.store.addSubscription(nil), 0
	defer func() { sub.Close() }()
	for b := (Batch{}); !b.EndsSnapshot; size += len(b.Frames) {
		if err := f.appendOrAbandon(); err != nil {
			return err
		}
		b, _ = sub.takeBatch()
		if err := f.write(staged.File, b); err != nil {
			return err
		}
	}
	if err := f.awaitSync(func() error { return f.sync(staged.File) }); err != nil {
		return err
	}
	later, err := f.writeChanges(staged.File, sub)
	if err != nil {
		return err
	} else if isDone(f.overdue) {
		return errAbandoned
	}
	f.closeOutput()
	if err := staged.Rename(f.path); err != nil {
		return err
	}
	f.sub, sub, f.size, f.maxSize = sub, f.sub, size+later, 2*size+slackBytes
	if f.out, err = os.OpenFile(f.path, os.O_WRONLY|os.O_APPEND, 0); err != nil {
		return err
	}
	return f.awaitSync(func() error { return atomicfile.Sync(filepath.Dir(f.path)) })
}

// awaitSync goes on appending changes, because a busy disk may take seconds to sync.
func (f *file) awaitSync(sync func() error) error {
	synced := make(chan error, 1)
	go func() { synced <- sync() }()
	for stop := f.stop; ; {
		select {
		case err := <-synced:
			return err
		case <-f.sub.woken:
			time.Sleep(writeDelay)
		case <-stop:
			stop = nil
		case <-f.overdue:
		}
		if err := f.appendOrAbandon(); err != nil {
			return err
		}
	}
}

// remove needs no free space.
func (f *file) remove() error {
	f.closeOutput()
	if err := os.Remove(f.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return atomicfile.Sync(filepath.Dir(f.path))
}

func (f *file) closeOutput() {
	if f.out != nil {
		_ = f.out.Close() // the writes have reported their errors
		f.out = nil
	}
}

func (f *file) getResult() *writeResult { return f.result.Load() }

func (f *file) awaitTerminations(ctx context.Context, position uint64) error {
	for {
		last := f.getResult()
		switch {
		case last.position < position:
		case last.err != nil:
			return &UnsavedError{last.err, last.mayReturn}
		default:
			return nil
		}
		select {
		case <-last.superseded:
		case <-f.done:
			if f.getResult() == last {
				return &UnsavedError{fs.ErrClosed, true}
			}
		case <-ctx.Done():
			if f.getResult() == last {
				return &UnsavedError{ctx.Err(), true}
			}
		}
	}
}

func isDone(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
