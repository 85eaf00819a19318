package signaling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/sfu"
)

// Handovers moves meetings to and from a Service.
type Handovers struct{ svc *Service }

// NewHandovers returns the Handovers of a Service.
func NewHandovers(s *Service) Handovers { return Handovers{s} }

// SetCluster makes the Service a node of a cluster. Call it before accepting connections.
func (h Handovers) SetCluster(c Cluster) {
	attachCopy(h.svc, c)
	h.svc.mu.Lock()
	defer h.svc.mu.Unlock()
	h.svc.transfers.cluster = c
}

// Meetings returns the live meetings, in the order of their rooms.
func (h Handovers) Meetings() []*Meeting {
	h.svc.mu.Lock()
	defer h.svc.mu.Unlock()
	meetings := make([]*Meeting, 0, len(h.svc.rooms))
	for _, r := range h.svc.rooms {
		meetings = append(meetings, r.meeting)
	}
	slices.SortFunc(meetings, func(a, b *Meeting) int { return cmp.Compare(a.Room(), b.Room()) })
	return meetings
}

// SetClosed makes the Service refuse new meetings and the resumption of unknown sessions with a
// retry delay, while it hands all its meetings to another process. Running meetings are unaffected.
func (h Handovers) SetClosed(closed bool) {
	h.svc.mu.Lock()
	defer h.svc.mu.Unlock()
	h.svc.transfers.closed = closed
}

// TakeStreams returns the WHIP and WHEP streams that have moved to this node since the last call,
// for their frontend to serve. Some may have ended since.
func (h Handovers) TakeStreams() []*Stream {
	h.svc.mu.Lock()
	defer h.svc.mu.Unlock()
	streams := h.svc.transfers.streams
	h.svc.transfers.streams = nil
	return streams
}

// Import makes this node a standby for the meeting of a checkpoint. It fails with sfu.ErrConflict
// if the room is here already. The caller closes the Standby.
func (h Handovers) Import(ctx context.Context, c Checkpoint) (*Standby, error) {
	svc := h.svc
	e, err := readEnvelope(c.b)
	if err != nil {
		return nil, err
	}
	s := &Standby{svc: svc, room: e.room, media: svc.cfg.Media}
	svc.mu.Lock()
	taken := svc.rooms[s.room] != nil || svc.transfers.standbys[s.room] != nil || svc.transfers.frozen[s.room] != nil
	if !taken {
		svc.transfers.standbys[s.room] = s
	}
	svc.mu.Unlock()
	if taken {
		return nil, fmt.Errorf("signaling: import %s: the room is on this node already: %w", s.room, sfu.ErrConflict)
	}
	if err := s.Update(ctx, c); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Standby is the copy of a meeting that another node runs. It answers ICE checks and is otherwise
// invisible. Until it is closed or activated, no meeting can start in its room on this node. It is
// safe for concurrent use.
type Standby struct {
	svc   *Service
	room  string
	media MovableMedia

	mu         sync.Mutex
	conference MediaStandby // nil while the meeting has none
	state      []byte       // a valid roomState; empty if it cannot be activated
	finished   bool         // activated or closed

	// Guarded by the Service's lock.
	complete bool        // state is not empty
	events   []sfu.Event // emitted during the activation, before the room exists
}

// Update replaces the copy with a later checkpoint of the same room, complete or ICE-only. A
// checkpoint with malformed signaling state changes nothing. If the SFU refuses the media state,
// the Standby cannot be activated until the next successful Update.
func (s *Standby) Update(ctx context.Context, c Checkpoint) error {
	e, err := readEnvelope(c.b)
	if err == nil && len(e.state) > 0 {
		var st *roomState
		if st, err = readRoomState(e.state, time.Now()); err == nil {
			recycleSessionList(st.sessions)
		}
	}
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.finished || e.room != s.room {
		return fmt.Errorf("signaling: update %s: the standby is finished or of another room: %w", s.room, sfu.ErrConflict)
	}
	switch {
	case len(e.media) == 0:
		err = s.closeConference()
	case s.conference == nil:
		s.conference, err = s.media.Import(ctx, sfu.NewHandover(e.media))
	default:
		err = s.conference.Update(ctx, sfu.NewHandover(e.media))
	}
	if s.state = append(s.state[:0], e.state...); err != nil {
		s.state, err = nil, fmt.Errorf("signaling: update %s: %w", s.room, err)
	}
	s.svc.mu.Lock()
	defer s.svc.mu.Unlock()
	s.complete = len(s.state) > 0
	return err
}

// Unreached returns the connected participants without a validated ICE pair to this node.
func (s *Standby) Unreached() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conference == nil {
		return nil
	}
	var participants []string
	for _, p := range s.conference.Unreached() {
		participants = append(participants, string(p))
	}
	return participants
}

