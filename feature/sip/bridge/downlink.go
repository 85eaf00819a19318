package bridge

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/audioport"
)

const (
	// copyDelay is how much later than the active receiver the standby may get the same packet.
	copyDelay = 5 * time.Millisecond
	// starvedSpan is how long only the standby must get packets before it takes over.
	starvedSpan = 30 * time.Millisecond
	// maxStandbyAge bounds the audio that a standby catches up on.
	maxStandbyAge = 200 * time.Millisecond
	// sourceIdleTicks is the silence after which a decoder's memory is released.
	sourceIdleTicks = 1500
	// maxSources is above the number of slots that a server fills, even with those of a former receiver.
	maxSources = 64
)

// downlink receives the other participants for a group. All receivers subscribe to the same tracks,
// but only the packets of the active one are decrypted and decoded.
type downlink struct {
	hub       *Hub
	local     map[string]bool // participant IDs of the group
	receivers []*member
	active    *member   // may be a former receiver, until its successor has packets
	heardAt   time.Time // arrival of the last frame
	sources   []*source
	frames    []audioport.IncomingFrame

	// Each session rejects only the replays of frames that it has decrypted itself. So next holds the
	// counter after each sender's highest, and floor its value at the last change of receivers.
	next, floor map[sender]uint64
}

// sender is the scope of an SFrame counter.
type sender struct {
	key audioport.KeyID
	kid uint64
}

// receiveFrames fills the jitter buffers, and reports whether the active receiver has changed.
func (d *downlink) receiveFrames(now time.Time) (changed bool) {
	if d.active != nil && d.active.state == nil {
		d.active = nil
	}
	if !slices.Contains(d.receivers, d.active) && d.switchReceiver(0, now) {
		return true
	}
	if d.active != nil {
		d.readFrames(now)
	}
	return d.switchReceiver(starvedSpan, now)
}

// switchReceiver discards the standby's copies of the frames that have been read. If its other
// packets cover at least minSpan, it becomes the active receiver.
func (d *downlink) switchReceiver(minSpan time.Duration, now time.Time) bool {
	cutoff := now.Add(-min(maxStandbyAge, now.Sub(d.heardAt)-copyDelay))
	for _, m := range d.receivers {
		if m == d.active {
			continue
		}
		if left, span := m.session.DiscardPackets(cutoff); left > 0 && span >= minSpan {
			d.active, d.floor = m, maps.Clone(d.next)
			for _, s := range d.sources {
				s.mid = ""
			}
			d.readFrames(now)
			return true
		}
	}
	return false
}

func (d *downlink) readFrames(now time.Time) {
	d.frames = d.active.session.ReadFrames(d.frames[:0])
	for i := range d.frames {
		f := &d.frames[i]
		if d.heardAt = f.Arrived; d.local[f.Participant] || !d.acceptCounter(f, now) {
			continue
		}
		if s := d.findSource(f); s != nil {
			d.hub.decoded.Add(1)
			s.pushFrame(f)
		}
	}
}

func (d *downlink) acceptCounter(f *audioport.IncomingFrame, now time.Time) bool {
	if f.Key == audioport.Plaintext {
		return true
	}
	from := sender{f.Key, f.KID}
	if d.next == nil {
		d.next = map[sender]uint64{}
	}
	if d.next[from] == 0 {
		maps.DeleteFunc(d.next, func(old sender, _ uint64) bool {
			return !slices.ContainsFunc(d.active.group.members, func(m *member) bool { return m.session.HoldsKey(old.key, now) })
		})
	}
	d.next[from] = max(d.next[from], f.Counter+1)
	return f.Counter >= d.floor[from]
}

// findSource returns the source of a frame's slot, or nil if the frame need not or cannot be decoded.
// After a change of receivers, a track continues in its source.
func (d *downlink) findSource(f *audioport.IncomingFrame) *source {
	i := slices.IndexFunc(d.sources, func(s *source) bool { return s.mid == f.MID })
	if i < 0 {
		i = slices.IndexFunc(d.sources, func(s *source) bool { return s.mid == "" && s.track == f.Track })
	}
	switch {
	case bytes.Equal(f.Data, silentOpusFrame) && (i < 0 || d.sources[i].idleTicks > 0):
		return nil
	case i >= 0:
		return d.sources[i]
	case len(d.sources) < maxSources:
		if s, err := newSource(); err == nil {
			d.sources = append(d.sources, s)
			d.hub.sources.Add(1)
			return s
		}
	}
	d.hub.errors.Add(1)
	return nil
}

// addInputs decodes the next frame of each source.
func (d *downlink) addInputs(m *mixer) {
	d.sources = slices.DeleteFunc(d.sources, func(s *source) bool {
		if s.decodeFrame() {
			m.addInput(&s.input)
		}
		ended := s.idleTicks > sourceIdleTicks || s.idleTicks > 0 && s.mid == ""
		if ended {
			d.hub.sources.Add(-1)
		}
		return ended
	})
}
