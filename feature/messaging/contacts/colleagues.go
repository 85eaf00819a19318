package contacts

import (
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// FindSeparated returns those of an account's colleagues that the rules of their organization
// separate from it.
func FindSeparated(tx *store.Tx, account string, colleagues []string) (map[string]bool, error) {
	domain := wire.DomainOf(account)
	policy, err := Settings.Read(tx, domain)
	if err != nil || len(policy.Rules) == 0 {
		return nil, err
	}
	self, err := readParty(tx, account)
	if err != nil {
		return nil, err
	}
	separated := map[string]bool{}
	for _, colleague := range colleagues {
		if colleague == account || !wire.IsAccount(colleague) {
			continue
		}
		other, err := readParty(tx, colleague)
		if err != nil {
			return nil, err
		}
		separated[colleague] = policy.matchDenial(domain, self, other) != never
	}
	return separated, nil
}