// ReachesAll reports whether the participants of Unreached only depend on the owner's TURN server.
func (s *Standby) ReachesAll() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.conference != nil && s.conference.ReachesAll()
}

// Activate makes this node the owner of the meeting. Media starts first, and the database is not
// used. Sessions wait for their clients to resume; for the first seconds the roster still shows
// them as connected. If nothing is left of the meeting, the result is done already.
func (s *Standby) Activate(ctx context.Context) (*Meeting, error) {
	r, err := s.activate(ctx)
	if err != nil {
		return nil, fmt.Errorf("signaling: activate %s: %w", s.room, err)
	}
	defer s.svc.exit(r)
	if cluster := currentCluster(s.svc); cluster != nil {
		cluster.Opened(ctx, r.meeting)
	}
	return r.meeting, nil
}

func (s *Standby) activate(ctx context.Context) (*room, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	svc := s.svc
	if s.finished || len(s.state) == 0 {
		return nil, fmt.Errorf("the standby is finished or has no complete checkpoint: %w", sfu.ErrConflict)
	}
	// Close waits for the activation, and then ends its sessions.
	svc.mu.Lock()
	stopping := svc.stopping
	if !stopping {
		svc.activations.Add(1)
	}
	s.events = nil
	svc.mu.Unlock()
	if stopping {
		return nil, errors.New("the server is shutting down")
	}
	defer svc.activations.Done()

	var endpoints map[sfu.ParticipantID]Endpoint
	if s.conference != nil {
		svc.holdRecording(s.room, true) // until the room's state is read
		local, err := s.conference.Activate(ctx)
		if err != nil {
			if len(local) > 0 {
				s.media.MovableConference(s.room).Abandon()
			}
			return nil, err
		}
		endpoints = s.media.Adopt(ctx, s.room, local)
	}
	now := time.Now()
	st, err := readRoomState(s.state, now)
	if err != nil { // Update has read the same bytes
		s.media.MovableConference(s.room).Abandon()
		return nil, err
	}
	s.finished, s.conference, s.state = true, nil, nil
	restore := newRestoration(svc, s.room, st, endpoints)
	s.publish(restore)
	restore.resume(now)
	svc.log.Info("signaling: meeting activated", slog.String("room", s.room), slog.Int("sessions", len(st.sessions)))
	return restore.room, nil
}

// publish passes the events of the activation to the room, and then makes it visible.
func (s *Standby) publish(restore *restoration) {
	svc, r := s.svc, restore.room
	svc.mu.Lock()
	defer svc.mu.Unlock()
	for len(s.events) > 0 {
		events := s.events
		s.events = nil
		svc.mu.Unlock()
		for _, e := range events {
			r.handleEvent(e)
		}
		svc.mu.Lock()
	}
	t := &svc.transfers
	delete(t.standbys, r.id)
	delete(t.abandoned, r.id)
	t.streams = append(slices.DeleteFunc(t.streams, (*Stream).hasEnded), restore.streams...)
	svc.rooms[r.id] = r
}

// Close discards the copy. It does nothing after Activate.
func (s *Standby) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.finished {
		return nil
	}
	s.finished, s.state = true, nil
	err := s.closeConference()
	s.svc.mu.Lock()
	defer s.svc.mu.Unlock()
	delete(s.svc.transfers.standbys, s.room)
	return err
}

func (s *Standby) closeConference() error {
	conference := s.conference
	if s.conference = nil; conference == nil {
		return nil
	}
	return conference.Close(context.Background())
}

// routeEvent returns the live room of an SFU event. It reports false if it has kept the event for
// a room that is being activated.
func routeEvent(s *Service, e sfu.Event) (*room, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if standby := s.transfers.standbys[e.Conference]; standby != nil && standby.complete {
		standby.events = append(standby.events, e)
		return nil, false
	}
	return s.rooms[e.Conference], true
}
