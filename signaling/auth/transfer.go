package auth

import (
	"context"
	"log/slog"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// CheckTransfer refuses a transfer of meetings or recordings unless the recipient is another active
// user of the owner's organization. Its errors are of type *wire.Error.
func (a *Accounts) CheckTransfer(ctx context.Context, from, to string) error {
	_, err := a.lookUpTransfer(ctx, from, to)
	return err
}

// CheckLeaverTransfer is CheckTransfer for an administrator, who cannot take from an active account.
func (a *Accounts) CheckLeaverTransfer(ctx context.Context, from, to string) error {
	owner, err := a.lookUpTransfer(ctx, from, to)
	if err == nil && owner.IsActive() {
		return &wire.Error{Code: wire.Conflict, Message: "the account is active", Hint: "disable it first, or let its user make the transfer"}
	}
	return err
}

func (a *Accounts) lookUpTransfer(ctx context.Context, from, to string) (owner issuer.AccountStatus, err error) {
	found, err := a.issuer.Statuses().LookUp(ctx, from, to)
	if err != nil {
		a.log.Warn("account lookup for a transfer failed", slog.Any("cause", err))
		return owner, &wire.Error{Code: wire.Unavailable, Message: "the identity service is unreachable or needs an upgrade", Hint: "try again later"}
	}
	owner, recipient := found[from], found[to]
	switch {
	case owner.State == issuer.AccountUnknown:
		err = &wire.Error{Code: wire.NotFound, Message: "no account has had this ID"}
	case from == to || !recipient.IsActive() || recipient.IsBot() || recipient.Organization != owner.Organization:
		err = &wire.Error{Code: wire.BadRequest, Message: "the new owner must be another active user of the same organization"}
	}
	return owner, err
}
