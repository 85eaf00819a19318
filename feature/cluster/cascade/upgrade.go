package cascade

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/sotto-edge/sotto/feature/cluster/replica"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling"
)

// An edge checkpoint moves an edge conference to a standby, or to the next process of the same node.
// It consists of checkpointPrefix, an edgeState as one line of JSON, and an sfu.Handover. It includes
// the control stream, so the owner resumes that as after a reconnect.
const checkpointPrefix = "sotto edge 1\n"

type edgeState struct {
	Conference string
	Session    sessionID
	Moves      uint64 `json:",omitempty"`
	Stream     streamState
	Endpoints  map[sfu.ParticipantID]edgeEndpointState
}

type edgeEndpointState struct {
	Answered int
	Latest   []sfu.Event
}

func encodeCheckpoint(state []byte, h sfu.Handover) []byte {
	return slices.Concat([]byte(checkpointPrefix), state, []byte("\n"), h.Expose())
}

func splitCheckpoint(b []byte) (state []byte, h sfu.Handover) {
	state, handover, _ := bytes.Cut(bytes.TrimPrefix(b, []byte(checkpointPrefix)), []byte("\n"))
	return state, sfu.NewHandover(handover)
}

// IsEdgeCheckpoint reports whether b is an edge checkpoint.
func IsEdgeCheckpoint(b []byte) bool { return bytes.HasPrefix(b, []byte(checkpointPrefix)) }

// FreezeEdges stops the conferences that this node serves as an edge, and returns their checkpoints,
// which contain SRTP keys. Owners keep dialing until the next process serves, or until ThawEdges.
// The participants of a conference that fails will rejoin.
func (m *Media) FreezeEdges() (checkpoints [][]byte, err error) {
	s := &m.edge
	s.mu.Lock()
	s.frozen = true
	conferences := slices.Collect(maps.Values(s.conferences))
	s.mu.Unlock()
	for _, c := range conferences {
		if checkpoint, failure := c.Export(m.ctx, replica.Freeze); failure == nil {
			checkpoints = append(checkpoints, checkpoint.Full())
			_ = checkpoint.Commit(m.ctx) // it only wipes the keys
		} else if !errors.Is(failure, replica.ErrMeetingGone) {
			err = errors.Join(err, failure)
		}
	}
	for _, c := range conferences { // so that ImportEdge can take them back
		select {
		case <-c.closed:
		case <-m.ctx.Done():
		}
	}
	return checkpoints, err
}

// ThawEdges accepts owners again after FreezeEdges. Activate the checkpoints first.
func (m *Media) ThawEdges() {
	m.edge.mu.Lock()
	defer m.edge.mu.Unlock()
	m.edge.frozen = false
}

// EdgeStandby is an imported edge checkpoint. It implements replica.Standby.
type EdgeStandby struct {
	media   *Media
	state   edgeState
	standby signaling.MediaStandby
}

// ImportEdge reads an edge checkpoint. It keeps no reference to it.
func (m *Media) ImportEdge(ctx context.Context, checkpoint []byte) (*EdgeStandby, error) {
	s := &EdgeStandby{media: m}
	line, handover := splitCheckpoint(checkpoint)
	err := json.Unmarshal(line, &s.state)
	if err == nil && !IsEdgeConference(s.state.Conference) {
		err = fmt.Errorf("%q is not the ID of an edge conference", s.state.Conference)
	}
	if err == nil {
		s.standby, err = m.Import(ctx, handover)
	}
	if err != nil {
		return nil, fmt.Errorf("cascade: import an edge checkpoint: %w", err)
	}
	return s, nil
}

// Update applies a later checkpoint of the same conference.
func (s *EdgeStandby) Update(ctx context.Context, checkpoint []byte) error {
	var state edgeState
	line, handover := splitCheckpoint(checkpoint)
	err := json.Unmarshal(line, &state)
	if err == nil {
		err = s.standby.Update(ctx, handover)
	}
	if err != nil {
		return fmt.Errorf("cascade: update %s: %w", s.state.Conference, err)
	}
	s.state = state
	return nil
}

// Unreached lists the participants that have no validated candidate pair with this node.
func (s *EdgeStandby) Unreached() []string { return convertIDs[string](s.standby.Unreached()) }

// ReachesAll reports whether those participants only depend on the TURN server of the edge's node.
func (s *EdgeStandby) ReachesAll() bool { return s.standby.ReachesAll() }

// Close drops the checkpoint and wipes its keys.
func (s *EdgeStandby) Close() error { return s.standby.Close(context.Background()) }

// Activate continues the conference in this process. It may be called once.
func (s *EdgeStandby) Activate(ctx context.Context) error {
	m, id := s.media, s.state.Conference
	c := newEdgeConference(m, id, nil)
	c.moves = s.state.Moves + 1
	c.session, c.stream = s.state.Session, restoreStream[report, command](s.state.Stream)
	for participant, e := range s.state.Endpoints {
		c.endpoints[participant] = &edgeEndpoint{answered: e.Answered, latest: e.Latest}
	}
	m.edge.mu.Lock()
	m.edge.conferences[id] = c // for the events of the activation
	m.edge.mu.Unlock()
	endpoints, err := s.standby.Activate(ctx)
	if err == nil {
		c.bridge, err = m.cascade.ResumeBridge(ctx, id)
	}
	if err != nil {
		_ = s.standby.Close(ctx) // it never fails
		c.Abandon()
		m.edge.removeConference(c)
		return fmt.Errorf("cascade: activate %s: %w", id, err)
	}
	for participant := range s.state.Endpoints {
		if c.endpoints[participant].Endpoint = endpoints[participant]; endpoints[participant] != nil {
			c.stream.send(report{Member: c.describe(participant)}) // its process and its shard have changed
		} else {
			c.closeEndpoint(participant)
			c.reportClosed(participant)
		}
	}
	remotes, _ := c.bridge.Remotes()
	for _, member := range remotes {
		m.trunks.require(&member)
	}
	c.startReplication(ctx) // last, so that the reports above do not wait for a new standby
	m.spawn(func(ctx context.Context) { m.edge.runConference(ctx, c) })
	return nil
}
