package compose

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/internal/format/videofile"
	"github.com/sotto-edge/sotto/sfu/record"
)

// ErrTooLarge means that the output has reached Export.MaxBytes.
var ErrTooLarge = errors.New("the video does not fit into the available space")

// Export describes the MP4 file of a recording.
type Export struct {
	Parts    []string // directories of unencrypted recordings, each of which continues the one before
	Output   string   // must not exist; it appears when it is complete
	Layout   Layout
	MaxBytes int64 // 0: no limit
	// Warn is told of each file that is missing from the output.
	Warn func(error)
}

// Export writes the file and returns its duration.
func (f *FFmpeg) Export(ctx context.Context, x Export) (time.Duration, error) {
	if _, err := os.Lstat(x.Output); err == nil {
		return 0, fmt.Errorf("%s: %w", x.Output, os.ErrExist)
	}
	line, err := buildTimeline(x.Parts)
	if err != nil {
		return 0, err
	}
	for _, name := range line.skipped {
		x.Warn(fmt.Errorf("%q is encrypted or unreadable, and was left out", name))
	}
	partial := x.Output + ".partial"
	if err := os.WriteFile(partial, nil, 0o600); err != nil {
		return 0, err
	}
	defer os.Remove(partial)
	output := []string{"-movflags", "+faststart", "-f", "mp4", "-y", "file:" + partial}
	if x.MaxBytes > 0 {
		output = append([]string{"-fs", strconv.FormatInt(x.MaxBytes, 10)}, output...)
	}
	e, err := f.startEncoder(ctx, nil, output...)
	if err != nil {
		return 0, err
	}
	err = f.play(ctx, line, x.Layout, x.Warn, e)
	if info, statErr := os.Stat(partial); statErr == nil && x.MaxBytes > 0 && info.Size() >= x.MaxBytes {
		return 0, ErrTooLarge
	}
	if err != nil {
		return 0, err
	}
	return line.duration, os.Rename(partial, x.Output)
}

// OpenFunc returns the content of a track's file, as a regular file or a pipe.
type OpenFunc func(*record.FileEntry) (*os.File, error)

// Part is an unencrypted recording whose files need not be on a disk.
type Part struct {
	record.Manifest
	Open OpenFunc
}

// Stream writes the video of consecutive parts to w as a fragmented MP4 file in the grid layout,
// and returns its duration. It creates no file.
func (f *FFmpeg) Stream(ctx context.Context, parts []Part, w io.Writer, warn func(error)) (time.Duration, error) {
	line, err := placeParts(parts)
	if err != nil {
		return 0, err
	}
	e, err := f.startEncoderWithOutput(ctx, w, slices.Concat(videofile.FFmpegOutput, []string{"pipe:1"})...)
	if err != nil {
		return 0, err
	}
	return line.duration, f.play(ctx, line, Grid, warn, e)
}

// play passes a timeline to an encoder, and closes that.
func (f *FFmpeg) play(ctx context.Context, line *timeline, layout Layout, warn func(error), e *encoder) error {
	p := &playback{ffmpeg: f, timeline: line, warn: warn, labels: map[string]plane{}}
	complete := p.render(ctx, layout, e)
	switch err := e.close(); {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		return err
	case !complete:
		return errors.New("ffmpeg: the encoder exited early")
	case !p.decoded:
		return ErrNoMedia
	}
	return nil
}

// playback steps through a timeline.
type playback struct {
	ffmpeg   *FFmpeg
	timeline *timeline
	warn     func(error)
	labels   map[string]plane
	noLabels bool
	started  int // clips
	players  []*player
	decoded  bool // any audio or video
}

// render reports whether the encoder has accepted all of the output.
func (p *playback) render(ctx context.Context, layout Layout, e *encoder) bool {
	defer p.selectPlayers(p.timeline.duration + maxDuration)
	mix, canvas := newMixer(), newCanvas(func(name string) plane { return p.findLabel(ctx, name) })
	for now := time.Duration(0); now < p.timeline.duration; now += tickDuration {
		p.selectPlayers(now)
		for _, player := range p.players {
			if player.track.Kind == "audio" {
				player.mixAudio(ctx, now, mix)
			}
		}
		audio := mix.finishTick()
		canvas.draw(arrange(layout, p.listTiles(ctx, now), mix.speaker))
		if ctx.Err() != nil || !e.write(canvas.frame, audio) {
			return false
		}
	}
	return true
}

// selectPlayers keeps a player for each clip that overlaps the tick.
func (p *playback) selectPlayers(now time.Duration) {
	for clips := p.timeline.clips; p.started < len(clips) && clips[p.started].from < now+tickDuration; p.started++ {
		p.players = append(p.players, &player{clip: clips[p.started], playback: p})
	}
	p.players = slices.DeleteFunc(p.players, func(player *player) bool {
		if now >= player.to {
			player.close()
		}
		return now >= player.to
	})
}

func (p *playback) listTiles(ctx context.Context, now time.Duration) (tiles []tile) {
	for _, a := range p.timeline.attendances {
		if a.contains(now) {
			tiles = append(tiles, tile{participant: a.participant, name: a.name})
		}
	}
	for _, player := range p.players {
		track := player.track
		if track.Kind != "video" || !player.contains(now) || slices.ContainsFunc(player.mutes, func(m span) bool { return m.contains(now) }) {
			continue
		}
		video := func() *frame { return player.seekFrame(ctx, now) }
		if track.Source == "screen" {
			tiles = append(tiles, tile{participant: track.Participant, name: track.Name, screen: true, video: video})
		} else if i := indexOf(tiles, track.Participant); i >= 0 {
			tiles[i].video = video
		}
	}
	return tiles
}

func (p *playback) findLabel(ctx context.Context, name string) plane {
	label, ok := p.labels[name]
	if !ok && !p.noLabels {
		var err error
		if label, err = p.ffmpeg.renderLabel(ctx, name); err != nil {
			p.noLabels = true
			p.warn(fmt.Errorf("names were left out, because ffmpeg lacks the drawtext filter or a font: %w", err))
		}
		p.labels[name] = label
	}
	return label
}
