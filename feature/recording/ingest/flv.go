package ingest

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/abema/go-mp4"
	"github.com/bluenviron/gortmplib/pkg/message"

	"github.com/sotto-edge/sotto/feature/recording/compose"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// playoutDelay covers the transcoders' latency, so that audio and video leave in sync and evenly.
	playoutDelay = 400 * time.Millisecond
	// maxLead is how far a frame may be ahead of real time.
	maxLead = 10 * time.Second
	// maxStep is how far timestamps may go back, or skip ahead, before they count as restarted.
	maxStep = time.Second
	// maxBacklog is the number of bytes of a track that wait for the admission.
	maxBacklog = 4 << 20

	// minGap is the step in the timestamps that counts as missing media. No AAC or MP3 frame is as long.
	minGap = 300 * time.Millisecond
	// Overdue audio catches up with a 20 ms frame in each catchUpInterval. catchUpSlack makes up for late timers.
	catchUpInterval, catchUpSlack = 10 * time.Millisecond, 50 * time.Millisecond

	audioTag, videoTag = 8, 9
)

var errCodecs = errors.New("the codecs must be H.264, and AAC or MP3")

// flvTag is an audio or video tag of the FLV specification, version 10.1, annex E.
type flvTag struct {
	kind      byte
	dts, pts  time.Duration
	body      []byte
	isConfig  bool
	isStarter bool // decoding can begin here
}

// convertMessage returns the zero tag for a message without media.
func convertMessage(m message.Message) (flvTag, error) {
	switch m := m.(type) {
	case *message.Video:
		if m.Codec == message.CodecH264 {
			return convertVideo(m)
		}
	case *message.Audio:
		return convertAudio(m)
	case *message.VideoExSequenceStart, *message.AudioExSequenceStart:
	default:
		return flvTag{}, nil
	}
	return flvTag{}, errCodecs
}

func convertVideo(m *message.Video) (flvTag, error) {
	tag := flvTag{kind: videoTag, dts: m.DTS, pts: m.DTS + m.PTSDelta, isConfig: m.Type == message.VideoTypeConfig, isStarter: m.IsKeyFrame}
	frameType, offset := byte(2), m.PTSDelta.Milliseconds()
	if m.IsKeyFrame {
		frameType = 1
	}
	body := bytes.NewBuffer([]byte{frameType<<4 | m.Codec, byte(m.Type), byte(offset >> 16), byte(offset >> 8), byte(offset)})
	if body.Write(m.AU); tag.isConfig {
		if _, err := mp4.Marshal(body, m.AVCConfig, mp4.Context{}); err != nil {
			return tag, err
		}
	}
	tag.body = body.Bytes()
	return tag, nil
}

func convertAudio(m *message.Audio) (_ flvTag, err error) {
	header, data := []byte{m.Codec<<4 | byte(m.Rate)<<2 | byte(m.Depth)<<1}, m.AU
	if m.IsStereo {
		header[0] |= 1
	}
	isConfig := m.Codec == message.CodecMPEG4Audio && m.AACType == message.AudioAACTypeConfig
	if m.Codec == message.CodecMPEG4Audio {
		header = append(header, byte(m.AACType))
	}
	if m.AACConfig != nil {
		data, err = m.AACConfig.Marshal()
	}
	return flvTag{kind: audioTag, dts: m.DTS, pts: m.DTS, body: append(header, data...), isConfig: isConfig, isStarter: true}, err
}

// encode returns the tag with a timestamp, followed by its size.
func (t flvTag) encode(at time.Duration) []byte {
	size, ms := len(t.body), at.Milliseconds()
	header := []byte{t.kind, byte(size >> 16), byte(size >> 8), byte(size), byte(ms >> 16), byte(ms >> 8), byte(ms), byte(ms >> 24), 0, 0, 0}
	return binary.BigEndian.AppendUint32(slices.Concat(header, t.body), uint32(len(header)+size))
}

// flvDemuxer gives each track of an RTMP stream a transcoder of its own, so that neither need exist.
type flvDemuxer struct {
	encoder *encoder
	ffmpeg  *compose.FFmpeg
	origin  time.Time // of the stream's timestamps
	tracks  [2]flvTrack
}

type flvTrack struct {
	config     flvTag
	transcoder *compose.Transcoder
	// Until the encoder is admitted, backlog is an FLV stream that begins with the last key frame, first. RTMP
	// cannot request another one.
	backlog []byte
	first   flvTag

	// An encoder's timestamps may restart. offset keeps them continuous, and last is the latest with it.
	offset, last time.Duration
	arrived      time.Time // of last

	gap atomic.Pointer[timeRange] // the latest one

	// A new sequence header needs a new transcoder, whose frames follow those of the previous one.
	replaced      *atomic.Bool
	done, earlier chan struct{} // closed when the latest transcoder has played, and the one before it
	out           *track        // belongs to the transcoder that is playing
}

type timeRange struct{ from, to time.Duration }

