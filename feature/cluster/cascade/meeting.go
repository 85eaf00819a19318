package cascade

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/roomgate"
)

var errMeetingClosed = errors.New("the meeting's cascade is closed")

// meeting is the owner's state of a cascaded meeting. It exists while the meeting has an edge.
//
// Every change of a participant is queued for all edges before the call that caused it returns.
// A later command, such as a subscription to a new track, therefore finds the change applied.
type meeting struct {
	media  *Media
	room   string
	bridge *sfu.Bridge

	mu       sync.Mutex  // also guards the edges and their endpoints; taken before the conference's lock
	edges    []*edgeLink // a node has several after it has taken over from another
	sessions uint64
	closed   bool
}

func newMeeting(m *Media, room string, bridge *sfu.Bridge) *meeting {
	return &meeting{media: m, room: room, bridge: bridge}
}

// join creates an endpoint on an edge.
func (mt *meeting) join(ctx context.Context, op *roomgate.Operation, to node.ID, o sfu.JoinOptions) (signaling.Endpoint, error) {
	mt.mu.Lock()
	if mt.closed {
		mt.mu.Unlock()
		return nil, errMeetingClosed
	}
	edge := mt.findTransport(o.TransportKey)
	if edge == nil || edge.node != to {
		edge = mt.findEdge(to, "")
	}
	known := edge != nil
	if !known {
		edge = mt.addEdge(to, "")
		edge.stream.send(command{Op: opAttach})
	}
	e := edge.addEndpoint(o.Participant)
	e.transport = hashTransportKey(o.TransportKey)
	c := e.startCall(command{Op: opJoin, Label: o.Label, Publish: o.Publish, TransportKey: o.TransportKey})
	if !known { // after the join, so that the edge receives remote tracks on that endpoint's shard
		members, _ := mt.bridge.Members()
		edge.sendMembers(members)
	}
	mt.mu.Unlock()

	if _, err := e.awaitResult(ctx, op, c); err != nil {
		if errors.Is(err, errEdgeTimeout) {
			mt.media.penalize(to)
		}
		_ = e.Close()
		return nil, err
	}
	return e, nil
}

// findEdge returns the session with a conference, or with any on a node if conference is empty. An ID
// matches on every node, because a checkpoint can be from the middle of a move. The meeting's lock is held.
func (mt *meeting) findEdge(id node.ID, conference string) *edgeLink {
	for _, l := range mt.edges {
		if conference == l.hello.Conference || conference == "" && l.node == id {
			return l
		}
	}
	return nil
}

// addEdge starts a session with a conference on a node, or with a new one if conference is empty.
// The meeting's lock is held.
func (mt *meeting) addEdge(id node.ID, conference string) *edgeLink {
	instance, epoch := mt.bridge.ID()
	mt.sessions++
	h := hello{Session: sessionID{epoch, mt.sessions}, Existing: conference != ""}
	h.Conference = cmp.Or(conference, formatUniqueID(instance, h.Session, mt.room))
	edge := newEdgeLink(mt, id, h)
	mt.edges = append(mt.edges, edge)
	mt.media.spawn(edge.run)
	return edge
}

// removeEdge forgets an edge, and closes the meeting's cascade with the last one. The meeting's
// lock is held.
func (mt *meeting) removeEdge(edge *edgeLink) {
	mt.edges = slices.DeleteFunc(mt.edges, func(l *edgeLink) bool { return l == edge })
	mt.closeIfUnused()
}

func (mt *meeting) closeIfUnused() {
	if len(mt.edges) > 0 || mt.closed {
		return
	}
	mt.closed = true
	m := mt.media
	m.mu.Lock()
	defer m.mu.Unlock()
	if mt.bridge.Err() == nil { // a conference that has left this node is its holder's to drop
		mt.bridge.Close()
	}
	if m.meetings[mt.room] == mt {
		delete(m.meetings, mt.room)
	}
}

// reattach starts sessions with the edges that the previous owner had, and returns their endpoints.
func (mt *meeting) reattach() (endpoints []*remoteEndpoint) {
	mt.mu.Lock()
	defer mt.mu.Unlock()
	members, _ := mt.bridge.Members()
	remotes, _ := mt.bridge.Remotes()
	for _, member := range remotes {
		id, conference := node.ID(member.Node), member.Conference
		edge := mt.findEdge(id, conference)
		if edge == nil {
			edge = mt.addEdge(id, conference)
		}
		e := edge.addEndpoint(member.ID)
		e.member, e.circle, e.joined = member, member.Circle, true
		endpoints = append(endpoints, e)
		mt.media.trunks.require(&member)
	}
	for _, edge := range mt.edges {
		attach := command{Op: opAttach}
		for _, member := range members {
			if edge.endpoints[member.ID] != nil {
				attach.Members = append(attach.Members, member)
			} else {
				attach.Keep = append(attach.Keep, member.ID)
			}
		}
		edge.stream.send(attach)
		edge.sendMembers(members)
	}
	mt.closeIfUnused()
	return endpoints
}

// broadcast sends a command to all edges except one, which may be nil. The meeting's lock is held.
func (mt *meeting) broadcast(c command, except *edgeLink) {
	for _, edge := range mt.edges {
		if edge != except {
			edge.stream.send(c)
		}
	}
}

// announceLocal sends the edges the current state of a local participant, which may have left.
func (mt *meeting) announceLocal(id sfu.ParticipantID) {
	mt.mu.Lock()
	defer mt.mu.Unlock()
	switch member, err := mt.bridge.Describe(id); {
	case err == nil:
		mt.broadcast(command{Op: opSet, Members: []sfu.Member{member}}, nil)
	case errors.Is(err, sfu.ErrNotFound):
		mt.broadcast(command{Op: opRemove, Participant: id}, nil)
	}
}

func (mt *meeting) countRemotes(counts map[node.ID]int) {
	mt.mu.Lock()
	defer mt.mu.Unlock()
	for _, edge := range mt.edges {
		counts[edge.node] += len(edge.endpoints)
	}
}

// findEdgeOf returns the edge of a participant, or "" if it has none.
func (mt *meeting) findEdgeOf(id sfu.ParticipantID) node.ID {
	mt.mu.Lock()
	defer mt.mu.Unlock()
	for _, edge := range mt.edges {
		if edge.endpoints[id] != nil {
			return edge.node
		}
	}
	return ""
}

// inspection is a request for the details of an edge's endpoints.
type inspection struct {
	known sfu.ConferenceInfo // without the edge's reply
	call  *call              // nil if the edge is disconnected
}

func (mt *meeting) startInspections(op operation) (inspections []inspection) {
	mt.mu.Lock()
	defer mt.mu.Unlock()
	for _, edge := range mt.edges {
		i := inspection{known: sfu.ConferenceInfo{ID: mt.room}}
		for id, e := range edge.endpoints {
			i.known.Endpoints = append(i.known.Endpoints, sfu.EndpointInfo{Participant: id, State: e.state})
		}
		if edge.disconnectedAt.IsZero() {
			i.call = edge.startCall(command{Op: op}, nil)
		}
		inspections = append(inspections, i)
	}
	return inspections
}

// result does not wait for the reply.
func (i inspection) result() sfu.ConferenceInfo {
	if i.call != nil {
		select {
		case <-i.call.done:
			if i.call.reply.Error == nil {
				i.known.Endpoints = i.call.reply.Endpoints
			}
		default:
		}
	}
	return i.known
}
