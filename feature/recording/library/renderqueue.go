package library

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/feature/recording/compose"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	leaseDuration = 30 * time.Second
	// renderDirectory holds the video that is being written.
	renderDirectory = ".render"
	maxRetryDelay   = time.Minute
	maxNotes        = 32
	maxNoteBytes    = 512
)

// renderQueue has the encrypted videos made, one at a time. The nodes of a cluster take the entries
// that are due under a lease, so the work of a node that fails passes to another.
type renderQueue struct {
	*Library
	wake   chan struct{}
	delays map[string]retryDelay // of the entries that this node could not render; only run uses it
}

type retryDelay struct {
	length time.Duration
	until  time.Time
}

func newRenderQueue(l *Library) *renderQueue {
	return &renderQueue{Library: l, wake: make(chan struct{}, 1), delays: map[string]retryDelay{}}
}

func (q *renderQueue) run(ctx context.Context) error {
	_ = os.RemoveAll(q.storage.locate(renderDirectory)) // left by a crash; the next rendering tries again
	for ctx.Err() == nil {
		entries, _ := q.listEnded(ctx) // the inventory reports a database that fails
		q.counters.pending.Store(int64(len(entries)))
		maps.DeleteFunc(q.delays, func(_ string, d retryDelay) bool { return time.Since(d.until) > maxRetryDelay })
		for _, e := range entries {
			if time.Now().Before(q.delays[e.ID].until) {
				continue
			}
			if node, err := selectProcessor(ctx, &q.cfg, e.Room); err != nil || node != q.cfg.Node {
				continue
			}
			if err := q.attempt(ctx, e.ID); err != nil && ctx.Err() == nil && !errors.Is(err, admin.ErrNotFound) {
				if q.delays[e.ID].length == 0 {
					q.cfg.Log.Warn("video of a recording postponed", "recording", e.Recording, "err", err)
				}
				length := min(max(2*q.delays[e.ID].length, time.Second), maxRetryDelay)
				q.delays[e.ID] = retryDelay{length, time.Now().Add(length)}
			}
		}
		if waitForWork(ctx, q.wake) {
			clear(q.delays)
		}
	}
	return nil
}

// listEnded returns the entries that are due and whose recordings have ended.
func (q *renderQueue) listEnded(ctx context.Context) (ended []catalog.Entry, err error) {
	err = q.view(ctx, func(tx *store.Tx) error {
		ended = nil
		due, err := catalog.ListDue(tx, time.Now())
		for _, e := range due {
			all, err := catalog.GetRecording(tx, e.Recording)
			if err != nil {
				return err
			}
			if !all.IsRunning(time.Now()) {
				ended = append(ended, e)
			}
		}
		return err
	})
	return ended, err
}

// rendering is one attempt to make a video.
type rendering struct {
	*Library
	lease catalog.Lease
	entry catalog.Entry
	known catalog.Recording // its parts
	keys  map[string][]byte

	lacksPart bool        // a part that exists is unreachable; set by findParts
	started   atomic.Bool // the renderer has the job
}

// attempt returns an error if the entry is to be tried again, and admin.ErrNotFound if it is no
// longer this node's to render.
func (q *renderQueue) attempt(ctx context.Context, id string) error {
	r := &rendering{Library: q.Library, lease: catalog.Lease{Entry: id, ID: rand.Text()}}
	if err := q.update(ctx, r.acquire); err != nil {
		return err
	}
	leased, cancel := context.WithCancelCause(ctx)
	var renewer sync.WaitGroup
	renewer.Go(func() { cancel(r.renewLease(leased)) })
	err := r.render(leased)
	cancel(nil)
	renewer.Wait()
	if err == nil || errors.Is(context.Cause(leased), admin.ErrNotFound) {
		return nil
	}
	due, reason := time.Now(), reasonWaiting
	switch {
	case errors.Is(err, errNoNewPart):
		due, reason, err = due.Add(maxRetryDelay), reasonPartUnreachable, nil
	case r.lacksPart: // its node may also have the connector that has the key
		reason = reasonPartUnreachable
	case errors.Is(err, ErrNoConnectorKey):
		reason = reasonNoConnectorKey
	}
	if r.entry.State == catalog.StateReady { // the incomplete video still plays
		if reason = ""; errors.Is(err, ErrNoConnectorKey) {
			reason = reasonNoConnectorKey
		} else if errors.Is(err, ErrRendererUnavailable) {
			reason = catalog.ReasonCompleting
		}
	}
	release, stop := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer stop()
	_ = q.update(release, func(tx *store.Tx) error { return r.lease.Release(tx, due, reason) }) // otherwise it expires
	return err
}

