package cascade

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// edgeConference is an edge's part of a meeting. It executes the owner's commands, one at a time.
type edgeConference struct {
	media  *Media
	id     string
	bridge *sfu.Bridge
	moves  uint64 // how often it has been activated from a checkpoint

	connections chan edgeConnection
	ended       chan struct{}  // capacity 1; signalled by opEnd
	pending     chan struct{}  // capacity 1; a checkpoint is due
	exported    chan edgeState // capacity 1; filled at sfu.EventExported
	done        chan struct{}  // the conference has ended or left this node
	closed      chan struct{}  // after done, when the server has forgotten it

	// lifecycle serializes replication with a change of the session and the closing of done. It is
	// taken first.
	lifecycle sync.Mutex

	mu        sync.Mutex // guards what events use; only the command handler writes endpoints
	session   sessionID
	holding   bool
	stream    *stream[report, command]
	endpoints map[sfu.ParticipantID]*edgeEndpoint
}

type edgeEndpoint struct {
	signaling.Endpoint
	transport string // see hashTransportKey; unknown after a move
	answered  int    // number of the last offer that was answered
	// latest has the last event of each type and track, which are repeated to a new owner. Guarded
	// by the conference's lock.
	latest []sfu.Event
}

func newEdgeConference(m *Media, id string, bridge *sfu.Bridge) *edgeConference {
	return &edgeConference{
		media: m, id: id, bridge: bridge, endpoints: make(map[sfu.ParticipantID]*edgeEndpoint),
		connections: make(chan edgeConnection), ended: make(chan struct{}, 1), closed: make(chan struct{}),
		pending: make(chan struct{}, 1), exported: make(chan edgeState, 1), done: make(chan struct{}),
		stream: newStream[report, command](),
	}
}

// startSession replaces the control stream. No connection is running.
func (c *edgeConference) startSession(id sessionID) {
	_ = c.useConference(func(*sfu.Conference) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.session, c.stream = id, newStream[report, command]()
		c.stream.setHolding(c.holding)
		return nil
	})
}

func (c *edgeConference) reportEvent(event sfu.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.endpoints[event.Participant]
	if e == nil {
		return
	}
	event.Conference = ""
	e.latest = slices.DeleteFunc(e.latest, func(o sfu.Event) bool { return o.Type == event.Type && o.Track == event.Track })
	e.latest = append(e.latest, event)
	c.stream.send(report{Event: &event})
	if event.Type != sfu.EventQuality { // frequent, and can wait for the periodic checkpoint
		notify(c.pending)
	}
}

func (c *edgeConference) handleCommand(ctx context.Context, cmd *command) {
	r := report{Call: cmd.Call}
	err := c.execute(ctx, cmd, &r)
	if cmd.Op.changesMember() {
		r.Member = c.describe(cmd.Participant)
	}
	if err != nil && !errors.As(err, &r.Error) {
		c.media.log.Warn("cascade: command failed", "conference", c.id, "operation", cmd.Op, "err", err)
		r.Error = &wire.Error{Code: wire.Internal, Message: "the media node could not execute the request"}
	}
	if cmd.Call != 0 {
		c.stream.send(r)
	}
	notify(c.pending)
}

// describe returns a local participant's state, or nil if it has left.
func (c *edgeConference) describe(id sfu.ParticipantID) *sfu.Member {
	m, err := c.bridge.Describe(id)
	if err != nil {
		return nil
	}
	return &m
}

func (c *edgeConference) execute(ctx context.Context, cmd *command, r *report) error {
	switch cmd.Op {
	case opAttach:
		return c.attach(ctx, cmd)
	case opSet:
		for _, m := range cmd.Members {
			if err := c.bridge.Set(m); err != nil {
				return err
			}
			c.media.trunks.require(&m)
		}
		return nil
	case opRemove:
		return c.bridge.Remove(cmd.Participant)
	case opEnd:
		notify(c.ended)
		return nil
	case opQuality:
		r.Endpoints = sfu.ReadQuality(c.id, c.media.NodeMedia.Node)
		return nil
	case opInspect:
		var err error
		r.Endpoints, err = c.bridge.Inspect()
		return err
	case opJoin:
		return c.join(ctx, cmd)
	case opClose:
		c.closeEndpoint(cmd.Participant)
		return nil
	}
	e := c.endpoints[cmd.Participant]
	if e == nil {
		return endpointGone()
	}
	if cmd.Op == opUnpublish {
		c.mu.Lock()
		e.latest = slices.DeleteFunc(e.latest, func(o sfu.Event) bool { return o.Track != "" && o.Track == cmd.Track })
		c.mu.Unlock()
	}
	return e.execute(ctx, cmd, r)
}

