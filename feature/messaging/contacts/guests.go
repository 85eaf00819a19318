package contacts

import (
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// CheckGuest decides whether a local account may share a space of another installation with its
// members. That installation applies the policies of all other organizations.
func (c Checker) CheckGuest(tx *store.Tx, account string, members []string) error {
	domain := wire.DomainOf(account)
	c.IsForeign = func(other string) bool { return other != domain }
	decision := c.newCheck(tx)
	policy, err := decision.readPolicy(domain)
	if err != nil {
		return err
	}
	self, err := readParty(tx, account)
	if err != nil {
		return err
	}
	for _, member := range members {
		if member == account {
			continue
		}
		other := party{account: member}
		if wire.DomainOf(member) == domain && len(policy.Rules) > 0 {
			if other, err = readParty(tx, member); err != nil {
				return err
			}
		}
		if err := decision.checkPair(self, other); err != nil {
			return err
		}
	}
	return nil
}
