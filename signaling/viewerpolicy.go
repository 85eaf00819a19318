package signaling

import (
	"context"
	"log/slog"

	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func refuseViewers() *wire.Error {
	return refuse(wire.Forbidden, "this organization allows no guests, and so no viewers", "sign in and join the meeting instead").WithCause(causes.NoViewers)
}

// authorizeViewerToken applies the organization's policy to a host who requests a viewer token.
func (c *Config) authorizeViewerToken(ctx context.Context, caller Caller) error {
	if c.Accounts == nil {
		return nil
	} else if !c.Accounts.AllowsViewers() {
		return refuseViewers()
	}
	return c.Accounts.AuthorizeCaller(ctx, caller, featureswitch.Broadcasts)
}

// excludesViewer reports whether the policy on guests keeps a viewer out. As with join tokens, it does
// not apply to an application's room or to the operator's tokens, which alone are durable. The room's
// lock is held.
func (b *roomBroadcast) excludesViewer(c credential.Credential) bool {
	accounts := b.room.svc.cfg.Accounts
	return accounts != nil && !c.Meeting.Durable && b.room.admission.guard.origin.application == "" && !accounts.AllowsViewers()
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
