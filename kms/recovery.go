package kms

import (
	"context"

	"github.com/sotto-edge/sotto/kms/wire"
)

func (s *Server) handleLostResource(ctx context.Context, caller wire.Caller, r *wire.Request, out *wire.Response) (err error) {
	switch {
	case s.parts.Memberships == nil:
		return wire.Refuse(wire.StatusBadRequest, "unknown operation")
	case r.Op == wire.OpCheckLost:
		return s.parts.Memberships.CheckLost(ctx, caller, r.Object)
	}
	out.Status, out.Resource = wire.StatusCreated, &wire.Resource{}
	*out.Resource, err = s.parts.Resources.CreateResource(ctx, caller, wire.NewResource{
		Lost: r.Object, AuthIDs: r.AuthIDs, ModeratorIDs: r.ModeratorIDs, Moderated: r.Moderated,
	})
	return err
}
