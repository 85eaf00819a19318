package kms

import (
	"context"

	"github.com/sotto-edge/sotto/kms/wire"
)

// lossChecker is implemented by the Parts.Memberships of a KMS whose Resources honor NewResource.Lost.
type lossChecker interface {
	CheckLost(ctx context.Context, caller wire.Caller, resource wire.URI) error
}

func (s *Server) handleLostResource(ctx context.Context, caller wire.Caller, r *wire.Request, out *wire.Response) (err error) {
	switch checker, ok := s.parts.Memberships.(lossChecker); {
	case !ok:
		return wire.Refuse(wire.StatusBadRequest, "unknown operation")
	case r.Op == wire.OpCheckLost:
		return checker.CheckLost(ctx, caller, r.Object)
	}
	out.Status, out.Resource = wire.StatusCreated, &wire.Resource{}
	*out.Resource, err = s.parts.Resources.CreateResource(ctx, caller, wire.NewResource{
		Lost: r.Object, AuthIDs: r.AuthIDs, ModeratorIDs: r.ModeratorIDs, Moderated: r.Moderated,
	})
	return err
}
