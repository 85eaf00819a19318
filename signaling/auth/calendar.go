package auth

import (
	"context"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/signaling"
)

// ActFor returns a caller with the present rights of an account. It is for requests without a cloud
// token, which have been authorized in another way.
func (a *Accounts) ActFor(ctx context.Context, id string) (none signaling.Caller, _ error) {
	found, err := a.issuer.Statuses().LookUp(ctx, id)
	if err != nil {
		return none, err
	} else if !found[id].IsActive() {
		return none, grant.AccountEnded
	}
	claims := token.Claims{Subject: id, Domain: found[id].Organization, GroupsOmitted: true}
	if roles := found[id].Roles; slices.Contains(roles, "moderator") || slices.Contains(roles, "admin") { // those with policy.Meetings
		claims.Role = issuer.Moderator
	}
	if allowed, err := a.issuer.AllowsFeature(ctx, claims.Domain, id, featureswitch.Meetings); err != nil {
		return none, err
	} else if !allowed {
		claims.DisabledFeatures = featureswitch.Meetings
	}
	return signaling.Caller{Account: &claims, Issuer: grant.NewAccountCaller(claims, time.Now())}, nil
}
