package spaces

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/quota"
)

var quotaTable = quota.NewTable(Domain, "msg_quota")

// Quotas bounds what one account and its bots create in a UTC day. The limits of the KMS do not
// suffice, because the appliance cannot check that a space has a resource.
type Quotas struct{ spaces, invitations *quota.Limit }

// NewQuotas returns Quotas. 0 means no limit.
func NewQuotas(spacesPerDay, invitationsPerDay int) *Quotas {
	return &Quotas{quotaTable.NewLimit("spaces", spacesPerDay), quotaTable.NewLimit("invitations", invitationsPerDay)}
}

// QuotaStats counts the requests that exceeded the Quotas.
type QuotaStats struct {
	Spaces      int64 `metric:"spaces_refused_total" help:"Requests refused by an account's daily limit on spaces."`
	Invitations int64 `metric:"invitations_refused_total" help:"Requests refused by an account's daily limit on added members."`
}

// Stats returns the counters.
func (q *Quotas) Stats() QuotaStats {
	return QuotaStats{q.spaces.CountRefused(), q.invitations.CountRefused()}
}

type ownerKey struct{}

// WithOwner returns the context for a request of a bot, which uses the quotas of its owner's user ID.
func WithOwner(ctx context.Context, owner string) context.Context {
	return context.WithValue(ctx, ownerKey{}, owner)
}

func (q *Quotas) chargeActor(ctx context.Context, t *transaction, spaces, invitations int) error {
	account := t.actor
	if owner, _ := ctx.Value(ownerKey{}).(string); owner != "" {
		account = wire.AccountName(owner, wire.DomainOf(t.actor))
	}
	err := q.spaces.Charge(t.Tx, account, spaces, t.now)
	if err == nil {
		err = q.invitations.Charge(t.Tx, account, invitations, t.now)
	}
	if _, exceeded := errors.AsType[*quota.ExceededError](err); exceeded {
		return wire.Errorf(wire.CodeDailyLimit, "%v", err)
	}
	return err
}
