package auth

import (
	"context"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
)

// ActFor returns a context in which a Calendar acts with the present rights of an account, and the
// account's domain. It is for requests without a cloud token, which the caller has authorized.
func (a *Accounts) ActFor(ctx context.Context, id string) (_ context.Context, domain string, _ error) {
	found, err := a.issuer.Statuses().LookUp(ctx, id)
	if err != nil {
		return nil, "", err
	} else if !found[id].IsActive() {
		return nil, "", grant.AccountEnded
	}
	claims := token.Claims{Subject: id, Domain: found[id].Organization, GroupsOmitted: true}
	if roles := found[id].Roles; slices.Contains(roles, "moderator") || slices.Contains(roles, "admin") { // those with policy.Meetings
		claims.Role = issuer.Moderator
	}
	if allowed, err := a.issuer.AllowsFeature(ctx, claims.Domain, id, featureswitch.Meetings); err != nil {
		return nil, "", err
	} else if !allowed {
		claims.DisabledFeatures = featureswitch.Meetings
	}
	ctx = grant.WithCaller(ctx, grant.NewAccountCaller(claims, time.Now()))
	return context.WithValue(ctx, callerKey{}, caller{&claims}), claims.Domain, nil
}
