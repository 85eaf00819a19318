package kms

import (
	"context"

	"github.com/sotto-edge/sotto/kms/wire"
)

// MemberHolder marks direct spaces, and reports the members of a resource and who changed them.
type MemberHolder interface {
	MarkResource(ctx context.Context, who wire.Caller, resource wire.URI, mark wire.Mark) error
	// ListChanges returns up to wire.MaxChanges changes, oldest first, skipping the first after.
	ListChanges(ctx context.Context, who wire.Caller, resource wire.URI, after int) ([]wire.MemberChange, error)
	QueryMembers(ctx context.Context, caller wire.Caller, resource wire.URI, query wire.MemberQuery) (wire.Resource, []wire.MemberChange, error)
}

// Memberships is the MemberHolder of this KMS's own resources.
type Memberships interface {
	MemberHolder
	FilterResources(ctx context.Context, caller wire.Caller, authID string, resources []wire.ID) ([]wire.ID, error)
	ReleaseIndexKey(ctx context.Context, caller wire.Caller, enforce bool) (key wire.Key, enforced bool, _ error)
	CheckLost(ctx context.Context, caller wire.Caller, resource wire.URI) error
}

// Abroad serves the keys, resources and members that the KMSes of other domains hold.
type Abroad interface {
	Holder
	MemberHolder
}

// Groups makes resources follow the groups of an identity service.
type Groups interface {
	FollowGroup(ctx context.Context, caller wire.Caller, resource wire.URI, group string) error
	// QueryMembers replaces that of Memberships, because it first applies the pending changes.
	QueryMembers(ctx context.Context, caller wire.Caller, resource wire.URI, query wire.MemberQuery) (wire.Resource, []wire.MemberChange, error)
}

func (s *Server) handleMembership(ctx context.Context, who wire.Caller, r *wire.Request, out *wire.Response) (err error) {
	var holder MemberHolder = s.parts.Memberships
	groups := s.parts.Groups
	if r.Object.Host != s.cfg.Host && s.parts.Abroad != nil {
		holder, groups = s.parts.Abroad, nil
	}
	switch {
	case holder == nil:
		err = wire.Refuse(wire.StatusBadRequest, "unknown operation")
	case r.Op == wire.OpMarkResource:
		err = holder.MarkResource(ctx, who, r.Object, r.Mark)
	case r.Op == wire.OpResourceChanges:
		out.Changes, err = holder.ListChanges(ctx, who, r.Object, r.After)
	default:
		query := holder.QueryMembers
		if groups != nil {
			query = groups.QueryMembers
		}
		out.Resource = &wire.Resource{}
		*out.Resource, out.Changes, err = query(ctx, who, r.Object, wire.MemberQuery{AuthIDs: r.AuthIDs, Offset: r.After, Count: r.Count, Digest: r.Digest})
	}
	return err
}

func (s *Server) followGroup(ctx context.Context, caller wire.Caller, r *wire.Request) error {
	if s.parts.Groups == nil {
		return wire.Refuse(wire.StatusBadRequest, "this KMS has no identity service, so it knows no groups")
	}
	return s.parts.Groups.FollowGroup(ctx, caller, r.Object, r.Group)
}

// Roles takes back the role of a moderator, and tells the appliance who has it.
type Roles interface {
	DemoteModerator(ctx context.Context, caller wire.Caller, authorization wire.URI) error
	CertifyRoles(ctx context.Context, caller wire.Caller, resource wire.URI, challenge string) (ticket []byte, _ error)
}

func handleRoles(ctx context.Context, roles Roles, caller wire.Caller, r *wire.Request, out *wire.Response) (err error) {
	switch {
	case roles == nil:
		err = wire.Refuse(wire.StatusBadRequest, "unknown operation")
	case r.Op == wire.OpCertifyRoles:
		out.Ticket, err = roles.CertifyRoles(ctx, caller, r.Object, r.Challenge)
	case r.Role != wire.Participant:
		err = wire.Refuse(wire.StatusBadRequest, "role: want participant; create an authorization to appoint a moderator")
	default:
		err = roles.DemoteModerator(ctx, caller, r.Object)
	}
	return err
}
