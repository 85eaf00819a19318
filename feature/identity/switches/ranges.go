package switches

import (
	"maps"
	"slices"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// listSwitchesInRange has the order of resolveAccountFeatures: a later row overrides an earlier one.
var listSwitchesInRange = core.Domain.Query(`SELECT 1, m.account, f.feature, f.enabled FROM id_group_member m JOIN id_group_feature f ON f.subject = m.group_id
		WHERE m.account BETWEEN ? AND ?
	UNION ALL SELECT 2, subject, feature, enabled FROM id_account_feature WHERE subject BETWEEN ? AND ?
	UNION ALL SELECT 3, a.id, l.feature, FALSE` + fromLimitedAccounts + `a.id BETWEEN ? AND ? AND NOT ` + hasAssignment + `
	ORDER BY 1, 4 DESC`)

// ReadDisabledOfPeople is ReadDisabled without a statement for each account. The accounts must be in
// the database's order of their IDs, and include no bot.
func ReadDisabledOfPeople(tx *store.Tx, people []core.Account) (disabled map[string][]string, err error) {
	if len(people) == 0 {
		return nil, nil
	}
	defaults, effective := map[string]map[string]bool{}, map[string]map[string]bool{}
	for _, a := range people {
		if defaults[a.Organisation] == nil {
			if defaults[a.Organisation], err = resolveOrganisationFeatures(tx, a.Organisation); err != nil {
				return nil, err
			}
		}
		effective[a.ID] = maps.Clone(defaults[a.Organisation])
	}
	bounds := slices.Repeat([]any{people[0].ID, people[len(people)-1].ID}, 3)
	_, err = store.All(tx, listSwitchesInRange, bounds, func(row store.Row) (level int, err error) {
		var account, name string
		var enabled bool
		if err = row.Scan(&level, &account, &name, &enabled); err == nil && effective[account] != nil {
			effective[account][name] = enabled
		}
		return level, err
	})
	disabled = map[string][]string{}
	for account, features := range effective {
		disabled[account] = slices.DeleteFunc(featureswitch.Names(), func(name string) bool { return features[name] })
	}
	return disabled, err
}
