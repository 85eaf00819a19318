package cascade

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// How long a call waits for the edge. A session's later requests wait behind it.
const (
	// resultTimeout applies to calls that fail without a reply: join and publish.
	resultTimeout = 2 * time.Second
	// confirmTimeout applies to all others. They succeed without a reply, and stay queued.
	confirmTimeout = time.Second
)

var errEdgeTimeout = errors.New("the edge did not reply in time")

func endpointGone() *wire.Error {
	return &wire.Error{Code: wire.SessionGone, Message: "the media endpoint is closed", Hint: "join again"}
}

// call is a command that expects a reply.
type call struct {
	endpoint *remoteEndpoint // nil for opInspect
	op       operation
	done     chan struct{}
	reply    *report // set before done is closed
	overdue  bool    // the caller has stopped waiting
}

// remoteEndpoint implements signaling.Endpoint for an endpoint on an edge. The meeting's lock guards
// its fields, and is held when its unexported methods are called, except for those that take a
// context.
type remoteEndpoint struct {
	edge *edgeLink
	id   sfu.ParticipantID

	transport string // see hashTransportKey

	member  sfu.Member
	circle  string // the owner decides it, so that a move does not wait for the edge
	state   sfu.State
	early   []sfu.Event // received before the reply to the join
	overdue int
	joined  bool
	closed  bool
}

func (e *remoteEndpoint) startCall(cmd command) *call {
	cmd.Participant = e.id
	return e.edge.startCall(cmd, e)
}

// awaitReply returns the reply of a call, or nil if it does not arrive in time.
func (e *remoteEndpoint) awaitReply(ctx context.Context, op *roomgate.Operation, c *call, timeout time.Duration) *report {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	op.Yield(func() {
		select {
		case <-c.done:
		case <-ctx.Done():
		}
	})
	e.edge.meeting.mu.Lock()
	defer e.edge.meeting.mu.Unlock()
	if c.reply == nil {
		c.overdue = true
		e.edge.overdue++
		if e.overdue++; e.joined {
			e.updateMember(e.member)
		}
	}
	return c.reply
}

func (e *remoteEndpoint) awaitResult(ctx context.Context, op *roomgate.Operation, c *call) (*report, error) {
	switch r := e.awaitReply(ctx, op, c, resultTimeout); {
	case r == nil:
		return nil, errEdgeTimeout
	case r.Error != nil:
		return nil, r.Error
	default:
		return r, nil
	}
}

// applyReply runs before the caller sees the reply, and also if the caller has stopped waiting.
func (e *remoteEndpoint) applyReply(c *call) {
	if c.overdue {
		e.overdue--
	}
	r := c.reply
	if e.closed || c.op == opJoin && (c.overdue || r.Member == nil || r.Error != nil) {
		return
	}
	if c.op == opPublish && c.overdue && r.Error == nil { // the client was told that it failed
		e.startCall(command{Op: opUnpublish, Track: r.Track})
	}
	e.joined = true
	if r.Member != nil {
		e.updateMember(*r.Member)
	} else if c.overdue {
		e.updateMember(e.member)
	}
	for _, event := range e.early {
		e.relayEvent(event)
	}
	e.early = nil
}

// updateMember gives the owner's conference and the other edges a new state of the participant.
func (e *remoteEndpoint) updateMember(m sfu.Member) {
	mt := e.edge.meeting
	if e.closed {
		return
	}
	m.ID, m.Node, m.Circle, m.Unconfirmed = e.id, string(e.edge.node), e.circle, e.overdue > 0
	m.Conference = e.edge.hello.Conference
	e.member = m
	if err := mt.bridge.Set(m); err == nil {
		mt.media.trunks.require(&m)
		mt.broadcast(command{Op: opSet, Members: []sfu.Member{m}}, e.edge)
	} else if mt.bridge.Err() == nil {
		mt.media.log.Error("cascade: an edge described a participant wrongly", "room", mt.room, "node", e.edge.node, "err", err)
	}
}

func (e *remoteEndpoint) relayEvent(event sfu.Event) {
	if !e.joined {
		e.early = append(e.early, event)
		return
	}
	if event.Type == sfu.EventState {
		e.state = event.State
	}
	if isEndpointEvent(event.Type) {
		_ = e.edge.meeting.bridge.Relay(event) // if the meeting has moved, the edge repeats it to the next owner
	}
}

// evict closes the endpoint and reports that, which ends the session and makes the client rejoin.
func (e *remoteEndpoint) evict() {
	if e.joined {
		e.edge.meeting.media.counters.evictions.Add(1)
		e.relayEvent(sfu.Event{Participant: e.id, Type: sfu.EventState, State: sfu.StateClosed})
	}
	e.close()
}

// detach forgets the endpoint and leaves it running on the edge, for the meeting's next owner.
func (e *remoteEndpoint) detach() {
	e.closed = true
	delete(e.edge.endpoints, e.id)
}

func (e *remoteEndpoint) close() {
	l, mt := e.edge, e.edge.meeting
	if e.closed {
		return
	}
	e.detach()
	if mt.bridge.Remove(e.id) != nil {
		return // the meeting has left this node
	}
	l.stream.send(command{Op: opClose, Participant: e.id})
	if e.joined {
		mt.broadcast(command{Op: opRemove, Participant: e.id}, l)
	}
	if len(l.endpoints) == 0 {
		l.ending = true
		l.stream.send(command{Op: opEnd})
		mt.removeEdge(l)
	}
}

