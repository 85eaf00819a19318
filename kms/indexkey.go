package kms

import (
	"context"

	"github.com/sotto-edge/sotto/kms/wire"
)

func releaseIndexKey(ctx context.Context, memberships Memberships, caller wire.Caller, r *wire.Request, out *wire.Response) (err error) {
	if memberships == nil {
		return wire.Refuse(wire.StatusBadRequest, "unknown operation")
	}
	out.Key = &wire.Key{}
	*out.Key, out.Enforced, err = memberships.ReleaseIndexKey(ctx, caller, r.Op == wire.OpEnforceIndexKey)
	return err
}
