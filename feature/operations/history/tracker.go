package history

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
)

const (
	maxTracked = 20_000
	// A round writes minRoundRows segments, or as many as it takes to write each once in maxWriteDelay.
	minRoundRows  = 100
	maxWriteDelay = time.Minute
	minWriteDelay = 2 * sampleInterval // for a participant that is still present
	// meetingGap is how long a room must be empty for the next join to begin another meeting.
	meetingGap = time.Minute
)

type segmentKey struct{ room, participant string }

// segment is what this process has seen of one participant.
type segment struct {
	segmentKey
	id, name, account, client string
	meetingStart              time.Time // the earliest join that this process knew of
	joined, seen              time.Time
	reason                    string // for leaving
	summary                   summary
	series                    series

	version, writtenVersion int
	writtenAt               time.Time
}

type interval struct{ start, end time.Time }

type stats struct {
	Tracked int   `metric:"participants" help:"Participants whose history is in memory."`
	Written int64 `metric:"written_total" help:"Participant records written to the meeting history."`
	Dropped int64 `metric:"dropped_total" help:"Events and samples left out of the meeting history because its memory was full."`
}

// tracker holds segments until their final state is in the database.
type tracker struct {
	node string

	mu       sync.Mutex
	segments map[segmentKey]*segment
	meetings map[string]interval // by room
	tracked  map[string]int      // segments by room
	stats    stats
}

func newTracker(node string) *tracker {
	return &tracker{node: node, segments: map[segmentKey]*segment{}, meetings: map[string]interval{}, tracked: map[string]int{}}
}

// touchSegment returns the segment to change, or nil if it has ended or its room holds as many segments as
// remain free for the others. The lock is held.
func (t *tracker) touchSegment(room string, who signaling.Person, joined, now time.Time) *segment {
	key := segmentKey{room, who.ID}
	s := t.segments[key]
	switch {
	case s == nil && t.tracked[room] >= maxTracked-len(t.segments):
		t.stats.Dropped++
		return nil
	case s == nil:
		s = &segment{segmentKey: key, id: id.New(""), name: who.Name, account: who.Account, joined: joined, seen: joined}
		t.segments[key] = s
		t.tracked[room]++
	case s.reason != "":
		return nil
	}
	if now.After(s.seen) {
		s.seen = now
	}
	meeting := t.meetings[room]
	if s.joined.Before(meeting.start) || s.joined.Sub(meeting.end) > meetingGap {
		meeting.start = s.joined
	}
	t.meetings[room], s.meetingStart = interval{meeting.start, s.seen}, meeting.start
	s.version++
	return s
}

// addEvent records a join or a leave.
func (t *tracker) addEvent(e signaling.LifeEvent) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if s := t.touchSegment(e.Room, e.Who, e.At.Add(-e.For), e.At); s != nil && e.Type == signaling.ParticipantLeft {
		s.reason = cmp.Or(e.Why, "leave")
	}
}

// addSample also discovers the participants of a meeting that this process has taken over.
func (t *tracker) addSample(now time.Time, room, node string, p signaling.ParticipantInfo, e sfu.EndpointInfo) {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.touchSegment(room, signaling.Person{ID: p.ID, Name: p.Name, Account: p.Account}, p.Joined, now)
	if s == nil {
		return
	}
	s.client = p.Client
	switch transport := e.Quality.Path.Transport; {
	case e.State == sfu.StateClosed: // it is leaving
	case e.State == sfu.StateConnected && transport == "": // its edge has not answered
	case e.State == sfu.StateConnected:
		s.summary.addPath(adminops.MediaPath{Since: now.UTC().Truncate(time.Second), Node: cmp.Or(node, t.node), Transport: transport})
		s.summary.addMeasurement(e)
		s.series.add(now.Sub(s.joined), newPoint(e))
	case len(p.Tracks) > 0 || e.State == sfu.StateFailed || s.summary.wasConnected(): // otherwise it may need no connection
		s.summary.addOutage()
		s.series.add(now.Sub(s.joined), point{})
	}
}

// listDue returns copies of the segments to write next, or of all that have changed. It forgets
// those that are written and have ended or moved to another node.
func (t *tracker) listDue(now time.Time, all bool) (copies []segment) {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.meetings, func(_ string, m interval) bool { return now.Sub(m.end) > meetingGap })
	var due []*segment
	for key, s := range t.segments {
		switch changed, ended := s.version != s.writtenVersion, s.reason != "" || now.Sub(s.seen) > meetingGap; {
		case changed && (all || ended || now.Sub(s.writtenAt) > minWriteDelay-sampleInterval/2):
			due = append(due, s)
		case !changed && ended:
			delete(t.segments, key)
			if t.tracked[key.room]--; t.tracked[key.room] == 0 {
				delete(t.tracked, key.room)
			}
		}
	}
	slices.SortFunc(due, func(a, b *segment) int { return cmp.Or(a.writtenAt.Compare(b.writtenAt), a.joined.Compare(b.joined)) })
	if !all {
		due = due[:min(len(due), max(minRoundRows, 1+len(t.segments)/int(maxWriteDelay/sampleInterval)))]
	}
	for _, s := range due {
		c := *s
		c.summary.Causes, c.summary.Paths, c.series.points = maps.Clone(s.summary.Causes), slices.Clone(s.summary.Paths), slices.Clone(s.series.points)
		copies = append(copies, c)
	}
	return copies
}

func (t *tracker) markWritten(now time.Time, copies []segment) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stats.Written += int64(len(copies))
	for _, c := range copies {
		if s := t.segments[c.segmentKey]; s != nil {
			s.writtenVersion, s.writtenAt = c.version, now
		}
	}
}

func (t *tracker) readStats() (stats, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stats.Tracked = len(t.segments)
	return t.stats, nil
}
