package cascade

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/sfu"
)

// orphanTimeout is how long an edge keeps a conference whose owner is not connected.
const orphanTimeout = 30 * time.Second

var (
	errUnknownSession = errors.New("unknown session")
	errStaleSession   = errors.New("a later session has replaced this one")
	errConferenceGone = errors.New("the conference has left this node")
	errFrozen         = errors.New("the node is being upgraded")
)

// edgeServer holds the conferences that this node serves for other owners.
type edgeServer struct {
	media *Media

	mu          sync.Mutex
	conferences map[string]*edgeConference
	frozen      bool // the conferences are moving to another process
}

// edgeConnection is an accepted control connection that is handed to its conference.
type edgeConnection struct {
	conn  *link.Conn
	hello hello
	done  chan error // capacity 1
}

// serve handles one control connection.
func (s *edgeServer) serve(ctx context.Context, conn *link.Conn) error {
	next := edgeConnection{conn: conn, done: make(chan error, 1)}
	if err := readHandshake(conn, &next.hello); err != nil {
		return err
	}
	for {
		c, err := s.openConference(ctx, next.hello)
		if errors.Is(err, errFrozen) {
			return err // without a refusal, so that the owner dials again
		}
		if err != nil {
			return errors.Join(err, writeHandshake(conn, welcome{Refusal: err.Error()}))
		}
		select {
		case c.connections <- next:
			return <-next.done
		case <-c.closed:
		case <-ctx.Done():
			return nil
		}
	}
}

func (s *edgeServer) openConference(ctx context.Context, h hello) (*edgeConference, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.frozen {
		return nil, errFrozen
	}
	if c := s.conferences[h.Conference]; c != nil {
		return c, nil
	}
	if h.Resume || h.Existing || !IsEdgeConference(h.Conference) {
		return nil, errUnknownSession
	}
	bridge, err := s.media.cascade.OpenBridge(ctx, h.Conference)
	if err != nil {
		return nil, err
	}
	c := newEdgeConference(s.media, h.Conference, bridge)
	s.conferences[h.Conference] = c
	s.media.spawn(func(ctx context.Context) {
		c.startReplication(ctx)
		s.runConference(ctx, c)
	})
	return c, nil
}

// runConference serves the control connections of a conference, one at a time, until it ends.
func (s *edgeServer) runConference(ctx context.Context, c *edgeConference) {
	var running sync.WaitGroup
	unconnected, disconnect := context.WithCancel(ctx)
	running.Go(func() { c.announceRelocation(unconnected) })
	orphaned := time.NewTimer(orphanTimeout)
	defer func() {
		disconnect()
		running.Wait()
		orphaned.Stop()
		c.close()
		s.removeConference(c)
	}()
	for {
		var next edgeConnection
		select {
		case next = <-c.connections:
		case <-c.ended:
			return
		case <-c.done:
			return
		case <-orphaned.C:
			s.media.log.Warn("cascade: no owner, closing the meeting on this edge", "conference", c.id)
			return
		case <-ctx.Done():
			return
		}
		order := next.hello.Session.compare(c.session)
		if order < 0 || next.hello.Resume && order > 0 {
			next.done <- errors.Join(errStaleSession, writeHandshake(next.conn, welcome{Refusal: errStaleSession.Error()}))
			continue
		}
		disconnect()
		running.Wait()
		orphaned.Stop()
		if order > 0 {
			c.startSession(next.hello.Session)
			select {
			case <-c.ended: // by the session that is now replaced
			default:
			}
		}
		connected, cancel := context.WithCancel(ctx)
		disconnect = cancel
		running.Go(func() {
			err := writeHandshake(next.conn, welcome{Movable: c.Movable(), Moves: c.moves})
			if err == nil {
				err = c.stream.run(connected, next.conn, func(cmd *command) { c.handleCommand(ctx, cmd) })
			}
			orphaned.Reset(orphanTimeout)
			next.done <- err
			c.announceRelocation(connected) // the next owner may know only its previous node
		})
	}
}

func (s *edgeServer) removeConference(c *edgeConference) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conferences[c.id] == c {
		delete(s.conferences, c.id)
	}
	close(c.closed)
}

// reportEvent sends an event of an edge conference to its owner. It does not block.
func (s *edgeServer) reportEvent(e sfu.Event) {
	s.mu.Lock()
	c := s.conferences[e.Conference]
	s.mu.Unlock()
	switch {
	case c == nil:
	case isEndpointEvent(e.Type):
		c.reportEvent(e)
	case e.Type == sfu.EventExported:
		c.captureState()
	case e.Type == sfu.EventChanged:
		notify(c.pending)
	}
}

// isEndpointEvent reports whether events of a type cross from an edge to the owner. The owner
// detects the active speaker itself.
func isEndpointEvent(t sfu.EventType) bool {
	switch t {
	case sfu.EventOffer, sfu.EventSlots, sfu.EventState, sfu.EventTrackLive, sfu.EventQuality, sfu.EventDemand:
		return true
	}
	return false
}

func (s *edgeServer) count() (conferences, endpoints int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.conferences {
		c.mu.Lock()
		endpoints += len(c.endpoints)
		c.mu.Unlock()
	}
	return len(s.conferences), endpoints
}
