package signaling

import (
	"context"

	"github.com/sotto-edge/sotto/sfu"
)

// MovableMedia is the part of Media that moves conferences between nodes.
type MovableMedia interface {
	// MovableConference returns a conference by its id.
	MovableConference(id string) MovableConference
	// Import takes in a conference of another node.
	Import(ctx context.Context, h sfu.Handover) (MediaStandby, error)
	// Adopt is called after the activation of a conference. It returns the endpoints of all its
	// participants, given those on this node. The session of any other participant ends.
	Adopt(ctx context.Context, conference string, local map[sfu.ParticipantID]Endpoint) map[sfu.ParticipantID]Endpoint
}

// MovableConference is the part of *sfu.Conference that a Meeting uses.
type MovableConference interface {
	Export(ctx context.Context, mode sfu.HandoverMode) (sfu.Handover, error)
	Renew(ctx context.Context, h sfu.Handover) error
	Release(ctx context.Context) error
	SetStandbys(ctx context.Context, nodes []sfu.StandbyNode) error
	RefreshStandby(ctx context.Context, unreached []sfu.ParticipantID) (pending int, err error)
	Abandon()
}

// MediaStandby is an imported conference, as in *sfu.Standby.
type MediaStandby interface {
	Update(ctx context.Context, h sfu.Handover) error
	Unreached() []sfu.ParticipantID
	ReachesAll() bool
	Activate(ctx context.Context) (map[sfu.ParticipantID]Endpoint, error)
	Close(ctx context.Context) error
}

// MovableConference implements MovableMedia.
func (m *NodeMedia) MovableConference(id string) MovableConference { return m.Node.Conference(id) }

// Import implements MovableMedia.
func (m *NodeMedia) Import(ctx context.Context, h sfu.Handover) (MediaStandby, error) {
	s, err := m.Node.Import(ctx, h)
	if err != nil {
		return nil, err
	}
	return nodeStandby{s}, nil
}

// Adopt implements MovableMedia. All endpoints of a NodeMedia are local.
func (m *NodeMedia) Adopt(_ context.Context, _ string, local map[sfu.ParticipantID]Endpoint) map[sfu.ParticipantID]Endpoint {
	return local
}

type nodeStandby struct{ *sfu.Standby }

func (s nodeStandby) Activate(ctx context.Context) (map[sfu.ParticipantID]Endpoint, error) {
	activated, err := s.Standby.Activate(ctx)
	endpoints := make(map[sfu.ParticipantID]Endpoint, len(activated))
	for p, e := range activated {
		endpoints[p] = nodeEndpoint{e}
	}
	return endpoints, err
}
