package spaces

import (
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

// WithOwner returns s for the requests of a bot, which use the quotas of its owner's user ID. With an
// empty owner, the actor uses its own.
func (s Spaces) WithOwner(owner string) Spaces { return Spaces{s.cfg, owner} }

// WithOwner is the same as [Spaces.WithOwner].
func (m Members) WithOwner(owner string) Members { return Members{m.cfg, owner} }

// chargeActor charges the actor's owner, or the actor if owner is empty.
func (q *Quotas) chargeActor(t *transaction, owner string, spaces, invitations int) error {
	account := t.actor
	if owner != "" {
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
