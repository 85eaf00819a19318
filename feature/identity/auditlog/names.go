package auditlog

import (
	"strings"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	// listAliases pairs each account with texts that contain its other names. A change of address is
	// newer than the records with the former address, so the retention never deletes it before them.
	listAliases = core.Domain.Query(`SELECT id, email FROM id_account
		UNION ALL SELECT id, email FROM id_removed_account
		UNION ALL SELECT account, email FROM id_first_sign_in
		UNION ALL SELECT account, address FROM id_directory_email
		UNION ALL SELECT account, id FROM id_device
		UNION ALL SELECT object, object FROM id_audit WHERE event = 'account.email'`)

	idPattern      = lazyregexp.New(`\b[ubd]_[a-z0-9]+`) // of a user, a bot or a device
	addressPattern = lazyregexp.New(`[^\s@]+@[\pL\pM\pN.-]+`)
)

// findNames returns the IDs of accounts and devices in a text, and its addresses in their stored form.
// Punctuation is valid in a local part, so it yields an address for each point at which one may begin.
func findNames(text string) []string {
	names := idPattern().FindAllString(text, -1)
	for _, match := range addressPattern().FindAllString(text, -1) {
		for match = strings.TrimRight(match, ".-"); ; {
			if address, _, err := input.ParseEmail(match); err == nil {
				names = append(names, address)
			}
			i := strings.IndexAny(match, `"'<([,;:=`)
			if i < 0 {
				break
			}
			match = match[i+1:]
		}
	}
	return names
}

func isAccountID(name string) bool {
	return (strings.HasPrefix(name, "u_") || strings.HasPrefix(name, "b_")) && !strings.Contains(name, "@")
}

// aliases has the accounts to which an address or a device belongs or has belonged.
type aliases map[string][]string

func readAliases(tx *store.Tx) (aliases, error) {
	all := aliases{}
	return all, store.Each(tx, listAliases, nil, func(row store.Row) (bool, error) {
		var owner, text string
		err := row.Scan(&owner, &text)
		account, _, _ := strings.Cut(owner, ":")
		for _, name := range findNames(text) {
			if !isAccountID(name) {
				all[name] = append(all[name], account)
			}
		}
		return true, err
	})
}

// findAccounts returns the IDs of the accounts that a text names in any way.
func (a aliases) findAccounts(text string) (accounts []string) {
	for _, name := range findNames(text) {
		if isAccountID(name) {
			accounts = append(accounts, name)
		}
		accounts = append(accounts, a[name]...)
	}
	return accounts
}
