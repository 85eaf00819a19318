package signaling

import (
	"context"
	"log/slog"

	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// viewerPolicy is implemented by a Config.Accounts whose organization can restrict broadcasts.
type viewerPolicy interface {
	// AllowsViewers reports whether people without an account may watch. It does not block.
	AllowsViewers() bool
	// AuthorizeCaller applies a feature switch to the sender of an HTTP request.
	AuthorizeCaller(ctx context.Context, feature string) error
}

// The web client selects its text by the words "no guests".
func refuseViewers() *wire.Error {
	return refuse(wire.Forbidden, "this organization allows no guests, and so no viewers", "sign in and join the meeting instead")
}

// authorizeViewerToken applies the organization's policy to a host who requests a viewer token.
func (c *Config) authorizeViewerToken(ctx context.Context) error {
	policy, ok := c.Accounts.(viewerPolicy)
	if !ok {
		return nil
	} else if !policy.AllowsViewers() {
		return refuseViewers()
	}
	return policy.AuthorizeCaller(ctx, featureswitch.Broadcasts)
}

// excludesViewer reports whether the policy on guests keeps a viewer out. As with join tokens, it does
// not apply to an application's room or to the operator's tokens, which alone are durable. The room's
// lock is held.
func (b *roomBroadcast) excludesViewer(c credential.Credential) bool {
	policy, ok := b.room.svc.cfg.Accounts.(viewerPolicy)
	return ok && !c.Meeting.Durable && b.room.admission.guard.origin.application == "" && !policy.AllowsViewers()
}

// removeExcludedViewers applies a change of the policy on guests to a running broadcast.
func (b *roomBroadcast) removeExcludedViewers() {
	r := b.room
	var link string
	var excluded []*viewer
	r.mu.Lock()
	switch a := b.audience; {
	case a == nil || r.departed.Load() || !b.excludesViewer(credential.Credential{}):
	case a.isEncrypted():
		link = string(a.session.participant)
	default:
		for _, v := range a.viewers {
			if b.excludesViewer(v.credential) {
				excluded = append(excluded, v)
			}
		}
	}
	r.mu.Unlock()
	if link == "" && len(excluded) == 0 {
		return
	}
	r.log.Info("signaling: disconnecting viewers because guests are not allowed", slog.String("room", r.id))
	b.link.revoke(link)
	for _, v := range excluded {
		b.removeViewer(v)
	}
}
