package signaling

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Errors of a Meeting.
var (
	ErrMeetingGone = errors.New("signaling: the meeting has left this node")
	ErrNotMovable  = errors.New("signaling: the meeting cannot be moved")
)

// Meeting is a live room as replication sees it. It is safe for concurrent use.
//
// To protect a meeting, call Hold, and then Export and Commit whenever Pending signals. To move
// it, call Export with sfu.Freeze, Commit once the other node has the checkpoint, and Abandon.
type Meeting struct {
	room *room
	done chan struct{}

	finishOnce, abandonOnce sync.Once

	// Guarded by the room's lock.
	standbys   []sfu.StandbyNode
	export     *export // waits for its sfu.EventExported
	lateEvents int     // events of exports that gave up waiting
	lastSize   int     // of the last checkpoint
}

// Room returns the id of the room.
func (m *Meeting) Room() string { return m.room.id }

// Done is closed when the room has left this node: it is empty, frozen or abandoned. The held
// output of an empty room still needs Release.
func (m *Meeting) Done() <-chan struct{} { return m.done }

// Movable reports whether the meeting can be exported. A PERC meeting cannot. A room becomes one
// with its first join.
func (m *Meeting) Movable() bool {
	r := m.room
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.encryption.percMeeting() == ""
}

// Hold makes replies, events, close frames, WHIP responses and LifeEvents wait for Commit or
// Release. Service.Stop releases them for good.
func (m *Meeting) Hold() { m.room.output.start() }

// Pending signals that output is waiting or that a checkpoint is due. Export clears a signal
// that its checkpoint covers.
func (m *Meeting) Pending() <-chan struct{} { return m.room.output.pending }

// Commit reports that the standbys have a checkpoint of this meeting. It sends the output that the
// checkpoint covers. If the checkpoint is the latest sfu.Copy, it renews the lease.
func (m *Meeting) Commit(ctx context.Context, c Checkpoint) error {
	if c.meeting != m {
		return errors.New("signaling: commit: the checkpoint was not exported by this meeting")
	}
	m.room.output.commit(c.number)
	if c.mode != sfu.Copy || len(c.media.Expose()) == 0 {
		return nil
	}
	return m.withConference(func(conference MovableConference) error {
		// ErrConflict: a later copy exists, or the conference has emptied and was created anew.
		if err := conference.Renew(ctx, c.media); !errors.Is(err, sfu.ErrConflict) {
			return err
		}
		return nil
	})
}

// Release reports that no node can take over. It sends all output, stops holding, and lifts the
// lease.
func (m *Meeting) Release(ctx context.Context) error {
	m.room.output.release(passing)
	return m.withConference(func(c MovableConference) error { return c.Release(ctx) })
}

// SetStandbys sets the nodes whose ICE candidates are offered to clients, in order of succession.
// It sends no offer. An activated meeting needs a new call.
func (m *Meeting) SetStandbys(ctx context.Context, nodes []sfu.StandbyNode) error {
	r := m.room
	// A join in progress would restore the previous list.
	if err := r.gate.Lock(ctx); err != nil {
		return err
	}
	defer r.gate.Unlock()
	r.mu.Lock()
	m.standbys = slices.Clone(nodes)
	r.mu.Unlock()
	return m.withConference(func(c MovableConference) error { return c.SetStandbys(ctx, nodes) })
}

// RefreshStandby restarts ICE for the participants that could not follow a takeover, and returns
// how many are still at it. See sfu.Conference.RefreshStandby.
func (m *Meeting) RefreshStandby(ctx context.Context, unreached []string) (pending int, err error) {
	ids := make([]sfu.ParticipantID, len(unreached))
	for i, p := range unreached {
		ids[i] = sfu.ParticipantID(p)
	}
	err = m.withConference(func(c MovableConference) (err error) {
		pending, err = c.RefreshStandby(ctx, ids)
		return err
	})
	return pending, err
}

// Abandon drops a meeting that another node owns or may own, or that is frozen. Held output is
// dropped, clients are told to resume, and neither media nor a LifeEvent is sent. It may be called
// more than once.
func (m *Meeting) Abandon() { m.abandonOnce.Do(m.abandon) }

func (m *Meeting) abandon() {
	r, s := m.room, m.room.svc
	r.mu.Lock()
	r.departed.Store(true)
	links := r.output.abandon()
	sessions := slices.Collect(maps.Values(r.members))
	for _, sess := range sessions {
		links = append(links, sess.link)
	}
	links = slices.AppendSeq(links, maps.Values(r.lobby.links))
	knocks := r.lobby.queue.Knockers()
	if c := r.encryption.connector; c != nil {
		c.dismiss()
	}
	r.mu.Unlock()

	here := m.leaveTable()
	if here {
		s.cfg.Media.MovableConference(r.id).Abandon()
	}
	s.mu.Lock()
	if here {
		delete(s.transfers.frozen, r.id)
	}
	if s.rooms[r.id] == nil {
		s.transfers.markAbandoned(r.id)
	}
	s.mu.Unlock()

	for _, l := range links {
		if l != nil {
			l.closeMoved()
		}
	}
	for _, sess := range sessions {
		sess.end(ending{code: wire.CloseMoved, text: movedText})
	}
	for _, k := range knocks {
		r.lobby.dequeue(k.Knock, nil, &wire.Lobby{State: wire.LobbyGone}, decider{})
	}
	r.vacancy.apply()
	s.log.Info("signaling: meeting abandoned", slog.String("room", r.id), slog.Int("sessions", len(sessions)))
}

// leaveTable hides the room and blocks its creation. It reports false if the room had emptied, in
// which case its id may belong to a later meeting.
func (m *Meeting) leaveTable() bool {
	r, s := m.room, m.room.svc
	defer m.finish()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.rooms[r.id] == r {
		delete(s.rooms, r.id)
		s.transfers.frozen[r.id] = r
	}
	return s.transfers.frozen[r.id] == r
}

func (m *Meeting) finish() { m.finishOnce.Do(func() { close(m.done) }) }

// withConference calls f if the meeting is live. A room has no conference while it has no
// endpoints, which is not an error.
func (m *Meeting) withConference(f func(MovableConference) error) error {
	r := m.room
	if !r.retain() {
		return nil
	}
	defer r.svc.exit(r)
	if err := f(r.svc.cfg.Media.MovableConference(r.id)); err != nil && !errors.Is(err, sfu.ErrNotFound) {
		return fmt.Errorf("signaling: conference %s: %w", r.id, err)
	}
	return nil
}

func (m *Meeting) currentStandbys() []sfu.StandbyNode {
	m.room.mu.Lock()
	defer m.room.mu.Unlock()
	return m.standbys
}

// stopReplication prepares the rooms of a stopping Service, whose connections would otherwise wait
// for a commit.
func stopReplication(s *Service) {
	s.mu.Lock()
	live, frozen := slices.Collect(maps.Values(s.rooms)), slices.Collect(maps.Values(s.transfers.frozen))
	s.mu.Unlock()
	for _, r := range frozen {
		r.meeting.Abandon()
	}
	for _, r := range live {
		r.output.release(stopped)
		r.lobby.withdrawDetached()
	}
}
