package signaling

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/internal/fake"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// movableMedia lets the Services of a test share one fake. Its handover is the list of the
// participants, and an activation redirects the events.
type movableMedia struct {
	media
	owner  *Service
	joined *participantList
}

type participantList struct {
	mu  sync.Mutex
	ids []string
}

func (p *participantList) add(id sfu.ParticipantID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ids = append(p.ids, string(id))
}

func (m *movableMedia) Join(ctx context.Context, op *roomgate.Operation, conference, _ string, o sfu.JoinOptions) (Endpoint, error) {
	m.joined.add(o.Participant)
	return m.media.Join(ctx, op, conference, "", o)
}

func (m *movableMedia) JoinOffered(ctx context.Context, conference string, o sfu.OfferedJoin) (Endpoint, *sfu.Offer, error) {
	m.joined.add(o.Participant)
	return m.media.JoinOffered(ctx, conference, o)
}

func (m *movableMedia) MovableConference(id string) MovableConference {
	return fakeConference{m: m, id: id}
}

func (m *movableMedia) Import(ctx context.Context, h sfu.Handover) (MediaStandby, error) {
	s := &fakeStandby{m: m}
	return s, s.Update(ctx, h)
}

func (m *movableMedia) Adopt(_ context.Context, _ string, local map[sfu.ParticipantID]Endpoint) map[sfu.ParticipantID]Endpoint {
	return local
}

type fakeConference struct {
	MovableConference // the other methods are not used
	m                 *movableMedia
	id                string
}

func (c fakeConference) Export(context.Context, sfu.HandoverMode) (sfu.Handover, error) {
	c.m.joined.mu.Lock()
	live := slices.DeleteFunc(slices.Clone(c.m.joined.ids), func(id string) bool { return c.m.Endpoint(id) == nil })
	c.m.joined.mu.Unlock()
	if len(live) == 0 {
		return sfu.Handover{}, sfu.ErrNotFound
	}
	c.m.owner.Event(sfu.Event{Conference: c.id, Type: sfu.EventExported})
	return sfu.NewHandover([]byte(strings.Join(live, " "))), nil
}

func (fakeConference) Renew(context.Context, sfu.Handover) error { return nil }
func (fakeConference) Release(context.Context) error             { return nil }
func (fakeConference) Abandon()                                  {}

type fakeStandby struct {
	m   *movableMedia
	ids []string
}

func (s *fakeStandby) Update(_ context.Context, h sfu.Handover) error {
	s.ids = strings.Fields(string(h.Expose()))
	return nil
}

func (s *fakeStandby) Activate(context.Context) (map[sfu.ParticipantID]Endpoint, error) {
	s.m.Observer = s.m.owner
	endpoints := map[sfu.ParticipantID]Endpoint{}
	for _, id := range s.ids {
		if e := s.m.Endpoint(id); e != nil {
			endpoints[sfu.ParticipantID(id)] = e
		}
	}
	return endpoints, nil
}

func (*fakeStandby) Unreached() []sfu.ParticipantID { return nil }
func (*fakeStandby) ReachesAll() bool               { return false }
func (*fakeStandby) Close(context.Context) error    { return nil }

// lifeLog is the Witness of all Services of a test.
type lifeLog struct {
	mu    sync.Mutex
	types []LifeEventType
}

func (l *lifeLog) Witness(e LifeEvent) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.types = append(l.types, e.Type)
}

func (l *lifeLog) count(t LifeEventType) (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, x := range l.types {
		if x == t {
			n++
		}
	}
	return n
}

// nodePair is a world whose meeting moves between two Services; svc is the owner.
type nodePair struct {
	*world
	other *Service
	lives *lifeLog
}

