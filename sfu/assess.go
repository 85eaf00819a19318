package sfu

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/quality"
)

// assessEvery is how often it is looked how everybody fares (docs/design/media.md#quality-scores). Browsers report on pictures about once a second, on sound every five.
const assessEvery = 2 * time.Second

// minLossSample is the least number of packets over which loss is measured. With DTX a silent microphone sends about ten in an
// interval, and the loss of one says little about the path.
const minLossSample = 50

// measureLoss returns the fraction of packets that were lost.
func measureLoss(expected, received uint64) float64 {
	return float64(expected-min(expected, received)) / float64(max(expected, minLossSample))
}

// sent is how a publication fares on its way to the node, received how a track fares in a slot, on its way to the participant. The last
// figures are kept, because counts are judged by how they grow.
type sent struct {
	latest measurement
	last   forward.TrackHealth
	meter  quality.Meter
}

type received struct {
	of     *publication
	latest measurement
	last   forward.LegHealth
	meter  quality.Meter
}

// assess looks how everybody fares until the Node closes. The shards only read figures out.
func (n *Node) assess() {
	defer n.assessor.Done()
	tick := time.NewTicker(assessEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-n.closing:
			return
		}
		for _, c := range n.live() {
			c.mu.Lock()
			if !c.away && !c.over {
				c.assess()
			}
			c.mu.Unlock()
		}
	}
}

func (c *conference) assess() {
	err := c.shards(func(_ *shard, es []*endpoint, now mono.Time) error {
		for _, e := range es {
			if e.transport.state == StateConnected {
				e.measure(now, &c.node.scores)
			}
		}
		return nil
	})
	if err != nil {
		return // the node ends
	}
	for _, e := range c.endpoints {
		if e.transport.state == StateConnected {
			e.report()
		}
	}
}

// measure judges what e sends and gets. It is called on the shard's thread, with the conference's lock held.
func (e *endpoint) measure(now mono.Time, scores *scores) {
	for _, p := range e.publications {
		if p.media == nil || p.muted || !p.media.Live() {
			p.quality = nil
			continue
		}
		h := p.media.Health(now)
		_, bytes, _ := p.media.Stats()
		if p.quality == nil {
			p.quality = &sent{last: h, latest: measurement{at: now, bytes: uint32(bytes)}}
			continue
		}
		p.quality.latest.startInterval(now, uint32(bytes))
		if s, ok := sampleSent(p.source, &p.quality.last, &h); ok {
			score := s.Score()
			p.quality.meter.Add(score)
			p.quality.latest.setSample(s, score)
			p.quality.latest.expected, p.quality.latest.received = h.Expected-p.quality.last.Expected, h.Received-p.quality.last.Received
			scores.add(p.source.Kind(), ofPublication, score)
		}
		p.quality.last = h
	}
	for _, s := range e.slots {
		p := s.track
		if p == nil || s.paused || p.muted {
			s.quality = nil
			continue
		}
		h := s.leg.Health(now)
		if s.quality == nil || s.quality.of != p {
			s.quality = &received{of: p, last: h, latest: measurement{at: now, bytes: s.leg.Stats().Octets}}
			continue
		}
		s.quality.latest.startInterval(now, s.leg.Stats().Octets)
		if score, ok := s.quality.scoreInterval(s.kind, &h); ok {
			scores.add(s.kind, inSlot, score)
		}
	}
}

// scoreInterval grades the interval that ends with h. It returns false if nothing was to be sent.
func (r *received) scoreInterval(k Kind, h *forward.LegHealth) (score float64, ok bool) {
	x, ok := sampleReceived(k, &r.last, h)
	delay := max(r.last.ScreenDelay, h.ScreenDelay)
	if r.last = *h; !ok {
		return 0, false
	}
	if r.meter.Grade() == quality.Poor && delay > recentScreenDelay {
		x.Stalled = 1
	}
	score = x.Score()
	r.meter.Add(score)
	r.latest.setSample(x, score)
	return score, true
}

// sampleSent is what the node knows of a publication since the last time; false where it cannot be compared.
func sampleSent(source Source, last, h *forward.TrackHealth) (quality.Sample, bool) {
	if h.Expected < last.Expected || h.Received < last.Received || h.GaveUp < last.GaveUp {
		return quality.Sample{}, false // the streams are others
	}
	s := quality.Sample{Sound: source.Kind() == Audio, RoundTrip: h.RoundTrip, Jitter: h.Jitter}
	expected, got := h.Expected-last.Expected, h.Received-last.Received
	if got == 0 && source != Screen { // one that does not change need not be sent
		s.Stalled = 1
	}
	switch {
	case expected == 0:
	case s.Sound:
		s.Loss = measureLoss(expected, got)
	default:
		s.Loss = float64(h.GaveUp-last.GaveUp) / float64(expected)
	}
	if source != Screen {
		s.Halvings = float64(max(0, min(h.Wanted, last.Wanted)-h.Live))
	}
	return s, true
}

