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
	slackBytes = 1 << 20
	// maxFileSize is how much of a file is read.
	maxFileSize = 1 << 29
)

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
	sub    *Subscription
	result atomic.Pointer[writeResult]

	// These belong to the goroutine of run.
	out            *os.File // nil: there is nothing to append to
	size, maxSize  int
	timer          *time.Timer // for the next compaction
	timerSet       bool
	removedThrough uint64 // the position up to which no termination is undone by a file on the disk

	stop, done chan struct{}
	once       sync.Once
}

// writeResult is the outcome of the last compaction, or of a failed write after it.
type writeResult struct {
	position   uint64 // of the terminations that it covers
	err        error
	mayReturn  bool
	superseded chan struct{}
}

func openFile(s *Store, path string) *file {
	f := &file{store: s, path: path, timer: time.NewTimer(time.Hour), stop: make(chan struct{}), done: make(chan struct{})}
	f.timer.Stop()
	f.result.Store(&writeResult{superseded: make(chan struct{})})
	if info, err := os.Lstat(path); err == nil && info.Mode().IsRegular() {
		f.load()
		f.out, _ = os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0) // the first compaction replaces it anyway
	}
	f.removedThrough = s.terminatedAt
	f.sub = s.Subscribe(nil)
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
			s.Put(&read.Record)
		}
	}
	s.removeExpired()
}

func (f *file) close() {
	f.once.Do(func() { close(f.stop) })
	<-f.done
}

func (f *file) run() {
	defer close(f.done)
	defer f.sub.Close()
	defer f.timer.Stop()
	defer f.closeOutput()
	for f.compact(); ; {
		if f.getResult().err == nil {
			f.appendChanges()
		}
		if f.getResult().position < f.store.getLastTermination() {
			f.compact()
			continue
		}
		select {
		case <-f.sub.woken:
			time.Sleep(writeDelay)
		case <-f.timer.C:
			f.compact()
		case <-f.stop:
			if f.getResult().err == nil {
				f.appendChanges()
			}
			if last := f.getResult(); last.err != nil || last.position < f.store.getLastTermination() {
				f.compact()
			}
			return
		}
	}
}

// appendChanges returns when the file is up to date, or cannot be written.
func (f *file) appendChanges() {
	for {
		b, ok := f.sub.takeBatch(true)
		if !ok {
			return
		}
		if b.BeginsSnapshot || f.size > f.maxSize || f.write(f.out, b) != nil {
			if f.compact(); f.getResult().err != nil {
				return
			}
		} else if !f.timerSet {
			f.setTimer(compactInterval)
		}
	}
}

func (f *file) write(to *os.File, b Batch) error {
	n, err := to.Write(b.Frames)
	if f.size += n; err == nil {
		f.store.saved.Add(uint64(b.count))
	}
	return err
}

// compact replaces the file with a snapshot. If that fails, the old file stays unless it lacks a termination.
func (f *file) compact() {
	f.store.removeExpired()
	result := &writeResult{position: f.store.getLastTermination(), superseded: make(chan struct{})}
	result.err = f.replace()
	if result.err != nil && result.position > f.removedThrough {
		if result.mayReturn = f.remove() != nil; !result.mayReturn {
			f.removedThrough, result.err = result.position, f.replace() // its space may suffice
		}
	}
	switch f.timerSet = false; {
	case result.err != nil:
		f.store.writeErrors.Add(1)
		f.sub.restart()
		f.setTimer(retryInterval)
	case f.size > 0:
		f.setTimer(compactInterval)
		fallthrough
	default:
		f.removedThrough = result.position
	}
	close(f.result.Swap(result).superseded)
}

func (f *file) setTimer(d time.Duration) {
	f.timer.Reset(d)
	f.timerSet = true
}

func (f *file) replace() error {
	staged, err := atomicfile.StageFile(filepath.Dir(f.path))
	if err != nil {
		return err
	}
	defer func() { _ = staged.Discard() }() // the next start removes what is left
	f.sub.restart()
	f.size = 0
	for b := (Batch{}); !b.EndsSnapshot; {
		b, _ = f.sub.takeBatch(true)
		if err := f.write(staged.File, b); err != nil {
			return err
		}
	}
	f.maxSize = 2*f.size + slackBytes
	if err := f.publish(staged); err != nil {
		return err
	}
	f.closeOutput()
	f.out, err = os.OpenFile(f.path, os.O_WRONLY|os.O_APPEND, 0)
	return err
}

// publish gives the staged file its name. A busy disk may take seconds to sync it, so changes go to both
// files meanwhile, and a kill loses none of them.
func (f *file) publish(staged *atomicfile.Staging) error {
	published := make(chan error, 1)
	go func() { published <- staged.Replace(f.path) }()
	for {
		select {
		case err := <-published:
			return err
		case <-f.sub.woken:
			time.Sleep(writeDelay)
		}
		for b, ok := f.sub.takeBatch(false); ok; b, ok = f.sub.takeBatch(false) {
			if f.out != nil {
				_, _ = f.out.Write(b.Frames) // it is about to be replaced
			}
			if err := f.write(staged.File, b); err != nil {
				return errors.Join(err, <-published)
			}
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
