package auth

import (
	"context"
	"log/slog"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// CheckInvitees refuses accounts that are not other active users of the organizer's organization.
func (a *Accounts) CheckInvitees(ctx context.Context, organizer string, invitees []string) error {
	found, err := a.issuer.Statuses().LookUp(ctx, append([]string{organizer}, invitees...)...)
	if err != nil {
		a.log.Warn("account lookup for an invitation failed", slog.Any("cause", err))
		return &wire.Error{Code: wire.Unavailable, Message: "the identity service is unreachable or needs an upgrade", Hint: "try again later"}
	}
	for _, id := range invitees {
		if invitee := found[id]; id == organizer || !invitee.IsActive() || invitee.IsBot() || invitee.Organization != found[organizer].Organization {
			return &wire.Error{Code: wire.BadRequest, Message: "field invitees: want the IDs of other active users of the same organization"}
		}
	}
	return nil
}
