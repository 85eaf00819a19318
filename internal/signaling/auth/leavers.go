package auth

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// removalInterval is how often meetings are searched again for a recently disabled account, whose join
// may have been under way, or whose meeting may have moved here from another node.
const removalInterval = time.Second

// Seat implements signaling.Authenticator: it refuses the join token of a disabled account.
func (a *Accounts) Seat(ctx context.Context, text string) (signaling.Principal, error) {
	p, err := a.Tokens.Seat(ctx, text)
	if err == nil && a.issuer.IsDisabled(p.Account) {
		return signaling.Principal{}, &wire.Error{Code: wire.Unauthorized, Message: "your account is disabled", Hint: "ask an administrator of your organisation"}
	}
	return p, err
}

// RemoveLeavers removes disabled and deleted accounts from meetings, until the context ends.
func (a *Accounts) RemoveLeavers(ctx context.Context, meetings *signaling.Service) error {
	for ctx.Err() == nil {
		disabled, announced := a.issuer.ListDisabled()
		var again <-chan time.Time
		if len(disabled) > 0 {
			signaling.RemoveAccounts(meetings, disabled)
			again = time.After(removalInterval)
		}
		select {
		case <-announced:
		case <-again:
		case <-ctx.Done():
		}
	}
	return nil
}
