package record

import (
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu/tap"
)

const (
	audioRing = 64 << 10 // bytes: five seconds and more of sound
	videoRing = 1 << 20  // three of a large picture

	manifestEvery = 2 * time.Second
	spaceEvery    = time.Second
	failPatience  = 10 * time.Second // writes may fail for so long before the recording is given up
	tryEvery      = 3 * time.Second  // a track that has written nothing for so long does not say that the disk takes nothing

	// A participant's clock was set if all its reports are off by more than clockStep for so long: some are only delayed.
	clockStep     = int64(1e9)
	clockPatience = int64(1e10)

	// Each publication begins a track, and another with each move between breakout rooms. A participant's
	// own limit keeps one who does that all day from using up the tracks of the others.
	maxTracks            = 32768
	maxParticipantTracks = 1024
	maxRefused           = 256 // refused tracks that are reported at a time
)

// Keys can ask a publisher for a key frame. It must not block.
type Keys interface{ RequestKey() }

// TrackOptions describe a track that is to be recorded.
type TrackOptions struct {
	ID, Participant, Name, Source string
	Kind                          rtp.Kind
	Encrypted                     bool      // its publisher says that it is, end to end
	Epoch                         time.Time // zero of the packet clock that the ring's records are stamped by
	Keys                          Keys
	Breakout                      string // empty in the main room
}

// Recording is one recording that goes on or has ended.
type Recording struct {
	recorder  *Recorder
	owner     Owner
	dir       string
	started   time.Time
	encrypted bool
	log       *slog.Logger
	finish    chan Reason
	done      chan struct{}

	mu      sync.Mutex
	added   []*track // not seen by the goroutine yet
	count   int
	counts  map[string]int // of tracks, by participant
	refused []string       // IDs of the latest tracks beyond a limit
	info    Info

	wantsKeyFrames atomic.Bool

	// Of the goroutine.
	tracks   []*track
	senders  map[string]*sender // by participant
	manifest Manifest
	counted  int64     // bytes that are in the recorder's sum
	savedAt  time.Time // the manifest, last
	looked   time.Time // at the free space, last
	failing  time.Time // since when writes fail; zero: they do not
	gaveUp   bool

	unrecorded []string // track IDs, as last reported
}

// sender is what is known of one participant's clock.
type sender struct {
	known bool
	since int64 // when its first report came
	delta int64 // least difference between our clock and its, in nanoseconds: how its NTP times are read
	set   int64 // by how much it was set back since then

	doubted   bool // the last reports do not go with those before
	doubtedAt int64
	off       int64 // the least by which they do not
}

// Info says how a recording fares.
type Info struct {
	ID        string
	StartedAt time.Time
	Bytes     int64
	Tracks    int
	Packets   uint64 // that were taken from the rings
	Lost      uint64 // packets that were not written
}

// ID returns the recording's name, which is that of its folder.
func (r *Recording) ID() string { return r.manifest.ID }

// StartedAt returns when it began.
func (r *Recording) StartedAt() time.Time { return r.started }

// Info returns its figures.
func (r *Recording) Info() Info {
	r.mu.Lock()
	defer r.mu.Unlock()
	info := r.info
	info.ID, info.StartedAt = r.manifest.ID, r.started
	return info
}

