package auth

import (
	"context"
	"log/slog"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/signaling"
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

// Colleagues applies an organization's contact rules, and reaches the clients of its accounts.
type Colleagues interface {
	FilterContacts(ctx context.Context, caller token.Claims, ids []string) ([]string, error)
	NotifyInvitees(domain string, ids []string)
}

// FilterContacts returns the accounts that the caller may have contact with.
func (a *Accounts) FilterContacts(ctx context.Context, caller signaling.Caller, ids []string) ([]string, error) {
	if caller.Account != nil && a.Colleagues != nil {
		return a.Colleagues.FilterContacts(ctx, *caller.Account, ids)
	}
	return ids, nil
}

// NotifyInvitees announces a change of a meeting to the connected clients of its invitees.
func (a *Accounts) NotifyInvitees(ctx context.Context, caller signaling.Caller, invitees []string) error {
	if a.Colleagues == nil || len(invitees) == 0 {
		return nil
	}
	if caller.Account != nil {
		a.Colleagues.NotifyInvitees(caller.Account.Domain, invitees)
		return nil
	}
	found, err := a.issuer.Statuses().LookUp(ctx, invitees...) // an administrator has made the change
	for id, invitee := range found {
		a.Colleagues.NotifyInvitees(invitee.Organization, []string{id})
	}
	return err
}
