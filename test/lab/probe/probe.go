// Package probe is a meeting participant for tests and benchmarks of failover. It publishes
// synthetic audio and video, and records every frame, event and offer that it receives. Start with
// [Join].
package probe

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// The intervals between frames.
const (
	AudioInterval = 20 * time.Millisecond
	VideoInterval = time.Second / 30
)

// Config describes a participant.
type Config struct {
	// Client says where and how to join. Join sets Publish, AutoSubscribe and Logger.
	Client client.Config
	// NoAudio and NoVideo turn off the published tracks.
	NoAudio, NoVideo bool
	// VideoBitrate is in bit/s; the default is 200 000.
	VideoBitrate int
	// AudioInterval is the duration of an audio frame; the default is 20 ms.
	AudioInterval time.Duration
	// Audio and Video, if set, are Opus packets and VP8 frames that are sent in a loop instead of
	// synthetic ones. The first video frame must be a key frame.
	Audio, Video [][]byte
}

// Track identifies a remote track.
type Track struct {
	Participant string
	Name        string // of the participant; unlike its ID, it stays the same after a rejoin
	Source      wire.Source
}

// Participant is a client that records what it receives. It reads the client's Events and Streams.
type Participant struct {
	*client.Client
	Name string

	log  *logRecorder
	work sync.WaitGroup

	mu        sync.Mutex
	arrivals  map[Track][]time.Time
	plaintext int
	events    []client.Event
}

// Join joins a meeting and starts publishing. It does not wait for media.
func Join(ctx context.Context, cfg Config) (*Participant, error) {
	p := &Participant{Name: cfg.Client.Name, log: new(logRecorder), arrivals: map[Track][]time.Time{}}
	cfg.Client.AutoSubscribe, cfg.Client.Publish = true, nil
	cfg.Client.Logger = slog.New(slog.NewTextHandler(p.log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	if !cfg.NoAudio {
		cfg.Client.Publish = append(cfg.Client.Publish, client.Publication{Source: wire.Microphone})
	}
	if !cfg.NoVideo {
		cfg.Client.Publish = append(cfg.Client.Publish, client.Publication{Source: wire.Camera})
	}
	cfg.Client.Plaintext = true // it encrypts only if E2EE is set, and keeps sending in a fallback
	var err error
	if p.Client, err = client.Join(ctx, cfg.Client); err != nil {
		return nil, err
	}
	if !cfg.NoAudio {
		if cfg.Audio == nil {
			cfg.Audio = [][]byte{buildFrame("\x78", 80)}
		}
		p.work.Go(func() { p.sendFrames(p.Local(wire.Microphone), cfg.Audio, cmp.Or(cfg.AudioInterval, AudioInterval)) })
	}
	if !cfg.NoVideo {
		if cfg.Video == nil {
			cfg.Video = buildVideo(cmp.Or(cfg.VideoBitrate, 200_000))
		}
		p.work.Go(func() { p.sendFrames(p.Local(wire.Camera), cfg.Video, VideoInterval) })
	}
	p.work.Go(p.recordEvents)
	p.work.Go(func() {
		for stream := range p.Streams() {
			p.work.Go(func() { p.recordFrames(stream) })
		}
	})
	return p, nil
}

// buildVideo returns a minute of VP8 frames with a single key frame, as far as the SFU parses them.
func buildVideo(bitrate int) [][]byte {
	size := bitrate / 8 / int(time.Second/VideoInterval)
	frames := slices.Repeat([][]byte{buildFrame("\x11\x02\x00", size)}, int(time.Minute/VideoInterval))
	frames[0] = buildFrame("\x10\x02\x00\x9d\x01\x2a\x40\x01\xb4\x00", size)
	return frames
}

func buildFrame(header string, size int) []byte {
	return append([]byte(header), bytes.Repeat([]byte{0xaa}, max(16, size-len(header)))...)
}

// sendFrames sends frames in a loop, which starts again when a key frame is requested. After a delay
// it catches up, so that the rate holds on a loaded machine.
func (p *Participant) sendFrames(track *client.LocalTrack, frames [][]byte, interval time.Duration) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for next, due := 0, time.Now().Add(interval/2); ; {
		select {
		case <-p.Done():
			return
		case <-track.KeyFrames():
			next = 0
		case <-ticker.C:
			for now := time.Now(); due.Before(now); due = due.Add(interval) {
				_ = track.WriteFrame(frames[next], interval) // fails while there is no path; receivers see the gap
				next = (next + 1) % len(frames)
			}
		}
	}
}

func (p *Participant) recordEvents() {
	for event := range p.Events() {
		p.mu.Lock()
		p.events = append(p.events, event)
		p.mu.Unlock()
	}
}

func (p *Participant) recordFrames(stream *client.Stream) {
	track := Track{Participant: stream.Participant, Source: stream.Track.Source}
	for _, other := range p.Roster() {
		if other.ID == stream.Participant {
			track.Name = other.Name
		}
	}
	for {
		frame, err := stream.ReadFrame(context.Background())
		if err != nil {
			return
		}
		p.mu.Lock()
		p.arrivals[track] = append(p.arrivals[track], time.Now())
		if !frame.Encrypted {
			p.plaintext++
		}
		p.mu.Unlock()
	}
}

// Arrivals returns, for each remote track, the times at which its complete frames arrived.
func (p *Participant) Arrivals() map[Track][]time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.arrivals) // the slices are only appended to
}

// PlaintextFrames returns the number of received frames that were not encrypted end to end.
func (p *Participant) PlaintextFrames() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.plaintext
}

// flowingFrames is more than the frames that can be in flight when a fault is injected.
const flowingFrames = 15

// CheckMedia returns an error unless at least the given number of tracks have each delivered several
// frames since a time.
func (p *Participant) CheckMedia(tracks int, since time.Time) error {
	var flowing []Track
	for track, times := range p.Arrivals() {
		if len(times) >= flowingFrames && times[len(times)-flowingFrames].After(since) {
			flowing = append(flowing, track)
		}
	}
	if len(flowing) >= tracks {
		return nil
	}
	if err := p.Err(); err != nil {
		return fmt.Errorf("%s has ended: %w", p.Name, err)
	}
	return fmt.Errorf("%s receives %d of %d tracks: %v", p.Name, len(flowing), tracks, flowing)
}

// EventsOf returns the events of type E that a participant has received, in order.
func EventsOf[E client.Event](p *Participant) (events []E) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, event := range p.events {
		if e, ok := event.(E); ok {
			events = append(events, e)
		}
	}
	return events
}

// Offers returns the number of SDP offers that the participant has received.
func (p *Participant) Offers() int { return int(p.Stats().Offers) }

// Log returns the client's log.
func (p *Participant) Log() string { return p.log.String() }

// Close disconnects without leaving, and waits for all goroutines.
func (p *Participant) Close() error {
	err := p.Client.Close()
	p.work.Wait()
	return err
}

// logRecorder collects a log.
type logRecorder struct {
	mu   sync.Mutex
	text strings.Builder
}

func (r *logRecorder) Write(line []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if bytes.Contains(line, []byte("pion=sender_interceptor")) { // a line per second and track while there is no path
		return len(line), nil
	}
	return r.text.Write(line)
}

func (r *logRecorder) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.String()
}
