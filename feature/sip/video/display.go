package video

import (
	"context"
	"errors"
	"math"
	"sync"
	"time"

	"github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/rtpleg"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	// blankInterval is the wait for a new source before the screen is cleared, and the period of the
	// blank frames.
	blankInterval = 2 * time.Second
	// sourceTimeout is the time without a usable frame after which another track is shown.
	sourceTimeout    = 8 * time.Second
	estimateInterval = time.Second
	// audioAllowance is added to the endpoint's bit rate, because the SFU's budget includes audio.
	audioAllowance = 64_000
	// screenBitrate is the most that a browser sends in one layer.
	screenBitrate = 2_500_000
	// viewShare is the part of a size limit that is requested. The SFU takes the smallest layer with 70 % of
	// the requested pixels, and each layer has four times those of the one below.
	viewShare = 0.36
	frameRate = 30
)

// display subscribes to the track that the endpoint is to show. It belongs to the relay's goroutine.
type display struct {
	client    *client.Client
	stream    *rtpleg.Video
	out       output
	suspended suspensions

	track      wire.Track // zero if there is nothing to show
	previous   []string   // tracks to unsubscribe from
	subscribed bool
	poor       bool // the SFU's grade, which tells a track that it has paused from one that is still
	limit      int  // in macroblocks: lowered if the SFU's layer is too large
	viewed     int  // the limit that the SFU knows

	source  *client.Stream
	cancel  context.CancelFunc
	reading sync.WaitGroup

	selectedAt, blankAt, requestedAt, estimatedAt time.Time
}

func newDisplay(c *client.Client, stream *rtpleg.Video) *display {
	return &display{client: c, stream: stream, out: output{sender: stream}, suspended: suspensions{}}
}

// showBestTrack takes the result of rankTracks.
func (d *display) showBestTrack(ctx context.Context, tracks []wire.Track, terms rtpleg.VideoTerms, now time.Time) (problem string, err error) {
	if d.track.ID != "" {
		d.checkProgress(now)
	}
	best, problem := d.suspended.selectTrack(tracks, terms, now)
	if best.ID != d.track.ID || best.Codec != d.track.Codec {
		d.switchTrack(best, now)
	}
	d.sendDueBlankFrame(now)
	return problem, errors.Join(d.sendFeedback(now), d.updateSubscription(ctx, terms))
}

// clearScreen replaces the last frame while the caller has no session, as when it is back in the waiting room.
func (d *display) clearScreen(now time.Time) {
	if !d.out.readProgress().sentAt.IsZero() {
		d.out.resetSource()
		d.blankAt = now
	}
	d.selectedAt = now // the track is not at fault
	d.sendDueBlankFrame(now)
}

func (d *display) sendDueBlankFrame(now time.Time) {
	if d.out.readProgress().sentAt.IsZero() && now.Sub(d.blankAt) >= blankInterval {
		d.blankAt = now
		d.out.sendBlankFrame()
	}
}

func (d *display) checkProgress(now time.Time) {
	p := d.out.readProgress()
	switch idle := min(now.Sub(p.sentAt), now.Sub(d.selectedAt)); {
	case p.oversize > 0 && (!d.track.Simulcast || idle > sourceTimeout/2):
		d.suspended.suspendTrack(d.track.ID, true, now)
	case p.oversize > 0:
		d.limit = min(d.limit, p.oversize/2)
	case idle > sourceTimeout/2 && d.track.Source == wire.Screen && !d.poor: // a slide needs no frames
		if p.sentAt.IsZero() {
			d.out.keyFrameWanted.Store(true)
		} else if idle > 2*sourceTimeout { // the grade has had time to fall
			delete(d.suspended, d.track.ID)
		}
	case idle > sourceTimeout: // the SFU pauses a track that exceeds the estimate
		d.suspended.suspendTrack(d.track.ID, !d.track.Simulcast && d.stream.Bitrate() < screenBitrate, now)
	case idle > sourceTimeout/2: // a still source may send nothing unless it is asked
		d.out.keyFrameWanted.Store(true)
	case p.sentAt.Sub(d.selectedAt) > time.Second:
		delete(d.suspended, d.track.ID)
	}
}

func (d *display) switchTrack(to wire.Track, now time.Time) {
	if d.track.ID != "" {
		d.previous = append(d.previous, d.track.ID)
	}
	d.stopReading()
	d.out.resetSource()
	d.track, d.subscribed, d.limit, d.selectedAt, d.blankAt = to, false, rtpleg.MaxMacroblocks, now, now
	if to.ID == "" {
		d.blankAt = time.Time{}
	}
}

// updateSubscription subscribes before it unsubscribes, so that the new track gets another slot and its
// first packets are not taken for those of the old one.
func (d *display) updateSubscription(ctx context.Context, terms rtpleg.VideoTerms) error {
	if format, ok := findFormat(terms, rtp.ParseCodec(d.track.Codec)); ok {
		if limit := min(d.limit, format.Macroblocks, format.MacroblockRate/frameRate); limit != d.viewed || !d.subscribed {
			side := 1 + int(math.Sqrt(viewShare*macroblockPixels*float64(limit)))
			if err := d.client.SetViews(ctx, client.View{Track: d.track.ID, Width: side, Height: side}); err != nil {
				return err
			}
			d.viewed = limit
		}
		if !d.subscribed {
			if _, err := d.client.Subscribe(ctx, d.track.ID); err != nil {
				return err
			}
			d.subscribed = true
		}
	}
	for ; len(d.previous) > 0; d.previous = d.previous[1:] {
		if err := d.client.Unsubscribe(ctx, d.previous[0]); err != nil {
			return err
		}
		d.subscribed = d.subscribed && d.previous[0] != d.track.ID
	}
	return nil
}

// sendFeedback passes on the endpoint's bit rate, by which the SFU selects the layer, and its need for a
// key frame.
func (d *display) sendFeedback(now time.Time) error {
	if d.source != nil && d.out.keyFrameWanted.Load() && now.Sub(d.requestedAt) >= keyFrameInterval {
		d.requestedAt = now
		return d.source.RequestKeyFrame()
	}
	if d.source == nil || now.Sub(d.estimatedAt) < estimateInterval {
		return nil
	}
	d.estimatedAt = now
	return d.client.WriteRTCP(&rtcp.ReceiverEstimatedMaximumBitrate{Bitrate: float32(d.stream.Bitrate() + audioAllowance), SSRCs: []uint32{d.source.SSRC()}})
}

// readStream starts to forward a stream if it carries the selected track.
func (d *display) readStream(ctx context.Context, s *client.Stream) {
	if s.Track.ID != d.track.ID {
		return
	}
	d.stopReading()
	d.source = s
	ctx, d.cancel = context.WithCancel(ctx)
	codec := rtp.ParseCodec(d.track.Codec)
	d.reading.Go(func() {
		var parser frameParser
		for f, err := s.ReadFrame(ctx); err == nil && ctx.Err() == nil; f, err = s.ReadFrame(ctx) {
			if f.Codec == codec {
				d.out.forwardFrame(parser.parseFrame(codec, f.Data, f.Timestamp), time.Now())
			}
		}
	})
}

func (d *display) stopReading() {
	if d.source != nil {
		d.cancel()
		d.reading.Wait()
		d.source = nil
	}
}