// rebaseTag reports whether the track's timestamps have restarted. It then takes the other track's offset if
// that has just restarted too, which keeps them in sync.
func (t *flvTrack) rebaseTag(tag *flvTag, other *flvTrack, now time.Time) (restarted bool) {
	if tag.isConfig { // many encoders give it the time 0
		tag.dts, tag.pts = t.last, t.last
		return false
	}
	if t.arrived.IsZero() {
		t.offset, t.arrived = other.offset, now
		t.last = tag.dts + t.offset
	}
	// A track may pause, so a step ahead counts only beyond real time and the other track.
	at, resumed := tag.dts+t.offset, max(t.last+now.Sub(t.arrived), other.last)
	if restarted = at < t.last-maxStep || at > resumed+maxStep; restarted {
		if t.offset = resumed + time.Millisecond - tag.dts; (other.offset - t.offset).Abs() < maxStep {
			t.offset = other.offset
		}
	}
	tag.dts, tag.pts = tag.dts+t.offset, tag.pts+t.offset
	if tag.dts-t.last >= minGap {
		t.gap.Store(&timeRange{t.last, tag.dts})
	}
	t.last, t.arrived = tag.dts, now
	return restarted
}

func (t *flvTrack) extendBacklog(tag flvTag) {
	switch {
	case tag.isConfig:
		t.config, t.backlog = tag, nil
	case tag.isStarter:
		flags := map[byte]byte{audioTag: 4, videoTag: 1}[tag.kind]
		if t.first, t.backlog = tag, []byte{'F', 'L', 'V', 1, flags, 0, 0, 0, 9, 0, 0, 0, 0}; t.config.isConfig {
			t.backlog = append(t.backlog, t.config.encode(tag.dts)...)
		}
	case len(t.backlog)+len(tag.body) > maxBacklog:
		t.backlog = nil
	}
	if t.backlog != nil {
		t.backlog = append(t.backlog, tag.encode(tag.dts)...)
	}
}

func (d *flvDemuxer) write(m message.Message) error {
	tag, err := convertMessage(m)
	if err != nil || tag.kind == 0 {
		return err
	}
	t := &d.tracks[tag.kind-audioTag]
	if t.rebaseTag(&tag, &d.tracks[videoTag-tag.kind], time.Now()) {
		d.encoder.cfg.Log.Info("the encoder's timestamps restarted", slog.String("room", d.encoder.Ticket.Room))
	}
	if tag.kind == videoTag && tag.isConfig && t.transcoder != nil && !bytes.Equal(tag.body, t.config.body) {
		t.replaced.Store(true)
		_ = t.transcoder.Input.Close() // ffmpeg then ends after its last frame
		t.transcoder = nil
	}
	data := tag.encode(tag.dts)
	if t.transcoder == nil {
		if t.extendBacklog(tag); t.backlog == nil || !d.encoder.isAdmitted() {
			return nil
		}
		if d.origin.IsZero() { // the backlog is overdue, and adds no delay
			d.origin = time.Now().Add(playoutDelay - tag.dts)
		}
		if err := d.startTranscoder(t); err != nil {
			return err
		}
		data, t.backlog = t.backlog, nil
	}
	if _, err := t.transcoder.Input.Write(data); err != nil {
		<-d.encoder.ctx.Done() // the track ends the encoder, with ffmpeg's message
		return err
	}
	return nil
}

func (d *flvDemuxer) startTranscoder(t *flvTrack) error {
	e, first := d.encoder, t.first
	if t.earlier != nil {
		<-t.earlier // at most two run at a time
	}
	transcoder, err := d.ffmpeg.StartTranscoder(e.ctx, first.kind == videoTag)
	if err != nil {
		return err
	}
	codec, replaced, previous, done := map[byte]string{audioTag: "opus", videoTag: "vp8"}[first.kind], new(atomic.Bool), t.done, make(chan struct{})
	t.transcoder, t.replaced, t.earlier, t.done = transcoder, replaced, previous, done
	e.tracks.Go(func() {
		defer close(done)
		var err error
		if previous != nil {
			<-previous
		}
		if t.out == nil {
			t.out, err = e.publish(codec)
		}
		if err == nil {
			err = t.playFrames(e.ctx, transcoder.ReadFrame, d.origin, first, func(data []byte, at time.Duration) error {
				return t.out.write(data, uint32(at.Milliseconds()*int64(t.out.clockRate/1000)))
			})
		}
		if closeErr := transcoder.Close(); !replaced.Load() || !errors.Is(err, io.EOF) {
			e.end(fmt.Errorf("%s: %w", codec, errors.Join(err, closeErr)))
		}
	})
	return nil
}

// playFrames publishes a transcoder's frames, each when it is due. read counts their time from the tag first.
//
// After a gap, much audio is overdue at once. The silence with which the transcoder fills the gap is skipped,
// and the encoder's own audio is paced.
func (t *flvTrack) playFrames(ctx context.Context, read func() ([]byte, time.Duration, error), origin time.Time, first flvTag,
	write func([]byte, time.Duration) error,
) error {
	var earliest time.Time // for the next audio frame
	for {
		data, at, err := read()
		if err != nil {
			return err
		}
		at += first.pts
		now, due := time.Now(), origin.Add(at)
		if first.kind == audioTag {
			if gap := t.gap.Load(); gap != nil && at > gap.from && at < gap.to && due.Before(now) {
				continue
			}
			due = slices.MaxFunc([]time.Time{due, earliest, now.Add(-catchUpSlack)}, time.Time.Compare)
			earliest = due.Add(catchUpInterval)
		}
		switch lead := due.Sub(now); {
		case lead > maxLead:
			return errors.New("the encoder sends faster than real time")
		case !run.Sleep(ctx, lead):
			return ctx.Err()
		}
		if err := write(data, at); err != nil {
			return err
		}
	}
}
