package retention

import (
	"context"
	"slices"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

var listHeldAccounts = Domain.Query(`SELECT domain, name, subject FROM msg_hold_subject WHERE subject LIKE '%@%'`)

type heldAccount struct{ domain, hold, account string }

// CoverBots extends the holds in force to the bots that their accounts own or have owned. listBots
// returns those by owner.
func (h Holds) CoverBots(ctx context.Context, listBots func(ctx context.Context, owners []string) (map[string][]string, error)) error {
	var held []heldAccount
	if err := h.Database.View(ctx, func(tx *store.Tx) (err error) {
		held, err = store.All(tx, listHeldAccounts, nil, func(row store.Row) (a heldAccount, err error) {
			err = row.Scan(&a.domain, &a.hold, &a.account)
			return a, err
		})
		return err
	}); err != nil || len(held) == 0 {
		return err
	}
	var owners []string
	covered := map[heldAccount]bool{}
	for _, a := range held {
		owners, covered[a] = append(owners, a.account), true
	}
	bots, err := listBots(ctx, owners)
	added := map[heldAccount][]string{} // by hold
	for _, a := range held {
		for _, bot := range bots[a.account] {
			if hold := (heldAccount{domain: a.domain, hold: a.hold}); !covered[heldAccount{a.domain, a.hold, bot}] {
				added[hold] = append(added[hold], bot)
			}
		}
	}
	for hold, accounts := range added {
		slices.Sort(accounts)
		// The second round finds a space that a bot has left during the first.
		for range 2 {
			if err := h.addAccounts(ctx, hold.domain, hold.hold, accounts); err != nil {
				return err
			}
		}
	}
	return err
}

// addAccounts adds sorted accounts and their former spaces to a hold, unless it has been released.
func (h Holds) addAccounts(ctx context.Context, domain, name string, accounts []string) error {
	former, err := h.findFormerSpaces(ctx, domain, accounts)
	if err != nil {
		return err
	}
	return h.Database.Update(ctx, func(tx *store.Tx) error {
		if hold, _, err := readHold(tx, domain, name); err != nil || hold.ReleasedBy != "" {
			return err
		}
		for _, subject := range slices.Concat(accounts, former) {
			if _, err := tx.Exec(insertSubject, domain, subject, name); err != nil {
				return err
			}
		}
		return nil
	})
}
