package kms

import (
	"context"

	"github.com/sotto-edge/sotto/kms/wire"
)

// memberQuerier is an optional part of Parts.Resources, Parts.Memberships and Parts.Abroad.
type memberQuerier interface {
	QueryMembers(ctx context.Context, caller wire.Caller, resource wire.URI, query wire.MemberQuery) (wire.Resource, []wire.MemberChange, error)
}

// groupFollower is implemented by the Parts.Resources of a KMS that has an identity service.
type groupFollower interface {
	FollowGroup(ctx context.Context, caller wire.Caller, resource wire.URI, group string) error
}

func (s *Server) queryMembers(ctx context.Context, caller wire.Caller, r *wire.Request, out *wire.Response) (err error) {
	holder, ok := s.parts.Resources.(memberQuerier)
	if r.Object.Host != s.cfg.Host && s.parts.Abroad != nil {
		holder, ok = s.parts.Abroad.(memberQuerier)
	} else if !ok {
		holder, ok = s.parts.Memberships.(memberQuerier)
	}
	if !ok {
		return wire.Refuse(wire.StatusBadRequest, "unknown operation")
	}
	out.Resource = &wire.Resource{}
	*out.Resource, out.Changes, err = holder.QueryMembers(ctx, caller, r.Object, wire.MemberQuery{AuthIDs: r.AuthIDs, Offset: r.After, Count: r.Count, Digest: r.Digest})
	return err
}

func (s *Server) followGroup(ctx context.Context, caller wire.Caller, r *wire.Request) error {
	follower, ok := s.parts.Resources.(groupFollower)
	if !ok {
		return wire.Refuse(wire.StatusBadRequest, "this KMS has no identity service, so it knows no groups")
	}
	return follower.FollowGroup(ctx, caller, r.Object, r.Group)
}
