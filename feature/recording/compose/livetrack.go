package compose

import (
	"context"
	"os"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtpframe"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// maxLateness is how late a frame may arrive before its stream is taken to have restarted.
	maxLateness = 600 * time.Millisecond
	// audioTolerance is how far audio may be from its position before it is padded or dropped.
	audioTolerance = 60 * time.Millisecond
	// decoderRestartDelay keeps a decoder that cannot start from using up the CPU.
	decoderRestartDelay = 200 * time.Millisecond
	queuedFrames        = 256
)

// rtpClock maps RTP timestamps to the output's time, by the frames that were delayed least.
type rtpClock struct {
	rate      int64
	started   bool
	timestamp uint32
	at        time.Duration
}

func (c *rtpClock) place(timestamp uint32, arrival time.Duration) time.Duration {
	step := time.Duration(int64(int32(timestamp-c.timestamp)) * int64(time.Second) / c.rate)
	c.at += step + step/1000 // follows a sender whose clock is slow
	if !c.started || c.at > arrival || arrival-c.at > maxLateness {
		c.at = arrival
	}
	c.started, c.timestamp = true, timestamp
	return c.at
}

// pipeline is a decoder that is fed through a pipe, with the goroutine that reads it.
type pipeline struct {
	input  *os.File
	cancel context.CancelFunc
	reader sync.WaitGroup
}

func startPipeline(ctx context.Context, header []byte, start func(context.Context, *os.File) (*decoder, error), read func(context.Context, *decoder)) (*pipeline, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer r.Close()
	p := &pipeline{input: w}
	ctx, p.cancel = context.WithCancel(ctx)
	d, err := start(ctx, r)
	if err != nil {
		p.close()
		return nil, err
	}
	p.reader.Go(func() {
		read(ctx, d)
		_ = d.close() // the next write fails, and another decoder starts
	})
	p.write(header)
	return p, nil
}

func (p *pipeline) write(data []byte) bool {
	_, err := p.input.Write(data)
	return err == nil
}

// close may be called on nil.
func (p *pipeline) close() {
	if p != nil {
		p.cancel()
		_ = p.input.Close() // nothing is buffered
		p.reader.Wait()
	}
}

// liveAudio decodes one audio stream into consecutive ticks.
type liveAudio struct {
	frames  chan rtpframe.Frame
	decoded chan audioTick

	// Guarded by the lock of the Live.
	next    *audioTick
	speaker string
}

type audioTick struct {
	at      time.Duration
	samples []int16
}

// decode keeps a decoder running, and feeds it silence while nothing arrives.
func (a *liveAudio) decode(ctx context.Context, l *Live) {
	for ; ctx.Err() == nil; run.Sleep(ctx, decoderRestartDelay) {
		origin := max(0, time.Since(l.start)-maxLateness).Truncate(tickDuration)
		p, err := startPipeline(ctx, formatOpusHeader(), func(ctx context.Context, input *os.File) (*decoder, error) {
			return l.ffmpeg.decodeAudio(ctx, input, "matroska")
		}, func(ctx context.Context, d *decoder) {
			for at := origin; !d.ended && ctx.Err() == nil; at += tickDuration {
				select {
				case a.decoded <- audioTick{at, d.readSamples(tickSamples)}:
				case <-ctx.Done():
				}
			}
		})
		if err == nil {
			a.feed(ctx, p, l.start.Add(origin))
			p.close()
		}
	}
}

func (a *liveAudio) feed(ctx context.Context, p *pipeline, origin time.Time) {
	clock, written, ok := rtpClock{rate: sampleRate}, time.Duration(0), true
	write := func(packet []byte) {
		ok = p.write(formatOpusCluster(written, packet))
		written += parseOpusDuration(packet)
	}
	pad := func(until time.Duration) {
		for ok && written+10*time.Millisecond < until {
			write(opusSilence)
		}
	}
	for idle := time.Tick(100 * time.Millisecond); ok; {
		select {
		case f := <-a.frames:
			at := clock.place(f.Timestamp, f.Arrived.Sub(origin))
			if at-written > audioTolerance {
				pad(at)
			}
			if written-at <= audioTolerance && parseOpusDuration(f.Data) > 0 {
				write(f.Data)
			}
		case <-idle:
			if len(a.frames) == 0 {
				pad(time.Since(origin) - maxLateness)
			}
		case <-ctx.Done():
			return
		}
	}
}

// take returns the samples of a tick, or nil if they are not decoded yet.
func (a *liveAudio) take(now time.Duration) []int16 {
	for a.next == nil || a.next.at < now {
		select {
		case tick := <-a.decoded:
			a.next = &tick
		default:
			return nil
		}
	}
	if a.next.at > now {
		return nil
	}
	return a.next.samples
}
