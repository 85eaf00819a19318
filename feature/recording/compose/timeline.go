package compose

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/sfu/record"
)

const (
	maxDuration = 7 * 24 * time.Hour
	// maxTakeoverGap is the longest gap between two parts that is taken as real, and not as a
	// difference between the clocks of their nodes.
	maxTakeoverGap = 5 * time.Minute
	maxDriftPPM    = 1000
	// maxConcurrentClips bounds the ffmpeg processes.
	maxConcurrentClips = 128
)

// ErrNoMedia means that a recording has no track that can be decoded.
var ErrNoMedia = errors.New("the recording has no playable audio or video")

// span is an interval of the output.
type span struct{ from, to time.Duration }

func (s span) contains(t time.Duration) bool { return s.from <= t && t < s.to }

// clip is one file of a track, placed in the output.
type clip struct {
	span
	open  OpenFunc
	track *record.TrackEntry
	file  *record.FileEntry
	rate  float64 // of the file's clock, relative to the output's
	mutes []span
}

// position converts a time of the output to one of the file.
func (c *clip) position(t time.Duration) time.Duration {
	return time.Duration(float64(t-c.from) * c.rate)
}

// attendance is the time in which a participant has a tile.
type attendance struct {
	span
	participant, name string
	left              bool // for a breakout room
}

// timeline places the parts of a recording in the output. It has the main room only.
type timeline struct {
	duration    time.Duration
	clips       []*clip
	attendances []*attendance // in order of arrival
	skipped     []string      // files that cannot be decoded
}

// toDuration converts seconds of a manifest, which may be damaged, without overflow.
func toDuration(seconds float64) time.Duration {
	limit := 2 * maxDuration.Seconds()
	return time.Duration(max(-limit, min(seconds, limit)) * float64(time.Second))
}

// buildTimeline reads the manifests of consecutive parts.
func buildTimeline(dirs []string) (*timeline, error) {
	parts := make([]Part, len(dirs))
	for i, dir := range dirs {
		m, err := record.ReadManifest(dir)
		if err != nil {
			return nil, err
		}
		parts[i] = Part{m, func(f *record.FileEntry) (*os.File, error) { return os.OpenInRoot(dir, f.Name) }}
	}
	return placeParts(parts)
}

func placeParts(parts []Part) (*timeline, error) {
	t := new(timeline)
	for i, m := range parts {
		length := m.Duration()
		if i+1 < len(parts) {
			if next := parts[i+1].StartedAt.Sub(m.StartedAt); next > length-2*time.Second && next-length < maxTakeoverGap {
				length = max(next, 0)
			}
		}
		if length > maxDuration-t.duration {
			return nil, fmt.Errorf("the recording is longer than %v", maxDuration)
		}
		part := span{t.duration, t.duration + length}
		for _, track := range m.Tracks {
			if track != nil && track.Breakout != "" {
				t.endAttendance(track.Participant)
			} else if track != nil {
				t.addTrack(m.Open, track, part)
			}
		}
		t.duration = part.to
	}
	if len(t.clips) == 0 {
		return nil, ErrNoMedia
	}
	slices.SortStableFunc(t.clips, func(a, b *clip) int { return int((a.from - b.from).Milliseconds()) })
	var ends []time.Duration
	for _, c := range t.clips {
		ends = append(slices.DeleteFunc(ends, func(end time.Duration) bool { return end <= c.from }), c.to)
		if len(ends) > maxConcurrentClips {
			return nil, fmt.Errorf("the recording has more than %d tracks at once", maxConcurrentClips)
		}
	}
	return t, nil
}

func (t *timeline) addTrack(open OpenFunc, track *record.TrackEntry, part span) {
	rate := 1.0
	if track.Clock != nil && track.Clock.DriftPPM > -maxDriftPPM && track.Clock.DriftPPM < maxDriftPPM {
		rate += track.Clock.DriftPPM / 1e6
	}
	place := func(at, seconds float64) span {
		from := part.from + toDuration(track.OffsetSeconds+at/rate)
		return span{from, min(from+toDuration(seconds/rate), part.to)}
	}
	var mutes []span
	for _, m := range track.Mutes {
		mutes = append(mutes, place(m.AtSeconds, m.Seconds))
	}
	var last *clip
	for _, f := range track.Files {
		if f == nil {
			continue
		}
		if f.Opaque || f.Format == record.FormatRTPDump {
			t.skipped = append(t.skipped, f.Name)
			continue
		}
		c := &clip{span: place(f.OffsetSeconds, f.DurationSeconds), open: open, track: track, file: f, rate: rate, mutes: mutes}
		if last == nil {
			t.attend(track, c.span)
		} else if track.Kind == "video" { // the last frame stays until the next file begins
			last.to = min(c.from, part.to)
		}
		t.clips, last = append(t.clips, c), c
	}
	if last == nil {
		return
	}
	// A file ends before its track if that is muted or a still screen, or after a crash.
	if !track.Ended {
		last.to = part.to
	}
	last.to = max(last.to, min(part.from+toDuration(track.EndSeconds), part.to))
	t.attend(track, last.span)
	for _, m := range mutes {
		t.attend(track, m)
	}
}

// attend extends a participant's attendance to include s.
func (t *timeline) attend(track *record.TrackEntry, s span) {
	for _, a := range t.attendances {
		if a.participant == track.Participant && !a.left {
			a.from, a.to = min(a.from, s.from), max(a.to, s.to)
			return
		}
	}
	t.attendances = append(t.attendances, &attendance{span: s, participant: track.Participant, name: track.Name})
}

// endAttendance makes the participant's next track begin another attendance.
func (t *timeline) endAttendance(participant string) {
	for _, a := range t.attendances {
		a.left = a.left || a.participant == participant
	}
}
