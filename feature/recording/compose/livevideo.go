package compose

import (
	"context"
	"os"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtpframe"
	media "github.com/sotto-edge/sotto/perc/frame"
)

// cameraTimeout ends a camera's video, so that its last frame does not stay. A screen that does not
// change may send nothing.
const cameraTimeout = 3 * time.Second

// liveVideo decodes one video, whose codec and resolution may change, to about the size of its tile.
type liveVideo struct {
	ctx     context.Context
	cancel  context.CancelFunc
	screen  bool
	frames  chan rtpframe.Frame
	decoded chan timedFrame

	wantedShift atomic.Int32 // how often the output's size is halved for the tile
	broken      atomic.Bool  // delta frames are useless
	resizing    atomic.Bool  // the decoder starts anew at the next key frame

	// Guarded by the lock of the Live.
	shownAt       time.Duration
	current, next timedFrame
}

type timedFrame struct {
	at    time.Duration
	frame *frame
}

func newLiveVideo(ctx context.Context, screen bool) *liveVideo {
	v := &liveVideo{screen: screen, frames: make(chan rtpframe.Frame, queuedFrames), decoded: make(chan timedFrame, 16)}
	v.ctx, v.cancel = context.WithCancel(ctx)
	v.broken.Store(true)
	return v
}

// show notes the size of the tile.
func (v *liveVideo) show(tile size, now time.Duration) {
	var shift int32
	for shift < 2 && tile.width <= outputSize.width>>(shift+1) && tile.height <= outputSize.height>>(shift+1) {
		shift++
	}
	v.shownAt = now
	v.wantedShift.Store(shift)
}

// write queues a frame. After a loss it drops frames until a key frame.
func (v *liveVideo) write(f rtpframe.Frame) (needsKeyFrame bool) {
	if f.KeyFrame {
		v.broken.Store(false)
	}
	if !v.broken.Load() {
		select {
		case v.frames <- f:
		default:
			v.broken.Store(true)
		}
	}
	return v.broken.Load() || v.resizing.Load() && !f.KeyFrame
}

func (v *liveVideo) decode(l *Live) {
	var p *pipeline
	defer func() { p.close() }()
	var codec media.Codec
	var shift int32
	clock, last := rtpClock{rate: 90000}, time.Duration(0)
	for {
		var f rtpframe.Frame
		select {
		case f = <-v.frames:
		case <-v.ctx.Done():
			return
		}
		wanted := v.wantedShift.Load()
		if f.KeyFrame && (p == nil || f.Codec != codec || wanted != shift) {
			p.close()
			codec, shift = f.Codec, wanted
			p, _ = startPipeline(v.ctx, formatIVFHeader(codec), func(ctx context.Context, input *os.File) (*decoder, error) {
				return l.ffmpeg.decodeVideo(ctx, input, "ivf", size{outputSize.width >> shift, outputSize.height >> shift})
			}, v.readFrames) // the next key frame is another attempt
		}
		v.resizing.Store(wanted != shift)
		last = max(last+time.Millisecond, clock.place(f.Timestamp, f.Arrived.Sub(l.start)))
		if p == nil || f.Codec != codec || !p.write(formatIVFFrame(last, f.Data)) {
			p.close()
			p = nil
			v.broken.Store(true)
		}
	}
}

func (v *liveVideo) readFrames(ctx context.Context, d *decoder) {
	for at, ok := d.readTimestamp(); ok; at, ok = d.readTimestamp() {
		f, ok := d.readFrame(nil)
		if !ok {
			return
		}
		select {
		case v.decoded <- timedFrame{at, f}:
		case <-ctx.Done():
			return
		}
	}
}

// take returns the latest decoded frame that is due, or nil.
func (v *liveVideo) take(now time.Duration) *frame {
	for more := true; more && v.next.at <= now; {
		v.current = v.next
		select {
		case v.next = <-v.decoded:
		default:
			more = false
		}
	}
	if !v.screen && now-v.current.at > cameraTimeout {
		return nil
	}
	return v.current.frame
}