func (r *rendering) acquire(tx *store.Tx) (err error) {
	if r.entry, err = r.lease.Acquire(tx, time.Now(), time.Now().Add(leaseDuration)); err != nil {
		return err
	}
	if r.keys, err = catalog.ListConnectorKeys(tx, r.entry.ID); err != nil {
		return err
	}
	all, err := catalog.GetRecording(tx, r.entry.Recording)
	r.known = all.ListParts()
	return err
}

// renewLease returns when the lease is lost. While the database is down, no other node can take it.
func (r *rendering) renewLease(ctx context.Context) error {
	for run.Sleep(ctx, pollInterval) {
		err := r.update(ctx, func(tx *store.Tx) error {
			if err := r.lease.Renew(tx, time.Now().Add(leaseDuration)); err != nil || !r.started.Load() {
				return err
			}
			return r.lease.MarkRendering(tx) // only now, because most attempts of a waiting entry end at once
		})
		if errors.Is(err, admin.ErrNotFound) {
			return err
		}
	}
	return nil
}

var errNoNewPart = errors.New("the missing parts are still unreachable")

// findParts returns the parts that can be read now, in order. It fails if one is unreachable, unless
// the owner has asked for an incomplete video or already has one.
func (r *rendering) findParts(ctx context.Context) (c chain, _ error) {
	parts, err := r.listParts(ctx, []string{r.entry.Room})
	if partial := (*admin.PartialError)(nil); err != nil && !errors.As(err, &partial) {
		return nil, err
	}
	for _, d := range r.known {
		if i := slices.IndexFunc(parts, func(p Part) bool { return p.ID == d.ID }); i >= 0 {
			c = append(c, parts[i])
		} else if d.HasCopy(r.cfg.Bucket != nil) {
			r.lacksPart = true
		}
	}
	slices.SortStableFunc(c, func(a, b Part) int { return a.Started.Compare(b.Started) })
	switch {
	case len(c) == 0:
		return nil, errors.New("no part is reachable")
	case c.last().Running:
		return nil, errRunning
	case len(c) <= r.entry.Parts:
		return nil, errNoNewPart
	case r.lacksPart && !r.entry.IsPartialRequested() && !slices.Contains(r.entry.Notes, noteMissingPart):
		return nil, fmt.Errorf("only %d of %d parts are reachable", len(c), len(r.known))
	}
	return c, nil
}

// hasPartReturned reports, after findParts has succeeded, whether the entry's state describes the
// lack of a part that is now reachable.
func (r *rendering) hasPartReturned() bool {
	e := r.entry
	return e.State == catalog.StateFailed || e.State == catalog.StateReady && e.Reason == "" || e.Reason == reasonPartUnreachable && !r.lacksPart
}

// render stores the video or the reason why there is none. It returns an error if it has stored neither.
func (r *rendering) render(ctx context.Context) error {
	c, err := r.findParts(ctx)
	if err != nil {
		return err
	}
	if r.hasPartReturned() {
		if err := r.update(ctx, r.lease.MarkRendering); err != nil {
			return err
		}
	}
	work := r.storage.locate(renderDirectory)
	if err := errors.Join(os.RemoveAll(work), os.Mkdir(work, 0o700)); err != nil {
		return err
	}
	defer os.RemoveAll(work)
	var unreadable atomic.Bool
	job := r.newJob(c, &unreadable)
	r.started.Store(true)
	notes, size, err := r.writeVideo(ctx, job, filepath.Join(work, encryptedVideoName))
	r.started.Store(false)
	if err != nil && (ctx.Err() != nil || unreadable.Load() || errors.Is(err, ErrRendererUnavailable) || errors.Is(err, ErrNoConnectorKey)) {
		return err
	}
	e := r.entry
	if e.Parts, e.Reason = len(c), ""; err != nil {
		r.counters.failed.Add(1)
		r.cfg.Log.Warn("video of a recording failed", "recording", e.Recording, "err", err)
		if e.State != catalog.StateReady { // a video that lacks a part is better than none
			e.State, e.Reason, e.Duration = catalog.StateFailed, classifyFailure(err), job.Duration
			if r.lacksPart && (e.Reason == reasonKey || e.Reason == reasonEmpty) { // the other part may have both
				e.State, e.Reason = catalog.StatePreparing, reasonPartUnreachable
			}
		}
		return r.update(ctx, func(tx *store.Tx) error { return r.lease.Finish(tx, e, time.Now()) })
	}
	notes = slices.DeleteFunc(notes, func(note string) bool { return len(note) > maxNoteBytes })
	if notes = notes[:min(len(notes), maxNotes)]; len(c) < len(r.known) || c[0].Continues != "" || c.last().Moved {
		notes = append(notes, noteMissingPart)
	}
	e.State, e.Reason, e.Notes, e.Duration, e.Video, e.Bytes = catalog.StateReady, "", notes, job.Duration, e.Recording+".video-"+r.lease.ID, size
	return r.storeVideo(ctx, e, work)
}

