// Package status maintains the status list: the durable record of ended accounts, devices and roles
// that token verifiers copy (id_account_status, id_device_status, id_former_bot).
//
// devices.Sessions calls the Record functions in the transaction of each change. The state of an
// account is derived from the tables of the other parts, so recording it twice changes nothing.
package status

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	lastCounter     = "status"
	checksumCounter = "status checksum"

	accountColumns = `account, number, organisation, owner, state, disabled, signed_out, kept_device, roles, lost_roles, revoked, wiped`
)

var (
	putCounter = core.Domain.Query(`INSERT INTO id_counter (name, last) VALUES (?, ?) ON CONFLICT (name) DO UPDATE SET last = excluded.last`)
	getRecord  = core.Domain.Query(`SELECT ` + accountColumns + ` FROM id_account_status WHERE account = ?`)
	putRecord  = core.Domain.Query(`INSERT INTO id_account_status (` + accountColumns + `) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?) ON CONFLICT (account) DO UPDATE
		SET number = excluded.number, owner = excluded.owner, state = excluded.state, disabled = excluded.disabled, signed_out = excluded.signed_out,
		kept_device = excluded.kept_device, roles = excluded.roles, lost_roles = excluded.lost_roles, revoked = excluded.revoked, wiped = excluded.wiped`)
	addBaseline = core.Domain.Query(`INSERT INTO id_account_status (account, organisation, owner, state, roles)
		SELECT a.id, a.organisation, coalesce(b.owner, ''), 'active', a.roles FROM id_account a LEFT JOIN id_bot b ON b.account = a.id WHERE a.id = ?
		ON CONFLICT (account) DO NOTHING`)
	deriveState = core.Domain.Query(`SELECT a.organisation, coalesce(b.owner, ''), a.roles, CASE
		WHEN a.state <> 'active' AND u.status = 'removed' THEN 'deleted'
		WHEN a.state <> 'active' OR (b.account IS NOT NULL AND coalesce(o.state, '') <> 'active') THEN 'disabled' ELSE 'active' END
		FROM id_account a LEFT JOIN id_bot b ON b.account = a.id LEFT JOIN id_account o ON o.id = b.owner LEFT JOIN id_directory_user u ON u.account = a.id WHERE a.id = ?`)
	listUnrecorded = core.Domain.Query(`SELECT DISTINCT n.account FROM id_notice n LEFT JOIN id_account a ON a.id = n.account LEFT JOIN id_account_status s ON s.account = n.account
		WHERE n.account <> '' AND n.device = '' AND coalesce(a.state, 'gone') <> replace(coalesce(s.state, 'active'), 'deleted', 'disabled') AND coalesce(s.owner, '') = ''`)
	listOwnedBots = core.Domain.Query(`SELECT account FROM id_bot WHERE owner = ?`)
	addFormerBot  = core.Domain.Query(`INSERT INTO id_former_bot (owner, bot) VALUES (?, ?) ON CONFLICT (owner, bot) DO NOTHING`)

	putDevice = core.Domain.Query(`INSERT INTO id_device_status (device, number, wiped, until) VALUES (?, ?, ?, ?) ON CONFLICT (device) DO UPDATE
		SET number = excluded.number, wiped = excluded.wiped, until = excluded.until WHERE NOT id_device_status.wiped`)
	countDevice = core.Domain.Query(`SELECT count(*) FROM id_device_status WHERE device = ?`)
	dropDevices = core.Domain.Query(`DELETE FROM id_device_status WHERE until < ? AND NOT wiped AND device NOT LIKE ?`)
)

func scanRecord(row store.Row) (a issuer.AccountStatus, err error) {
	var disabled, signedOut, revoked, wiped int64
	var roles, lostRoles string
	if err := row.Scan(&a.ID, &a.Number, &a.Organization, &a.Owner, &a.State, &disabled, &signedOut, &a.KeptDevice, &roles, &lostRoles, &revoked, &wiped); err != nil {
		return a, err
	}
	a.Disabled, a.SignedOut, a.Roles = core.DecodeTime(disabled), core.DecodeTime(signedOut), strings.Fields(roles)
	a.Revoked, a.Wiped = core.DecodeTime(revoked), core.DecodeTime(wiped)
	err = core.DecodeJSON(lostRoles, &a.LostRoles)
	return a, err
}

// readAccount returns the recorded status of an account, and the same with its present state, owner
// and roles.
func readAccount(tx *store.Tx, account string) (recorded, present issuer.AccountStatus, err error) {
	missing := issuer.AccountGone
	if recorded, err = core.QueryOne(tx, getRecord, scanRecord, account); errors.Is(err, store.ErrNone) {
		recorded, missing = issuer.AccountStatus{ID: account, State: issuer.AccountActive, LostRoles: map[string]time.Time{}}, issuer.AccountUnknown
	} else if err != nil {
		return recorded, present, err
	}
	present = recorded
	var roles string
	if err = tx.One(deriveState, []any{account}, &present.Organization, &present.Owner, &roles, &present.State); errors.Is(err, store.ErrNone) {
		present.State, err = missing, nil
	}
	present.Roles = strings.Fields(roles)
	return recorded, present, err
}

// allocateNumber returns the next position in the list. Positions follow the clock, so that a
// restored database does not repeat those that verifiers have seen.
func allocateNumber(tx *store.Tx, now time.Time) (int64, error) {
	last, err := ReadLast(tx)
	if err != nil {
		return 0, err
	}
	next := max(last+1, store.Micros(now))
	_, err = tx.Exec(putCounter, lastCounter, next)
	return next, err
}

