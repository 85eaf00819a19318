package signaling

import (
	"context"

	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func authorizeFeature(ctx context.Context, op *roomgate.Operation, sess *Session, name string) *wire.Error {
	accounts := sess.svc.cfg.Accounts
	if accounts == nil {
		return nil
	}
	if err := op.CallOutside(ctx, func() error { return accounts.AuthorizeFeature(ctx, sess.currentPrincipal(), name) }); err != nil {
		return sess.svc.public(err, "check the feature switches")
	}
	return nil
}
