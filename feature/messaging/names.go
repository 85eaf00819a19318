package messaging

import (
	"context"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
)

// maxChangedAccounts bounds the backlog of followNames. A name that is dropped follows when a client
// reconnects.
const maxChangedAccounts = 10_000

// followNames tells the people who share a space with an account when its directory entry may have changed.
// Each node follows the identity service, and so tells only its own clients.
func followNames(m *Messaging, members spaces.Members) {
	changed := make(chan string, maxChangedAccounts)
	m.cfg.OnAccountChange(func(user string) {
		select {
		case changed <- user:
		default:
		}
	})
	announceChange := func(ctx context.Context, user string) error {
		found, err := m.cfg.Accounts.Statuses().LookUp(ctx, user)
		if err != nil || !found[user].IsActive() {
			return err
		}
		account := wire.AccountName(user, found[user].Organization)
		fellows, err := members.ListFellows(ctx, account)
		m.hub.PublishLocally(slices.DeleteFunc(fellows, wire.IsBot), wire.Event{Type: wire.TypePerson, Account: account})
		return err
	}
	m.AddTask("messaging names", func(ctx context.Context) error {
		for {
			select {
			case <-ctx.Done():
				return nil
			case user := <-changed:
				if err := announceChange(ctx, user); err != nil {
					m.cfg.Log.Debug("announcing a changed account failed", "err", err)
				}
			}
		}
	})
}
