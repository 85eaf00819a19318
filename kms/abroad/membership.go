package abroad

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/kms/wire"
)

// MarkResource forwards a user's mark to the KMS that holds the resource.
func (a *Abroad) MarkResource(ctx context.Context, who wire.Caller, uri wire.URI, mark wire.Mark) error {
	return a.forwardMembership(ctx, who, uri, func(h Holder) error { return h.MarkResource(ctx, who.User, uri, mark) })
}

// ListChanges fetches a page of a resource's member changes for a user.
func (a *Abroad) ListChanges(ctx context.Context, who wire.Caller, uri wire.URI, after int) (changes []wire.MemberChange, err error) {
	err = a.forwardMembership(ctx, who, uri, func(h Holder) (err error) {
		changes, err = h.ListChanges(ctx, who.User, uri, after)
		return err
	})
	return changes, err
}

// QueryMembers fetches a resource with selected authorizations for a user.
func (a *Abroad) QueryMembers(ctx context.Context, who wire.Caller, uri wire.URI, query wire.MemberQuery) (r wire.Resource, changes []wire.MemberChange, err error) {
	err = a.forwardMembership(ctx, who, uri, func(h Holder) (err error) {
		if r, changes, err = h.QueryMembers(ctx, who.User, uri, query); err == nil && r.URI != uri {
			return errOther
		}
		return err
	})
	return r, changes, err
}

func (a *Abroad) forwardMembership(ctx context.Context, who wire.Caller, uri wire.URI, call func(Holder) error) error {
	p, err := a.peer(ctx, who, uri)
	if err != nil {
		return err
	}
	unsupported := wire.Refuse(wire.StatusBadRequest, "the KMS of "+p.domain+" does not support this operation; its operator must upgrade it")
	conflict := wire.Refuse(wire.StatusConflict, "the KMS of "+p.domain+" refuses this mark")
	switch err := call(p.Holder); {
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
