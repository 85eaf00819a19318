package library

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/sotto-edge/sotto/feature/recording/bucket"
	"github.com/sotto-edge/sotto/feature/recording/compose"
	"github.com/sotto-edge/sotto/feature/recording/journal"
	"github.com/sotto-edge/sotto/sfu/record"
)

const (
	journalInterval = 2 * time.Second
	segmentTimeout  = 15 * time.Second
	// journalSuffix turns the ID of a part into the directory of its segments in the bucket.
	journalSuffix      = ".journal"
	concurrentJournals = 4
	// silenceTimeout is how long a part counts as running after its node's last update of the catalog.
	silenceTimeout = 4 * pollInterval
)

func formatSegmentName(index int) string { return fmt.Sprintf("%08d.tar", index) }

// journals copies this node's running parts to the bucket, where the other nodes read them if this
// one is lost. Only a part's own node writes its journal, so a node that was wrongly taken for lost
// loses nothing.
type journals struct {
	library *Library
	parts   sync.Map    // *partJournal by ID
	failing atomic.Bool // the last run
	// transcripts lets one request for a transcript replay a journal at a time.
	transcripts *semaphore.Weighted
}

type partJournal struct {
	current atomic.Bool // the last flush has succeeded

	mu       sync.Mutex
	writer   journal.Writer
	segments int
	finished bool
}

// copyRunning flushes the running parts, and those that have just ended.
func (j *journals) copyRunning(ctx context.Context) error {
	l := j.library
	parts, err := l.index.list(nil)
	var copying errgroup.Group
	copying.SetLimit(concurrentJournals)
	var changed atomic.Bool
	for _, p := range parts {
		if p.Running {
			j.parts.LoadOrStore(p.ID, &partJournal{writer: journal.Writer{Dir: l.storage.locate(p.ID)}})
		}
		if state := j.find(p.ID); state != nil {
			copying.Go(func() error {
				if allowed, err := l.cfg.Pins.AllowsBucket(ctx, p.Room); !allowed {
					state.current.Store(false)
					return err
				}
				err := state.flush(ctx, l.cfg.Bucket, p)
				if err != nil {
					l.counters.bucketErrors.Add(1)
				}
				if state.current.Swap(err == nil) != (err == nil) {
					changed.Store(true)
				}
				return err
			})
		}
	}
	err = errors.Join(err, copying.Wait())
	if j.failing.Store(err != nil); changed.Load() {
		notify(l.inventory.wake)
	}
	return err
}

func (j *journals) find(id string) *partJournal {
	value, _ := j.parts.Load(id)
	state, _ := value.(*partJournal)
	return state
}

func (j *journals) isCurrent(id string) bool {
	state := j.find(id)
	return state != nil && state.current.Load()
}

func (s *partJournal) flush(ctx context.Context, to *bucket.Bucket, p Part) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.finished {
		return nil
	}
	err := s.writer.Flush(func(segment []byte) error {
		ctx, cancel := context.WithTimeout(ctx, segmentTimeout)
		defer cancel()
		if s.segments == 0 { // the predecessor of an upgrade may have written some
			earlier, err := to.List(ctx, p.ID+journalSuffix)
			if err != nil {
				return err
			}
			s.segments = len(earlier)
		}
		err := to.PutBytes(ctx, p.ID+journalSuffix, formatSegmentName(s.segments), segment)
		if err == nil {
			s.segments++
		}
		return err
	})
	s.finished = err == nil && !p.Running
	return err
}

// remove deletes the journal of a part that has been uploaded or deleted.
func (j *journals) remove(ctx context.Context, id string) error {
	if state := j.find(id); state != nil {
		state.mu.Lock()
		state.finished = true
		state.mu.Unlock()
		j.parts.Delete(id)
	}
	return j.library.cfg.Bucket.Remove(ctx, id+journalSuffix)
}

// readFiles visits the files in a part's journal, and reports whether there is one. A removal begins
// with the first segment.
func (j *journals) readFiles(ctx context.Context, id string, visit visitFunc) (found bool, _ error) {
	cfg := j.library.cfg
	segments, err := cfg.Bucket.List(ctx, id+journalSuffix)
	if err != nil || len(segments) == 0 || segments[0].Name != formatSegmentName(0) {
		return false, err
	}
	var size int64
	for _, s := range segments {
		size += s.Size
	}
	if cfg.Directory != "" && size > cfg.Available()/2 {
		return true, compose.ErrTooLarge
	}
	replica := journal.Replica{TempDir: cfg.Directory}
	defer replica.Close()
	for _, s := range segments {
		content, _, err := cfg.Bucket.Get(ctx, id+journalSuffix, s.Name)
		if err == nil {
			err = errors.Join(replica.Apply(bufio.NewReader(content), s.Size), content.Close())
		}
		if err != nil {
			return true, err
		}
	}
	return true, replica.VisitFiles(func(name string, size int64, content io.Reader) error {
		if _, isVideo := parseVideoName(name); isVideo {
			return nil
		}
		return visit(name, size, content)
	})
}

// repairInterrupted restores the data that a power loss has kept from reaching this node's disk.
func (j *journals) repairInterrupted(ctx context.Context, id string) error {
	dir := j.library.storage.locate(id)
	if m, err := record.ReadManifest(dir); err != nil || m.State != record.StateInterrupted {
		return nil // a video has no manifest
	}
	_, err := j.readFiles(ctx, id, func(name string, size int64, content io.Reader) error {
		path := filepath.Join(dir, name)
		if info, err := os.Stat(path); err == nil && info.Size() >= size || name == "manifest.json" {
			return nil
		}
		f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
		if err != nil {
			return err
		}
		_, err = io.Copy(f, content)
		return errors.Join(err, f.Sync(), f.Close())
	})
	if errors.Is(err, compose.ErrTooLarge) { // only the upload frees space
		j.library.cfg.Log.Warn("no space to compare an interrupted recording with its journal", "recording", id)
		return nil
	}
	return err
}
