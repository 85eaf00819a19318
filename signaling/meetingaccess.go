package signaling

import (
	"context"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// DescribeAccess returns what a caller may do without a bearer token. It creates nothing.
func (s *Service) DescribeAccess(ctx context.Context, c Caller) wire.MeetingAccess {
	return wire.MeetingAccess{
		Create: s.cfg.Policy.Open(ctx, c, false) == nil,
		Join:   s.cfg.Accounts == nil || s.cfg.Accounts.AllowsJoining(c),
	}
}
