package live

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/proxy"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/signaling"
)

// Query asks a node about a room.
type Query struct {
	Room string
	Stop bool // its stream
	// Started announces a new stream, which supersedes an earlier stop.
	Started *Mark
}

// Answer is what nodes know of a room.
type Answer struct {
	Stream          *admin.LiveStream // one that runs, or else one that has failed
	HasParticipants bool
	Epoch           int64 // of the meeting, or 0
	Connectors      []streamlink.Connector
	Marks           []Mark
	Newest          []string // IDs of the last new stream, if that is recent

	partial bool // a node has not answered
}

func (a *Answer) addStream(s *admin.LiveStream) {
	if s != nil && (a.Stream == nil || a.Stream.State == streamlink.Failed) {
		a.Stream = s
	}
}

// findRunning returns the connector that runs the room's stream, or nil.
func (a *Answer) findRunning() *streamlink.Connector {
	for i, c := range a.Connectors {
		if c.Stream.IsRunning() {
			return &a.Connectors[i]
		}
	}
	return nil
}

// hasEnded reports whether a stream without a connector was stopped, or another has started since.
func (a *Answer) hasEnded(id string) bool { return a.isStopped() || isSuperseded(id, a.Newest) }

// isStopped reports whether the room's latest stream was stopped.
func (a *Answer) isStopped() bool {
	return slices.ContainsFunc(a.Marks, func(m Mark) bool { return m.Stopped })
}

// findAwaited returns the stream that has lost its connector and may still continue, or nil.
func (a *Answer) findAwaited() *Mark {
	onConnector := slices.ContainsFunc(a.Connectors, func(c streamlink.Connector) bool {
		return c.Stream != nil && slices.ContainsFunc(a.Marks, func(m Mark) bool { return m.ID == c.Stream.ID })
	})
	if len(a.Marks) == 0 || !a.HasParticipants || a.Stream != nil || onConnector || a.isStopped() {
		return nil
	}
	return &a.Marks[0]
}

// describeStream returns a connector's stream, or nil if it has none or that was stopped.
func describeStream(c streamlink.Connector) *admin.LiveStream {
	s := c.Stream
	if s == nil || s.State == streamlink.Stopped {
		return nil
	}
	return &admin.LiveStream{
		ID: s.ID, Destination: s.Destination, State: s.State, Reason: s.Reason, Detail: s.Detail, Started: s.Started, Node: c.Node, Connector: c.Name, Encrypted: s.Encrypted,
	}
}

// Connectors lets a node use the streaming connectors that are connected to any node.
type Connectors struct {
	hub   *streamlink.Hub
	cfg   Config
	self  string // empty on a single node
	query proxy.Procedure[Query, Answer]
	call  proxy.Procedure[streamlink.Call, streamlink.Result]
	links proxy.Procedure[string, *int64]

	failover *failover
	marks    marks
}

func newConnectors(hub *streamlink.Hub, cfg Config) *Connectors {
	c := &Connectors{hub: hub, cfg: cfg}
	c.failover = newFailover(c)
	if r := cfg.Routing; r != nil {
		c.self = string(r.Links.Self())
		c.query = proxy.NewProcedure(r.Proxy, "live-stream", func(ctx context.Context, q Query) (Answer, error) { return c.answer(ctx, q), nil })
		c.call = proxy.NewProcedure(r.Proxy, "streaming-call", hub.Call)
		c.links = proxy.NewProcedure(r.Proxy, "room-links", func(ctx context.Context, room string) (*int64, error) {
			if !cfg.HasParticipants(ctx, room) {
				return nil, nil
			}
			links, err := cfg.Credentials.ReadLinks(ctx, room)
			return &links, err
		})
	}
	return c
}

// readLinks returns the generation of a room's links. Without the database it asks the meeting's
// node, so that hosts control their stream through any node and a reset still holds.
func (c *Connectors) readLinks(ctx context.Context, room string) (int64, error) {
	links, err := c.cfg.Credentials.ReadLinks(ctx, room)
	if c.cfg.Routing == nil || !errors.Is(err, signaling.ErrDatabaseUnavailable) {
		return links, err
	}
	answers, _ := member.Gather(ctx, c.cfg.Routing, c.links, room) // without an answer, the outage is the error
	for _, answer := range answers {
		if answer != nil {
			links, err = max(links, *answer), nil
		}
	}
	return links, err
}

// answer answers a query for this node.
func (c *Connectors) answer(ctx context.Context, q Query) Answer {
	a := Answer{Marks: c.marks.apply(q), HasParticipants: q.Room != "" && c.cfg.HasParticipants(ctx, q.Room)}
	a.Newest = c.marks.listNewest(q.Room)
	a.Connectors = c.hub.List(ctx, streamlink.Query{Room: q.Room, Stop: q.Stop})
	if a.HasParticipants {
		a.Epoch = signaling.GetMeetingEpoch(c.cfg.Service, q.Room)
	}
	for i := range a.Connectors {
		a.Connectors[i].Node = c.self
		a.addStream(describeStream(a.Connectors[i]))
	}
	if q.Stop {
		a.addStream(c.failover.endJobs(q.Room))
	}
	return a
}

// Ask merges the answers of all nodes, this one's first. It also stops a stream whose connector has
// missed its stop.
func (c *Connectors) Ask(ctx context.Context, q Query) Answer {
	a := c.gatherAnswers(ctx, q)
	switch running := a.findRunning(); {
	case running == nil || q.Stop:
	case slices.ContainsFunc(a.Marks, func(m Mark) bool { return m.Stopped && m.ID == running.Stream.ID }):
		_ = c.Call(ctx, *running, streamlink.StatusPath, streamlink.Query{Room: q.Room, Stop: true}, nil) // the next query repeats it
		return c.gatherAnswers(ctx, q)
	default:
		c.marks.recordStream(q.Room, running.Stream.ID, running.Stream.Destination)
	}
	return a
}

func (c *Connectors) gatherAnswers(ctx context.Context, q Query) Answer {
	all := c.answer(ctx, q)
	if c.cfg.Routing == nil {
		return all
	}
	others, err := member.Gather(ctx, c.cfg.Routing, c.query, q) // the connectors of a node that is down move to another
	all.partial = err != nil
	for _, a := range others {
		all.HasParticipants, all.Connectors = all.HasParticipants || a.HasParticipants, append(all.Connectors, a.Connectors...)
		all.Epoch, all.Marks = max(all.Epoch, a.Epoch), append(all.Marks, a.Marks...)
		all.Newest = append(all.Newest, a.Newest...)
		all.addStream(a.Stream)
	}
	return all
}

// Call calls a connector that Ask has returned. out may be nil. The errors are those of package admin.
func (c *Connectors) Call(ctx context.Context, to streamlink.Connector, path string, in, out any) error {
	body, err := json.Marshal(in)
	if err != nil {
		return err
	}
	call := streamlink.Call{Link: to.Link, Path: path, Body: body}
	var result streamlink.Result
	if to.Node == c.self {
		result, err = c.hub.Call(ctx, call)
	} else {
		remote := c.call.Call(ctx, []node.ID{node.ID(to.Node)}, call)[0]
		result, err = remote.Value, remote.Err
	}
	if err != nil {
		result.Refusal = streamlink.AsRefusal(err)
	}
	switch r := result.Refusal; {
	case r != nil && r.Busy:
		return &admin.UnavailableError{Reason: r.Detail, RetryAfter: 2 * time.Second}
	case r != nil:
		return fmt.Errorf("%w: %s", admin.ErrRefused, r.Detail)
	case out == nil:
		return nil
	}
	return json.Unmarshal(result.Body, out)
}
