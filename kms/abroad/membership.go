package abroad

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/kms/wire"
)

// membershipHolder is the optional part of a Holder. Package client/kms implements it.
type membershipHolder interface {
	MarkResource(ctx context.Context, user string, resource wire.URI, mark wire.Mark) error
	ListChanges(ctx context.Context, user string, resource wire.URI, after int) ([]wire.MemberChange, error)
}

// MarkResource forwards a user's mark to the KMS that holds the resource.
func (a *Abroad) MarkResource(ctx context.Context, who wire.Caller, uri wire.URI, mark wire.Mark) error {
	return a.forwardMembership(ctx, who, uri, func(h membershipHolder) error { return h.MarkResource(ctx, who.User, uri, mark) })
}

// ListChanges fetches a page of a resource's member changes for a user.
func (a *Abroad) ListChanges(ctx context.Context, who wire.Caller, uri wire.URI, after int) (changes []wire.MemberChange, err error) {
	err = a.forwardMembership(ctx, who, uri, func(h membershipHolder) (err error) {
		changes, err = h.ListChanges(ctx, who.User, uri, after)
		return err
	})
	return changes, err
}

// memberQuerier is a further optional part of a Holder.
type memberQuerier interface {
	QueryMembers(ctx context.Context, user string, resource wire.URI, query wire.MemberQuery) (wire.Resource, []wire.MemberChange, error)
}

// QueryMembers fetches a resource with selected authorizations for a user.
func (a *Abroad) QueryMembers(ctx context.Context, who wire.Caller, uri wire.URI, query wire.MemberQuery) (r wire.Resource, changes []wire.MemberChange, err error) {
	err = a.forwardMembership(ctx, who, uri, func(h membershipHolder) (err error) {
		querier, ok := h.(memberQuerier)
		if !ok {
			return wire.Refuse(wire.StatusBadRequest, "unknown operation")
		}
		if r, changes, err = querier.QueryMembers(ctx, who.User, uri, query); err == nil && r.URI != uri {
			return errOther
		}
		return err
	})
	return r, changes, err
}

func (a *Abroad) forwardMembership(ctx context.Context, who wire.Caller, uri wire.URI, call func(membershipHolder) error) error {
	p, err := a.peer(ctx, who, uri)
	if err != nil {
		return err
	}
	unsupported := wire.Refuse(wire.StatusBadRequest, "the KMS of "+p.domain+" does not support this operation; its operator must upgrade it")
	conflict := wire.Refuse(wire.StatusConflict, "the KMS of "+p.domain+" refuses this mark")
	holder, ok := p.Holder.(membershipHolder)
	if !ok {
		return unsupported
	}
	switch err := call(holder); {
	case err == nil:
		return nil
	case errors.Is(err, unsupported):
		return unsupported
	case errors.Is(err, conflict):
		return conflict
	default:
		return a.refused(ctx, who, p, uri, err)
	}
}
