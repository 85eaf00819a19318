package devices

import (
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/status"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// revocationRetention is for verifiers of releases that let revocations expire. It exceeds the longest
// lifetime of a host token.
const revocationRetention = wipeRetention

var listGrantDevices = core.Domain.Query(`SELECT ` + core.DeviceColumns + ` FROM id_device WHERE account = ? AND proof = ?
	AND NOT EXISTS (SELECT 1 FROM id_approval p WHERE p.account = id_device.account AND p.thumbprint = id_device.proof AND p.grant_type = ?)`)

// recordRevocation ends the host tokens of an integration's grant, and of the grants that it has
// replaced. A signed sign-in is exempt: it is a user's own session, whose host links outlast it.
func recordRevocation(tx *store.Tx, d core.Device, now time.Time) error {
	if !d.IsIntegration() {
		return nil
	}
	all, err := store.All(tx, listGrantDevices, []any{d.Account, d.Thumbprint, wire.GrantSignedSignIn}, core.ScanDevice)
	for _, d := range all {
		if err == nil && d.IsIntegration() {
			err = status.RecordDevice(tx, issuer.DeviceStatus{ID: grant.FormatRevocationID(d.ID), Until: now.Add(revocationRetention)}, now)
		}
	}
	return err
}

// EvictKey closes the devices of a key to make way for a new grant. Unlike SignOutKey, it leaves
// their host tokens valid.
func (s *Sessions) EvictKey(tx *store.Tx, account, thumbprint string) error {
	open, err := ListOpen(tx, account)
	for _, d := range open {
		if err == nil && d.Thumbprint == thumbprint {
			err = s.closeSession(tx, d)
		}
	}
	return err
}