func newNodePair(t *testing.T, change func(*Config)) *nodePair {
	t.Helper()
	p := &nodePair{lives: &lifeLog{}}
	var cfg Config
	var first *movableMedia
	p.world = newWorld(t, func(c *Config) {
		first = &movableMedia{media: c.Media.(media), joined: &participantList{}}
		c.Media, c.Recorder, c.Witness = first, first, p.lives
		if change != nil {
			change(c)
		}
		cfg = *c
	})
	second := &movableMedia{media: first.media, joined: first.joined}
	cfg.Media = second
	var err error
	if p.other, err = New(cfg, nil); err != nil {
		t.Fatal(err)
	}
	first.owner, second.owner = p.svc, p.other
	t.Cleanup(func() { // before that of the world, which closes the owner
		if st := p.other.Stats(); st.Rooms != 0 || st.Sessions != 0 || st.Viewers != 0 {
			t.Errorf("left on the node that is not the owner: %+v", st)
		}
		if err := p.other.Close(); err != nil {
			t.Error(err)
		}
	})
	return p
}

func (p *nodePair) meeting() *Meeting {
	p.t.Helper()
	meetings := NewHandovers(p.svc).Meetings()
	if len(meetings) != 1 {
		p.t.Fatalf("%d meetings, want 1", len(meetings))
	}
	return meetings[0]
}

func (p *nodePair) export(mode sfu.HandoverMode) Checkpoint {
	p.t.Helper()
	c, err := p.meeting().Export(p.t.Context(), mode)
	if err != nil {
		p.t.Fatal(err)
	}
	return c
}

// replicate exports and commits.
func (p *nodePair) replicate() Checkpoint {
	p.t.Helper()
	c := p.export(sfu.Copy)
	if err := p.meeting().Commit(p.t.Context(), c); err != nil {
		p.t.Fatal(err)
	}
	return c
}

// activate makes the other Service the owner, with the bytes of a checkpoint.
func (p *nodePair) activate(c Checkpoint) *Meeting {
	p.t.Helper()
	standby, err := NewHandovers(p.other).Import(p.t.Context(), NewCheckpoint(c.Expose()))
	if err != nil {
		p.t.Fatal(err)
	}
	m, err := standby.Activate(p.t.Context())
	if err != nil {
		p.t.Fatal(err)
	}
	p.svc, p.other = p.other, p.svc
	return m
}

// failOver replaces the owner as after a crash.
func (p *nodePair) failOver(c Checkpoint) *Meeting {
	p.t.Helper()
	p.meeting().Abandon()
	return p.activate(c)
}

// move hands the meeting over as a drain does.
func (p *nodePair) move() *Meeting {
	p.t.Helper()
	old := p.meeting()
	c := p.export(sfu.Freeze)
	m := p.activate(c)
	if err := old.Commit(p.t.Context(), c); err != nil {
		p.t.Fatal(err)
	}
	old.Abandon()
	return m
}

// follow resumes a client whose meeting has moved, in place.
func (c *client) follow() {
	c.w.t.Helper()
	if c.drain(); c.closing == nil || c.closing.Code != wire.CloseMoved {
		c.w.t.Fatalf("closed with %+v, want %d", c.closing, wire.CloseMoved)
	}
	c.disconnect()
	l, err := c.w.svc.Connect("198.18.0.9:1234", "")
	if err != nil {
		c.w.t.Fatal(err)
	}
	c.link, c.closing, c.gone = l, nil, false
	c.w.t.Cleanup(c.disconnect)
	must[*wire.ResumeOK](c, c.resumption(c.seq))
}

// sendInBackground is sendAs for a request that blocks.
func (c *client) sendInBackground(id int64, r wire.Request) {
	c.w.t.Helper()
	frame, err := wire.EncodeRequest(id, r)
	if err != nil {
		c.w.t.Fatal(err)
	}
	go c.link.Receive(c.w.t.Context(), frame)
}

// answerOffer answers the last offer among the client's events, if there is one, and takes the
// offers from them.
func (c *client) answerOffer() {
	c.w.t.Helper()
	c.drain()
	var last *wire.Offer
	c.events = slices.DeleteFunc(c.events, func(e wire.Event) bool {
		o, ok := e.(*wire.Offer)
		if ok {
			last = o
		}
		return ok
	})
	if last != nil {
		must[*wire.AnswerOK](c, &wire.Answer{Number: last.Number, SDP: fake.AnswerTo(last.SDP)})
	}
}

func eventsOf[E wire.Event](c *client) (list []E) {
	c.drain()
	for _, e := range c.events {
		if e, ok := e.(E); ok {
			list = append(list, e)
		}
	}
	return list
}
