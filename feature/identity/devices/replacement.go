package devices

import (
	"time"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/status"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var listPredecessors = core.Domain.Query(`SELECT id FROM id_device WHERE account = ? AND proof = ? AND closed > 0`)

// ReplaceKey closes the devices of a key that is signing in again. Their tokens end, but their
// participant sessions continue until the key is signed out.
func (s *Sessions) ReplaceKey(tx *store.Tx, account, thumbprint string) error {
	open, err := ListOpen(tx, account)
	for _, d := range open {
		if err == nil && d.Thumbprint == thumbprint {
			err = s.replaceDevice(tx, d)
		}
	}
	return err
}

func (s *Sessions) replaceDevice(tx *store.Tx, d core.Device) error {
	now := s.core.Now()
	if err := recordEnd(tx, issuer.ReplacedPrefix+d.ID, now); err != nil {
		return err
	}
	return s.endDevice(tx, d, now)
}

// closeSession closes a device, and ends the participant sessions of the devices that it has replaced.
func (s *Sessions) closeSession(tx *store.Tx, d core.Device) error {
	now := s.core.Now()
	predecessors, err := store.All(tx, listPredecessors, []any{d.Account, d.Thumbprint}, core.ScanText)
	if err != nil {
		return err
	}
	for _, earlier := range predecessors {
		listed, err := status.IsDeviceListed(tx, issuer.SignedOutPrefix+earlier)
		if err == nil && !listed {
			err = recordEnd(tx, issuer.SignedOutPrefix+earlier, now)
		}
		if err != nil {
			return err
		}
	}
	return s.endDevice(tx, d, now)
}

func recordEnd(tx *store.Tx, device string, now time.Time) error {
	return status.RecordDevice(tx, issuer.DeviceStatus{ID: device, Until: now.Add(issuer.EndedDeviceRetention)}, now)
}
