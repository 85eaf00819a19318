package auth

import (
	"cmp"
	"context"

	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// AuthorizeFeature applies the feature switches to a participant. A meeting outlasts the cloud token
// with which it was joined, so the switches are read when the feature is used.
func (a *Accounts) AuthorizeFeature(ctx context.Context, p signaling.Principal, name string) error {
	switch allowed, err := a.issuer.AllowsFeature(ctx, cmp.Or(p.Domain, a.domain), p.Account, name); {
	case err != nil || allowed:
		return err
	case p.Account == "":
		return &wire.Error{Code: wire.Forbidden, Message: "the feature " + name + " requires an account in this organisation", Hint: "sign in and join again"}
	}
	return errFeatureDisabled(name)
}

// AuthorizeCaller is AuthorizeFeature for the sender of a request.
func (a *Accounts) AuthorizeCaller(ctx context.Context, caller signaling.Caller, name string) error {
	return a.AuthorizeFeature(ctx, signaling.Principal{Account: caller.GetAccountID(), Domain: caller.GetOrganization()}, name)
}

// AllowsViewers reports whether hosts may share viewer links. A viewer has no account, and so is a guest.
func (a *Accounts) AllowsViewers() bool { return a.guestsAllowed() }

// HasOptedIn reports whether an organization has turned an opt-in feature on. An empty one stands for
// the appliance's own.
func (a *Accounts) HasOptedIn(organization, feature string) bool {
	return a.issuer.HasOptedIn(cmp.Or(organization, a.domain), feature)
}

// AllowsWhiteboardImages reports whether an organization leaves files unrestricted for everyone. A
// rule for some users cannot apply in a meeting, which they could join as guests.
func (a *Accounts) AllowsWhiteboardImages(ctx context.Context, organization string) (bool, error) {
	domain := cmp.Or(organization, a.domain)
	allowed, err := a.issuer.AllowsFeature(ctx, domain, "", featureswitch.Files)
	if !allowed || a.AllowsAllFiles == nil {
		return allowed, err
	}
	return a.AllowsAllFiles(ctx, domain)
}

func errFeatureDisabled(name string) *wire.Error {
	return &wire.Error{Code: wire.Forbidden, Message: "the feature " + name + " is turned off for your account", Hint: "ask an administrator"}
}
