package kms

import (
	"context"

	"github.com/sotto-edge/sotto/kms/wire"
)

// indexKeyHolder is an optional part of Parts.Memberships.
type indexKeyHolder interface {
	ReleaseIndexKey(ctx context.Context, caller wire.Caller, enforce bool) (key wire.Key, enforced bool, _ error)
}

func releaseIndexKey(ctx context.Context, memberships Memberships, caller wire.Caller, r *wire.Request, out *wire.Response) (err error) {
	holder, ok := memberships.(indexKeyHolder)
	if !ok {
		return wire.Refuse(wire.StatusBadRequest, "unknown operation")
	}
	out.Key = &wire.Key{}
	*out.Key, out.Enforced, err = holder.ReleaseIndexKey(ctx, caller, r.Op == wire.OpEnforceIndexKey)
	return err
}