// writeRecord moves a record to the end of the list.
func writeRecord(tx *store.Tx, a issuer.AccountStatus, now time.Time) error {
	number, err := allocateNumber(tx, now)
	if err != nil {
		return err
	}
	checksum, err := core.ReadCounter(tx, checksumCounter)
	if err != nil {
		return err
	}
	if _, err := tx.Exec(putCounter, checksumCounter, checksum+issuer.ToChecksumTerm(number)-issuer.ToChecksumTerm(a.Number)); err != nil {
		return err
	}
	lostRoles, err := core.EncodeJSON(a.LostRoles)
	if err != nil {
		return err
	}
	_, err = tx.Exec(putRecord, a.ID, number, a.Organization, a.Owner, string(a.State), max(0, store.Micros(a.Disabled)), max(0, store.Micros(a.SignedOut)),
		a.KeptDevice, strings.Join(a.Roles, " "), lostRoles, max(0, store.Micros(a.Revoked)), max(0, store.Micros(a.Wiped)))
	return err
}

// SaveBaseline keeps the roles, owner and organization that RecordAccount compares with. Call it before
// changing or deleting them.
func SaveBaseline(tx *store.Tx, account string) error {
	_, err := tx.Exec(addBaseline, account)
	return err
}

// RecordAccount lists the changes of an account, which may have been deleted, and those of its bots.
func RecordAccount(tx *store.Tx, account string, now time.Time) error {
	bots, err := store.All(tx, listOwnedBots, []any{account}, core.ScanText)
	for _, id := range append(bots, account) {
		if err == nil {
			err = recordChanges(tx, id, now)
		}
	}
	return err
}

func recordChanges(tx *store.Tx, account string, now time.Time) error {
	was, a, err := readAccount(tx, account)
	if err != nil || a.State == was.State && a.Owner == was.Owner && slices.Equal(a.Roles, was.Roles) {
		return err
	}
	if a.State == issuer.AccountUnknown { // deleted without a baseline
		a.State = issuer.AccountGone
	}
	if a.IsActive() != was.IsActive() {
		a.Disabled = now
	}
	for _, role := range addImpliedRoles(was.Roles) {
		if a.State != issuer.AccountGone && !slices.Contains(addImpliedRoles(a.Roles), role) {
			a.LostRoles[role] = now.UTC()
		}
	}
	if was.Owner != "" && (a.Owner != was.Owner || a.State == issuer.AccountGone) {
		if _, err := tx.Exec(addFormerBot, was.Owner, account); err != nil {
			return err
		}
	}
	return writeRecord(tx, a, now)
}

// addImpliedRoles counts an operator as an administrator, so that a promotion loses no role.
func addImpliedRoles(roles []string) []string {
	if slices.Contains(roles, string(policy.Operator)) {
		return append(slices.Clip(roles), string(policy.Admin))
	}
	return roles
}

// RecordSignOut lists that all devices of an account, except one if it is named, were signed out.
func RecordSignOut(tx *store.Tx, account, except string, now time.Time) error {
	if err := SaveBaseline(tx, account); err != nil {
		return err
	}
	a, err := core.QueryOne(tx, getRecord, scanRecord, account)
	if err != nil {
		return err
	}
	a.SignedOut, a.KeptDevice = now, except
	return writeRecord(tx, a, now)
}

// RecordRevocation lists that everything an account has issued so far is revoked.
func RecordRevocation(tx *store.Tx, account string, now time.Time) error {
	if err := SaveBaseline(tx, account); err != nil {
		return err
	}
	a, err := core.QueryOne(tx, getRecord, scanRecord, account)
	if err != nil {
		return err
	}
	if a.Revoked = now; a.IsActive() {
		a.Disabled = now // for verifiers of releases that do not read Revoked
	}
	return writeRecord(tx, a, now)
}

// RecordWipe lists that a device of an account was wiped, for credentials whose device is unknown.
func RecordWipe(tx *store.Tx, account string, now time.Time) error {
	if err := SaveBaseline(tx, account); err != nil {
		return err
	}
	a, err := core.QueryOne(tx, getRecord, scanRecord, account)
	if err != nil {
		return err
	}
	a.Wiped = now
	return writeRecord(tx, a, now)
}

// RecordDevice lists the end of a device. A wipe is final.
func RecordDevice(tx *store.Tx, d issuer.DeviceStatus, now time.Time) error {
	number, err := allocateNumber(tx, now)
	if err == nil {
		_, err = tx.Exec(putDevice, d.ID, number, d.Wiped, store.Micros(d.Until))
	}
	return err
}

// IsDeviceListed reports whether a device has a record.
func IsDeviceListed(tx *store.Tx, device string) (bool, error) {
	var count int
	err := tx.One(countDevice, []any{device}, &count)
	return count > 0, err
}

// ListUnrecorded returns the accounts whose new state is in the revocation feed only. During a rolling
// upgrade, instances without a status list share the database.
func ListUnrecorded(tx *store.Tx) ([]string, error) {
	return store.All(tx, listUnrecorded, nil, core.ScanText)
}

// DeleteExpired deletes the records of devices whose credentials have all expired. It keeps wipes and
// revocations, which end credentials that never expire.
func DeleteExpired(tx *store.Tx, now time.Time) error {
	_, err := tx.Exec(dropDevices, store.Micros(now), grant.FormatRevocationID("%"))
	return err
}
