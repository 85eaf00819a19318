package devices

import (
	"time"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	openDevices     = core.Domain.Query(`SELECT ` + core.DeviceColumns + ` FROM id_device WHERE account = ? AND closed = 0 ORDER BY seen DESC, id`)
	countKeyUses    = core.Domain.Query(`SELECT count(*) FROM id_device WHERE account = ? AND proof = ?`)
	addDevice       = core.Domain.Query(`INSERT INTO id_device (` + core.DeviceColumns + `) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`)
	extendDevice    = core.Domain.Query(`UPDATE id_device SET seen = ?, ends = ? WHERE id = ?`)
	rotateDevice    = core.Domain.Query(`UPDATE id_device SET generation = ?, rotated = ?, seen = ? WHERE id = ?`)
	closeDevice     = core.Domain.Query(`UPDATE id_device SET closed = ? WHERE id = ?`)
	dropDevices     = core.Domain.Query(`DELETE FROM id_device WHERE ends < ? OR (closed > 0 AND closed < ?)`)
	dropDevicesOf   = core.Domain.Query(`DELETE FROM id_device WHERE account = ?`)
	upsertAssurance = core.Domain.Query(`INSERT INTO id_device_assurance (device, multi_factor, confirmed) VALUES (?, ?, ?)
		ON CONFLICT (device) DO UPDATE SET multi_factor = excluded.multi_factor, confirmed = excluded.confirmed`)
	clearMultiFactor = core.Domain.Query(`UPDATE id_device_assurance SET multi_factor = FALSE WHERE device IN (SELECT id FROM id_device WHERE account = ?)`)
)

// deviceRetention is how long a device is kept after its session has ended. Until then its key is
// not locked out together with unknown ones.
const deviceRetention = 90 * 24 * time.Hour

// ListOpen returns the signed-in devices of an account, the most recently used first.
func ListOpen(tx *store.Tx, account string) ([]core.Device, error) {
	return store.All(tx, openDevices, []any{account}, core.ScanDevice)
}

// IsKnownKey reports whether a key belongs to a device of an account, even one that is signed out.
func IsKnownKey(tx *store.Tx, account, thumbprint string) (bool, error) {
	var n int
	err := tx.One(countKeyUses, []any{account, thumbprint}, &n)
	return n > 0, err
}

// Insert stores a device whose session begins now. It ignores the times in d, except ProviderSeen.
func Insert(tx *store.Tx, d core.Device, now, ends int64) error {
	_, err := tx.Exec(addDevice, d.ID, d.Account, d.Thumbprint, d.Name, now, now, ends, d.Generation, now, 0, d.ProviderSeen)
	return err
}

// Extend records the use of a device, and moves the end of its session.
func Extend(tx *store.Tx, device string, now, ends int64) error {
	_, err := tx.Exec(extendDevice, now, ends, device)
	return err
}

// DeleteOfAccount deletes the devices of an account. Sign them out first.
func DeleteOfAccount(tx *store.Tx, account string) error {
	_, err := tx.Exec(dropDevicesOf, account)
	return err
}

// StoreAssurance records what the user of a device has proved.
func StoreAssurance(tx *store.Tx, device string, a core.Assurance) error {
	_, err := tx.Exec(upsertAssurance, device, a.MultiFactor, a.Confirmed)
	return err
}

// ClearMultiFactor makes all sessions of an account count as single-factor.
func ClearMultiFactor(tx *store.Tx, account string) error {
	_, err := tx.Exec(clearMultiFactor, account)
	return err
}

// DeleteExpired deletes the wipes and devices that have passed their retention.
func DeleteExpired(tx *store.Tx, now time.Time) error {
	if _, err := tx.Exec(dropWipes, store.Micros(now.Add(-wipeRetention))); err != nil {
		return err
	}
	before := store.Micros(now.Add(-deviceRetention))
	_, err := tx.Exec(dropDevices, before, before)
	return err
}
