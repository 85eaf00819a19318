package contacts

import "github.com/sotto-edge/sotto/internal/storage/store"

// CheckAccounts refuses contact between two accounts, which need not share a space yet.
func (c Checker) CheckAccounts(tx *store.Tx, a, b string) error {
	first, err := readParty(tx, a)
	if err != nil {
		return err
	}
	second, err := readParty(tx, b)
	if err != nil {
		return err
	}
	return c.newCheck(tx).checkPair(first, second)
}
