package signaling

import (
	"context"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// featureAuthorizer is implemented by a Config.Accounts whose users can have features turned off.
type featureAuthorizer interface {
	AuthorizeFeature(ctx context.Context, p Principal, name string) error
}

func authorizeFeature(ctx context.Context, sess *Session, name string) *wire.Error {
	authorizer, ok := sess.svc.cfg.Accounts.(featureAuthorizer)
	if !ok {
		return nil
	}
	if err := callOutside(ctx, func() error { return authorizer.AuthorizeFeature(ctx, sess.currentPrincipal(), name) }); err != nil {
		return sess.svc.public(err, "check the feature switches")
	}
	return nil
}