// newJob sets unreadable if a part fails, which is no reason to give up.
func (r *rendering) newJob(c chain, unreadable *atomic.Bool) Job {
	job := Job{ID: r.entry.ID, Room: r.entry.Room, ConnectorKeys: r.keys, Duration: time.Duration(c.describe().Seconds * float64(time.Second))}
	for _, p := range c {
		job.Parts = append(job.Parts, p.ID)
	}
	job.ReadFiles = func(ctx context.Context, id string, visit visitFunc) error {
		i := slices.IndexFunc(c, func(p Part) bool { return p.ID == id })
		if i < 0 {
			return fmt.Errorf("the recording has no part %q", id)
		}
		var visitErr error
		err := r.readFiles(ctx, c[i], func(name string, size int64, content io.Reader) error {
			visitErr = visit(name, size, watchedReader{content, func() {
				if ctx.Err() == nil {
					unreadable.Store(true)
				}
			}})
			return visitErr
		})
		if err != nil && visitErr == nil && ctx.Err() == nil {
			unreadable.Store(true)
		}
		return err
	}
	return job
}

// watchedReader reports the failures of a reader.
type watchedReader struct {
	io.Reader
	failed func()
}

func (w watchedReader) Read(p []byte) (int, error) {
	n, err := w.Reader.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		w.failed()
	}
	return n, err
}

// writeVideo uses at most half of the available space, so that running recordings can continue.
func (r *rendering) writeVideo(ctx context.Context, job Job, path string) (notes []string, size int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, exportGrace+exportSlowdown*job.Duration)
	defer cancel()
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, 0, err
	}
	w := &limitedWriter{to: f, limit: sync.OnceValue(func() int64 { return r.cfg.Available() / 2 })}
	notes, err = r.cfg.Renderer.Render(ctx, job, w)
	if err = cmp.Or(w.err, err); err == nil {
		err = f.Sync()
	}
	return notes, w.written, errors.Join(err, f.Close())
}

type limitedWriter struct {
	to      io.Writer
	limit   func() int64
	written int64
	err     error
}

func (w *limitedWriter) Write(p []byte) (n int, _ error) {
	if w.err == nil && w.written+int64(len(p)) > w.limit() {
		w.err = compose.ErrTooLarge
	}
	if w.err == nil {
		n, w.err = w.to.Write(p)
		w.written += int64(n)
	}
	return n, w.err
}

// storeVideo leaves the directory in place after a database error, because the transaction may have
// been committed. The inventory registers it, and the next rendering deletes it.
func (r *rendering) storeVideo(ctx context.Context, e catalog.Entry, work string) error {
	if err := errors.Join(atomicfile.Sync(work), os.Rename(work, r.storage.locate(e.Video)), atomicfile.Sync(r.cfg.Directory)); err != nil {
		return err
	}
	err := r.update(ctx, func(tx *store.Tx) error {
		if err := catalog.RegisterDirectory(tx, catalog.Directory{ID: e.Video, Node: r.cfg.Node, State: catalog.Video}, e.Recording, time.Now()); err != nil {
			return err
		}
		return r.lease.Finish(tx, e, time.Now())
	})
	if errors.Is(err, admin.ErrNotFound) {
		return errors.Join(err, r.storage.removeFromDisk(e.Video))
	} else if err == nil {
		r.counters.rendered.Add(1)
		r.cfg.Log.Info("video of a recording stored", "recording", e.Recording, "bytes", e.Bytes)
	}
	return err
}