// begin starts a call unless the endpoint is closed, and reports whether the edge is responsive.
func (e *remoteEndpoint) begin(ctx context.Context, cmd command) (c *call, responsive bool, err error) {
	l := e.edge
	l.meeting.mu.Lock()
	defer l.meeting.mu.Unlock()
	if e.closed || l.meeting.bridge.Err() != nil {
		return nil, false, endpointGone()
	}
	if err := ctx.Err(); err != nil {
		return nil, false, err
	}
	if cmd.Op == opSetCircle {
		e.circle = cmd.Circle
	}
	return e.startCall(cmd), l.disconnectedAt.IsZero() && l.overdue == 0, nil
}

// send runs a command that has no result. While the edge is unresponsive it only queues it.
func (e *remoteEndpoint) send(ctx context.Context, op *roomgate.Operation, cmd command) error {
	c, responsive, err := e.begin(ctx, cmd)
	if err != nil {
		return err
	}
	timeout := confirmTimeout
	if !responsive {
		timeout = 0
	}
	if r := e.awaitReply(ctx, op, c, timeout); r != nil && r.Error != nil {
		return r.Error
	}
	return nil
}

func (e *remoteEndpoint) Tracks(context.Context) (map[sfu.Source]sfu.TrackID, error) {
	e.edge.meeting.mu.Lock()
	defer e.edge.meeting.mu.Unlock()
	if e.closed {
		return nil, endpointGone()
	}
	tracks := make(map[sfu.Source]sfu.TrackID)
	for _, t := range e.member.Tracks {
		tracks[t.Source] = t.ID
	}
	return tracks, nil
}

func (e *remoteEndpoint) Publish(ctx context.Context, op *roomgate.Operation, p sfu.Publish) (sfu.TrackID, error) {
	c, _, err := e.begin(ctx, command{Op: opPublish, Publish: []sfu.Publish{p}})
	if err != nil {
		return "", err
	}
	r, err := e.awaitResult(ctx, op, c)
	if errors.Is(err, errEdgeTimeout) {
		return "", &wire.Error{Code: wire.Internal, Message: "the media node is unreachable", Hint: "try again", RetryAfterMs: 1000}
	}
	if err != nil {
		return "", err
	}
	return r.Track, nil
}

func (e *remoteEndpoint) Unpublish(ctx context.Context, op *roomgate.Operation, t sfu.TrackID) error {
	return e.send(ctx, op, command{Op: opUnpublish, Track: t})
}

func (e *remoteEndpoint) Subscribe(ctx context.Context, op *roomgate.Operation, t []sfu.TrackID) error {
	return e.send(ctx, op, command{Op: opSubscribe, Tracks: t})
}

func (e *remoteEndpoint) Unsubscribe(ctx context.Context, op *roomgate.Operation, t []sfu.TrackID) error {
	return e.send(ctx, op, command{Op: opUnsubscribe, Tracks: t})
}

func (e *remoteEndpoint) SetViews(ctx context.Context, op *roomgate.Operation, v []sfu.View) error {
	return e.send(ctx, op, command{Op: opSetViews, Views: v})
}

func (e *remoteEndpoint) SetVideos(ctx context.Context, op *roomgate.Operation, n int) error {
	return e.send(ctx, op, command{Op: opSetVideos, Number: n})
}

func (e *remoteEndpoint) SetCircle(ctx context.Context, op *roomgate.Operation, name string) error {
	return e.send(ctx, op, command{Op: opSetCircle, Circle: name})
}

func (e *remoteEndpoint) SetMuted(ctx context.Context, op *roomgate.Operation, t sfu.TrackID, muted bool) error {
	return e.send(ctx, op, command{Op: opSetMuted, Track: t, Muted: muted})
}

func (e *remoteEndpoint) Answer(ctx context.Context, op *roomgate.Operation, number int, a sfu.Answer) error {
	return e.send(ctx, op, command{Op: opAnswer, Number: number, Answer: &a})
}

func (e *remoteEndpoint) Restart(ctx context.Context, op *roomgate.Operation) error {
	return e.send(ctx, op, command{Op: opRestart})
}

func (e *remoteEndpoint) RestartOffered(context.Context, sfu.ICEParams) (sfu.ICEParams, error) {
	return sfu.ICEParams{}, &wire.Error{Code: wire.Conflict, Message: "the server makes the offers of this endpoint"}
}

func (e *remoteEndpoint) OpenData(context.Context) error {
	return &wire.Error{
		Code: wire.Conflict, Message: "data channels are not available on this participant's media node", Hint: "join again with data",
	}
}

func (e *remoteEndpoint) MuteData(context.Context, bool) error {
	return &wire.Error{Code: wire.NotFound, Message: "the participant has no data channels"}
}

func (e *remoteEndpoint) Close() error {
	e.edge.meeting.mu.Lock()
	defer e.edge.meeting.mu.Unlock()
	e.close()
	return nil
}