// A shared screen counts as stalled beyond staleScreenDelay, and while its grade is poor, beyond recentScreenDelay.
// On a slow link the delay restarts from zero at each skip to a key frame, although the viewer has not caught up.
const (
	staleScreenDelay  = 3 * time.Second
	recentScreenDelay = time.Second
)

// sampleReceived is what the node knows of a slot since the last time; false where nothing was to be sent.
func sampleReceived(k Kind, last, h *forward.LegHealth) (quality.Sample, bool) {
	if !last.Due || !h.Due {
		return quality.Sample{}, false
	}
	s := quality.Sample{
		Sound: k == Audio, RoundTrip: h.RoundTrip, Jitter: h.Jitter,
		KeyRequests: int(h.KeyRequests - last.KeyRequests), Slower: float64(h.Slower),
	}
	switch packets := h.Packets - last.Packets; {
	case packets == 0, h.ScreenDelay > staleScreenDelay:
		s.Stalled = 1
	case s.Sound: // a report is of more packets than these, and not each time is there a new one
		s.Loss = float64(h.Fraction) / 256 * min(1, float64(packets)/minLossSample)
	default:
		lost := float64(h.Lost-last.Lost) - float64(h.Resent-last.Resent)
		s.Loss = max(0, lost) / float64(packets)
	}
	if h.Sent > 0 && h.Useful > h.Sent {
		s.Halvings = math.Log2(float64(h.Useful)/float64(h.Sent)) / 2
	}
	return s, true
}

// reportedGrades is what a participant has been told of its tracks' quality.
type reportedGrades struct {
	told     map[TrackID]Grade // the tracks that are not good
	restored bool              // another node has reported grades that are unknown here
}

// report tells e what has become better or worse: of what it gets, the worse of its two ways counts.
func (e *endpoint) report() {
	grades := make(map[TrackID]Grade)
	for _, p := range e.publications {
		if p.quality != nil {
			grades[p.id] = p.quality.meter.Grade()
		}
	}
	for _, s := range e.slots {
		if s.quality == nil {
			continue
		}
		g := s.quality.meter.Grade()
		if up := s.quality.of.quality; up != nil {
			g = max(g, up.meter.Grade())
		}
		grades[s.quality.of.id] = g
	}
	var changed []Quality
	for id, g := range grades {
		if was, said := e.grades.told[id]; was != g || e.grades.restored && !said {
			changed = append(changed, Quality{Track: id, Grade: g})
		}
	}
	for id := range e.grades.told { // what is not sent any more is not judged, and has no fault
		if _, ok := grades[id]; !ok {
			changed = append(changed, Quality{Track: id, Grade: Good})
			delete(e.grades.told, id)
		}
	}
	if len(grades) > 0 {
		e.grades.restored = false
	}
	if len(changed) == 0 {
		return
	}
	for _, q := range changed {
		switch {
		case q.Grade == Good:
			delete(e.grades.told, q.Track)
		case e.grades.told == nil:
			e.grades.told = make(map[TrackID]Grade)
			fallthrough
		default:
			e.grades.told[q.Track] = q.Grade
		}
	}
	slices.SortFunc(changed, func(a, b Quality) int { return cmp.Compare(a.Track, b.Track) })
	e.conf.emit(Event{Participant: e.id, Type: EventQuality, Qualities: changed})
}

// ScoreBounds are the upper bounds of what a ScoreHistogram counts.
var ScoreBounds = [...]float64{1.5, 2, 2.5, 3, 3.5, 4, 4.5, 5}

// ScoreHistogram counts the scores of one kind of media from the start, from 1 (bad) to 5.
type ScoreHistogram struct {
	Kind   Kind
	Slot   bool                     // on the way to a receiver, else from a publisher
	Counts [len(ScoreBounds)]uint64 // those up to each bound, and above the one before
	Sum    float64
}

// The two ways of a track.
const (
	ofPublication = iota
	inSlot
)

// scores are the histograms of a Node.
type scores struct {
	mu   sync.Mutex
	list [Video + 1][2]ScoreHistogram
}

func (s *scores) add(k Kind, way int, score float64) {
	i, _ := slices.BinarySearch(ScoreBounds[:], score)
	s.mu.Lock()
	defer s.mu.Unlock()
	h := &s.list[k][way]
	h.Counts[min(i, len(h.Counts)-1)]++
	h.Sum += score
}

// Scores returns how everything has fared since the start.
func (n *Node) Scores() []ScoreHistogram {
	n.scores.mu.Lock()
	defer n.scores.mu.Unlock()
	var out []ScoreHistogram
	for k := Audio; k <= Video; k++ {
		for way, h := range n.scores.list[k] {
			h.Kind, h.Slot = k, way == inSlot
			out = append(out, h)
		}
	}
	return out
}
