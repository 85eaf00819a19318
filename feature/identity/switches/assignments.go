package switches

import (
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// A feature with a user limit is on only for accounts that have a row in id_feature_assignment, and
// only this file adds rows. No way of creating accounts or changing groups can therefore exceed a limit.

const (
	hasAssignment = `EXISTS (SELECT 1 FROM id_feature_assignment s WHERE s.account = a.id AND s.feature = l.feature)`
	ownSwitch     = `(SELECT f.enabled FROM id_account_feature f WHERE f.subject = a.id AND f.feature = l.feature)`
	// isEligible resolves the switches as resolveAccountFeatures does.
	isEligible = `(a.state = 'active' AND substr(a.id, 1, 2) <> '` + core.BotPrefix + `' AND coalesce(` + ownSwitch + `,
		(SELECT f.enabled FROM id_group_member m JOIN id_group_feature f ON f.subject = m.group_id
			WHERE m.account = a.id AND f.feature = l.feature ORDER BY f.enabled LIMIT 1),
		(SELECT f.enabled FROM id_organisation_feature f WHERE f.subject = l.organisation AND f.feature = l.feature), TRUE))`
	fromLimitedAccounts = ` FROM id_feature_limit l JOIN id_account a ON a.organisation = l.organisation WHERE `
	eligibleInOrder     = fromLimitedAccounts + `l.organisation = ? AND l.feature = ? AND ` + isEligible + `
		ORDER BY NOT ` + hasAssignment + `, ` + ownSwitch + ` IS NULL, a.created, a.id`
)

var (
	listLimits      = core.Domain.Query(`SELECT organisation, feature, users FROM id_feature_limit WHERE ? IN ('', organisation)`)
	listUnassigned  = core.Domain.Query(`SELECT l.feature, FALSE` + fromLimitedAccounts + `a.id = ? AND NOT ` + hasAssignment)
	listFirstInLine = core.Domain.Query(`SELECT a.id` + eligibleInOrder + ` LIMIT ?`)
	listAssigned    = core.Domain.Query(`SELECT account FROM id_feature_assignment WHERE organisation = ? AND feature = ?`)
	addAssignment   = core.Domain.Query(`INSERT INTO id_feature_assignment (account, feature, organisation) VALUES (?, ?, ?)`)
	dropAssignment  = core.Domain.Query(`DELETE FROM id_feature_assignment WHERE account = ? AND feature = ?`)
	listAvailable   = core.Domain.Query(`SELECT l.organisation, l.feature, l.users` + fromLimitedAccounts + `a.id = ? AND NOT ` + hasAssignment + ` AND ` + isEligible + `
		AND l.users > (SELECT count(*) FROM id_feature_assignment s WHERE s.organisation = l.organisation AND s.feature = l.feature)`)
)

// limit is a row of id_feature_limit.
type limit struct {
	organisation, feature string
	users                 int64
}

func scanLimit(row store.Row) (l limit, err error) {
	err = row.Scan(&l.organisation, &l.feature, &l.users)
	return l, err
}

// AssignAvailable updates the assignments of the features that an account is waiting for and whose
// limit is not reached. Call it before issuing the account's tokens.
func AssignAvailable(tx *store.Tx, account string) error {
	return updateAssignments(tx, listAvailable, account)
}

// UpdateAllAssignments passes the assignments of accounts that are no longer eligible to waiting ones.
func UpdateAllAssignments(tx *store.Tx) error { return updateAssignments(tx, listLimits, "") }

func updateAssignments(tx *store.Tx, query store.Query, subject string) error {
	limits, err := store.All(tx, query, []any{subject}, scanLimit)
	for _, l := range limits {
		if err == nil {
			err = l.assignAccounts(tx)
		}
	}
	return err
}

// assignAccounts prefers present holders, then accounts with a switch of their own, then older accounts.
func (l limit) assignAccounts(tx *store.Tx) error {
	wanted, err := store.All(tx, listFirstInLine, []any{l.organisation, l.feature, l.users}, core.ScanText)
	if err != nil {
		return err
	}
	assigned, err := store.All(tx, listAssigned, []any{l.organisation, l.feature}, core.ScanText)
	if err != nil {
		return err
	}
	missing := make(map[string]bool, len(wanted))
	for _, account := range wanted {
		missing[account] = true
	}
	for _, account := range assigned {
		if missing[account] {
			delete(missing, account)
		} else if _, err := tx.Exec(dropAssignment, account, l.feature); err != nil {
			return err
		}
	}
	for account := range missing {
		if _, err := tx.Exec(addAssignment, account, l.feature, l.organisation); err != nil {
			return err
		}
	}
	return nil
}