// Add returns the ring for a new track's packets. The track ends with the ring's End record. Beyond the
// limits, Add returns nil and the track is reported as unrecorded. It does not block.
func (r *Recording) Add(o TrackOptions) *tap.Ring {
	size := audioRing
	if o.Kind == rtp.KindVideo {
		size = videoRing
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.count >= maxTracks || r.counts[o.Participant] >= maxParticipantTracks {
		if !slices.Contains(r.refused, o.ID) {
			r.refused = append(r.refused[max(0, len(r.refused)+1-maxRefused):], o.ID)
		}
		return nil
	}
	ring := tap.NewRing(size)
	r.count++
	r.counts[o.Participant]++
	o.Encrypted = o.Encrypted || r.encrypted
	r.added = append(r.added, newTrack(r, r.count, o, ring))
	return ring
}

// Finish ends the recording when what is in the rings is written. The taps must be closed. It does not wait and may be called twice.
func (r *Recording) Finish(reason Reason) {
	select {
	case r.finish <- reason:
	default:
	}
}

// RequestKeyFrames asks the publishers of encrypted video for key frames. It does not block.
func (r *Recording) RequestKeyFrames() { r.wantsKeyFrames.Store(true) }

// Done is closed when the recording has ended and is on disk.
func (r *Recording) Done() <-chan struct{} { return r.done }

// run writes what comes until the recording is finished.
func (r *Recording) run() {
	defer r.recorder.wg.Done()
	tick := time.NewTicker(r.recorder.cfg.Interval)
	defer tick.Stop()
	for {
		select {
		case reason := <-r.finish:
			r.pump()
			r.end(reason)
			return
		case <-tick.C:
			now := time.Now()
			r.pump()
			r.reportUnrecorded(now)
			r.check(now)
			if now.Sub(r.savedAt) >= manifestEvery {
				r.save(now)
			}
		}
	}
}

// pump empties the rings.
func (r *Recording) pump() {
	r.mu.Lock()
	added := r.added
	r.added = nil
	r.mu.Unlock()
	for _, t := range added {
		r.tracks = append(r.tracks, t)
		r.manifest.Tracks = append(r.manifest.Tracks, &t.entry)
	}
	wantsKeyFrames := r.wantsKeyFrames.Swap(false)
	for _, t := range r.tracks {
		t.pump()
		if dump, ok := t.file.(*raw); ok && wantsKeyFrames {
			dump.keyFrameDue, dump.keyFrameInterval = 0, 0
		}
	}
	r.account()
}

// account adds up bytes and losses.
func (r *Recording) account() {
	var bytes int64
	var packets, lost uint64
	for _, t := range r.tracks {
		bytes += t.written()
		packets += t.entry.Packets
		lost += t.entry.Lost + t.entry.Overflow + t.entry.NotWritten
	}
	r.recorder.used.Add(bytes - r.counted)
	r.counted = bytes
	r.mu.Lock()
	r.info.Bytes, r.info.Tracks, r.info.Packets, r.info.Lost = bytes, len(r.tracks), packets, lost
	r.mu.Unlock()
}

// check sees that there is room, and that writing works.
func (r *Recording) check(now time.Time) {
	failing := false
	for _, t := range r.tracks {
		failing = failing || t.failure.active && !t.ended && now.Sub(t.failure.triedAt) < tryEvery
	}
	switch {
	case !failing:
		r.failing = time.Time{}
	case r.failing.IsZero():
		r.failing = now
		r.log.Warn("record: disk writes are failing")
	case now.Sub(r.failing) > failPatience:
		r.giveUp(DiskFail)
	}
	if now.Sub(r.looked) < spaceEvery {
		return
	}
	r.looked = now
	if why, ok := r.recorder.room(); !ok {
		r.giveUp(why)
	}
}

func (r *Recording) giveUp(reason Reason) {
	if r.gaveUp {
		return
	}
	r.gaveUp = true
	r.log.Warn("record: recording aborted", slog.String("reason", string(reason)))
	if r.owner != nil {
		r.owner.RecordingFails(r, reason)
	}
}

// end closes every file and says that the recording is complete.
func (r *Recording) end(reason Reason) {
	defer close(r.done)
	for _, t := range r.tracks {
		t.close()
	}
	r.account()
	now := time.Now()
	r.manifest.State, r.manifest.Reason, r.manifest.EndedAt = StateFinished, reason, &now
	r.save(now)
	r.recorder.mu.Lock()
	delete(r.recorder.active, r)
	r.recorder.mu.Unlock()
	r.log.Info("record: ended", slog.String("reason", string(reason)), slog.Int("tracks", len(r.tracks)), slog.Int64("bytes", r.counted),
		slog.Uint64("lost", r.Info().Lost))
}

// save writes the manifest. One that cannot be written leaves the last one in its place.
func (r *Recording) save(now time.Time) {
	for _, t := range r.tracks {
		t.describe()
		r.manifest.Encrypted = r.manifest.Encrypted || t.encrypted()
	}
	r.savedAt, r.manifest.UpdatedAt = now, now
	if err := writeManifest(r.dir, &r.manifest); err != nil {
		r.log.Warn("record: writing the manifest failed", slog.Any("error", err))
		return
	}
	for _, t := range r.tracks {
		t.renew()
	}
}

func (r *Recording) sender(participant string) *sender {
	s := r.senders[participant]
	if s == nil {
		s = new(sender)
		r.senders[participant] = s
	}
	return s
}

// reported takes a sender report: its NTP time in nanoseconds since 1970 and when it came, in nanoseconds since the recording began.
// It returns the NTP time by a clock that runs on when the sender's is set; false as long as the report may just as well be delayed.
func (s *sender) reported(ntp, came int64) (int64, bool) {
	ntp += s.set
	off := came - ntp - s.delta
	switch {
	case !s.known:
		s.known, s.since, s.delta = true, came, came-ntp
	case off > clockStep || off < -clockStep && came-s.since > clockPatience: // before that the first ones were delayed
		if !s.doubted {
			s.doubted, s.doubtedAt, s.off = true, came, off
		}
		s.off = min(s.off, off)
		if came-s.doubtedAt < clockPatience {
			return 0, false
		}
		s.set += s.off
		ntp += s.off
	default:
		s.delta += min(off, 0)
	}
	s.doubted = false
	return ntp, true
}
