package video

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/rtpleg"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	queuedPackets = 1024
	// maxClockStep keeps a pause of many hours from looking like a step back in 32 bits.
	maxClockStep = time.Hour
)

// publication is a camera track and its codec.
type publication struct {
	*client.LocalTrack
	codec rtp.Codec
}

// camera publishes the endpoint's video.
type camera struct {
	cfg          *Config
	stream       *rtpleg.Video
	off          *atomic.Bool
	packets      chan rtpleg.VideoPacket
	infoRequests chan struct{}
	unmuted      atomic.Pointer[publication]

	mu                  sync.Mutex
	codec               rtp.Codec // of the last packet
	heardAt, exceededAt time.Time

	published *publication // belongs to the caller of updatePublication

	// These belong to forwardPackets.
	in             depacketizer
	limiter        *rate.Limiter
	timeline       timeline
	continuous     bool // the track has got every frame since a key frame
	keyFrameWanted bool
	requestedAt    time.Time
	unanswered     bool // the last request for a key frame
}

func newCamera(cfg *Config, stream *rtpleg.Video, off *atomic.Bool) *camera {
	return &camera{
		cfg: cfg, stream: stream, off: off, packets: make(chan rtpleg.VideoPacket, queuedPackets), infoRequests: make(chan struct{}, 1),
		limiter: rate.NewLimiter(rtpleg.MaxVideoBitrate/8, maxBurstBytes),
	}
}

// updatePublication publishes the codec that the endpoint sends, and mutes the track while it sends none.
func (c *camera) updatePublication(ctx context.Context, receiving bool, now time.Time) error {
	c.mu.Lock()
	codec, live := c.codec, receiving && !c.off.Load() && now.Sub(c.heardAt) < cameraTimeout
	c.mu.Unlock()
	meeting := c.cfg.Client
	if c.published != nil && c.published.codec != codec && meeting.Local(wire.Camera) != nil {
		if err := meeting.Unpublish(ctx, c.published.LocalTrack); err != nil {
			return err
		}
	}
	if meeting.Local(wire.Camera) == nil {
		if c.unmuted.Store(nil); !live {
			return nil
		}
		track, err := meeting.Publish(ctx, client.Publication{Source: wire.Camera, Codec: codec.String()})
		if err != nil {
			return err
		}
		c.published = &publication{track, codec}
	} else if live != (c.unmuted.Load() != nil) {
		if err := meeting.Mute(ctx, c.published.LocalTrack, !live); err != nil {
			return err
		}
	}
	if live {
		c.unmuted.Store(c.published)
	} else {
		c.unmuted.Store(nil)
	}
	return nil
}

func (c *camera) exceedsLimits(now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return now.Sub(c.exceededAt) < problemDelay/2
}

func (c *camera) forwardPackets(ctx context.Context) {
	for ticks := time.Tick(updateInterval); ; c.requestDueKeyFrame(time.Now()) {
		select {
		case <-ctx.Done():
			return
		case now := <-ticks:
			if len(c.packets) == 0 { // the missing packet may be queued
				c.forwardFrames(c.in.skipOverduePackets(now), now)
			}
		case p := <-c.packets:
			c.forwardPacket(p, time.Now())
		}
	}
}

func (c *camera) forwardPacket(p rtpleg.VideoPacket, now time.Time) {
	if len(p.Payload) > 0 {
		c.followStream(p, now)
	} else if p.Stream != c.in.stream {
		return
	}
	c.forwardFrames(c.in.addPacket(p, now), now)
}

func (c *camera) forwardFrames(frames []encodedFrame, now time.Time) {
	track := c.findOpenTrack()
	if track == nil {
		c.continuous = false
		return
	}
	for _, f := range frames {
		if f.isKeyFrame() {
			c.continuous, c.keyFrameWanted, c.unanswered = true, false, false
		}
		c.continuous = c.continuous && c.admitFrame(f, now) && c.writeFrame(track, f) == nil
	}
}

// findOpenTrack returns nil while the endpoint's frames cannot be published.
func (c *camera) findOpenTrack() *publication {
	if track := c.unmuted.Load(); track != nil && track.codec == c.in.codec && track.Layers() > 0 && !c.off.Load() {
		return track
	}
	return nil
}

func (c *camera) requestDueKeyFrame(now time.Time) {
	track := c.findOpenTrack()
	if track == nil {
		return
	}
	select {
	case <-track.KeyFrames():
		c.keyFrameWanted = true
	default:
	}
	if (c.keyFrameWanted || !c.continuous || !c.in.decodable) && now.Sub(c.requestedAt) >= keyFrameInterval {
		if !c.stream.RequestKeyFrame() || c.unanswered {
			notify(c.infoRequests)
		}
		c.requestedAt, c.unanswered = now, true
	}
}

func (c *camera) followStream(p rtpleg.VideoPacket, now time.Time) {
	if p.Codec != c.in.codec || p.Stream != c.in.stream {
		c.in = depacketizer{codec: p.Codec, stream: p.Stream, parser: c.in.parser}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.codec, c.heardAt = p.Codec, now
}

func (c *camera) admitFrame(f encodedFrame, now time.Time) bool {
	if f.macroblocks <= rtpleg.MaxMacroblocks && c.limiter.AllowN(now, len(f.data)) {
		return true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.exceededAt = now
	return false
}

// writeFrame advances the track's clock by an empty frame, since a frame's duration is not known in time.
func (c *camera) writeFrame(track *publication, f encodedFrame) error {
	previous := c.timeline.last
	step := time.Duration(c.timeline.mapTimestamp(f.timestamp, c.stream.Clock())-previous) * time.Second / rtpleg.VideoClockRate
	return errors.Join(track.WriteFrame(nil, min(step, maxClockStep)), track.WriteFrame(f.data, 0))
}

func (c *camera) sendInfoRequests(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.infoRequests:
			if err := c.cfg.Dialog.RequestKeyFrame(ctx); errors.Is(err, errors.ErrUnsupported) {
				c.cfg.Log.Info("sip: the endpoint refuses key frame requests by INFO", "error", err)
				return
			}
		}
	}
}
