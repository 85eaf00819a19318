package spaces

import (
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// An account of another organization cannot write at the KMS of a space. When it leaves, its
// departure is recorded until a member of the space's organization has removed it at the KMS. So is
// the removal of a suspended member, which clients of earlier releases make only at the appliance.
var (
	listDepartures  = Domain.Query(`SELECT account FROM msg_departure WHERE space = ? ORDER BY account`)
	insertDeparture = Domain.Query(`INSERT INTO msg_departure (space, account) VALUES (?, ?) ON CONFLICT DO NOTHING`)
	deleteDeparture = Domain.Query(`DELETE FROM msg_departure WHERE space = ? AND account = ?`)
)

func readDepartures(tx *store.Tx, space string) ([]string, error) {
	return store.All(tx, listDepartures, []any{space}, func(row store.Row) (account string, err error) {
		err = row.Scan(&account)
		return account, err
	})
}

// updateDepartures records that a foreign actor leaves, which is the only change it may make. A
// change by any other member settles the departures of the accounts that it names.
func (t *transaction) updateDepartures(in wire.MemberChange) error {
	if wire.DomainOf(t.actor) != t.space.Domain {
		if !in.IsLeave(t.actor) {
			return wire.Errorf(wire.CodeForbidden, "only accounts of %s can change the members of this space", t.space.Domain)
		}
		_, err := t.Exec(insertDeparture, t.space.ID, t.actor)
		return err
	}
	departed, err := readDepartures(t.Tx, t.space.ID)
	for _, account := range departed {
		// A repeated removal of a suspended member does not show that the KMS has it. A repair does.
		removed := slices.Contains(in.Remove, account) && (in.IsRepair() || wire.DomainOf(account) != t.space.Domain)
		named := removed || slices.ContainsFunc(in.Add, func(m wire.Member) bool { return m.Account == account })
		if err == nil && named {
			_, err = t.Exec(deleteDeparture, t.space.ID, account)
		}
	}
	return err
}
