package keyring

import (
	"cmp"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/quota"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/wire"
)

var quotaTable = quota.NewTable(Domain, "kr_quota")

// Limits bounds what one account and its bots create in a UTC day. 0 means no limit. The key that
// a removal creates is never counted.
type Limits struct{ ResourcesPerDay, KeysPerDay, InvitationsPerDay int }

// QuotaStats counts the requests that exceeded the Limits.
type QuotaStats struct {
	Resources   int64 `metric:"resources_refused_total" help:"Requests refused by an account's daily limit on resources."`
	Keys        int64 `metric:"keys_refused_total" help:"Requests refused by an account's daily limit on keys."`
	Invitations int64 `metric:"invitations_refused_total" help:"Requests refused by an account's daily limit on added members."`
}

// Quotas enforces the Limits.
type Quotas struct {
	resources, keys, invitations *quota.Limit
	now                          func() time.Time
}

func newQuotas(limits Limits, now func() time.Time) *Quotas {
	return &Quotas{
		resources:   quotaTable.NewLimit("resources", limits.ResourcesPerDay),
		keys:        quotaTable.NewLimit("keys", limits.KeysPerDay),
		invitations: quotaTable.NewLimit("invitations", limits.InvitationsPerDay),
		now:         now,
	}
}

// Stats returns the counters.
func (q *Quotas) Stats() QuotaStats {
	return QuotaStats{q.resources.CountRefused(), q.keys.CountRefused(), q.invitations.CountRefused()}
}

// usage is what one request creates.
type usage struct{ resources, keys, invitations int }

// charge refuses with 403, because clients repeat a request after 429 until it succeeds.
func (q *Quotas) charge(tx *store.Tx, who wire.Caller, used usage, e audit.Entry) error {
	account, now := cmp.Or(who.Owner, who.User)+"@"+who.Domain, q.now()
	err := q.resources.Charge(tx, account, used.resources, now)
	if err == nil {
		err = q.keys.Charge(tx, account, used.keys, now)
	}
	if err == nil {
		err = q.invitations.Charge(tx, account, used.invitations, now)
	}
	if _, exceeded := errors.AsType[*quota.ExceededError](err); exceeded {
		return refuse(e, wire.Refuse(wire.StatusForbidden, "daily_limit: "+err.Error()), "daily limit exceeded")
	}
	return err
}
