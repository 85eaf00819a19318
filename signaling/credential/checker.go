package credential

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Grants is the part of the appliance's grant.Authority that meetings use.
type Grants interface {
	Issue(ctx context.Context, caller grant.Caller, g grant.Grant) (grant.Lineage, time.Time)
	Check(ctx context.Context, l grant.Lineage) error
	// LookUp returns a stored grant, or grant.Revoked if there is none. It does not check the issuer.
	LookUp(ctx context.Context, id string) (grant.Grant, error)
	// RevokeRoom removes a room's tokens, except one, from the lists of valid grants, and revokes its stream keys.
	RevokeRoom(ctx context.Context, room, except string) error
	// AdvanceRevision changes the revision, and no grant.
	AdvanceRevision(ctx context.Context) error
	// GetRevision returns a number that changes after RevokeRoom or AdvanceRevision on any node.
	GetRevision() int64
}

// FindEnd returns the reason why one of the lineages has ended, or "". grants may be nil.
func (c Credential) FindEnd(ctx context.Context, grants Grants) grant.Cause {
	for _, l := range c.Lineages {
		if grants == nil || l == (grant.Lineage{}) {
			break
		}
		if cause, ended := errors.AsType[grant.Cause](grants.Check(ctx, l)); ended {
			return cause
		}
	}
	return ""
}

// Refuse returns the refusal of a credential that has ended, or nil without a cause.
func Refuse(cause grant.Cause) *wire.Error {
	switch cause {
	case "":
		return nil
	case grant.MeetingEnded:
		return &wire.Error{Code: wire.RoomClosed, Message: cause.Error(), Hint: "ask a host for a new link"}
	}
	return &wire.Error{Code: wire.Unauthorized, Message: cause.Error(), Hint: "sign in again, or ask for a new link or token"}
}

// Checker checks credentials outside a meeting, on any node. The zero value accepts all.
type Checker struct {
	Grants Grants
	// ReadLinks returns the generation of a room's links.
	ReadLinks func(ctx context.Context, room string) (int64, error)
	// CheckIssuers applies the rules of a room's owner, and its removals. It may be nil.
	CheckIssuers func(ctx context.Context, room string, c Credential) error
}

// Check returns a *wire.Error if the credential has ended. Without a room, it checks only the lineages.
func (k Checker) Check(ctx context.Context, room string, c Credential) error {
	if refusal := Refuse(c.FindEnd(ctx, k.Grants)); refusal != nil {
		return refusal
	}
	if room == "" || k.ReadLinks == nil {
		return nil
	}
	links, err := k.ReadLinks(ctx, room)
	if err == nil && c.Links < links {
		return Refuse(grant.LinksReset)
	}
	if err == nil && k.CheckIssuers != nil {
		return k.CheckIssuers(ctx, room, c)
	}
	return err
}

// ReadClaims returns the claims of a token that the caller has verified for one of the audiences,
// even if it has expired since. They are empty for a token of another signer.
func ReadClaims(signer *token.Signer, text string, audiences ...token.Audience) token.Claims {
	verifier := signer.Verifier()
	for _, audience := range audiences {
		if claims, err := verifier.Verify(text, audience, time.Time{}); err == nil {
			return claims
		}
	}
	return token.Claims{}
}