func (e *edgeEndpoint) execute(ctx context.Context, cmd *command, r *report) (err error) {
	switch {
	case cmd.Op == opPublish && len(cmd.Publish) == 1:
		// The owner refuses a second track of a source, so an existing one is unknown to the client:
		// its request timed out, or was repeated after a takeover.
		if tracks, _ := e.Tracks(ctx); tracks[cmd.Publish[0].Source] != "" {
			_ = e.Unpublish(ctx, roomgate.NoOperation, tracks[cmd.Publish[0].Source])
		}
		r.Track, err = e.Publish(ctx, roomgate.NoOperation, cmd.Publish[0])
		return err
	case cmd.Op == opUnpublish:
		return e.Unpublish(ctx, roomgate.NoOperation, cmd.Track)
	case cmd.Op == opSubscribe:
		if err = e.Subscribe(ctx, roomgate.NoOperation, cmd.Tracks); err != nil {
			for _, t := range cmd.Tracks { // the owner may not be waiting, and so cannot retry the others
				_ = e.Subscribe(ctx, roomgate.NoOperation, []sfu.TrackID{t})
			}
		}
		return err
	case cmd.Op == opUnsubscribe:
		return e.Unsubscribe(ctx, roomgate.NoOperation, cmd.Tracks)
	case cmd.Op == opSetViews:
		return e.SetViews(ctx, roomgate.NoOperation, cmd.Views)
	case cmd.Op == opSetVideos:
		return e.SetVideos(ctx, roomgate.NoOperation, cmd.Number)
	case cmd.Op == opSetCircle:
		return e.SetCircle(ctx, roomgate.NoOperation, cmd.Circle)
	case cmd.Op == opSetMuted:
		return e.SetMuted(ctx, roomgate.NoOperation, cmd.Track, cmd.Muted)
	case cmd.Op == opAnswer && cmd.Answer != nil:
		if cmd.Number != 0 && cmd.Number == e.answered {
			return nil // repeated to a new owner, whose checkpoint preceded it
		}
		if err = e.Answer(ctx, roomgate.NoOperation, cmd.Number, *cmd.Answer); err == nil {
			e.answered = cmd.Number
		}
		return err
	case cmd.Op == opRestart:
		return e.Restart(ctx, roomgate.NoOperation)
	}
	return fmt.Errorf("unknown or incomplete operation %q", cmd.Op)
}

func (c *edgeConference) join(ctx context.Context, cmd *command) (err error) {
	id, e := cmd.Participant, &edgeEndpoint{transport: hashTransportKey(cmd.TransportKey)}
	if c.endpoints[id] != nil {
		return fmt.Errorf("participant %q has already joined", id)
	}
	c.mu.Lock()
	c.endpoints[id] = e // before the first offer is emitted
	c.mu.Unlock()
	options := sfu.JoinOptions{Participant: id, Label: cmd.Label, Publish: cmd.Publish, TransportKey: cmd.TransportKey}
	if e.Endpoint, err = c.media.NodeMedia.Join(ctx, roomgate.NoOperation, c.id, "", options); err != nil {
		c.closeEndpoint(id)
	}
	return err
}

func (c *edgeConference) closeEndpoint(id sfu.ParticipantID) {
	c.mu.Lock()
	e := c.endpoints[id]
	delete(c.endpoints, id)
	c.mu.Unlock()
	if e != nil && e.Endpoint != nil {
		_ = e.Close() // it never fails
	}
}

// attach starts a session. After a takeover it undoes what the previous owner did after its last
// checkpoint, of which no client was told, and repeats the events that may have been lost.
func (c *edgeConference) attach(ctx context.Context, cmd *command) error {
	remotes, err := c.bridge.Remotes()
	for _, m := range remotes {
		if !slices.Contains(cmd.Keep, m.ID) {
			err = errors.Join(err, c.bridge.Remove(m.ID))
		}
	}
	for _, id := range slices.Collect(maps.Keys(c.endpoints)) {
		// A participant with unconfirmed changes rejoins: the previous owner had them in its queue.
		if !slices.ContainsFunc(cmd.Members, func(m sfu.Member) bool { return m.ID == id && !m.Unconfirmed }) {
			c.closeEndpoint(id)
		}
	}
	for _, m := range cmd.Members {
		e := c.endpoints[m.ID]
		if e == nil || e.rollBack(ctx, m) != nil {
			c.reportClosed(m.ID)
			continue
		}
		c.stream.send(report{Member: c.describe(m.ID), Transport: e.transport})
		c.mu.Lock()
		for _, event := range e.latest {
			c.stream.send(report{Event: &event})
		}
		c.mu.Unlock()
	}
	return err
}

// reportClosed makes the owner end a participant's session.
func (c *edgeConference) reportClosed(id sfu.ParticipantID) {
	c.stream.send(report{Event: &sfu.Event{Participant: id, Type: sfu.EventState, State: sfu.StateClosed}})
}

// rollBack returns the endpoint to the publications and the breakout group of m.
func (e *edgeEndpoint) rollBack(ctx context.Context, m sfu.Member) error {
	tracks, err := e.Tracks(ctx)
	for _, id := range tracks {
		if i := slices.IndexFunc(m.Tracks, func(t sfu.MemberTrack) bool { return t.ID == id }); i < 0 {
			err = errors.Join(err, e.Unpublish(ctx, roomgate.NoOperation, id))
		} else {
			err = errors.Join(err, e.SetMuted(ctx, roomgate.NoOperation, id, m.Tracks[i].Muted))
		}
	}
	return errors.Join(err, e.SetCircle(ctx, roomgate.NoOperation, m.Circle))
}

func (c *edgeConference) close() {
	_ = c.useConference(func(*sfu.Conference) error {
		close(c.done)
		return nil
	})
	for _, id := range slices.Collect(maps.Keys(c.endpoints)) {
		c.closeEndpoint(id)
	}
	c.bridge.Close()
}
