// Package record writes a conference's published tracks to disk: one file per track, and a manifest
// that lists each track's publisher, start time, time alignment and gaps (docs/use/recording.md#recording).
//
// Create a [Recorder] with [New] and call [Recorder.Start]. Each recording reads packets from the
// rings of package tap in its own goroutine.
//
// Guarantees:
//   - A slow or full disk never affects the packet path. The recording loses packets, and the
//     manifest counts them.
//   - No file or directory name comes from a participant.
//   - If the process is killed, every file is playable up to about the last second, and the
//     manifest is complete.
//   - Memory use is bounded by the number of tracks.
//   - Close returns after all goroutines have exited.
//
// A Recorder decrypts nothing. A track that is declared end-to-end encrypted is stored as raw
// packets; [Export] decrypts those later, given their keys. Any other track is stored that way only
// while it carries SFrame ciphertext or does not parse as its codec.
// Package signaling decides whether recording is allowed.
package record

import (
	"crypto/rand"
	"encoding/base32"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Errors that callers match.
var (
	ErrClosed = errors.New("record: closed")
	ErrNoRoom = errors.New("record: not enough disk space for recordings")
)

// Config is what a Recorder is made of. Directory must be set.
type Config struct {
	// Directory holds a folder for each recording. It is made if it is not there.
	Directory string
	// MaxBytes bounds what all recordings take together (0: no bound).
	MaxBytes int64
	// MinFree is what must stay free of the file system (0: 512 MiB).
	MinFree int64
	// Interval is how often what has come is written (0: 100 ms).
	Interval time.Duration
}

// Reason says why a recording ended.
type Reason string

// Reasons.
const (
	Stopped  Reason = "stopped"    // somebody asked for it
	Emptied  Reason = "emptied"    // the last participant left
	Moved    Reason = "moved"      // another node goes on with the conference
	Shutdown Reason = "shutdown"   // the server stopped
	Limit    Reason = "limit"      // recordings take what they may
	DiskFull Reason = "disk-full"  // the file system has no room
	DiskFail Reason = "disk-error" // it takes no data for another reason
	Crash    Reason = "crash"      // the server ended without a word; found at its next start
)

// Owner is told about the state of a recording. Its methods are called from the recording's goroutine, and must not wait for it.
type Owner interface {
	// RecordingFails is called once if the recording cannot go on. The owner closes the taps and calls Finish.
	RecordingFails(r *Recording, reason Reason)
	// ReportUnrecorded is called with the IDs of all tracks that the recording is missing, whenever that
	// list changes. Such a track is unmuted, but has been unreadable or sent nothing for several seconds.
	// The list also has the tracks that Add has refused, even after their publications have ended.
	ReportUnrecorded(r *Recording, tracks []string)
}

// Recorder makes recordings in one directory.
type Recorder struct {
	cfg  Config
	log  *slog.Logger
	used atomic.Int64

	mu     sync.Mutex
	closed bool
	active map[*Recording]struct{}
	wg     sync.WaitGroup
}

// New opens the directory. Recordings that a crash cut off are marked so.
func New(cfg Config, log *slog.Logger) (*Recorder, error) {
	if cfg.MinFree == 0 {
		cfg.MinFree = 512 << 20
	}
	if cfg.Interval == 0 {
		cfg.Interval = 100 * time.Millisecond
	}
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	if cfg.Directory == "" {
		return nil, errors.New("record: no directory configured")
	}
	if err := os.MkdirAll(cfg.Directory, 0o700); err != nil {
		return nil, fmt.Errorf("record: %w", err)
	}
	r := &Recorder{cfg: cfg, log: log, active: make(map[*Recording]struct{})}
	return r, r.survey()
}

// survey adds up what there is and marks what was cut off.
func (r *Recorder) survey() error {
	if err := r.measure(); err != nil {
		return err
	}
	dirs, err := os.ReadDir(r.cfg.Directory)
	if err != nil {
		return fmt.Errorf("record: %w", err)
	}
	for _, d := range dirs {
		if !d.IsDir() {
			continue
		}
		path := filepath.Join(r.cfg.Directory, d.Name())
		m, err := ReadManifest(path)
		if err != nil || m.State != StateRecording {
			continue // not ours, or complete
		}
		unlock, busy := lockDirectory(path)
		if unlock(); busy {
			continue
		}
		m.State, m.Reason = StateInterrupted, Crash
		m.EndedAt = &m.UpdatedAt
		if err := writeManifest(path, &m); err != nil {
			r.log.Warn("record: marking an interrupted recording failed", slog.String("recording", d.Name()), slog.Any("error", err))
		}
	}
	return nil
}

// Options describe a recording.
type Options struct {
	Conference string
	By         string // who asked for it
	Encrypted  bool   // every track is end-to-end encrypted, whatever its publisher declares
	Owner      Owner
	Continues  *Predecessor // nil unless the conference was taken over while it was recorded
}

// Predecessor is the recording that the previous owner of a conference made.
type Predecessor struct {
	ID           string
	CheckpointAt time.Time // when it was last known to run, by that node's clock
}

// Start begins a recording without tracks.
func (r *Recorder) Start(o Options) (*Recording, error) {
	if why, ok := r.room(); !ok {
		return nil, fmt.Errorf("%w (%s)", ErrNoRoom, why)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil, ErrClosed
	}
	now := time.Now()
	id := now.UTC().Format("20060102T150405Z") + "-" + random()
	rec := &Recording{
		recorder: r, owner: o.Owner, dir: filepath.Join(r.cfg.Directory, id), started: now, encrypted: o.Encrypted,
		finish: make(chan Reason, 1), done: make(chan struct{}), senders: make(map[string]*sender), counts: make(map[string]int),
		log: r.log.With(slog.String("recording", id), slog.String("conference", o.Conference)),
		manifest: Manifest{
			Version: manifestVersion, ID: id, Conference: o.Conference, By: o.By,
			State: StateRecording, StartedAt: now, UpdatedAt: now, Tracks: []*TrackEntry{},
		},
	}
	if p := o.Continues; p != nil {
		rec.manifest.Continues = &Continuation{ID: p.ID, GapSeconds: seconds(max(0, int64(now.Sub(p.CheckpointAt))))}
	}
	if err := os.Mkdir(rec.dir, 0o700); err != nil {
		return nil, fmt.Errorf("record: %w", err)
	}
	if err := writeManifest(rec.dir, &rec.manifest); err != nil {
		return nil, err
	}
	r.active[rec] = struct{}{}
	r.wg.Add(1)
	unlock, _ := lockDirectory(rec.dir)
	go func() {
		defer unlock()
		rec.run()
	}()
	rec.log.Info("record: started", slog.String("by", o.By))
	return rec, nil
}

// Close finishes all recordings and returns when they are on disk. It may be called twice.
func (r *Recorder) Close() error {
	r.mu.Lock()
	r.closed = true
	for rec := range r.active {
		rec.Finish(Shutdown)
	}
	r.mu.Unlock()
	r.wg.Wait()
	return nil
}

func random() string {
	var b [10]byte
	_, _ = rand.Read(b[:]) // never fails (crypto/rand)
	return strings.ToLower(base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(b[:]))
}
