package signaling

import (
	"context"
	"log/slog"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const notifyInviteesTimeout = 2 * time.Second

var selectAllInvitees = Domain.Query(`SELECT invitee FROM scheduled_invitee WHERE room = ?`)

// listSeparated returns the accounts that a contact rule separates from the caller.
func (c *Config) listSeparated(ctx context.Context, caller Caller, others ...string) ([]string, error) {
	if c.Accounts == nil {
		return nil, nil
	}
	allowed, err := c.Accounts.FilterContacts(ctx, caller, others)
	return subtractAccounts(others, allowed), err
}

// checkContacts names the separated accounts in its refusal.
func (c *Config) checkContacts(ctx context.Context, caller Caller, others ...string) error {
	separated, err := c.listSeparated(ctx, caller, others...)
	if err == nil && len(separated) > 0 {
		return refuse(wire.Forbidden, "the contact rules do not allow contact with "+strings.Join(separated, ", "), "").WithCause(causes.ContactRule, separated...)
	}
	return err
}

// notifyInvitees follows a stored change of a meeting, and includes the removed invitees. Clients
// also poll, so a failure only delays them.
func (s *Schedule) notifyInvitees(ctx context.Context, caller Caller, room string) {
	accounts := s.svc.cfg.Accounts
	if accounts == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), notifyInviteesTimeout)
	defer cancel()
	var invitees []string
	err := s.store.rooms.db.View(ctx, func(tx *store.Tx) (err error) {
		invitees, err = store.All(tx, selectAllInvitees, []any{room}, scanInvitee)
		return err
	})
	if err == nil {
		err = accounts.NotifyInvitees(ctx, caller, invitees)
	}
	if err != nil {
		s.svc.log.Warn("signaling: notifying invitees failed", slog.String("room", room), slog.Any("cause", err))
	}
}
