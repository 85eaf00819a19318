package e2ee

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/quantile"
	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	sampleFrameSize = 200 // fits one packet
	sampleInterval  = 2 * time.Millisecond
	skippedFrames   = 256 // after which the SFrame counter takes two bytes, as it does for most of a meeting
	sampledFrames   = 31
)

// measureOverhead compares the RTP payloads that a subscriber receives for equal frames with and
// without encryption.
func (r *run) measureOverhead(ctx context.Context) error {
	encrypted, err := r.measurePayloads(ctx, client.E2EEPreferred)
	if err != nil {
		return err
	}
	unencrypted, err := r.measurePayloads(ctx, "")
	if err != nil {
		return err
	}
	overhead := map[string]int{}
	for codec, size := range encrypted {
		overhead[codec] = size - unencrypted[codec]
	}
	r.result.Overhead, r.result.OverheadByCodec = max(overhead["opus"], overhead["vp8"], overhead["vp9"]), overhead
	return nil
}

// measurePayloads returns the median payload bytes per frame, by codec.
func (r *run) measurePayloads(ctx context.Context, level client.E2EELevel) (map[string]int, error) {
	var mu sync.Mutex
	sizes := map[string]int{}
	err := r.withMeeting(ctx, level, func(m *meeting) error {
		subscriber, err := m.joinClient(true)
		if err != nil {
			return err
		}
		tracks, codecOf := map[string]*client.LocalTrack{}, map[string]string{}
		for _, codec := range slices.Sorted(maps.Keys(frameHeaders)) {
			p := client.Publication{Source: wire.Camera, Codec: codec}
			if codec == "opus" {
				p.Source = wire.Microphone
			}
			c, err := m.joinClient(false, p)
			if err != nil {
				return err
			}
			tracks[codec], codecOf[c.Participant()] = c.Local(p.Source), codec
		}
		if level != "" { // a later epoch would restart the counters
			if _, err := m.awaitGroup(m.clients); err != nil {
				return err
			}
		}
		for codec, track := range tracks {
			m.spawn(func() error {
				return m.sendFrames(track, sampleInterval, func(key bool) []byte { return buildFrame(codec, key, sampleFrameSize) })
			})
		}
		var sampled atomic.Int64
		m.readStreams(subscriber, func(s *client.Stream) {
			if size, ok := samplePayloads(s); ok {
				mu.Lock()
				defer mu.Unlock()
				sizes[codecOf[s.Participant]] = size
				sampled.Add(1)
			}
		})
		return waitFor(m.ctx, "frames of every codec", func() bool { return int(sampled.Load()) >= len(tracks) })
	})
	return sizes, err
}

// samplePayloads returns the median payload bytes per frame, unless the stream ends too early.
func samplePayloads(s *client.Stream) (size int, ok bool) {
	var frames quantile.Samples
	var timestamp uint32
	for p := range s.Packets() {
		if p.Repaired || len(p.Payload) == 0 {
			continue
		}
		if len(frames) == 0 || p.Timestamp != timestamp {
			if len(frames) == skippedFrames+sampledFrames {
				return int(frames[skippedFrames:].At(0.5)), true
			}
			frames, timestamp = append(frames, 0), p.Timestamp
		}
		frames[len(frames)-1] += float64(len(p.Payload))
	}
	return 0, false
}
