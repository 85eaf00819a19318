package signaling

import (
	"context"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// joinRestriction is implemented by an Accounts that can refuse guests.
type joinRestriction interface {
	AllowsJoining(ctx context.Context) bool
}

// DescribeAccess returns what a caller may do without a bearer token. It creates nothing.
func (s *Service) DescribeAccess(ctx context.Context, c Caller) wire.MeetingAccess {
	restriction, restricted := s.cfg.Accounts.(joinRestriction)
	return wire.MeetingAccess{
		Create: s.cfg.Policy.Open(ctx, c, false) == nil,
		Join:   !restricted || restriction.AllowsJoining(ctx),
	}
}
