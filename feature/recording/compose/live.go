package compose

import (
	"context"
	"image"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtpframe"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// playoutDelay leaves time for retransmissions and decoding.
	playoutDelay = 1500 * time.Millisecond
	// maxBacklog is how far the encoder may fall behind before media is skipped.
	maxBacklog = 3 * time.Second
	// maxAudioSlots bounds the decoders, whatever the server offers.
	maxAudioSlots = 16
)

// LiveParticipant is a participant of a live stream, and the videos that it sends.
type LiveParticipant struct {
	ID, Name       string
	Camera, Screen bool
}

// VideoSource names a participant's camera or shared screen.
type VideoSource struct {
	Participant string
	Screen      bool
}

// Live renders a meeting in real time. Stream and Skip must not overlap; the other methods are safe
// for concurrent use.
type Live struct {
	ffmpeg  *FFmpeg
	layout  Layout
	start   time.Time
	ctx     context.Context // of the decoders
	cancel  context.CancelFunc
	workers sync.WaitGroup
	labels  liveLabels

	mu      sync.Mutex
	scenes  []scene // the one on display, and later ones; never empty
	speaker string
	audio   map[string]*liveAudio // by slot
	video   map[VideoSource]*liveVideo
}

// scene is the participants from a time on.
type scene struct {
	from         time.Duration
	participants []LiveParticipant
}

// listTiles calls video for each camera and screen.
func (s scene) listTiles(video func(VideoSource) func() *frame) (tiles []tile) {
	for _, p := range s.participants {
		t := tile{participant: p.ID, name: p.Name}
		if p.Camera {
			t.video = video(VideoSource{p.ID, false})
		}
		if tiles = append(tiles, t); p.Screen {
			tiles = append(tiles, tile{participant: p.ID, name: p.Name, screen: true, video: video(VideoSource{p.ID, true})})
		}
	}
	return tiles
}

// NewLive returns a Live without participants. The caller closes it.
func (f *FFmpeg) NewLive(layout Layout) *Live {
	l := &Live{ffmpeg: f, layout: layout, start: time.Now(), scenes: []scene{{}}, audio: map[string]*liveAudio{}, video: map[VideoSource]*liveVideo{}}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.labels = liveLabels{rendered: map[string]plane{}, wanted: make(chan string, maxGridTiles)}
	l.workers.Go(func() { l.labels.render(l.ctx, f) })
	return l
}

// Close ends the decoders.
func (l *Live) Close() {
	l.mu.Lock()
	l.cancel()
	l.mu.Unlock()
	l.workers.Wait()
}

// SetParticipants sets who is shown, in order. It returns the size of each video that is visible,
// which also depends on who speaks, so call it regularly.
func (l *Live) SetParticipants(participants []LiveParticipant) map[VideoSource]image.Point {
	l.mu.Lock()
	defer l.mu.Unlock()
	now, next := time.Since(l.start), scene{participants: participants}
	if next.from = now; !slices.Equal(l.scenes[len(l.scenes)-1].participants, participants) {
		l.scenes = append(l.scenes, next)
	}
	views := map[VideoSource]image.Point{}
	for _, t := range arrange(l.layout, next.listTiles(func(VideoSource) func() *frame { return showNothing }), l.speaker) {
		if t.video == nil || l.ctx.Err() != nil {
			continue
		}
		source := VideoSource{t.participant, t.screen}
		if l.video[source] == nil {
			v := newLiveVideo(l.ctx, source.Screen)
			l.video[source] = v
			l.workers.Go(func() { v.decode(l) })
		}
		l.video[source].show(t.size, now)
		views[source] = image.Pt(t.width, t.height)
	}
	for source, v := range l.video {
		if now-v.shownAt > 2*playoutDelay {
			v.cancel()
			delete(l.video, source)
		}
	}
	return views
}

func showNothing() *frame { return nil }

// WriteAudio queues an Opus packet, or drops it if the queue is full. The packets of a slot have
// continuous timestamps. speaker is the participant, or empty unless it is from a microphone.
func (l *Live) WriteAudio(slot, speaker string, f rtpframe.Frame) {
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.audio[slot]
	if a == nil {
		if len(l.audio) >= maxAudioSlots || l.ctx.Err() != nil {
			return
		}
		a = &liveAudio{frames: make(chan rtpframe.Frame, queuedFrames), decoded: make(chan audioTick, queuedFrames)}
		l.audio[slot] = a
		l.workers.Go(func() { a.decode(l.ctx, l) })
	}
	a.speaker = speaker
	select {
	case a.frames <- f:
	default:
	}
}

// WriteVideo queues a frame of a visible video, and reports whether its decoder wants a key frame.
func (l *Live) WriteVideo(source VideoSource, f rtpframe.Frame) (needsKeyFrame bool) {
	l.mu.Lock()
	v := l.video[source]
	l.mu.Unlock()
	return v != nil && v.write(f)
}

// Skip discards the output until the context ends, so that the decoders do not fall behind.
func (l *Live) Skip(ctx context.Context) { l.render(ctx, nil) }

// render returns when the context ends or the encoder, which may be nil, exits.
func (l *Live) render(ctx context.Context, e *encoder) {
	mix, canvas := newMixer(), newCanvas(l.labels.find)
	for now := max(0, time.Since(l.start)-playoutDelay).Truncate(tickDuration); ; now += tickDuration {
		due := time.Since(l.start) - playoutDelay
		if due-now > maxBacklog {
			now = due.Truncate(tickDuration)
		}
		if !run.Sleep(ctx, now-due) {
			return
		}
		tiles, audio := l.takeTick(now, mix)
		if e == nil {
			continue
		}
		if canvas.draw(tiles); !e.write(canvas.frame, audio) {
			return
		}
	}
}

// takeTick returns the tiles and the mixed audio of a tick.
func (l *Live) takeTick(now time.Duration, mix *mixer) ([]placedTile, []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.scenes) > 1 && l.scenes[1].from <= now {
		l.scenes = l.scenes[1:]
	}
	for _, a := range l.audio {
		mix.add(a.take(now), a.speaker)
	}
	audio := mix.finishTick()
	l.speaker = mix.speaker
	frames := make(map[VideoSource]*frame, len(l.video))
	for source, v := range l.video {
		frames[source] = v.take(now)
	}
	return arrange(l.layout, l.scenes[0].listTiles(func(source VideoSource) func() *frame {
		return func() *frame { return frames[source] }
	}), l.speaker), audio
}

// maxLiveLabels bounds the names that are kept.
const maxLiveLabels = 256

// liveLabels renders names in the background, because a tick cannot wait for a process.
type liveLabels struct {
	wanted   chan string
	mu       sync.Mutex
	rendered map[string]plane // zero while it is pending, or if ffmpeg cannot draw text
}

func (l *liveLabels) find(name string) plane {
	l.mu.Lock()
	defer l.mu.Unlock()
	label, known := l.rendered[name]
	if !known {
		select {
		case l.wanted <- name:
			if len(l.rendered) >= maxLiveLabels {
				clear(l.rendered)
			}
			l.rendered[name] = plane{}
		default:
		}
	}
	return label
}

func (l *liveLabels) render(ctx context.Context, f *FFmpeg) {
	for {
		select {
		case name := <-l.wanted:
			label, _ := f.renderLabel(ctx, name) // the stream goes on without names
			l.mu.Lock()
			l.rendered[name] = label
			l.mu.Unlock()
		case <-ctx.Done():
			return
		}
	}
}
