package status

import (
	"slices"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// These limits keep a document within a response of the secure channel.
const (
	maxPageAccounts = 100
	maxPageDevices  = 400
	maxFormerBots   = 150
)

var (
	listAccountRecords = core.Domain.Query(`SELECT ` + accountColumns + ` FROM id_account_status WHERE number > ? ORDER BY number LIMIT ?`)
	listDeviceRecords  = core.Domain.Query(`SELECT number, device, wiped, until FROM id_device_status WHERE number > ? AND number <= ? ORDER BY number LIMIT ?`)
	listAllBots        = core.Domain.Query(`SELECT account FROM id_bot WHERE owner = ?
		UNION SELECT bot FROM (SELECT f.bot FROM id_former_bot f JOIN id_account_status s ON s.account = f.bot WHERE f.owner = ? ORDER BY s.number DESC LIMIT ?) AS former ORDER BY 1`)
)

// ReadLast returns the last position in the list.
func ReadLast(tx *store.Tx) (int64, error) { return core.ReadCounter(tx, lastCounter) }

// ReadPage returns the next records after a position.
func ReadPage(tx *store.Tx, after int64) (page issuer.StatusPage, err error) {
	page.After = after
	if page.Last, err = ReadLast(tx); err != nil {
		return page, err
	}
	if page.Checksum, err = core.ReadCounter(tx, checksumCounter); err != nil || after >= page.Last {
		return page, err
	}
	if page.Accounts, err = store.All(tx, listAccountRecords, []any{after, maxPageAccounts}, scanRecord); err != nil {
		return page, err
	} else if len(page.Accounts) == maxPageAccounts {
		page.Last, page.More = page.Accounts[maxPageAccounts-1].Number, true
	}
	var lastDevice int64
	page.Devices, err = store.All(tx, listDeviceRecords, []any{after, page.Last, maxPageDevices}, func(row store.Row) (d issuer.DeviceStatus, err error) {
		var until int64
		err = row.Scan(&lastDevice, &d.ID, &d.Wiped, &until)
		d.Until = store.Time(until)
		return d, err
	})
	if len(page.Devices) == maxPageDevices {
		page.Last, page.More = lastDevice, true
	}
	page.Accounts = slices.DeleteFunc(page.Accounts, func(a issuer.AccountStatus) bool { return a.Number > page.Last })
	for i := range page.Accounts {
		a := &page.Accounts[i]
		if a.Digest, a.Roles = issuer.DigestAccountID(a.ID), nil; a.IsActive() {
			a.ID, a.Organization, a.Owner = "", "", ""
		}
	}
	return page, err
}

// LookUp returns the present status of an account ID.
func LookUp(tx *store.Tx, account string) (issuer.AccountStatus, error) {
	_, a, err := readAccount(tx, account)
	if err == nil {
		a.Bots, err = store.All(tx, listAllBots, []any{account, account, maxFormerBots}, core.ScanText)
	}
	return a, err
}
